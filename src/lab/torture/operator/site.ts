/**
 * The machines of an operator run or a test. Each is a folder and a loopback port; nodes and
 * commands are real processes.
 */
import { type ChildProcess, spawn } from 'node:child_process';
import { randomInt } from 'node:crypto';
import { once } from 'node:events';
import {
  closeSync,
  cpSync,
  lstatSync,
  mkdirSync,
  openSync,
  readdirSync,
  rmSync,
  watch,
} from 'node:fs';
import { createServer } from 'node:net';
import { join } from 'node:path';
import { isPortFree } from '../../../hosting/system/ports.ts';
import { locateRuntime, programFile } from '../../../hosting/system/program.ts';

/** Below the ephemeral ports, which an outgoing connection could take while a node is down. */
const PORTS = { first: 10_000, blocks: 20, blockSize: 500 };
const COMMAND_MS = 180_000;

export interface CommandOutput {
  /** Null if the command was killed. */
  readonly exit: number | null;
  readonly text: string;
}

/** Kills a command at its nth change of a file in one of these folders. */
export interface Interruption {
  readonly folders: readonly string[];
  readonly changes: number;
}

export class Site {
  /** For all processes. It keeps them away from the user's own clusters and preferences. */
  readonly env: NodeJS.ProcessEnv;
  readonly #root: string;
  readonly #log: (line: string) => void;
  readonly #signal: AbortSignal;
  readonly #nodes = new Map<string, ChildProcess>();
  /** Listens on the first port of a block, which reserves the block against other runs. */
  readonly #reservation = createServer((socket) => socket.destroy());
  #ports: number[] = [];

  constructor(root: string, log: (line: string) => void, signal: AbortSignal) {
    this.#root = root;
    this.#log = log;
    this.#signal = signal;
    const home = this.path('home');
    this.env = { ...process.env, RAFTKV_HOME: home, XDG_CONFIG_HOME: home, XDG_STATE_HOME: home };
    mkdirSync(this.path('machines'), { recursive: true });
  }

  path(...names: readonly string[]): string {
    return join(this.#root, ...names);
  }

  async newAddress(): Promise<string> {
    if (!this.#reservation.listening) await this.#reserve();
    for (let port = this.#ports.shift(); port !== undefined; port = this.#ports.shift()) {
      if (await isPortFree(port)) return `127.0.0.1:${port}`;
    }
    throw new Error('no free port is left');
  }

  async run(line: string, interruption: Interruption | null = null): Promise<CommandOutput> {
    this.#signal.throwIfAborted();
    this.#log(`raftkv-tui ${line}`);
    let text = '';
    let left = interruption?.changes ?? 0;
    const onChange = (): void => {
      left -= 1;
      if (left === 0) child.kill('SIGKILL');
    };

    const watchers = (interruption?.folders ?? []).map((folder) =>
      watch(this.path(folder), onChange),
    );

    const child = spawn(locateRuntime(), [programFile(), ...line.split(' ')], {
      cwd: this.#root,
      env: this.env,
      stdio: ['ignore', 'pipe', 'pipe'],
      timeout: COMMAND_MS,
      killSignal: 'SIGKILL',
      signal: this.#signal,
    });

    for (const stream of [child.stdout, child.stderr]) {
      stream.on('data', (part) => {
        text += part;
      });
    }

    try {
      const [exit] = await once(child, 'close');
      if (exit !== 0) this.#log(exit === null ? '  interrupted' : `  exit ${exit}: ${text.trim()}`);
      return { exit, text };
    } finally {
      for (const watcher of watchers) watcher.close();
    }
  }

  /** Copies a node's folder, or some files of it, over what its machine has. */
  copy(id: string, files: readonly string[] = [''], from = `prod/${id}`): void {
    this.#log(`copy ${from}/${files.join(',')} to the machine of ${id}`);
    for (const file of files) {
      cpSync(this.path(from, file), this.path('machines', id, file), { recursive: true });
    }
  }

  /** Makes the machine `to` an exact copy of the stopped machine `from`. */
  duplicate(from: string, to: string): void {
    this.#log(`copy the machine ${from} to ${to}`);
    rmSync(this.path('machines', to), { recursive: true, force: true });
    // A killed node leaves the socket of its lock behind, which cannot be copied.
    const filter = (path: string): boolean => !lstatSync(path).isSocket();
    cpSync(this.path('machines', from), this.path('machines', to), { recursive: true, filter });
  }

  /** Deletes the content of a node's data folder, whether the node runs or not. */
  erase(id: string): void {
    this.#log(`delete the data of ${id}`);
    const data = this.path('machines', id, 'data');
    for (const name of readdirSync(data)) {
      rmSync(join(data, name), { recursive: true, force: true, maxRetries: 3 });
    }
  }

  /** Sets up a stopped node's machine from nothing, and starts the node. */
  install(id: string, from = `prod/${id}`): void {
    rmSync(this.path('machines', id), { recursive: true, force: true });
    this.copy(id, [''], from);
    this.start(id);
  }

  start(...ids: readonly string[]): void {
    this.#signal.throwIfAborted();
    this.#log(`start ${ids.join(', ')}`);
    for (const id of ids) this.launch(id, this.nodeCommand(id));
  }

  nodeCommand(id: string): readonly string[] {
    return [
      process.execPath,
      programFile(),
      'node',
      '--config',
      this.path('machines', id, 'node.json'),
    ];
  }

  /** Runs a command as the process of the machine `id`. */
  launch(id: string, [program = '', ...args]: readonly string[], cwd = this.#root): void {
    const log = openSync(this.path('machines', `${id}.log`), 'a');
    const child = spawn(program, args, { cwd, env: this.env, stdio: ['ignore', log, log] });
    child.on('error', ({ message }) => this.#log(`${id}: ${message}`));
    this.#nodes.set(id, child);
    closeSync(log);
  }

  processOf(id: string): ChildProcess | undefined {
    return this.#nodes.get(id);
  }

  reload(id: string): void {
    this.#log(`SIGHUP ${id}`);
    this.#nodes.get(id)?.kill('SIGHUP');
  }

  async stop(ids: readonly string[], signal: NodeJS.Signals): Promise<void> {
    this.#log(`${signal} ${ids.join(', ')}`);
    await Promise.all(
      ids.map(async (id) => {
        const child = this.#nodes.get(id);
        this.#nodes.delete(id);
        if (child?.kill(signal) === true) await once(child, 'exit');
      }),
    );
  }

  get running(): readonly string[] {
    return [...this.#nodes.keys()];
  }

  assertNoCrash(): void {
    for (const [id, { exitCode, signalCode }] of this.#nodes) {
      const end = exitCode ?? signalCode;
      if (end !== null) throw new Error(`${id} has exited (${end}): see machines/${id}.log`);
    }
  }

  async close(): Promise<void> {
    await this.stop(this.running, 'SIGKILL');
    this.#reservation.close();
  }

  async #reserve(): Promise<void> {
    const offset = randomInt(PORTS.blocks);
    for (let tried = 0; tried < PORTS.blocks && !this.#reservation.listening; tried += 1) {
      const first = PORTS.first + ((offset + tried) % PORTS.blocks) * PORTS.blockSize;
      const ports = Array.from({ length: PORTS.blockSize - 1 }, (_, at) => first + 1 + at);
      this.#ports = await once(this.#reservation.listen(first, '127.0.0.1'), 'listening').then(
        () => ports,
        () => [],
      );
    }
  }
}
