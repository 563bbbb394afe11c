/** One node of a released program, in a temporary folder that also holds its preferences. */
import { spawnSync } from 'node:child_process';
import { globSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { homedir, tmpdir } from 'node:os';
import { join } from 'node:path';
import { openWire, type Wire } from './wire.ts';

export class ReleasedCluster implements Disposable {
  readonly root = mkdtempSync(join(tmpdir(), 'raftkv-sample-'));
  readonly folder = join(this.root, 'home/default');
  readonly #program: string;

  constructor(program: string) {
    this.#program = program;
  }

  /** What no sample may contain. */
  get secrets(): string[] {
    const tokens = globSync('**/*.token', { cwd: this.root }).map((path) =>
      readFileSync(join(this.root, path), 'utf8').trim(),
    );
    return [this.root, this.#program, `${homedir()}/`, ...tokens.filter(Boolean)];
  }

  /** Runs a command, and returns its output. */
  run(line: string, exitCode = 0): string {
    const env = {
      ...process.env,
      RAFTKV_HOME: join(this.root, 'home'),
      XDG_CONFIG_HOME: join(this.root, 'config'),
      XDG_STATE_HOME: join(this.root, 'state'),
    };
    const args = [this.#program, ...line.split(' ')];
    const ended = spawnSync(process.execPath, args, { cwd: this.root, env, encoding: 'utf8' });
    if (ended.status === exitCode) return ended.stdout.trim();

    throw new Error(`'${line}' exited with ${ended.status}: ${ended.stderr}`);
  }

  connect(): Promise<Wire> {
    const read = (name: string): string => readFileSync(join(this.folder, name), 'utf8');
    return openWire(JSON.parse(read('cluster.json')).nodes[0].url, read('admin.token').trim());
  }

  [Symbol.dispose](): void {
    this.run('stop');
    rmSync(this.root, { recursive: true });
  }
}
