/**
 * Assembles each Ready of the Raft core: what must be written, sent, applied and answered since the
 * last one.
 *
 * `RaftCore` calls `next` while `hasNext` is true. Messages and events come from the outbox. The
 * entries to write and to apply are not queued anywhere: they follow from how far the log was
 * handed out before. The replica passes false for `takesCommitted` while it has a backlog, and the
 * committed entries then stay in the log.
 */
import { asLogIndex, type LogIndex, logIndexAfter } from '../../base/brand.ts';
import { LIMITS } from '../../base/limits.ts';
import type { LogEntry } from '../../protocol/raft/log-entry.ts';
import { isSameHardState } from './durability.ts';
import type { RaftPersistBatch, RaftReady } from './effects.ts';
import type { RaftState } from './state.ts';
import type { HardState, StoredSnapshot } from './stored-state.ts';

const NO_ENTRIES: readonly LogEntry[] = [];

export class ReadyAssembler {
  readonly #state: RaftState;
  #seq = 0;
  /** Index up to which committed log entries were handed out to be applied. */
  #deliveredIndex: LogIndex;

  constructor(state: RaftState) {
    this.#state = state;
    this.#deliveredIndex = state.snapshot?.last.index ?? asLogIndex(0);
  }

  /**
   * Whether the Raft core has effects for a next Ready. Newly committed entries count only if
   * `takesCommitted` is true.
   */
  hasNext(takesCommitted: boolean): boolean {
    const { commitIndex, durability, log, outbox } = this.#state;
    return (
      !outbox.isEmpty ||
      (takesCommitted && this.#deliveredIndex < commitIndex) ||
      this.#state.hasReset ||
      (!durability.holdsBack && durability.handedIndex < log.lastIndex) ||
      this.#unwrittenHardState() !== null
    );
  }

  /**
   * Returns the effects of the Raft core since the last Ready. They must be executed in the order
   * of the fields.
   */
  next(takesCommitted: boolean): RaftReady {
    this.#seq += 1;
    const restore = this.#state.takeReset();
    const persist = this.#takePersist(restore);

    // A Ready that waits for no write, such as one with only reads, gets no `seq`. The replica then
    // does not confirm it, which saves a turn.
    const waitsForDisk = this.#state.durability.hasPendingWrites;
    if (restore !== null) this.#deliveredIndex = restore.last.index;

    const out = this.#state.outbox.take();
    return {
      seq: waitsForDisk ? this.#seq : null,
      persist,
      messages: out.messages,
      messagesAfterPersist: out.messagesAfterPersist,
      piecesToSend: out.piecesToSend,
      piecesReceived: out.piecesReceived,
      restore,
      committed: takesCommitted ? this.#takeCommitted() : NO_ENTRIES,
      grantedReads: out.grantedReads,
      failedReads: out.failedReads,
      truncated: out.truncated,
      events: out.events,
    };
  }

  #unwrittenHardState(): HardState | null {
    const { durability, hardState } = this.#state;
    return isSameHardState(durability.handedState, hardState) ? null : hardState;
  }

  #takePersist(reset: StoredSnapshot | null): RaftPersistBatch | null {
    const { commitIndex, durability, log, now } = this.#state;
    const hardState = this.#unwrittenHardState();
    const last = durability.holdsBack ? durability.handedIndex : log.lastIndex;
    // On a full disk, old entries that were replaced in memory may still be on disk beyond `last`,
    // so they must not be marked as committed.
    const commit = asLogIndex(Math.min(commitIndex, last));
    const count = last - durability.handedIndex;
    const entries =
      count === 0 ? NO_ENTRIES : log.slice(logIndexAfter(durability.handedIndex), count);

    const isEmpty = hardState === null && reset === null && entries.length === 0;
    const persist = isEmpty
      ? null
      : { hardState, entries, commit, ...(reset === null ? {} : { reset }) };

    durability.handOut(this.#seq, now, persist, last);
    return persist;
  }

  #takeCommitted(): readonly LogEntry[] {
    const { commitIndex, limits, log } = this.#state;
    const count = Math.min(limits.committedPerReady, commitIndex - this.#deliveredIndex);
    if (count === 0) return NO_ENTRIES;

    const { entries } = log.batch(
      logIndexAfter(this.#deliveredIndex, 1),
      count,
      LIMITS.logStepBytes,
    );

    this.#deliveredIndex = logIndexAfter(this.#deliveredIndex, entries.length);
    log.pack(this.#deliveredIndex, limits.looseEntries);
    return entries;
  }
}
