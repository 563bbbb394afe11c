import { asLogIndex, type LogIndex, type Millis } from '../../base/brand.ts';
import type { ErrorKind } from '../../base/errors.ts';
import type { KvCommandReply, SessionRequestId } from '../kv/commands.ts';
import type { Feature } from '../raft/members/features.ts';
import type { LinearizableReadMode, ReadIndexTicket } from '../raft/messages.ts';
import type { LogEntryId } from '../raft/stored-state.ts';

export type ProposalOutcome =
  | { readonly ok: true; readonly reply: KvCommandReply; readonly at: LogEntryId }
  /** The write failed. `detail` has the cause and the next step, if the error kind alone does not give them. */
  | { readonly ok: false; readonly error: ErrorKind; readonly detail?: string };
export type LinearizableReadOutcome = { readonly ok: true } | { readonly ok: false; readonly error: ErrorKind };

type WaitingWrite = Pick<QueuedProposal, 'done' | 'request'>;

interface WaitingProposal {
  /** The writes of the entry, in its order. */
  writes: readonly WaitingWrite[];
  readonly at: LogEntryId;
  readonly deadline: Millis;
}
interface WaitingRead {
  readonly deadline: Millis;
  done: (outcome: LinearizableReadOutcome) => void;
}
interface GrantedRead extends WaitingRead {
  readonly index: LogIndex;
}

export interface QueuedProposal {
  readonly data: string;
  readonly request: SessionRequestId | null;
  readonly deadline: Millis;
  /**
   * Feature that all members must support for this command; null if every release supports it. Members that have
   * reported nothing may still be starting, so the call waits for them until `waitUntil`.
   */
  readonly needs: { readonly feature: Feature; readonly waitUntil: Millis } | null;
  /** Consecutive writes with the same symbol may share a log entry. */
  readonly batch: symbol | null;
  readonly done: (outcome: ProposalOutcome) => void;
}

export interface QueuedLinearizableRead {
  readonly path: LinearizableReadMode;
  readonly deadline: Millis;
  readonly done: (outcome: LinearizableReadOutcome) => void;
}

const NO_WRITES: readonly WaitingWrite[] = [];
const ignoreOutcome = (): void => {};

/**
 * Holds the client calls that the Raft core has accepted, until their outcome is known. Each `done` is called exactly once.
 *
 * `CallQueue` adds writes under the index of their entry, and the replica ends them with `applied`, `truncated` or `skippedTo`.
 * A read is added under its ticket. It gets its read index from `granted`, and `answerReads` answers it once that index is
 * applied. `expire` and `abandon` fail the calls that remain.
 *
 * A record is emptied when it leaves its map. A long-lived Map keeps deleted values in memory until the next full garbage
 * collection, and a record's callback would keep the whole call with it.
 */
export class PendingReplies {
  readonly #proposals = new Map<LogIndex, WaitingProposal>();
  readonly #reads = new Map<ReadIndexTicket, WaitingRead>();
  #granted: GrantedRead[] = [];
  #writeCount = 0;

  get proposals(): number {
    return this.#writeCount;
  }

  get reads(): number {
    return this.#reads.size + this.#granted.length;
  }

  get isEmpty(): boolean {
    return this.proposals === 0 && this.reads === 0;
  }

  addProposal(at: LogEntryId, deadline: Millis, writes: readonly WaitingWrite[]): void {
    // An earlier write that was proposed at this log index was replaced in this log. Another log may still have it, so its
    // outcome is unknown.
    this.#settle(at.index, { ok: false, error: 'UNKNOWN_OUTCOME' });
    this.#proposals.set(at.index, { at, deadline, writes });
    this.#writeCount += writes.length;
  }

  /** Whether a write that waits here was appended in the term of `last`. It searches backwards, since it is usually recent. */
  hasAppended(session: number, sequence: number, last: LogEntryId): boolean {
    for (let index: number = last.index; index > last.index - this.#proposals.size; index -= 1) {
      const waiting = this.#proposals.get(asLogIndex(index));
      if (waiting?.at.term === last.term && includesWrite(waiting.writes, session, sequence)) return true;
    }
    return false;
  }

  addRead(ticket: ReadIndexTicket, deadline: Millis, done: (outcome: LinearizableReadOutcome) => void): void {
    this.#reads.set(ticket, { deadline, done });
  }

  /**
   * Called after the log entry at `at` was applied; entries that Raft itself appended have no replies. Each write that was
   * proposed at this index receives its reply, or an error if the entry is another one.
   */
  applied(at: LogEntryId, replies: readonly KvCommandReply[]): void {
    const waiting = this.#take(at.index);
    if (waiting === undefined) return;
    for (const [position, { done }] of waiting.writes.entries()) {
      const reply = replies[position];
      const isOwnEntry = reply !== undefined && waiting.at.term === at.term;
      done(isOwnEntry ? { ok: true, reply, at } : { ok: false, error: 'NOT_LEADER' });
    }
  }

  /** A snapshot has replaced the state up to `index`. The outcome of the writes proposed up to there is unknown. */
  skippedTo(index: LogIndex): void {
    for (const at of [...this.#proposals.keys()]) if (at <= index) this.#settle(at, { ok: false, error: 'UNKNOWN_OUTCOME' });
  }

  /** A newer leader has committed another entry at this index. The write proposed there definitely did not happen. */
  truncated(at: LogEntryId): void {
    if (this.#proposals.get(at.index)?.at.term === at.term) this.#settle(at.index, { ok: false, error: 'NOT_LEADER' });
  }

  granted(ticket: ReadIndexTicket, index: LogIndex): void {
    const read = this.#takeRead(ticket);
    if (read !== undefined) this.#granted.push({ ...read, index });
  }

  readFailed(ticket: ReadIndexTicket): void {
    this.#takeRead(ticket)?.done({ ok: false, error: 'NO_QUORUM' });
  }

  /** Answers every linearizable read whose read index is applied. */
  answerReads(appliedIndex: LogIndex): void {
    if (this.#granted.length === 0) return;
    const stillWaiting: GrantedRead[] = [];
    const granted = this.#granted;
    this.#granted = stillWaiting;
    for (const read of granted) {
      if (read.index <= appliedIndex) read.done({ ok: true });
      else stillWaiting.push(read);
    }
  }

  /** Fails client calls whose deadline has passed. A write that was proposed may still be applied, so its outcome is unknown. */
  expire(now: Millis): void {
    for (const [index, waiting] of this.#proposals) {
      if (waiting.deadline <= now) this.#settle(index, { ok: false, error: 'UNKNOWN_OUTCOME' });
    }
    for (const [ticket, read] of this.#reads) {
      if (read.deadline <= now) this.readFailed(ticket);
    }
    const expired = this.#granted.filter((read) => read.deadline <= now);
    this.#granted = this.#granted.filter((read) => read.deadline > now);
    for (const read of expired) read.done({ ok: false, error: 'NO_QUORUM' });
  }

  abandon(error: { readonly proposals: ErrorKind; readonly reads: ErrorKind }): void {
    for (const index of [...this.#proposals.keys()]) this.#settle(index, { ok: false, error: error.proposals });
    const reads = [...this.#reads.values(), ...this.#granted];
    this.#reads.clear();
    this.#granted = [];
    for (const read of reads) read.done({ ok: false, error: error.reads });
  }

  #settle(index: LogIndex, outcome: ProposalOutcome): void {
    for (const { done } of this.#take(index)?.writes ?? []) done(outcome);
  }

  #take(index: LogIndex): WaitingProposal | undefined {
    const waiting = this.#proposals.get(index);
    if (waiting === undefined) return undefined;
    this.#proposals.delete(index);
    this.#writeCount -= waiting.writes.length;
    const taken = { ...waiting };
    waiting.writes = NO_WRITES;
    return taken;
  }

  #takeRead(ticket: ReadIndexTicket): WaitingRead | undefined {
    const read = this.#reads.get(ticket);
    if (read === undefined) return undefined;
    this.#reads.delete(ticket);
    const taken = { ...read };
    read.done = ignoreOutcome;
    return taken;
  }
}

export function includesWrite(writes: readonly WaitingWrite[], session: number, sequence: number): boolean {
  return writes.findLast(({ request }) => request?.sequence === sequence && request.session === session) !== undefined;
}
