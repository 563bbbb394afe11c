/**
 * Several machines on this one: each has a folder of its own and a port, and runs its node from a
 * copy of the operator's files.
 */

import { execFile } from 'node:child_process';
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import type { NodeId } from '../../src/base/brand.ts';
import { ClusterClient } from '../../src/client/cluster-client.ts';
import type { NativeDriver } from '../../src/drivers/native/native-driver.ts';
import { connectByFolder } from '../../src/drivers/native/open-driver.ts';
import { listVoters } from '../../src/explain/connectivity.ts';
import {
  operatorFolderPaths,
  readConnectionConfig,
} from '../../src/hosting/deploy/operator-folder.ts';
import { findFreePorts } from '../../src/hosting/system/ports.ts';
import type { Site } from '../../src/lab/torture/operator/site.ts';
import { parseFirstAccessToken } from '../../src/store/node/config/access-tokens.ts';
import type { RunningNode } from '../../src/store/node/start-node.ts';
import { startEmbeddedNode } from '../support/node-group.ts';
import { until } from './in-home.ts';
import { runCommand } from './run-command.ts';
import { createShellSite } from './shell-site.ts';

/** Between attempts to connect, each of which costs a TLS handshake with every node. */
const CONNECT_PAUSE_MS = 150;

export class Machines {
  /** Where the operator works. */
  readonly desk: string;
  readonly #site: Site;
  readonly #ports: readonly number[];
  readonly #embedded = new Set<string>();
  readonly #embeddedNodes = new Map<string, Promise<RunningNode>>();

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
    return text.replace(
      /host(\d):7000/g,
      (_, number: string) => `127.0.0.1:${this.#ports[Number(number) - 1]}`,
    );
  }

  /** Creates the operator's folder for n1 to n3, on host1 to host3. */
  async init(): Promise<void> {
    const nodes = [1, 2, 3].flatMap((number) => [
      '--node',
      this.addressed(`n${number}=host${number}:7000`),
    ]);
    const home = this.#site.path('home');
    const { exit, err } = await runCommand(['init', ...nodes, '--out', join(this.desk, 'prod')], {
      RAFTKV_HOME: home,
      XDG_CONFIG_HOME: home,
    });
    if (exit !== 0) throw new Error(`init failed: ${err}`);
  }

  /**
   * Runs a command on the operator's folder, and resolves with its output. Rejects if it fails. It
   * is a process, since it would be slow on an event loop that is busy with embedded nodes and
   * their load.
   */
  async run(line: string): Promise<string> {
    const command = `raftkv-tui ${this.addressed(line)} --cluster ./prod`;
    const { stdout } = await promisify(execFile)('sh', ['-c', command], {
      cwd: this.desk,
      env: this.#site.env,
    });
    return stdout;
  }

  /**
   * These machines run their nodes inside the test's process. They can be stopped, but not killed.
   */
  embed(...ids: readonly string[]): void {
    for (const id of ids) this.#embedded.add(id);
  }

  isEmbedded(id: string): boolean {
    return this.#embedded.has(id);
  }

  /** Copies the folder of a node to its machine, over what is there, and runs `line` there. */
  start(id: string, line = `raftkv-tui node --config ${id}/node.json`): void {
    if (existsSync(join(this.desk, 'prod', id))) this.#site.copy(id, [''], `desk/prod/${id}`);
    const machines = this.#site.path('machines');
    if (this.isEmbedded(id)) {
      this.#embeddedNodes.set(
        id,
        startEmbeddedNode(join(machines, id, 'node.json'), join(machines, `${id}.log`)),
      );
    } else {
      this.#site.launch(id, ['sh', '-c', `exec ${line}`], machines);
    }
  }

  /** Starts the program of release c33900a, which asks for `faults` in node.json. */
  startReleased(id: string, program: string): void {
    const path = join(this.desk, 'prod', id, 'node.json');
    const config = JSON.parse(readFileSync(path, 'utf8'));
    writeFileSync(path, JSON.stringify({ ...config, faults: { enabled: false, planFile: null } }));
    this.start(id, `'${process.execPath}' '${program}' node --config ${id}/node.json`);
  }

  /**
   * Ends a node in order, as a service manager does; resolves with its exit code, or null if it is
   * embedded.
   */
  async stop(id: string): Promise<number | null> {
    const node = await this.#embeddedNodes.get(id);
    this.#embeddedNodes.delete(id);
    await node?.drain();
    await node?.stop();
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
    const token = parseFirstAccessToken(
      readFileSync(operatorFolderPaths.token(dir, 'client'), 'utf8'),
    );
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

  /**
   * Until exactly these nodes vote, all of them are up and one of them leads; resolves with the
   * leader.
   */
  untilVoters(...ids: readonly string[]): Promise<NodeId> {
    return until(async () => {
      const driver = await this.connect().catch(() => null);
      if (driver === null) return null;

      try {
        await driver.refresh(2_000);
        const { leader, nodes } = driver.status();
        const isUp = nodes.every(
          ({ state, status }) => state === 'up' && status?.leader === leader,
        );
        return isUp && listVoters(driver.status()).join() === ids.join() ? leader : null;
      } finally {
        await driver.close();
      }
    }, CONNECT_PAUSE_MS);
  }

  log(id: string): string {
    return readFileSync(this.#site.path('machines', `${id}.log`), 'utf8');
  }

  async stopAll(): Promise<void> {
    for (const node of this.#embeddedNodes.values()) await (await node).stop();
    await this.#site.stop(this.#site.running, 'SIGTERM');
  }
}
