/** Drops the keys that reach the shell without a pause, by the rule of unbracketed-paste.ts. */

import type { LineEditorInputEvent } from './line-editor.ts';
import {
  type DropCause,
  type DroppedLines,
  describeDropped,
  dropKey,
  mayBePasted,
  NO_DROPPED_LINES,
  PASTE_PAUSE_MS,
} from './unbracketed-paste.ts';

export class KeyDropper {
  readonly #announce: (text: string) => void;
  #dropping: {
    lines: DroppedLines;
    readonly cause: DropCause;
    readonly pause: NodeJS.Timeout;
  } | null = null;

  /** `announce` gets the sentence that counts the dropped lines. */
  constructor(announce: (text: string) => void) {
    this.#announce = announce;
  }

  /** `earlier` are keys that have already been dropped. */
  start(cause: DropCause, earlier: readonly LineEditorInputEvent[] = []): void {
    const pause = setTimeout(() => this.#finish(), PASTE_PAUSE_MS);
    this.#dropping = { lines: earlier.reduce(dropKey, NO_DROPPED_LINES), cause, pause };
  }

  /** Returns whether it has dropped the key. */
  take(key: LineEditorInputEvent): boolean {
    if (!mayBePasted(key)) this.#finish();
    if (this.#dropping === null) return false;
    this.#dropping.lines = dropKey(this.#dropping.lines, key);
    this.#dropping.pause.refresh();
    return true;
  }

  close(): void {
    clearTimeout(this.#dropping?.pause);
  }

  #finish(): void {
    if (this.#dropping === null) return;
    const { lines, cause } = this.#dropping;
    this.close();
    this.#dropping = null;
    if (lines.count > 0) this.#announce(describeDropped(lines, cause));
  }
}
