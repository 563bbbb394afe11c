/**
 * Committed entries that are not applied yet. They are taken from the log a few at a time, since
 * there are many after a start.
 */

import type { LogEntry } from '../../protocol/raft/log-entry.ts';
import { countWrites } from '../kv/command-text.ts';
import type { ReplicaClock } from './ports.ts';

/**
 * Milliseconds after which a turn stops applying entries, so that heartbeats are not delayed. The
 * clock is read after each entry: even a short one may delete hundreds of keys.
 */
const SLICE_MS = 10;

export class Backlog {
  #entries: LogEntry[] = [];
  /** Position in `#entries` of the oldest committed entry that is not applied yet. */
  #next = 0;
  #units = 0;

  /** Size of the entries in UTF-16 units. */
  get units(): number {
    return this.#units;
  }

  get length(): number {
    return this.#entries.length - this.#next;
  }

  push(entries: readonly LogEntry[]): void {
    if (entries.length === 0) return;
    if (this.#next > 0) this.#entries = this.#entries.slice(this.#next);
    this.#next = 0;
    for (const entry of entries) {
      this.#entries.push(entry);
      this.#units += entry.data.length;
    }
  }

  /**
   * Removes and returns the oldest committed entry that is not applied yet; null if there is none.
   */
  shift(): LogEntry | null {
    const entry = this.#entries[this.#next] ?? null;
    if (entry === null) return null;
    this.#next += 1;
    this.#units -= entry.data.length;
    if (this.#next === this.#entries.length) this.clear();
    return entry;
  }

  /**
   * Applies the oldest committed entries until they have `max` writes, and stops earlier if that takes too long
   * or `apply` returns false.
   */
  slice(max: number, clock: Pick<ReplicaClock, 'now'>, apply: (entry: LogEntry) => boolean): void {
    const startedAt = clock.now();
    for (let left = max; left > 0;) {
      const entry = this.shift();
      if (entry === null || !apply(entry)) break;
      left -= countWrites(entry.data);
      if (clock.now() - startedAt > SLICE_MS) break;
    }
  }

  clear(): void {
    this.#entries = [];
    this.#units = 0;
    this.#next = 0;
  }
}
