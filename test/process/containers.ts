/**
 * Runs containers under bubblewrap, since tests have no container engine. Each has a network
 * namespace, a read-only root, no capabilities and no home folder, and its program is process 1.
 * The image is this build, with the settings of the Dockerfile.
 */
import { execFile, spawn } from 'node:child_process';
import { once } from 'node:events';
import {
  chmodSync,
  chownSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { basename, join } from 'node:path';
import type { Readable } from 'node:stream';
import { json } from 'node:stream/consumers';
import { promisify } from 'node:util';
import { expect, vi } from 'vitest';
import { STATE_DIR } from '../../src/cluster/platform/layout.ts';
import { ROOT } from '../docs/pages.ts';
import { DESK, Network } from './network.ts';
import { createSystem, PACKAGE_DIR, SYSTEM_PATH } from './sandbox.ts';

const DOCKERFILE = readFileSync(join(ROOT, 'Dockerfile'), 'utf8');
const fromImage = (pattern: RegExp): readonly string[] =>
  [...DOCKERFILE.matchAll(pattern)].at(-1)?.slice(1) ?? [];
export const ENTRYPOINT: readonly string[] = JSON.parse(fromImage(/^ENTRYPOINT (.*)$/gm).join());
export const rk = (line: string): readonly string[] => [...ENTRYPOINT, ...line.split(' ')];

export const sh = async (line: string, cwd?: string): Promise<string> =>
  (await promisify(execFile)('bash', ['-o', 'pipefail', '-c', line], { cwd })).stdout;
export const untilSuccess = (attempt: () => Promise<unknown>, interval = 200): Promise<unknown> =>
  vi.waitFor(attempt, { interval, timeout: 60_000 });

export interface Container {
  /** The network namespace. */
  readonly machine: string;
  /** The names that it can resolve, each with its machine. */
  readonly names: Readonly<Record<string, string>>;
  /** `UID:GID` */
  readonly user: string;
  readonly groups: readonly string[];
  /** `SOURCE:TARGET`, with `:ro` for a read-only mount. */
  readonly mounts: readonly string[];
  readonly workingDir?: string | undefined;
  readonly command: readonly string[];
}

export class Containers {
  readonly root = mkdtempSync(join(tmpdir(), 'containers-'));
  readonly network: Network;
  readonly #running = new Map<
    string,
    { readonly pid: number; readonly exited: Promise<unknown[]> }
  >();
  /** All that the started containers have logged. */
  log = '';

  constructor(machines: readonly string[]) {
    this.network = new Network(basename(this.root), machines);
    this.network.open();
  }

  /** The operator's own computer, which resolves none of the cluster's names. */
  get desk(): Container {
    const mounts = [`${this.volume('desk', 1500, 1500, 0o700)}:/desk`];
    return {
      machine: DESK,
      names: {},
      user: '1500:1500',
      groups: [],
      mounts,
      workingDir: '/desk',
      command: [],
    };
  }

  /**
   * Forwards each port from the desk's loopback address to a machine, as a container engine and
   * kubectl do.
   */
  async forward(machines: Readonly<Record<number, string>>): Promise<void> {
    const servers = Object.entries(machines).map(([port, machine]) => {
      const relay = `stream.pipeline(near, net.connect(${port}, '${this.network.address(machine)}'), near, () => {})`;
      return `net.createServer((near) => ${relay}).listen(${port}, '127.0.0.1', () => console.error('forwarding ${port}'));`;
    });
    await this.start({ ...this.desk, command: ['node', '-e', servers.join('')] });
    for (const port of Object.keys(machines)) {
      await untilSuccess(async () => expect(this.log).toContain(`forwarding ${port}`));
    }
  }

  /** Returns the path of a folder, which is created with this owner and mode if it is new. */
  volume(name: string, uid: number, gid: number, mode: number): string {
    const path = join(this.root, name);
    if (mkdirSync(path, { recursive: true }) === undefined) return path;
    chownSync(path, uid, gid);
    chmodSync(path, mode);
    return path;
  }

  /** Kills these containers, and starts them again with empty volumes. */
  async loseVolumes(containers: readonly Container[]): Promise<void> {
    for (const { machine, mounts } of containers) {
      await this.stop(machine, 'SIGKILL');
      for (const [source = '', target] of mounts.map((mount) => mount.split(':'))) {
        if (target === STATE_DIR) {
          for (const name of readdirSync(source)) rmSync(join(source, name), { recursive: true });
        }
      }
    }

    const countStarts = (): number => this.log.split('"message":"serving"').length;
    const expected = countStarts() + containers.length;
    for (const container of containers) await this.start(container);
    await untilSuccess(async () =>
      expect(countStarts(), this.log).toBeGreaterThanOrEqual(expected),
    );
  }

  /** A named volume of Docker, which takes its owner and mode from the image. */
  imageVolume(name: string): string {
    const [uid, gid, mode = ''] = fromImage(/install -d -o (\d+) -g (\d+) -m (\d+)/g);
    return this.volume(name, Number(uid), Number(gid), Number.parseInt(mode, 8));
  }

  /** Resolves with the output. Rejects if the command fails. */
  async run(container: Container): Promise<string> {
    const [program = '', ...args] = this.#commandOf(container, []);
    return (await promisify(execFile)(program, args, { env: { PATH: SYSTEM_PATH } })).stdout;
  }

  async start(container: Container): Promise<void> {
    const [program = '', ...args] = this.#commandOf(container, ['--info-fd', '3']);
    const child = spawn(program, args, {
      env: { PATH: SYSTEM_PATH },
      stdio: ['ignore', 'ignore', 'pipe', 'pipe'],
    });

    child.stderr?.on('data', (text) => {
      this.log += text;
    });

    const exited = once(child, 'close');
    const info = (await json(child.stdio[3] as Readable)) as { readonly 'child-pid': number };
    this.#running.set(container.machine, { pid: info['child-pid'], exited });
    void exited.then(() => this.#running.delete(container.machine));
  }

  /** Resolves with the exit code. */
  async stop(machine: string, signal: NodeJS.Signals): Promise<unknown> {
    const running = this.#running.get(machine);
    if (running === undefined) throw new Error(`${machine} has exited:\n${this.log}`);
    process.kill(running.pid, signal);
    return (await running.exited)[0];
  }

  async close(): Promise<void> {
    await Promise.all([...this.#running.keys()].map((machine) => this.stop(machine, 'SIGKILL')));
    this.network.close();
    rmSync(this.root, { recursive: true, force: true });
  }

  #commandOf(
    { machine, names, user, groups, mounts, workingDir, command }: Container,
    options: readonly string[],
  ): string[] {
    const hosts = Object.entries(names).map(
      ([name, owner]) => `${this.network.address(owner)} ${name}`,
    );

    const dir = mkdtempSync(join(this.root, 'image-'));
    chmodSync(dir, 0o755);
    const [cwd = '/'] = fromImage(/^WORKDIR (.*)$/gm);
    mkdirSync(join(dir, cwd), { recursive: true });
    mkdirSync(join(dir, PACKAGE_DIR), { recursive: true });
    const [uid, gid] = user.split(':');
    const binds = [
      ...['bin', 'dist', 'package.json'].map(
        (name) => `${join(ROOT, name)}:${PACKAGE_DIR}/${name}:ro`,
      ),
      ...mounts,
    ]
      .map((mount) => mount.split(':'))
      .flatMap(([source = '', target = '', mode]) => [
        mode === 'ro' ? '--ro-bind' : '--bind',
        source,
        target,
      ]);

    return [
      this.network.enter(machine),
      createSystem(dir, hosts),
      [
        ...binds,
        '--remount-ro',
        '/',
        '--unshare-pid',
        '--as-pid-1',
        '--chdir',
        workingDir ?? cwd,
        ...options,
      ],
      [
        'setpriv',
        `--reuid=${uid}`,
        `--regid=${gid}`,
        `--groups=${[gid, ...groups].join()}`,
        '--bounding-set=-all',
        '--inh-caps=-all',
      ],
      command,
    ].flat();
  }
}
