import { appendFileSync, mkdtempSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { renameSync } from '../../base/file-system.ts';
import { reserveTemporaryPath, type TemporaryPath } from '../../hosting/system/temporary.ts';

/** Beyond this, the output goes into a file. */
export const KEPT_OUTPUT_LENGTH = 4_000;
const SHOWN_LINES = 12;
const MAX_ERROR_LENGTH = 500;
const FILE_STEM = 'raftkv-explore';
const PRIVATE = { mode: 0o600 } as const;
/** How Node, Python, Java, Go and Rust begin the report of an error that ends the program. */
const ERROR_START = /^(?:[\w.$]*(?:Error|Exception)\b|panic: |thread .* panicked)/;

/**
 * All that one step of a run prints, across its restarts. The run adds the text. The search saves
 * the output that it reports, and disposes of all others.
 */
export class StepOutput implements Disposable {
  /** The last line that begins an error. Node prints it before a stack of any length. */
  errorLine: string | null = null;
  #tail = '';
  #unfinishedLine = '';
  #spool: TemporaryPath | null = null;

  /** The end of the output, which is all of it unless `isCut` is true. */
  get lastLines(): readonly string[] {
    return this.#keptLines.slice(-SHOWN_LINES);
  }

  get isCut(): boolean {
    return this.#spool !== null || this.#keptLines.length > SHOWN_LINES;
  }

  add(text: string): void {
    this.#noteErrors(text);

    const kept = this.#tail + text;
    if (this.#spool !== null) {
      appendFileSync(this.#spool.path, text, PRIVATE);
    } else if (kept.length > KEPT_OUTPUT_LENGTH) {
      this.#spool = reserveTemporaryPath(join(tmpdir(), FILE_STEM));
      writeFileSync(this.#spool.path, kept, { ...PRIVATE, flag: 'wx' });
    }
    this.#tail = kept.slice(-KEPT_OUTPUT_LENGTH);
  }

  /** Returns the path of a new file with the whole output. */
  save(name: string): string {
    const path = join(mkdtempSync(join(tmpdir(), `${FILE_STEM}-`)), name);
    if (this.#spool === null) writeFileSync(path, this.#tail, PRIVATE);
    else renameSync(this.#spool.path, path);
    return path;
  }

  [Symbol.dispose](): void {
    this.#spool?.[Symbol.dispose]();
  }

  get #keptLines(): readonly string[] {
    const text = this.#tail.trimEnd();
    return text === '' ? [] : text.split(/\r?\n/);
  }

  #noteErrors(text: string): void {
    const lines = (this.#unfinishedLine + text)
      .split(/\r?\n/)
      .map((line) => line.slice(0, MAX_ERROR_LENGTH));
    this.#unfinishedLine = lines.at(-1) ?? '';
    this.errorLine = lines.findLast((line) => ERROR_START.test(line)) ?? this.errorLine;
  }
}
