/** A program on a real pseudo-terminal, its screen read through a real terminal parser. */

import { resolve } from 'node:path';
import { type IPty, spawn } from '@lydell/node-pty';
import xterm from '@xterm/headless';
import { QUESTION_DEAD_MS } from '../../src/console/input/key-input.ts';
import { screenElements, screenSvg } from './screen-svg.ts';

const PATIENCE_MS = 20_000;
const ROOT = resolve(import.meta.dirname, '../..');

export class PtyScreen {
  readonly #pty: IPty;
  readonly #terminal: xterm.Terminal;
  readonly #watchers = new Set<() => void>();
  /** Resolves with the exit code, once the last output is on the screen. */
  readonly exited: Promise<number>;
  #done = false;
  #written = '';

  /** Runs the built program with these arguments, through the command `via` if one is given. */
  constructor(
    args: readonly string[],
    home: string,
    columns = 80,
    rows = 24,
    via: readonly string[] = [],
  ) {
    // Without rows to scroll back to, the parser never wraps lines anew: that has failed when a
    // resize met a half-drawn screen.
    this.#terminal = new xterm.Terminal({
      cols: columns,
      rows,
      allowProposedApi: true,
      scrollback: 0,
    });

    const [program = '', ...words] = [
      ...via,
      process.execPath,
      resolve(ROOT, 'bin/raftkv-tui.js'),
      ...args,
    ];

    this.#pty = spawn(program, words, {
      name: 'xterm-256color',
      cols: columns,
      rows,
      cwd: home,
      env: {
        ...process.env,
        RAFTKV_HOME: home,
        XDG_STATE_HOME: home,
        XDG_CONFIG_HOME: home,
        LANG: 'C.UTF-8',
        LC_ALL: 'C.UTF-8',
        TERM: 'xterm-256color',
        CI: 'true',
      },
    });

    this.#pty.onData((data) => {
      this.#written += data;
      this.#terminal.write(data, () => this.#poll());
    });

    this.exited = new Promise((done) => {
      this.#pty.onExit(({ exitCode }) => {
        this.#done = true;
        void this.flushed().then(() => done(exitCode));
      });
    });
  }

  get pid(): number {
    return this.#pty.pid;
  }

  /** Everything that came, as it came, since this was asked for last. */
  takeWritten(): string {
    const written = this.#written;
    this.#written = '';
    return written;
  }

  get text(): string {
    return this.lines().join('\n');
  }

  lines(): readonly string[] {
    const { active } = this.#terminal.buffer;
    return Array.from(
      { length: this.#terminal.rows },
      (_, y) => active.getLine(active.baseY + y)?.translateToString(true) ?? '',
    );
  }

  /** The screen with its colours. */
  svg(title: string): string {
    return screenSvg(this.#terminal, title);
  }

  get svgElements(): readonly string[] {
    return screenElements(this.#terminal);
  }

  /** True while a full-screen program has the terminal. */
  get alternate(): boolean {
    return this.#terminal.buffer.active.type === 'alternate';
  }

  get bracketedPaste(): boolean {
    return this.#terminal.modes.bracketedPasteMode;
  }

  /** Resolves when everything that came is on the screen. */
  flushed(): Promise<void> {
    return new Promise((resolve) => this.#terminal.write('', resolve));
  }

  keys(bytes: string): void {
    this.#pty.write(bytes);
  }

  resize(columns: number, rows: number): void {
    // What the program has drawn for the old size comes first.
    this.#terminal.write('', () => this.#terminal.resize(columns, rows));
    try {
      this.#pty.resize(columns, rows);
    } catch (error) {
      // The terminal closes before the program's exit is reported, and another file may take its
      // descriptor.
      if (!/EBADF|ENOTTY/.test(String(error))) throw error;
    }
  }

  /**
   * Resolves as soon as the screen is as wanted; rejects with the screen when it is not within
   * `patienceMs`.
   */
  until(wanted: (text: string) => boolean, patienceMs = PATIENCE_MS): Promise<string> {
    if (wanted(this.text)) return Promise.resolve(this.text);
    return new Promise((found, failed) => {
      const limit = setTimeout(
        () => failed(new Error(`the screen never was as wanted, but:\n${this.text}`)),
        patienceMs,
      );
      const watcher = (): void => {
        if (!wanted(this.text)) return;
        clearTimeout(limit);
        this.#watchers.delete(watcher);
        found(this.text);
      };
      this.#watchers.add(watcher);
    });
  }

  /** Presses a key and waits for what it should bring. */
  async press(bytes: string, wanted: (text: string) => boolean): Promise<string> {
    this.keys(bytes);
    return this.until(wanted);
  }

  /** For the end of a test: nothing stays behind. */
  async close(): Promise<void> {
    if (!this.#done) this.#pty.kill('SIGTERM');
    await this.exited;
  }

  #poll(): void {
    for (const watcher of [...this.#watchers]) watcher();
  }
}

/**
 * Repeats an answer until it counts, since a new question ignores it. Quicker repeats would be
 * ignored as a held key.
 */
export async function answer<T>(screen: PtyScreen, key: string, outcome: Promise<T>): Promise<T> {
  screen.keys(key);
  const again = setInterval(() => screen.keys(key), 2 * QUESTION_DEAD_MS);
  try {
    return await outcome;
  } finally {
    clearInterval(again);
  }
}
