/**
 * Three nodes that a test breaks from outside. As root, each machine and the operator's desk is a
 * network namespace, with a firewall of its own; otherwise all share the loopback address.
 */

import { execFile, execFileSync, spawnSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { basename, join, resolve } from 'node:path';
import { findFreePorts } from '../../src/hosting/system/ports.ts';
import { PtyScreen } from '../support/pty-screen.ts';
import { DESK, Network } from './network.ts';
import { runCommand } from './run-command.ts';
import { createShellSite } from './shell-site.ts';

const ROOT = resolve(import.meta.dirname, '../..');
export const IDS = ['n1', 'n2', 'n3'] as const;

/** Whether this process may create namespaces with firewalls, and mount file systems. */
export const IS_PRIVILEGED =
  spawnSync('unshare', ['--net', '--mount', 'nft', 'list', 'ruleset']).status === 0;

/** On a local cluster, these commands need neither a shell nor a process of their own. */
const PLAIN_COMMAND = /^raftkv-tui (?:status|doctor|put|start|stop)(?: [\w-]+)*$/;

const sh = (line: string, input = ''): string =>
  execFileSync('sh', ['-ec', line], { input, encoding: 'utf8' });

export class Site {
  readonly root = mkdtempSync(join(tmpdir(), 'blind-'));
  readonly isLocal: boolean;
  /** What selects the cluster on the command line. */
  readonly flags: string;
  readonly #isIsolated: boolean;
  readonly #env = { RAFTKV_HOME: this.root, XDG_CONFIG_HOME: this.root, XDG_STATE_HOME: this.root };
  readonly #machines = createShellSite(this.root, this.#env);
  readonly #network = new Network(`${basename(ROOT)}-${basename(this.root)}`, IDS);
  readonly #mounts: string[] = [];

  constructor(kind: 'local' | 'machines') {
    this.isLocal = kind === 'local';
    this.#isIsolated = IS_PRIVILEGED && !this.isLocal;
    this.flags = this.isLocal ? '--cluster here' : '--cluster ./prod';
  }

  async open(): Promise<void> {
    if (this.isLocal) {
      return void (await this.must(
        `raftkv-tui start 3 --detach --quota 1MiB --snapshot-entries 20 ${this.flags}`,
      ));
    }

    if (this.#isIsolated) this.#network.open();
    const ports = await findFreePorts(IDS.length);
    await this.must(
      `raftkv-tui init --out prod ${IDS.map((id, i) => `--node ${id}=${this.host(id)}:${ports[i]}`).join(' ')}`,
    );

    for (const id of IDS) this.#machines.copy(id);
    for (const id of IDS) this.start(id);
  }

  async close(): Promise<void> {
    if (this.isLocal) await this.run(`raftkv-tui stop ${this.flags}`);
    await this.#machines.close();
    for (const path of this.#mounts) sh(`umount --lazy '${path}'`);
    if (this.#isIsolated) this.#network.close();
    rmSync(this.root, { recursive: true, force: true });
  }

  host(id: string): string {
    return this.#isIsolated ? this.#network.address(id) : '127.0.0.1';
  }

  /** A path in the folder of a node, on its machine. */
  path(id: string, ...parts: readonly string[]): string {
    return join(this.root, this.isLocal ? 'here' : 'machines', id, ...parts);
  }

  /** Runs a line at the operator's desk. */
  run(
    line: string,
  ): Promise<{ readonly exit: number; readonly out: string; readonly err: string }> {
    if (this.isLocal && PLAIN_COMMAND.test(line)) {
      return runCommand(line.split(' ').slice(1), this.#env);
    }
    const [program = '', ...words] = [...this.#enter(DESK), 'sh', '-c', line];
    return new Promise((done) => {
      execFile(program, words, { cwd: this.root, env: this.#machines.env }, (error, out, err) =>
        done({ exit: Number(error?.code ?? 0), out, err }),
      );
    });
  }

  async must(line: string): Promise<string> {
    const { err, exit, out } = await this.run(line);
    if (exit !== 0) throw new Error(`${line} ended with ${exit}: ${out}${err}`);
    return out;
  }

  attach(): PtyScreen {
    return new PtyScreen(
      ['attach', ...this.flags.split(' ')],
      this.root,
      80,
      24,
      this.#enter(DESK),
    );
  }

  start(id: string, machine: string = id): void {
    this.#machines.launch(id, [...this.#enter(machine), ...this.#machines.nodeCommand(id)]);
  }

  pidOf(id: string): number | undefined {
    return this.#machines.processOf(id)?.pid;
  }

  signal(id: string, signal: NodeJS.Signals): void {
    if (this.isLocal) {
      process.kill(JSON.parse(readFileSync(this.path(id, 'pid.json'), 'utf8')).pid, signal);
    } else {
      this.#machines.processOf(id)?.kill(signal);
    }
  }

  end(id: string, signal: NodeJS.Signals): Promise<void> {
    return this.#machines.stop([id], signal);
  }

  async restart(id: string): Promise<void> {
    await this.end(id, 'SIGTERM');
    this.start(id);
  }

  /**
   * Adds rules to the firewall of a machine, for what arrives from each of `sources`: nodes, or
   * `desk`.
   */
  block(id: string, sources: readonly string[], rule = 'drop'): void {
    const rules = sources.map((source) => `ip saddr ${this.host(source)} ${rule};`).join(' ');
    sh(
      `${this.#enter(id).join(' ')} nft -f -`,
      `table ip test { chain in { type filter hook input priority 0; ${rules} }; }`,
    );
  }

  unblock(id: string): void {
    if (this.#isIsolated) sh(`${this.#enter(id).join(' ')} nft flush ruleset`);
  }

  /** Moves the data folder of a node that does not run to a small file system of its own. */
  mountDisk(id: string): void {
    const data = this.path(id, 'data');
    const copy = this.path(id, 'data-copy');
    sh(`mv '${data}' '${copy}'`);
    mkdirSync(data);
    sh(`mount -t tmpfs -o size=192m,mode=700 disk '${data}'`);
    this.#mounts.push(data);
    sh(`cp -a '${copy}/.' '${data}'; rm -r '${copy}'`);
  }

  remountDisk(id: string, mode: 'ro' | 'rw'): void {
    sh(`mount -o remount,${mode} '${this.path(id, 'data')}'`);
  }

  #enter(id: string): readonly string[] {
    return this.#isIsolated ? this.#network.enter(id) : [];
  }
}
