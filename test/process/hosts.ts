/**
 * The computers of docs/operate: the operator's desk, and hosts with a network, files, users and
 * processes of their own. The operator is not root. The scripts in stand-ins/ take the place of
 * ssh, scp, sudo, systemctl and journalctl; everything else is real.
 */
import { type ChildProcess, execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import * as fs from 'node:fs';
import { tmpdir } from 'node:os';
import { basename, join } from 'node:path';
import type { Readable } from 'node:stream';
import { json } from 'node:stream/consumers';
import { DESK, Network } from './network.ts';
import type { ShellSetting } from './run-examples.ts';
import { createSystem, PACKAGE_DIR, SYSTEM_PATH } from './sandbox.ts';

const OPERATOR_UID = 1500;
const HOME = '/home/operator';

export class Hosts {
  readonly #root = fs.mkdtempSync(join(tmpdir(), 'hosts-'));
  readonly #names: readonly string[];
  readonly #network: Network;
  readonly #sandboxes: ChildProcess[] = [];
  #deskPid = 0;

  constructor(names: readonly string[]) {
    this.#names = names;
    this.#network = new Network(basename(this.#root), names);
  }

  /** `installed` is the tarball of the package that the computers in `on` have from the start. */
  async open(installed: string, on: readonly string[]): Promise<void> {
    this.#network.open();
    this.#deskPid = await this.#boot(DESK);
    fs.mkdirSync(this.#path(DESK, 'run/hosts'));
    for (const name of this.#names) {
      fs.writeFileSync(this.#path(DESK, 'run/hosts', name), String(await this.#boot(name)));
    }

    for (const name of on) {
      fs.mkdirSync(this.#path(name, PACKAGE_DIR), { recursive: true });
      execFileSync('tar', [
        '-xf',
        installed,
        '--strip-components=1',
        '-C',
        this.#path(name, PACKAGE_DIR),
      ]);
    }
  }

  /** Ends every process of the hosts. */
  async close(): Promise<void> {
    await Promise.all(
      this.#sandboxes.map(
        (sandbox) => sandbox.stdin?.end() && sandbox.exitCode === null && once(sandbox, 'exit'),
      ),
    );
    this.#network.close();
    fs.rmSync(this.#root, { recursive: true, force: true, maxRetries: 5 });
  }

  /** Copies a file into the operator's home folder at the desk. */
  giveToOperator(file: string): void {
    fs.copyFileSync(file, this.#path(DESK, HOME, basename(file)));
  }

  /** The operator's shell at the desk. */
  get shell(): ShellSetting {
    return {
      enter: [
        'nsenter',
        `--target=${this.#deskPid}`,
        '--mount',
        '--net',
        '/usr/local/bin/login-as-operator',
      ],
      env: {
        PATH: SYSTEM_PATH,
        NO_COLOR: '1',
        LC_ALL: 'C',
        npm_config_prefix: '/usr/local',
        npm_config_update_notifier: 'false',
      },
      cwd: this.#path(DESK, HOME),
      outputFile: '.output',
    };
  }

  #path(name: string, ...parts: readonly string[]): string {
    return join(this.#root, name, ...parts);
  }

  /** Resolves with the id of a process whose namespaces are those of the computer. */
  async #boot(name: string): Promise<number> {
    const at = (path: string): string => this.#path(name, path);
    const system = createSystem(
      at(''),
      this.#names.map((each) => `${this.#network.address(each)} ${each}`),
    );

    for (const folder of ['etc/systemd/system', 'root', 'tmp', HOME]) {
      fs.mkdirSync(at(folder), { recursive: true });
    }

    fs.chmodSync(at('tmp'), 0o1777);
    fs.chownSync(at(HOME), OPERATOR_UID, OPERATOR_UID);
    fs.appendFileSync(
      at('etc/passwd'),
      `operator:x:${OPERATOR_UID}:${OPERATOR_UID}::${HOME}:/bin/sh\n`,
    );

    fs.appendFileSync(at('etc/group'), `operator:x:${OPERATOR_UID}:\n`);
    fs.cpSync(join(import.meta.dirname, 'stand-ins'), at('usr/local/bin'), { recursive: true });
    fs.symlinkSync('/opt/npm/bin/npm-cli.js', at('usr/local/bin/npm'));
    const npm = join(
      fs.realpathSync(execFileSync('sh', ['-c', 'command -v npm'], { encoding: 'utf8' }).trim()),
      '../..',
    );

    // The desk must see the processes of the hosts. Each sandbox ends when its input is closed.
    const own = name === DESK ? [] : ['--unshare-pid'];
    const [program = '', ...args] = [
      ...this.#network.enter(name),
      ...system,
      ...own,
      '--ro-bind',
      npm,
      '/opt/npm',
    ];

    const sandbox = spawn(program, [...args, '--info-fd', '3', 'sh', '-c', 'echo; exec cat'], {
      env: { PATH: SYSTEM_PATH },
      stdio: ['pipe', 'pipe', 'inherit', 'pipe'],
    });

    this.#sandboxes.push(sandbox);
    const [info] = await Promise.all([
      json(sandbox.stdio[3] as Readable),
      once(sandbox.stdout as Readable, 'data'),
    ]);

    return (info as { readonly 'child-pid': number })['child-pid'];
  }
}
