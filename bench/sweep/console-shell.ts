/** The Shell view of a console on a pseudo-terminal of 120x40. */
import { setTimeout as sleep } from 'node:timers/promises';
import { type IPty, spawn } from '@lydell/node-pty';
import xterm from '@xterm/headless';
import { QUESTION_DEAD_MS } from '../../src/console/input/key-input.ts';

const SIZE = { cols: 120, rows: 40 };
const PROMPT = /^│ default(?: n1)?> ?(.*?) *│$/;
const LIMIT_MS = 120_000;

export class ConsoleShell implements AsyncDisposable {
  readonly #pty: IPty;
  readonly #terminal = new xterm.Terminal({ ...SIZE, allowProposedApi: true });
  readonly #exited: Promise<unknown>;
  #onDrawn: () => void = () => {};

  static async open(program: string, env: NodeJS.ProcessEnv): Promise<ConsoleShell> {
    const shell = new ConsoleShell(program, env);
    await shell.#until(() => shell.#shows('leads'));
    shell.#pty.write('8');
    await shell.#until(() => shell.#typed === '');
    return shell;
  }

  private constructor(program: string, env: NodeJS.ProcessEnv) {
    this.#pty = spawn(process.execPath, [program, 'attach', '--write'], {
      name: 'xterm-256color',
      ...SIZE,
      env,
    });
    this.#pty.onData((data) => this.#terminal.write(data, () => this.#onDrawn()));
    this.#exited = new Promise((resolve) => this.#pty.onExit(resolve));
  }

  get pid(): number {
    return this.#pty.pid;
  }

  async type(line: string): Promise<void> {
    this.#pty.write(line);
    await this.#until(() => this.#typed?.startsWith(line) === true);
  }

  /** Runs the typed line, consents if it asks, and resolves when its result is drawn. */
  async enter(): Promise<void> {
    const isAsking = (): boolean => this.#shows(' y yes ');
    const isDone = (): boolean => this.#typed === '' && !this.#shows('│  … ');

    this.#pty.write('\r');
    await this.#until(() => isAsking() || isDone());
    if (!isAsking()) return;

    // A question ignores the keys that come before it can have been read.
    await sleep(2 * QUESTION_DEAD_MS);
    this.#pty.write('y');
    await this.#until(isDone);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#pty.kill();
    await this.#exited;
  }

  get #rows(): string[] {
    const { active } = this.#terminal.buffer;
    return Array.from(
      { length: SIZE.rows },
      (_, row) => active.getLine(row)?.translateToString(true) ?? '',
    );
  }

  /** The text after the last prompt; undefined while there is none. */
  get #typed(): string | undefined {
    return this.#rows.map((row) => PROMPT.exec(row)?.[1]).findLast((text) => text !== undefined);
  }

  #shows(text: string): boolean {
    return this.#rows.some((row) => row.includes(text));
  }

  #until(isReached: () => boolean): Promise<void> {
    const { promise, reject, resolve } = Promise.withResolvers<void>();
    const giveUp = (): void => reject(new Error(`The console is stuck:\n${this.#rows.join('\n')}`));
    const timer = setTimeout(giveUp, LIMIT_MS);
    this.#onDrawn = () => {
      if (isReached()) resolve();
    };

    this.#onDrawn();
    return promise.finally(() => clearTimeout(timer));
  }
}
