/**
 * Asserts that an acknowledgement claims no more than the disk holds. A false one can lose
 * committed writes, so the node stops instead of sending it. The guard goes by the answers of the
 * log store, and not by what the Raft core counts as durable.
 *
 * The replica calls `onReady` before it sends anything of a Ready. `Persister` calls `onWritten`
 * for each batch, and `check` for the messages that have waited for it.
 */
import { assert } from '../../base/assert.ts';
import type { Term } from '../../base/brand.ts';
import type { RaftMessage } from '../../protocol/raft/messages.ts';
import type { RaftPersistBatch, RaftReady } from '../raft/effects.ts';

export class AcknowledgementGuard {
  #term: Term;
  #lastIndex: number;
  /** A received snapshot is on the disk before the log restarts after it. */
  #snapshotIndex = 0;

  /** Begins with the term and the last index that were recovered from the disk. */
  constructor(term: Term, lastIndex: number) {
    this.#term = term;
    this.#lastIndex = lastIndex;
  }

  onReady({ messages, restore }: Pick<RaftReady, 'messages' | 'restore'>): void {
    if (restore !== null) this.#snapshotIndex = restore.last.index;
    this.check(messages);
  }

  onWritten({ entries, hardState, reset }: RaftPersistBatch, lacksRoom: boolean): void {
    if (hardState !== null) this.#term = hardState.term;
    if (reset !== undefined) this.#lastIndex = reset.last.index;
    const first = entries[0];
    if (first === undefined) return;
    // The entries that a refused batch was to replace are still on the disk, but they are not the
    // leader's.
    this.#lastIndex = lacksRoom
      ? Math.min(this.#lastIndex, first.index - 1)
      : first.index + entries.length - 1;
  }

  check(messages: readonly RaftMessage[]): void {
    const storedIndex = Math.max(this.#lastIndex, this.#snapshotIndex);
    for (const message of messages) {
      // The leader of a later term may have replaced the entries while their acknowledgement
      // waited.
      if (message.type !== 'append-reply' || message.term < this.#term) continue;
      const isStored = (message.matched ?? 0) <= storedIndex;
      assert(isStored, 'entries are on the disk before they are acknowledged', () => ({
        message,
        storedIndex,
      }));
    }
  }
}
