import { escapeForTerminal } from '../../base/safe.ts';
import type { TextSink } from './io.ts';

/**
 * A command's progress line on standard error: updated in place on a terminal, one line per update
 * elsewhere.
 */
export class StatusLine {
  readonly #sink: TextSink;
  readonly #quiet: boolean;
  #shownLines = 0;

  constructor(sink: TextSink, quiet: boolean) {
    this.#sink = sink;
    this.#quiet = quiet;
  }

  get isLive(): boolean {
    return this.#sink.isTTY === true && !this.#quiet;
  }

  /** Only a terminal shows the lines `above`, and only as many as fit. */
  show(text: string, above: readonly string[] = []): void {
    if (this.#quiet) return;
    if (!this.isLive) {
      this.#sink.write(`${escapeForTerminal(text)}\n`);
      return;
    }
    const width = Math.max(20, (this.#sink.columns ?? 80) - 1);
    const lines = [...above.slice(0, Math.max(0, (this.#sink.rows || 24) - 2)), text];
    const fitted = lines.map((line) => escapeForTerminal(line).slice(0, width));
    this.#sink.write(this.#erasure + fitted.join('\n'));
    this.#shownLines = lines.length;
  }

  end(): void {
    if (this.#shownLines > 0) this.#sink.write(this.#erasure);
    this.#shownLines = 0;
  }

  get #erasure(): string {
    return `\r\x1b[K${'\x1b[A\x1b[K'.repeat(Math.max(0, this.#shownLines - 1))}`;
  }
}
