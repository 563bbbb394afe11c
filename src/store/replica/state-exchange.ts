/** Exchanges state hashes with the other members, and reports a difference (state-comparison.ts decides). */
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
import type { RaftEvent, StateHashMessage } from '../raft/messages.ts';
import { listMemberIds } from '../raft/quorum.ts';
import type { LogEntry, MembershipConfiguration } from '../raft/stored-state.ts';
import type { ReplicaOptions } from './options.ts';
import type { CancelFunction } from './ports.ts';
import { StateComparison, type StateDivergence, type StateHashReport } from './state-comparison.ts';

/** After this long without a new entry, a member reports its hash once, so that all compare the same state. */
const QUIET_MS = asMillis(500);
/** Interval in milliseconds at which the members are asked again about an unresolved difference between their states. */
const RETRY_MS = asMillis(5_000);

type Options = Pick<ReplicaOptions, 'id' | 'clock' | 'transport' | 'divergence' | 'onDivergence'>;

export interface StateHashSource {
  readonly appliedIndex: LogIndex;
  readonly machine: { hash(): number };
  coreStatus(): { readonly configuration: MembershipConfiguration };
}

export class StateExchange {
  readonly #options: Options;
  readonly #replica: StateHashSource;
  readonly #log: { termAt(index: LogIndex): Term | null };
  readonly #onStopped: () => void;
  readonly #comparison = new StateComparison();
  #divergence: StateDivergence | null;
  /** The applied index when this member last checked whether its state is unchanged. */
  #lookedAt = -1;
  /** Applied index for which this member last reported the hash of its unchanged state, so that it is reported once. */
  #reportedAt = -1;
  /** Index of the newest difference between states about which this member has asked the others. */
  #requestedAt = -1;
  /** True while the other members may still answer about a difference between states. */
  #isOpen = false;
  #cancelPoll: CancelFunction | null = null;
  #hasApplied = false;
  #hasEnded = false;

  /** `onStopped` is called when a majority has another state than this replica, which must then stop serving. */
  constructor(options: Options, replica: StateHashSource, log: { termAt(index: LogIndex): Term | null }, onStopped: () => void) {
    this.#options = options;
    this.#replica = replica;
    this.#log = log;
    this.#onStopped = onStopped;
    this.#divergence = options.divergence ?? null;
  }

  get divergence(): StateDivergence | null {
    return this.#divergence;
  }

  /** Whether this member has stopped serving because its state differs from that of a majority. */
  get isStopped(): boolean {
    return this.#divergence?.stopped === true;
  }

  /** Begins to compare states. `time` comes from the last recovered entry, and is null for an empty state. */
  begin(time: WallClockTime | null): void {
    if (time !== null) this.restored(time);
    if (this.isStopped) this.#onStopped();
  }

  /** Called after each log entry was applied, in log order, to hash the state where the members compare it. */
  applied(entry: LogEntry, hash: () => number): void {
    this.#hasApplied = true;
    this.#comparison.applied(entry, hash);
  }

  /** Called when a snapshot has replaced this member's state. `time` comes from the state's last entry. */
  restored(time: WallClockTime): void {
    this.#comparison.restored(time);
  }

  /** Reports a new state hash to the others. A member that is far behind reports none. */
  afterTurn(isBehind: boolean): void {
    if (!this.#hasApplied || this.isStopped) return;
    this.#hasApplied = false;
    const due = this.#comparison.takeDue();
    if (due !== null && !isBehind) this.#broadcast(due, false);
    this.#considerDifference();
    this.#checkLater(QUIET_MS);
  }

  /** After a change of the leader, the hash is reported again, since the new leader may have missed the last report. */
  happened(event: RaftEvent): void {
    if (event.type !== 'role' || event.role !== 'follower' || event.leader === null) return;
    this.#reportedAt = -1;
    this.#checkLater(QUIET_MS);
  }

  received({ from, index, term, hash, asks }: StateHashMessage): void {
    if (this.isStopped || this.#hasEnded) return;
    const present = this.#currentReport();
    if (index === present.index) this.#comparison.keep(present);
    const own = this.#comparison.heard(from, { index, term, hash }, present.index);
    if (asks && own !== null) this.#send(from, own, false);
    this.#considerDifference();
    if (this.#isOpen || this.#divergence !== null) this.#compare(false);
  }

  /** Stops this member because its log is not the one of `peer`'s cluster. */
  forkedFrom(peer: NodeId): void {
    if (this.isStopped || this.#hasEnded) return;
    this.#isOpen = false;
    this.#divergence = { index: asLogIndex(0), from: [peer], stopped: true };
    this.#options.onDivergence?.(this.#divergence);
    this.#onStopped();
  }

  stop(): void {
    this.#hasEnded = true;
    this.#cancelPoll?.();
  }

  /** Asks all members for their state hashes after a difference was found, since the state of a single one proves nothing. */
  #considerDifference(): void {
    const own = this.#comparison.takeDifference();
    if (own === null) return;
    if (own.index !== this.#requestedAt) this.#broadcast(own, true);
    this.#requestedAt = own.index;
    if (!this.#isOpen && this.#divergence === null) {
      this.#isOpen = true;
      this.#cancelPoll?.();
      this.#cancelPoll = null;
    }
    this.#compare(false);
    this.#checkLater(QUIET_MS);
  }

  /** A difference without a majority is reported only after all members had time to answer. */
  #compare(hadTime: boolean): void {
    const before = this.#divergence;
    const verdict = this.#comparison.verdict(this.#options.id, this.#replica.coreStatus().configuration);
    if (verdict?.stopped === false && before === null && !hadTime) return;
    if (verdict !== null || hadTime) this.#isOpen = false;
    this.#divergence = verdict;
    if (verdict?.stopped !== before?.stopped || verdict?.from.join() !== before?.from.join())
      this.#options.onDivergence?.(verdict);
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
    if (this.#isOpen) this.#compare(true);
    const present = this.#currentReport();
    if (this.isStopped || present.index === 0) return;
    if (present.index !== this.#lookedAt) {
      this.#lookedAt = present.index;
      this.#checkLater(QUIET_MS);
      return;
    }
    const isInDoubt = this.#divergence !== null;
    if (this.#reportedAt !== present.index || isInDoubt) {
      this.#reportedAt = present.index;
      this.#comparison.keep(present);
      this.#broadcast(present, isInDoubt);
      this.#considerDifference();
    }
    if (isInDoubt) this.#checkLater(RETRY_MS);
  }

  #broadcast(report: StateHashReport, asks: boolean): void {
    const { configuration } = this.#replica.coreStatus();
    for (const member of listMemberIds(configuration)) if (member !== this.#options.id) this.#send(member, report, asks);
  }

  #currentReport(): StateHashReport {
    const { appliedIndex: index, machine } = this.#replica;
    return { index, term: this.#log.termAt(index) ?? asTerm(0), hash: machine.hash() };
  }

  #send(to: StateHashMessage['to'], { index, term, hash }: StateHashReport, asks: boolean): void {
    const { id: from, transport } = this.#options;
    transport.send({ type: 'state-hash', from, to, term, index, hash, asks });
  }
}
