/**
 * Checks Raft's invariants on a running cluster, using only what its nodes report anyway:
 * - statuses with terms and state hashes, five to ten times a second
 * - elections and votes
 * - pages of committed log entries, read slowly
 * - responses to this program's own writes
 */
import {
  asWallClockTime,
  type LogIndex,
  logIndexAfter,
  type NodeId,
  type Term,
  type WallClockTime,
} from '../../base/brand.ts';
import {
  CLUSTER_INVARIANTS,
  type ClusterInvariantId,
  type ClusterInvariantViolation,
} from '../../protocol/raft/invariant-list.ts';
import type { LogEntryId } from '../../protocol/raft/log-entry.ts';
import type { RaftEvent } from '../../protocol/raft/status.ts';
import type { LogRow, MemberStatus } from '../../protocol/status/status.ts';
import { InvariantChecker } from '../../store/raft/invariants/invariant-checker.ts';
import type {
  KnownLogRange,
  LogEntryForInvariantCheck,
} from '../../store/raft/invariants/observed-member.ts';
import type { ComparedLogRange, InvariantCheckResult } from '../safety-checks.ts';
import { CommittedReader, LogPageReadScheduler } from './committed-reader.ts';
import { WriteCounter } from './write-counter.ts';

/**
 * Entries, state hashes and acknowledgements are kept for this many indexes below the newest commit
 * index.
 */
const MAX_ENTRIES = 8_192;
const FORGET_STEP = 1_024;
const MAX_TERMS = 1_024;

export interface InvariantCallbacks {
  readonly logRows: (node: NodeId, from: LogIndex, limit: number) => Promise<readonly LogRow[]>;
  readonly onViolation: (violation: InvariantCheckResult) => void;
}

interface Vote {
  readonly term: Term;
  readonly candidate: NodeId;
}

interface Verdict {
  checked: number;
  lastAt: WallClockTime | null;
  detail: string | null;
}

export class LiveInvariants {
  readonly #options: InvariantCallbacks;
  readonly #checker = new InvariantChecker((violation) => this.#onViolation(violation));
  readonly #writes = new WriteCounter(({ from, to, writes }) => {
    const grown = to.revision - from.revision;
    const holds = grown >= 0 && grown <= writes;
    this.#checker.noted(
      'exactly-once',
      holds,
      'the revision grows by one for each write, not for its retries',
      () => ({
        from,
        to,
        writes,
      }),
    );
  });
  readonly #verdicts = new Map<ClusterInvariantId, Verdict>(
    CLUSTER_INVARIANTS.map(({ id }) => [id, { checked: 0, lastAt: null, detail: null }] as const),
  );
  readonly #readers = new Map<NodeId, CommittedReader>();
  readonly #turns = new LogPageReadScheduler();
  /**
   * Newest vote of each node, as reported by candidates. A node must still have it after a restart.
   */
  readonly #votes = new Map<NodeId, Vote>();
  /**
   * Disconnected nodes with their last known vote. They may have restarted, so the vote is checked
   * when they reconnect.
   */
  readonly #lost = new Map<NodeId, Vote | null>();
  #forgotten = 0;
  #newestCommit = 0;
  #newestTerm = 0;
  #readFrom: number | null = null;

  constructor(options: InvariantCallbacks) {
    this.#options = options;
  }

  results(): readonly InvariantCheckResult[] {
    return CLUSTER_INVARIANTS.map((invariant) => {
      const { checked, lastAt, detail } = this.#verdicts.get(invariant.id) ?? {
        checked: 0,
        lastAt: null,
        detail: null,
      };

      const unbroken = checked === 0 ? 'not-yet' : 'holds';
      return {
        ...invariant,
        state: detail === null ? unbroken : 'broken',
        checked,
        lastAt,
        detail,
      };
    });
  }

  coverage(): ComparedLogRange {
    const readers = [...this.#readers.values()];
    return {
      from: this.#readFrom ?? 0,
      to: Math.max(0, ...readers.map(({ upTo }) => upTo ?? 0)),
      behind: Math.max(0, ...readers.map(({ behind }) => behind)),
      skipped: Math.max(0, ...readers.map(({ skipped }) => skipped)),
    };
  }

  status(status: MemberStatus): void {
    const { id, commitIndex, appliedIndex, revision } = status;
    if (status.waitsFor !== undefined) this.#onDiskLost(id);
    const vote = this.#lost.get(id) ?? null;
    if (this.#lost.delete(id)) this.#checker.restarted(id);
    if (vote !== null) this.#checkVoteHeld(vote, status);
    this.#checker.observe({ status, ...tailOf(status) });
    for (const { index, hash } of status.checkpoints) this.#checker.applied(id, index, hash);
    this.#writes.applied(appliedIndex, revision);
    this.#reader(id).update(status);
    this.#newestCommit = Math.max(this.#newestCommit, commitIndex);
    this.#newestTerm = Math.max(this.#newestTerm, status.term);
    this.#prune();
    this.#count();
  }

  /** Votes count once the candidate has received them: the voter cannot take them back. */
  event(node: NodeId, event: RaftEvent): void {
    if (event.type === 'role' && event.role === 'leader') {
      this.#checker.leads(node, event.term);
    } else if (event.type === 'vote-received' && event.granted && !event.preVote) {
      this.#onVote(event.from, { term: event.term, candidate: node });
      this.#onVote(node, { term: event.term, candidate: node });
    } else if (event.type === 'repair' && event.state === 'begun') {
      this.#onDiskLost(node);
    } else {
      return;
    }
    this.#count();
  }

  /** The node may have restarted, so its last vote is checked when it reconnects. */
  lost(node: NodeId): void {
    this.#lost.set(node, this.#votes.get(node) ?? null);
    this.#readers.get(node)?.pause();
  }

  /**
   * Records that the write at log position `at` was acknowledged, so that its loss is reported as a
   * violation.
   */
  acknowledged(at: LogEntryId): void {
    this.#checker.acknowledged(at);
    this.#count();
  }

  stop(): void {
    for (const reader of this.#readers.values()) reader.stop();
  }

  /**
   * A node that has lost all or part of its disk has lost the state it reported
   * (docs/decisions/0005-repair.md).
   */
  #onDiskLost(id: NodeId): void {
    this.#checker.diskLost(id);
    this.#votes.delete(id);
    if (this.#lost.has(id)) this.#lost.set(id, null);
  }

  #onVote(voter: NodeId, vote: Vote): void {
    this.#checker.voted(voter, vote.term, vote.candidate);
    if (vote.term > (this.#votes.get(voter)?.term ?? 0)) this.#votes.set(voter, vote);
  }

  /**
   * Checks that a node still has its last vote after a reconnection. A node syncs its vote to disk
   * before it sends it, so no crash may undo it.
   *
   * Terms are not compared, since a status may report a term that is not durable yet. Votes are not
   * compared while a connection lasts, since a status may then be older than the vote.
   */
  #checkVoteHeld({ term, candidate }: Vote, { id, term: now, votedFor }: MemberStatus): void {
    const voteHolds = now > term || (now === term && votedFor === candidate);
    this.#checker.noted('one-vote', voteHolds, 'a node keeps the vote that it has sent', () => ({
      id,
      term,
      candidate,
      now,
      votedFor,
    }));
  }

  #reader(id: NodeId): CommittedReader {
    const known = this.#readers.get(id);
    if (known !== undefined) return known;
    const reader = new CommittedReader({
      read: (from, limit) => this.#options.logRows(id, from, limit),
      onRows: (status, previous, rows) => this.#read(status, previous, rows),
      turn: () => this.#turns.take(performance.now()),
    });
    this.#readers.set(id, reader);
    return reader;
  }

  #read(status: MemberStatus, previous: Term | null, rows: readonly LogRow[]): void {
    this.#readFrom ??= rows[0]?.index ?? null;
    // Each node compacts its history at its own time, so a text without values cannot be compared.
    const entries = rows.map(({ index, term, kind, text, isCompacted }) => ({
      index,
      term,
      kind,
      data: isCompacted === true ? null : text,
    }));
    this.#checker.readCommitted(status, previous, entries);
    this.#writes.rows(rows);
    this.#count();
  }

  #prune(): void {
    const upTo = this.#newestCommit - MAX_ENTRIES;
    if (upTo < this.#forgotten + FORGET_STEP) return;
    this.#forgotten = upTo;
    this.#checker.forget(upTo, this.#newestTerm - MAX_TERMS);
  }

  #count(): void {
    const now = Date.now();
    for (const [id, verdict] of this.#verdicts) {
      const checked = this.#checker.checked(id);
      if (checked === verdict.checked) continue;
      verdict.checked = checked;
      verdict.lastAt = asWallClockTime(now);
    }
  }

  #onViolation({ promise: invariant, message }: ClusterInvariantViolation): void {
    const verdict = this.#verdicts.get(invariant);
    if (verdict === undefined || verdict.detail !== null) return;
    verdict.detail = message;
    this.#count();
    const result = this.results().find(({ id }) => id === invariant);
    if (result !== undefined) this.#options.onViolation(result);
  }
}

function tailOf({ tail, lastIndex }: MemberStatus): {
  readonly entries: (from: LogIndex, limit: number) => readonly LogEntryForInvariantCheck[];
  readonly known: KnownLogRange;
} {
  const { first, terms } = tail;
  return {
    known: { first, last: lastIndex, exact: true },
    entries: (from, limit) => {
      const start = Math.max(0, from - first);
      return terms.slice(start, start + limit).map((term, index) => ({
        index: logIndexAfter(first, start + index),
        term,
        kind: null,
        data: null,
      }));
    },
  };
}
