/**
 * The history of typed command lines, kept in memory and in a file to which several consoles may
 * append.
 */

import { appendFileSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname } from 'node:path';
import { renameSync } from '../base/file-system.ts';
import { reserveTemporaryPath } from '../hosting/system/temporary.ts';
import { toSingleLine } from './pasted-text.ts';

export const MAX_HISTORY_LINES = 5_000;

/** False for a line that begins with a space, as in Unix shells, or has the flag `--secret`. */
export function isSavedInHistory(line: string): boolean {
  return line.trim() !== '' && !line.startsWith(' ') && !/(^|\s)--secret(\s|=|$)/.test(line);
}

function parseShellHistory(text: string): readonly string[] {
  return text
    .split('\n')
    .filter((line) => line !== '')
    .slice(-MAX_HISTORY_LINES);
}

export class LineHistory {
  readonly #file: string | null;
  #lines: string[];
  #typedHere: ReadonlySet<string> = new Set();

  /** With null, the history stays in memory. A file that cannot be read is treated as empty. */
  constructor(file: string | null = null) {
    this.#file = file;
    this.#lines = file === null ? [] : load(file);
  }

  get lines(): readonly string[] {
    return this.#lines;
  }

  /** The lines that were added since the present cluster was opened. */
  get typedHere(): ReadonlySet<string> {
    return this.#typedHere;
  }

  enterCluster(): void {
    this.#typedHere = new Set();
  }

  /**
   * Skips a repetition and a line that must not be saved. A command stays in memory only if it
   * cannot be put on one line, or if the file cannot be written.
   */
  add(line: string): void {
    const flat = toSingleLine(line);
    const kept = flat ?? line;
    if (!isSavedInHistory(kept)) return;
    this.#typedHere = new Set([...this.#typedHere, kept].slice(-MAX_HISTORY_LINES));
    if (this.#lines.at(-1) === kept) return;

    this.#lines = [...this.#lines.slice(-(MAX_HISTORY_LINES - 1)), kept];
    if (this.#file === null || flat === null) return;
    try {
      mkdirSync(dirname(this.#file), { recursive: true, mode: 0o700 });
      appendFileSync(this.#file, `${flat}\n`, { mode: 0o600 });
    } catch {
      // A failed write to the history file is ignored: the console also works without the file, for
      // example if the home directory is read-only.
    }
  }
}

function load(file: string): string[] {
  let text: string;
  try {
    text = readFileSync(file, 'utf8');
  } catch {
    return [];
  }
  const lines = parseShellHistory(text);
  if (text.split('\n').length > MAX_HISTORY_LINES + 1_000) rewrite(file, lines);
  return [...lines];
}

function rewrite(file: string, lines: readonly string[]): void {
  try {
    using draft = reserveTemporaryPath(file);
    writeFileSync(draft.path, `${lines.join('\n')}\n`, { mode: 0o600, flush: true });
    renameSync(draft.path, file);
  } catch {
    // The history file could not be shortened. This is ignored, since the next start tries again.
  }
}
