/**
 * Tracks this node's own proposals that were truncated from its log. Another log may still have
 * them: only a different committed entry at the same index proves that one is lost.
 */
import { asTerm, type LogIndex, type Term } from '../../base/brand.ts';
import type { LogEntryId } from '../../protocol/raft/log-entry.ts';
import type { RaftLog } from './log/log.ts';

export class ReplacedProposals {
  readonly #log: RaftLog;
  readonly #onProposalDropped: (id: LogEntryId) => void;
  /** Terms in which this node was leader and whose log entries may still be undecided. */
  readonly #termsLed = new Set<Term>();
  #open: LogEntryId[] = [];

  constructor(log: RaftLog, onProposalDropped: (id: LogEntryId) => void) {
    this.#log = log;
    this.#onProposalDropped = onProposalDropped;
  }

  lead(term: Term, commitIndex: LogIndex): void {
    const decided = this.#log.termAt(commitIndex) ?? asTerm(0);
    for (const led of this.#termsLed) if (led < decided) this.#termsLed.delete(led);
    this.#termsLed.add(term);
  }

  /**
   * Notes that these entries were removed from this node's log. Its own proposals among them are
   * undecided from now on.
   */
  truncated(dropped: readonly LogEntryId[]): void {
    for (const { index, term } of dropped) {
      if (this.#termsLed.has(term)) this.#open.push({ index, term });
    }
  }

  /**
   * Stops tracking proposals up to `last`, since a snapshot replaced the log up to there. Whether
   * the snapshot contains them is not known here; their callers learn that when the state is
   * replaced.
   */
  restored(last: LogIndex): void {
    this.#open = this.#open.filter(({ index }) => index > last);
  }

  settle(commitIndex: LogIndex): void {
    if (this.#open.length === 0) return;
    const open: LogEntryId[] = [];
    for (const id of this.#open) {
      if (id.index > commitIndex) open.push(id);
      else if (!this.#log.agreesWith(id)) this.#onProposalDropped(id);
    }
    this.#open = open;
  }
}
