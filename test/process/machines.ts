/** Several machines on this one: each has a folder of its own and a port, and runs its node as a person would. */
import { type ChildProcess, execFile, spawn } from 'node:child_process';
import { closeSync, cpSync, existsSync, mkdirSync, openSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { delimiter, join, resolve } from 'node:path';
import { promisify } from 'node:util';
import type { NodeId } from '../../src/base/brand.ts';
import { ClusterClient } from '../../src/client/client.ts';
import { operatorFolderPaths, readConnectionConfig } from '../../src/ops/cluster/files/operator-folder.ts';
import { findFreePorts } from '../../src/ops/cluster/files/ports.ts';
import type { NativeDriver } from '../../src/ops/cluster/native-driver.ts';
import { connectByFolder } from '../../src/ops/cluster/open-driver.ts';
import { listVoters } from '../../src/ops/explain/connectivity.ts';
import { parseFirstAccessToken } from '../../src/store/node/access-tokens.ts';
import { until } from './in-home.ts';

/** Between attempts to connect, each of which costs a TLS handshake with every node. */
const CONNECT_PAUSE_MS = 150;
const PROGRAM = resolve(import.meta.dirname, '../../bin/raftkv-tui.js');

export class Machines {
  /** Where the operator works. */
  readonly desk: string;
  readonly #root: string;
  readonly #ports: readonly number[];
  readonly #running = new Map<string, ChildProcess>();

  private constructor(root: string, ports: readonly number[]) {
    this.#root = root;
    this.#ports = ports;
    this.desk = join(root, 'desk');
    mkdirSync(join(root, 'bin'), { recursive: true });
    mkdirSync(this.desk);
    writeFileSync(join(root, 'bin', 'raftkv-tui'), `#!/bin/sh\nexec '${process.execPath}' '${PROGRAM}' "$@"\n`, { mode: 0o755 });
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
    const { stdout } = await promisify(execFile)('sh', ['-c', this.addressed(line)], { cwd: this.desk, env: this.#env });
    return stdout;
  }

  /** Copies the folder of a node to its machine, over what is there, and runs `line` there. */
  start(id: string, line = `raftkv-tui node --config ${id}/node.json`): void {
    const machine = join(this.#root, `machine-of-${id}`);
    const folder = join(this.desk, 'prod', id);
    mkdirSync(machine, { recursive: true });
    if (existsSync(folder)) cpSync(folder, join(machine, id), { recursive: true });
    const log = openSync(this.#logOf(id), 'a');
    this.#running.set(id, spawn('sh', ['-c', `exec ${line}`], { cwd: machine, env: this.#env, stdio: ['ignore', log, log] }));
    closeSync(log);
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
    const child = this.#running.get(id);
    this.#running.delete(id);
    if (child === undefined || child.exitCode !== null) return child?.exitCode ?? null;
    const ended = new Promise<number | null>((done) => child.once('exit', done));
    child.kill('SIGTERM');
    return ended;
  }

  /** Ends a node at once, as a broken machine does. */
  async kill(id: string): Promise<void> {
    const child = this.#running.get(id);
    this.#running.delete(id);
    if (child === undefined || child.exitCode !== null) return;
    const ended = new Promise((done) => child.once('exit', done));
    child.kill('SIGKILL');
    await ended;
  }

  /** The data folder of a stopped node is as new. */
  loseDisk(id: string): void {
    const data = join(this.#root, `machine-of-${id}`, id, 'data');
    rmSync(data, { recursive: true });
    mkdirSync(data, { mode: 0o700 });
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
    return readFileSync(this.#logOf(id), 'utf8');
  }

  async stopAll(): Promise<void> {
    await Promise.all([...this.#running.keys()].map((id) => this.stop(id)));
  }

  #logOf(id: string): string {
    return join(this.#root, `${id}.log`);
  }

  get #env(): NodeJS.ProcessEnv {
    return {
      ...process.env,
      PATH: `${join(this.#root, 'bin')}${delimiter}${process.env['PATH']}`,
      RAFTKV_HOME: join(this.#root, 'home'),
      XDG_CONFIG_HOME: join(this.#root, 'config'),
      XDG_STATE_HOME: join(this.#root, 'state'),
      NO_COLOR: '1',
    };
  }
}
