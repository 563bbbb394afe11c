/**
 * Detects a member whose state differs from that of the others, by exchanging state hashes.
 * state-comparison.ts decides which hashes are compared and which member is wrong.
 *
 * The replica calls `applied` for each entry, `afterTurn` to send a hash that is due, and
 * `received` for each hash of a peer. When two hashes differ, this member asks all members for
 * theirs at that index. If a majority agrees on another state, `onStopped` is called. If no
 * majority agrees, the difference is only reported, and the question is repeated.
 *
 * A hash is the only message that tells how far its sender has applied the log, so `hasCaughtUp` is
 * answered here too.
 */
import {
  asLogIndex,
  asMillis,
  asTerm,
  type LogIndex,
  type Millis,
  type NodeId,
  type Term,
  type WallClockTime,
} from '../../base/brand.ts';
import type { LogEntry, MembershipConfiguration } from '../../protocol/raft/log-entry.ts';
import type { MemberHello, StateHashMessage } from '../../protocol/raft/messages.ts';
import { listMemberIds } from '../../protocol/raft/quorum.ts';
import type { RaftEvent } from '../../protocol/raft/status.ts';
import type { StateDivergence } from '../../protocol/status/divergence.ts';
import type { ReplicaOptions } from './options.ts';
import type { CancelFunction } from './ports.ts';
import { StateComparison, type StateHashReport } from './state-comparison.ts';

/**
 * After this long without a new entry, a member reports its hash once, so that all compare the same
 * state.
 */
const QUIET_MS = asMillis(500);
/**
 * Interval in milliseconds at which the members are asked again about an unresolved difference
 * between their states.
 */
const RETRY_MS = asMillis(5_000);

type Options = Pick<ReplicaOptions, 'id' | 'clock' | 'transport' | 'divergence' | 'onDivergence'>;

interface AppliedState {
  readonly index: LogIndex;
  hash(): number;
}

interface Core {
  status(): { readonly configuration: MembershipConfiguration };
  termAt(index: LogIndex): Term | null;
}

export class StateExchange {
  readonly #options: Options;
  readonly #applied: AppliedState;
  readonly #core: Core;
  readonly #onStopped: () => void;
  readonly #comparison = new StateComparison();
  readonly #lastReports = new Map<NodeId, { readonly index: LogIndex; readonly at: Millis }>();
  readonly #incarnations = new Map<NodeId, number>();
  /** The last two indexes at which all members report their hashes. */
  #reportPoints: readonly [previous: LogIndex, newest: LogIndex];
  #divergence: StateDivergence | null;
  /** The applied index when this member last checked whether its state is unchanged. */
  #indexAtLastPoll = -1;
  /**
   * Applied index for which this member last reported the hash of its unchanged state, so that it
   * is reported once.
   */
  #reportedAt = -1;
  /** Index of the newest difference between states about which this member has asked the others. */
  #requestedAt = -1;
  /** True while the other members may still answer about a difference between states. */
  #awaitsAnswers = false;
  #cancelPoll: CancelFunction | null = null;
  #hasApplied = false;
  #hasEnded = false;

  /**
   * `onStopped` is called when a majority has another state than this replica, which must then stop
   * serving.
   */
  constructor(options: Options, applied: AppliedState, core: Core, onStopped: () => void) {
    this.#options = options;
    this.#applied = applied;
    this.#core = core;
    this.#onStopped = onStopped;
    this.#divergence = options.divergence ?? null;
    this.#reportPoints = [applied.index, applied.index];
  }

  get divergence(): StateDivergence | null {
    return this.#divergence;
  }

  /** Whether this member has stopped serving because its state differs from that of a majority. */
  get isStopped(): boolean {
    return this.#divergence?.stopped === true;
  }

  /**
   * Begins to compare states. `time` comes from the last recovered entry, and is null for an empty
   * state.
   */
  begin(time: WallClockTime | null): void {
    if (time !== null) this.restored(time);
    if (this.isStopped) this.#onStopped();
  }

  /**
   * Called after each log entry was applied, in log order, to hash the state where the members
   * compare it.
   */
  applied(entry: LogEntry, hash: () => number): void {
    this.#hasApplied = true;
    this.#comparison.applied(entry, hash);
  }

  /**
   * Called when a snapshot has replaced this member's state. `time` comes from the state's last
   * entry.
   */
  restored(time: WallClockTime): void {
    this.#comparison.restored(time);
    this.#reportPoints = [this.#applied.index, this.#applied.index];
  }

  /** Reports a new state hash to the others. A member that is far behind does not report it. */
  afterTurn(isBehind: boolean): void {
    if (!this.#hasApplied || this.isStopped) return;
    this.#hasApplied = false;
    const due = this.#comparison.takeDue();
    if (due !== null) this.#reportPoints = [this.#reportPoints[1], due.index];
    if (due !== null && !isBehind) this.#broadcast(due, false);
    this.#considerDifference();
    this.#checkLater(QUIET_MS);
  }

  /**
   * After a change of the leader, the hash is reported again, since the new leader may have missed
   * the last report.
   */
  happened(event: RaftEvent): void {
    if (event.type !== 'role' || event.role !== 'follower' || event.leader === null) return;
    this.#reportedAt = -1;
    this.#checkLater(QUIET_MS);
  }

  received({ from, index, term, hash, asks }: StateHashMessage): void {
    if (this.isStopped || this.#hasEnded) return;
    this.#lastReports.set(from, { index, at: this.#options.clock.now() });
    const current = this.#currentReport();
    if (index === current.index) this.#comparison.addOwnHash(current);
    const own = this.#comparison.addPeerHash(from, { index, term, hash }, current.index);
    if (asks && own !== null) this.#send(from, own, false);
    this.#considerDifference();
    if (this.#awaitsAnswers || this.#divergence !== null) {
      this.#compare({ hasWaitedForAnswers: false });
    }
  }

  /**
   * Asks for the hashes of this member's present state. Only the members that have applied the same
   * entries answer.
   */
  askAll(): void {
    if (this.isStopped) return;
    const current = this.#currentReport();
    this.#comparison.addOwnHash(current);
    this.#broadcast(current, true);
  }

  hasReported(member: NodeId, index: LogIndex, since: number): boolean {
    const last = this.#lastReports.get(member);
    return last !== undefined && last.index >= index && last.at >= since;
  }

  /**
   * Whether `member` is at most about two seconds of writes behind this member. Its report for the
   * newest point may still be on its way, so the previous one is enough.
   */
  hasCaughtUp(member: NodeId): boolean {
    const last = this.#lastReports.get(member);
    return last !== undefined && last.index >= this.#reportPoints[0];
  }

  /** A member that has restarted must apply its log again, so its last report is void. */
  onHello({ from, incarnation }: MemberHello): void {
    if (this.#incarnations.get(from) !== incarnation) this.#lastReports.delete(from);
    this.#incarnations.set(from, incarnation);
  }

  /** Stops this member because its log is not the one of `peer`'s cluster. */
  forkedFrom(peer: NodeId): void {
    if (this.isStopped || this.#hasEnded) return;
    this.#awaitsAnswers = false;
    this.#divergence = { index: asLogIndex(0), from: [peer], stopped: true };
    this.#options.onDivergence?.(this.#divergence);
    this.#onStopped();
  }

  stop(): void {
    this.#hasEnded = true;
    this.#cancelPoll?.();
  }

  /**
   * Asks all members for their state hashes after a difference was found, since the state of a
   * single one proves nothing.
   */
  #considerDifference(): void {
    const own = this.#comparison.takeDifference();
    if (own === null) return;
    if (own.index !== this.#requestedAt) this.#broadcast(own, true);
    this.#requestedAt = own.index;
    if (!this.#awaitsAnswers && this.#divergence === null) {
      this.#awaitsAnswers = true;
      this.#cancelPoll?.();
      this.#cancelPoll = null;
    }
    this.#compare({ hasWaitedForAnswers: false });
    this.#checkLater(QUIET_MS);
  }

  /** A difference without a majority is reported only after all members had time to answer. */
  #compare({ hasWaitedForAnswers }: { readonly hasWaitedForAnswers: boolean }): void {
    const before = this.#divergence;
    const verdict = this.#comparison.verdict(this.#options.id, this.#core.status().configuration);
    if (verdict?.stopped === false && before === null && !hasWaitedForAnswers) return;
    if (verdict !== null || hasWaitedForAnswers) this.#awaitsAnswers = false;
    this.#divergence = verdict;
    if (verdict?.stopped !== before?.stopped || verdict?.from.join() !== before?.from.join()) {
      this.#options.onDivergence?.(verdict);
    }
    if (verdict?.stopped === true) this.#onStopped();
  }

  #checkLater(delay: Millis): void {
    if (this.isStopped) return;
    this.#cancelPoll ??= this.#options.clock.after(delay, () => {
      this.#cancelPoll = null;
      this.#poll();
    });
  }

  #poll(): void {
    if (this.#awaitsAnswers) this.#compare({ hasWaitedForAnswers: true });
    const current = this.#currentReport();
    if (this.isStopped || current.index === 0) return;
    if (current.index !== this.#indexAtLastPoll) {
      this.#indexAtLastPoll = current.index;
      this.#checkLater(QUIET_MS);
      return;
    }

    const isInDoubt = this.#divergence !== null;
    if (this.#reportedAt !== current.index || isInDoubt) {
      this.#reportedAt = current.index;
      this.#comparison.addOwnHash(current);
      this.#broadcast(current, isInDoubt);
      this.#considerDifference();
    }

    if (isInDoubt) this.#checkLater(RETRY_MS);
  }

  #broadcast(report: StateHashReport, asks: boolean): void {
    const { configuration } = this.#core.status();
    for (const member of listMemberIds(configuration)) {
      if (member !== this.#options.id) this.#send(member, report, asks);
    }
  }

  #currentReport(): StateHashReport {
    const { index } = this.#applied;
    const hash = this.#applied.hash();
    return { index, term: this.#core.termAt(index) ?? asTerm(0), hash };
  }

  #send(to: StateHashMessage['to'], { index, term, hash }: StateHashReport, asks: boolean): void {
    const { id: from, transport } = this.#options;
    transport.send({ type: 'state-hash', from, to, term, index, hash, asks });
  }
}
