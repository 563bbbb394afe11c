/**
 * Hashes of the state at certain indexes: members that have applied the same index must have the
 * same state.
 */
import type { LogIndex } from '../../base/brand.ts';

export interface StateHashCheckpoint {
  /** Index of the last log entry in the hashed state. */
  readonly index: LogIndex;
  /** Hash of the store's keys, sessions and revision, in [0, 2^53). */
  readonly hash: number;
}

/**
 * Each member keeps a hash at this interval, so that members with different applied indexes can be
 * compared.
 */
export const STATE_HASH_INTERVAL_ENTRIES = 256;
const MAX_HASHES = 8;

export class Checkpoints {
  #recent: readonly StateHashCheckpoint[] = [];

  /**
   * Called after the entry at `index` was applied. Keeps a hash of the state at each multiple of
   * STATE_HASH_INTERVAL_ENTRIES.
   */
  applied(index: LogIndex, hash: () => number): void {
    if (index % STATE_HASH_INTERVAL_ENTRIES === 0) {
      this.#recent = [...this.#recent.slice(1 - MAX_HASHES), { index, hash: hash() }];
    }
  }

  /** Returns the recent state hashes and the current one, ascending by index. */
  upTo(index: LogIndex, hash: number): readonly StateHashCheckpoint[] {
    return this.#recent.at(-1)?.index === index ? this.#recent : [...this.#recent, { index, hash }];
  }
}
