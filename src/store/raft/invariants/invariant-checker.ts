/**
 * Checks Raft's safety properties (Raft figure 3) over the members of one cluster. Call it with the
 * status of each member after every step, or as often as possible on a live cluster. Unknown parts
 * are not checked: logs are compacted, and live logs are read in pages.
 */
import {
  asLogIndex,
  type LogIndex,
  logIndexAfter,
  type NodeId,
  type Term,
} from '../../../base/brand.ts';
import {
  type ClusterInvariantId,
  ClusterInvariantViolation,
} from '../../../protocol/raft/invariant-list.ts';
import type { LogEntry, LogEntryId } from '../../../protocol/raft/log-entry.ts';
import type { RaftMessage } from '../../../protocol/raft/messages.ts';
import type { RaftStatus } from '../../../protocol/raft/status.ts';
import { TermLog } from '../log/term-log.ts';
import type { LogEntryForInvariantCheck, ObservedMember } from './observed-member.ts';
import { VoteRecord } from './vote-record.ts';

interface NodeState {
  readonly status: RaftStatus;
  readonly log: TermLog;
  /** Index up to which this member's committed entries were compared with those of the others. */
  readonly committedUpTo: number;
  /**
   * Index up to which the member, as leader of `status.term`, was compared with the committed
   * entries.
   */
  readonly completeUpTo: number;
}

interface CommittedEntry {
  readonly term: Term;
  /** The lowest term in which a member was seen to regard this entry as committed. */
  readonly seenIn: Term;
}

/**
 * A log entry that the invariant checker has seen, with its content. `next` is another entry with
 * the same index.
 */
interface KnownEntry {
  readonly term: Term;
  previous: Term | null;
  kind: LogEntry['kind'] | null;
  data: string | null;
  readonly next: KnownEntry | null;
}

const PAGE_ENTRIES = 64;
/**
 * Number of `forget` calls after which all stored entries are searched for old ones. The other
 * calls look only at new indexes: only a member that is far behind still reports entries that were
 * pruned before.
 */
const WALK_EVERY = 8;

export class InvariantChecker {
  readonly #onViolation: (violation: ClusterInvariantViolation) => void;
  readonly #checked = new Map<ClusterInvariantId, number>();
  readonly #seen = new Map<NodeId, NodeState>();
  readonly #leaders = new Map<Term, NodeId>();
  readonly #votes = new VoteRecord();
  readonly #entries = new Map<number, KnownEntry>();
  readonly #committed = new Map<number, CommittedEntry>();
  readonly #acknowledged = new Map<number, Term>();
  readonly #states = new Map<number, { readonly hash: number; readonly by: string }>();
  /**
   * By `leader/follower`, the term in which the follower's disk was lost. Its match index may
   * decrease once.
   */
  readonly #lostSince = new Map<string, Term>();
  #highest: LogIndex = asLogIndex(0);
  #forgotten = 0;
  #forgets = 0;

  /**
   * `onViolation` is called with each violation, and the checks continue. Without it, the first
   * violation is thrown.
   */
  constructor(
    onViolation: (violation: ClusterInvariantViolation) => void = (violation) => {
      throw violation;
    },
  ) {
    this.#onViolation = onViolation;
  }

  /** The highest log index that any member was seen to regard as committed. */
  get commitIndex(): LogIndex {
    return this.#highest;
  }

  checked(promise: ClusterInvariantId): number {
    return this.#checked.get(promise) ?? 0;
  }

  isCommitted(id: LogEntryId): boolean {
    return this.#committed.get(id.index)?.term === id.term;
  }

  observe(member: ObservedMember): void {
    const { status } = member;
    const before = this.#seen.get(status.id) ?? null;
    this.#checkShape(status);
    if (before !== null) this.#checkStep(before.status, status);
    const log = this.#readLog(member, before);
    const stillLeads =
      status.role === 'leader' &&
      before?.status.role === 'leader' &&
      before.status.term === status.term;

    const completeUpTo = status.role === 'leader' ? log.last : 0;
    const committedUpTo = Math.max(
      before?.committedUpTo ?? 0,
      Math.min(status.commitIndex, log.last),
    );

    this.#seen.set(status.id, { status, log, committedUpTo, completeUpTo });
    for (
      let index = Math.max(before?.committedUpTo ?? 0, log.base) + 1;
      index <= committedUpTo;
      index += 1
    ) {
      const at = log.at(index);
      if (at !== undefined) this.#commit(index, at, status.term, status.id);
    }

    if (status.role === 'leader') {
      this.#checkLeader(status, log, stillLeads ? before.completeUpTo : null);
    }
  }

  /**
   * Checks committed entries of a member, in log order, which were read after `status`. `previous`
   * is the term of the entry before the first one; null if unknown.
   */
  readCommitted(
    { id, term }: RaftStatus,
    previous: Term | null,
    entries: readonly LogEntryForInvariantCheck[],
  ): void {
    let before = previous;
    for (const entry of entries) {
      this.#checkEntry(entry, before);
      this.#commit(entry.index, entry.term, term, id);
      before = entry.term;
    }
  }

  /**
   * Checks that no other node leads in `term`. Call it also for leaders that `observe` may miss.
   */
  leads(id: NodeId, term: Term): void {
    const known = this.#leaders.get(term) ?? id;
    this.#check('election-safety', known === id, 'one leader per term', () => ({
      term,
      leaders: [known, id],
    }));
    this.#leaders.set(term, known);
  }

  /**
   * Records the vote in a message that has left its sender. The vote is binding, even after a
   * restart.
   */
  sent(message: RaftMessage): void {
    if (message.type === 'vote-request' && !message.preVote) {
      this.voted(message.from, message.term, message.from);
    }
    if (message.type === 'vote-reply' && !message.preVote && message.granted) {
      this.voted(message.from, message.term, message.to);
    }
  }

  /**
   * Checks that `voter` has not voted for another candidate. Only votes that others know of count,
   * not pre-votes.
   */
  voted(voter: NodeId, term: Term, candidate: NodeId): void {
    const earlier = this.#votes.add(voter, term, candidate);
    this.#check('one-vote', earlier === candidate, 'one vote per term', () => ({
      voter,
      term,
      earlier,
      candidate,
    }));
  }

  /**
   * Notes that a member restarted and lost what was not durable. Votes that it sent before are
   * still binding.
   */
  restarted(id: NodeId): void {
    this.#seen.delete(id);
  }

  /** Notes that a member lost its disk, so it may lack entries that it has acknowledged. */
  diskLost(id: NodeId): void {
    this.#votes.diskLost(id);
    for (const { status } of this.#seen.values()) {
      if (status.role === 'leader') this.#lostSince.set(`${status.id}/${id}`, status.term);
    }
  }

  /**
   * Checks State Machine Safety: all nodes that applied everything up to `index` have a state with
   * the same hash. `by` names the node that reports the hash.
   */
  applied(by: string, index: LogIndex, hash: number): void {
    const known = this.#states.get(index);
    if (known === undefined) {
      if (index > this.#forgotten) this.#states.set(index, { hash, by });
    } else if (known.by !== by || known.hash !== hash) {
      this.#check(
        'state-machine-safety',
        known.hash === hash,
        'the same applied index is the same state',
        () => ({
          index,
          [known.by]: known.hash,
          [by]: hash,
        }),
      );
    }
  }

  /**
   * Notes that a client got the response to a write, so its entry must be committed and stay so.
   * The term in which it was committed is unknown: a former leader also responds, once it has
   * applied what a later one committed.
   */
  acknowledged({ index, term }: LogEntryId): void {
    if (index <= this.#forgotten) return;
    const known = this.#committed.get(index);
    if (known !== undefined) this.#checkAcknowledged(index, term, known.term, 'committed before');
    this.#acknowledged.set(index, this.#acknowledged.get(index) ?? term);
  }

  /** Counts and reports the result of an invariant that was checked elsewhere. */
  noted(promise: ClusterInvariantId, holds: boolean, what: string, detail: () => unknown): void {
    this.#check(promise, holds, what, detail);
  }

  /**
   * Drops what is known of entries up to `index` and terms before `term`, to limit memory in runs
   * of days.
   */
  forget(index: number, term: number): void {
    const from = this.#forgets % WALK_EVERY === 0 ? 0 : this.#forgotten;
    this.#forgets += 1;
    for (const map of [this.#entries, this.#committed, this.#acknowledged, this.#states]) {
      dropBetween(map, from, index);
    }
    this.#forgotten = Math.max(this.#forgotten, index);
    for (const { log } of this.#seen.values()) log.startAfter(index);
    for (const old of this.#leaders.keys()) if (old < term) this.#leaders.delete(old);
    this.#votes.forgetBefore(term);
  }

  #countCheck(promise: ClusterInvariantId): void {
    this.#checked.set(promise, this.checked(promise) + 1);
  }

  #check(promise: ClusterInvariantId, holds: boolean, what: string, detail: () => unknown): void {
    this.#checked.set(promise, (this.#checked.get(promise) ?? 0) + 1);
    if (!holds) this.#onViolation(new ClusterInvariantViolation(promise, what, detail()));
  }

  /**
   * Reads a member's log and checks Log Matching: entries with the same index and term are equal
   * and, step by step, have the same prefix (Raft §5.3).
   */
  #readLog({ status, entries, known }: ObservedMember, before: NodeState | null): TermLog {
    const first = Math.max(known?.first ?? status.compactedIndex + 1, this.#forgotten + 1);
    const last = known?.last ?? status.lastIndex;
    let log =
      before === null || before.log.last < first - 1
        ? new TermLog(asLogIndex(first - 1))
        : before.log;

    const had = log.last;
    const kept = commonLength(log, first, last, entries);

    // The known part of the log has no entry in common with the one seen before, so an installed
    // snapshot may have replaced earlier entries.
    const isLast = kept === status.lastIndex && log.at(kept) === status.lastTerm;
    if (kept < first && !isLast) log = new TermLog(asLogIndex(first - 1));
    const wasLeader =
      before?.status.role === 'leader' &&
      before.status.term === status.term &&
      known?.exact !== false;

    if (wasLeader) {
      this.#check(
        'leader-append-only',
        kept === had,
        'a leader never replaces its own entries',
        () => ({
          id: status.id,
          kept,
          had,
        }),
      );
    }

    log.cutTo(kept);
    for (let from = logIndexAfter(log.last); from <= last; from = logIndexAfter(log.last)) {
      const page = entries(from, Math.min(PAGE_ENTRIES, last - from + 1));
      for (const entry of page) {
        this.#checkEntry(entry, log.at(entry.index - 1) ?? null);
        log.push(entry.term);
      }
      if (page.length === 0) break;
    }

    if (log.last < last) {
      this.#check('log-matching', false, 'a log has all entries up to its last', () => ({
        id: status.id,
        has: log.last,
      }));
    }

    return log;
  }

  #checkEntry({ index, term, kind, data }: LogEntryForInvariantCheck, previous: Term | null): void {
    const head = this.#entries.get(index) ?? null;
    let known = head;
    while (known !== null && known.term !== term) known = known.next;
    if (known === null) {
      this.#entries.set(index, { term, previous, kind, data, next: head });
      return;
    }

    const same =
      isSame(known.previous, previous) && isSame(known.kind, kind) && isSame(known.data, data);
    if (same) {
      this.#countCheck('log-matching');
    } else {
      const detail = {
        index,
        known: { ...known, next: undefined },
        here: { term, previous, kind, data },
      };
      this.#check(
        'log-matching',
        false,
        'the same index and term is the same entry after the same prefix',
        () => detail,
      );
    }

    known.previous ??= previous;
    known.kind ??= kind;
    known.data ??= data;
  }

  /**
   * Checks State Machine Safety: no member ever commits a different entry at an index (Raft
   * §5.4.3).
   */
  #commit(index: number, at: Term, seenIn: Term, by: NodeId): void {
    const acknowledged = this.#acknowledged.get(index);
    if (acknowledged !== undefined) this.#checkAcknowledged(index, acknowledged, at, by);
    const known = this.#committed.get(index);
    if (known !== undefined) {
      const detail = known.term === at ? null : { id: by, index, committed: known.term, here: at };
      if (detail === null) this.#countCheck('state-machine-safety');
      else this.#check('state-machine-safety', false, 'all commit the same entry', () => detail);
      if (known.seenIn <= seenIn) return;
    }

    this.#committed.set(index, { term: known?.term ?? at, seenIn });
    if (index > this.#highest) this.#highest = asLogIndex(index);
    this.#checkNewerLeaders(index, known?.term ?? at, seenIn);
  }

  #checkAcknowledged(index: number, acknowledged: Term, at: Term, by: string): void {
    const detail = { index, acknowledged, at, by };
    this.#check(
      'acknowledged-writes',
      acknowledged === at,
      'what was acknowledged is what is committed',
      () => detail,
    );
  }

  #checkNewerLeaders(index: number, at: Term, seenIn: Term): void {
    for (const { status, log } of this.#seen.values()) {
      if (status.role !== 'leader' || status.term <= seenIn) continue;
      this.#checkHolds(status, log, index, at, 'a leader of a later term holds what is committed');
    }
  }

  /**
   * Checks Election Safety and Leader Completeness (Raft §5.2, §5.4). `completeUpTo` is null for a
   * leader seen for the first time.
   */
  #checkLeader(status: RaftStatus, log: TermLog, completeUpTo: number | null): void {
    this.leads(status.id, status.term);
    const end = completeUpTo === null ? Math.max(log.last, this.#highest) : log.last;
    for (let index = Math.max(completeUpTo ?? 0, log.base) + 1; index <= end; index += 1) {
      const committed = this.#committed.get(index);
      if (committed === undefined || committed.seenIn >= status.term) continue;
      this.#checkHolds(
        status,
        log,
        index,
        committed.term,
        'a new leader holds everything committed before',
      );
    }
  }

  #checkHolds(status: RaftStatus, log: TermLog, index: number, at: Term, what: string): void {
    const here = log.at(index);
    // The entry is not in the known part of the leader's log, but not beyond the log's end either,
    // so the leader may have it.
    if (here === undefined && index <= status.lastIndex) return;

    const promise = this.#acknowledged.has(index) ? 'acknowledged-writes' : 'leader-completeness';
    this.#check(promise, here === at, what, () => ({
      leader: status.id,
      term: status.term,
      index,
      at,
      here: here ?? null,
    }));
  }

  /** Checks invariants within one status of a member. */
  #checkShape(status: RaftStatus): void {
    const { id, commitIndex, lastIndex, durableIndex, snapshotIndex, compactedIndex, peers } =
      status;
    if (compactedIndex > snapshotIndex || snapshotIndex > commitIndex) {
      const detail = { id, compactedIndex, snapshotIndex, commitIndex };
      this.#check('monotonic', false, 'only what is in a snapshot leaves the log', () => detail);
    }

    const inLog = (what: string, index: LogIndex): void => {
      if (index > lastIndex) {
        this.#check('monotonic', false, `only what is in the log is ${what}`, () => ({
          id,
          index,
          lastIndex,
        }));
      }
    };

    inLog('committed', commitIndex);
    inLog('durable', durableIndex);
    for (const { id: peer, matchIndex, nextIndex } of peers) {
      if (matchIndex < nextIndex && nextIndex <= lastIndex + 1) continue;
      const detail = { id, peer, matchIndex, nextIndex, lastIndex };
      this.#check('monotonic', false, 'matchIndex < nextIndex <= lastIndex + 1', () => detail);
    }
  }

  /** Checks invariants between two successive statuses of the same process. */
  #checkStep(before: RaftStatus, now: RaftStatus): void {
    const { id } = now;
    this.#check('monotonic', now.term >= before.term, 'terms never go back', () => ({
      id,
      before: before.term,
      now: now.term,
    }));

    this.#check(
      'monotonic',
      now.commitIndex >= before.commitIndex,
      'the commit index never goes back',
      () => ({
        id,
        before: before.commitIndex,
        now: now.commitIndex,
      }),
    );

    if (before.role === 'leader' && now.role === 'leader' && before.term === now.term) {
      this.#checkReign(before, now);
    }

    if (now.term !== before.term || before.votedFor === null) return;
    const detail = { id, term: now.term, before: before.votedFor, now: now.votedFor };
    this.#check('one-vote', before.votedFor === now.votedFor, 'one vote per term', () => detail);
  }

  /** Checks invariants between two successive statuses of the same leader in the same term. */
  #checkReign(before: RaftStatus, now: RaftStatus): void {
    for (const [place, { id: peer, matchIndex }] of now.peers.entries()) {
      // The list of peers keeps its order as long as no member joins or leaves.
      const earlier = before.peers[place];
      if (earlier === undefined || earlier.id !== peer || matchIndex >= earlier.matchIndex) {
        continue;
      }
      // A follower's match index may decrease once for each disk that it has lost.
      if (this.#lostSince.get(`${now.id}/${peer}`) === now.term) {
        this.#lostSince.delete(`${now.id}/${peer}`);
        continue;
      }
      const detail = { id: now.id, peer, before: earlier.matchIndex, now: matchIndex };
      this.#check('monotonic', false, 'matchIndex never decreases within a term', () => detail);
    }
  }
}

/**
 * Removes the indexes in (from, upTo]. Visits either the indexes or the map's entries, whichever
 * are fewer.
 */
function dropBetween(map: Map<number, unknown>, from: number, upTo: number): void {
  if (upTo - from < map.size) {
    for (let index = from + 1; index <= upTo; index += 1) map.delete(index);
  } else {
    for (const known of map.keys()) if (known <= upTo) map.delete(known);
  }
}

/** Whether two observations of the same field can both be true; null means unknown. */
function isSame(a: string | number | null, b: string | number | null): boolean {
  return a === b || a === null || b === null;
}

/**
 * Returns the last index at which a member's log, as seen before, still agrees with its entries
 * from `first` to `last`. All entries before it then agree too. Without such an index, returns the
 * one before the known part of the log.
 */
function commonLength(
  log: TermLog,
  first: number,
  last: number,
  entries: ObservedMember['entries'],
): number {
  const least = Math.max(first, log.base + 1);
  const newest = Math.min(log.last, last);
  // Usually no entry was replaced, so a comparison of the last one is enough.
  if (newest >= least && entries(asLogIndex(newest), 1)[0]?.term === log.at(newest)) return newest;
  for (let end = newest; end >= least; end -= PAGE_ENTRIES) {
    const start = Math.max(least, end - PAGE_ENTRIES + 1);
    const chunk = entries(asLogIndex(start), end - start + 1);
    const agreeing = chunk.findLast((entry) => log.at(entry.index) === entry.term);
    if (agreeing !== undefined) return agreeing.index;
  }
  return log.last < least ? log.last : log.base;
}
