import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join, relative } from 'node:path';
import { NodeGroup } from './node-group.ts';

const ROLES = ['client', 'admin', 'peer'];
export const CLUSTER = 'a'.repeat(32);
export const tokenOf = (role: string): string => role.padEnd(40, '-');

/** Paths inside the temporary folder. */
interface Layout {
  readonly config: (id: string) => string;
  readonly token: (role: string) => string;
}

/**
 * Embedded nodes whose node.json the test writes, as an operator would. Commands do not find them
 * as a local cluster.
 */
export class ConfiguredNodes extends NodeGroup {
  readonly folder: string;
  readonly #layout: Layout;

  constructor(layout: Layout) {
    const folder = mkdtempSync(join(tmpdir(), 'raftkv-nodes-'));
    super({ config: (id) => join(folder, layout.config(id)) });
    this.folder = folder;
    this.#layout = layout;
    for (const role of ROLES) this.write(layout.token(role), tokenOf(role));
  }

  write(name: string, text: string): void {
    const file = join(this.folder, name);
    mkdirSync(dirname(file), { recursive: true });
    writeFileSync(file, text, { mode: 0o600 });
  }

  /** `settings` are fields of node.json, and include at least `members` and `dataDir`. */
  configure(id: string, port: number | undefined, settings: object): void {
    const file = this.#layout.config(id);
    const tokens = Object.fromEntries(
      ROLES.map((role) => [role, relative(dirname(file), this.#layout.token(role))]),
    );

    const listen = { host: '127.0.0.1', port };
    this.write(
      file,
      JSON.stringify({
        id,
        clusterId: CLUSTER,
        clusterName: 'test',
        listen,
        tokens,
        logLevel: 'error',
        ...settings,
      }),
    );
  }

  async close(): Promise<void> {
    await this.stop();
    rmSync(this.folder, { recursive: true, force: true });
  }
}
