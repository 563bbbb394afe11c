/** Several machines on this one: each has a folder of its own and a port, and runs its node as a person would. */

import { execFile } from 'node:child_process';
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import type { NodeId } from '../../src/base/brand.ts';
import { ClusterClient } from '../../src/client/cluster-client.ts';
import type { Site } from '../../src/lab/torture/operator/site.ts';
import { operatorFolderPaths, readConnectionConfig } from '../../src/ops/cluster/files/operator-folder.ts';
import { findFreePorts } from '../../src/ops/cluster/files/ports.ts';
import type { NativeDriver } from '../../src/ops/cluster/native-driver.ts';
import { connectByFolder } from '../../src/ops/cluster/open-driver.ts';
import { listVoters } from '../../src/ops/explain/connectivity.ts';
import { parseFirstAccessToken } from '../../src/store/node/access-tokens.ts';
import { until } from './in-home.ts';
import { createShellSite } from './shell-site.ts';

/** Between attempts to connect, each of which costs a TLS handshake with every node. */
const CONNECT_PAUSE_MS = 150;

export class Machines {
  /** Where the operator works. */
  readonly desk: string;
  readonly #site: Site;
  readonly #ports: readonly number[];

  private constructor(root: string, ports: readonly number[]) {
    this.#site = createShellSite(root, { NO_COLOR: '1' });
    this.#ports = ports;
    this.desk = join(root, 'desk');
    mkdirSync(this.desk);
  }

  /** `host1` to `hostN` are its names for them. */
  static async create(root: string, count: number): Promise<Machines> {
    return new Machines(root, await findFreePorts(count));
  }

  /** With real addresses in the place of `host1:7000` and the like. */
  addressed(text: string): string {
    return text.replace(/host(\d):7000/g, (_, number: string) => `127.0.0.1:${this.#ports[Number(number) - 1]}`);
  }

  /** Runs a command line at the operator's desk; resolves with what it prints. Rejects when it fails. */
  async run(line: string): Promise<string> {
    const { stdout } = await promisify(execFile)('sh', ['-c', this.addressed(line)], { cwd: this.desk, env: this.#site.env });
    return stdout;
  }

  /** Copies the folder of a node to its machine, over what is there, and runs `line` there. */
  start(id: string, line = `raftkv-tui node --config ${id}/node.json`): void {
    if (existsSync(join(this.desk, 'prod', id))) this.#site.copy(id, [''], `desk/prod/${id}`);
    this.#site.launch(id, ['sh', '-c', `exec ${line}`], this.#site.path('machines'));
  }

  /** Starts the program of release c33900a, which asks for `faults` in node.json. */
  startReleased(id: string, program: string): void {
    const path = join(this.desk, 'prod', id, 'node.json');
    const config = JSON.parse(readFileSync(path, 'utf8'));
    writeFileSync(path, JSON.stringify({ ...config, faults: { enabled: false, planFile: null } }));
    this.start(id, `'${process.execPath}' '${program}' node --config ${id}/node.json`);
  }

  /** Ends a node in order, as a service manager does; resolves with its exit code. */
  async stop(id: string): Promise<number | null> {
    const child = this.#site.processOf(id);
    await this.#site.stop([id], 'SIGTERM');
    return child?.exitCode ?? null;
  }

  /** Ends a node at once, as a broken machine does. */
  kill(id: string): Promise<void> {
    return this.#site.stop([id], 'SIGKILL');
  }

  loseDisk(id: string): void {
    this.#site.erase(id);
  }

  /** A program's client, which knows the members of this moment; closed by the caller. */
  async client(): Promise<ClusterClient> {
    const dir = join(this.desk, 'prod');
    const { members } = await readConnectionConfig(dir);
    const token = parseFirstAccessToken(readFileSync(operatorFolderPaths.token(dir, 'client'), 'utf8'));
    return new ClusterClient({
      endpoints: members,
      token,
      tls: { ca: readFileSync(operatorFolderPaths.authority(dir), 'utf8') },
    });
  }

  /** A driver of the cluster, as the operator's commands have it; closed by the caller. */
  connect(watch = false): Promise<NativeDriver> {
    return connectByFolder(join(this.desk, 'prod'), { watch });
  }

  /** Until exactly these nodes vote, all of them are up and one of them leads; resolves with the leader. */
  untilVoters(...ids: readonly string[]): Promise<NodeId> {
    return until(async () => {
      const driver = await this.connect().catch(() => null);
      if (driver === null) return null;
      try {
        await driver.refresh(2_000);
        const { leader, nodes } = driver.status();
        const isUp = nodes.every(({ state, status }) => state === 'up' && status?.leader === leader);
        return isUp && listVoters(driver.status()).join() === ids.join() ? leader : null;
      } finally {
        await driver.close();
      }
    }, CONNECT_PAUSE_MS);
  }

  log(id: string): string {
    return readFileSync(this.#site.path('machines', `${id}.log`), 'utf8');
  }

  stopAll(): Promise<void> {
    return this.#site.stop(this.#site.running, 'SIGTERM');
  }
}
