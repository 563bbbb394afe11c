/**
 * Decides whether this replica's state equals that of the others. Replicas that have applied the
 * same index must have the same state, so they compare hashes at indexes that all of them choose in
 * the same way.
 *
 * `StateExchange` sends the messages. It passes in each applied entry and each hash of a peer, and
 * collects hashes to send with `takeDue` and differences with `takeDifference`. After a difference,
 * `verdict` says whether this replica is the wrong one.
 */
import type { LogIndex, NodeId, WallClockTime } from '../../base/brand.ts';
import type {
  LogEntry,
  LogEntryId,
  MembershipConfiguration,
} from '../../protocol/raft/log-entry.ts';
import { tallyVotes } from '../../protocol/raft/quorum.ts';
import type { StateDivergence } from '../../protocol/status/divergence.ts';

/**
 * The hash of a member's state after one entry. The term shows different entries at one index too.
 */
export interface StateHashReport extends LogEntryId {
  readonly hash: number;
}

/**
 * Number of state hashes that are kept for each node, to compare them: about a minute of steady
 * writes.
 */
const MAX_HASHES = 64;
const SECOND_MS = 1_000;
/**
 * Replicas compare their states at each multiple of this log index, besides once a second of log
 * time: after a leader whose clock was ahead, the time of new entries does not advance.
 */
const COMPARE_EVERY = 4_096;
const NO_VOTERS: ReadonlySet<NodeId> = new Set();

export class StateComparison {
  readonly #own = new Map<LogIndex, StateHashReport>();
  readonly #reported = new Map<NodeId, Map<LogIndex, StateHashReport>>();
  /**
   * Indexes that other nodes have reported and this replica has not applied yet. It compares its
   * state there later.
   */
  readonly #awaited = new Set<LogIndex>();
  #nextSecondAt = 0;
  #due: StateHashReport | null = null;
  #difference: StateHashReport | null = null;

  /**
   * Called after a snapshot was installed. The `time` of its last entry determines the next
   * comparison.
   */
  restored(time: WallClockTime): void {
    this.#nextSecondAt = nextSecond(time);
  }

  /**
   * Called after an entry was applied. Replicas compare their states after the first entry of each
   * second of log time: all choose the same entries, and a busy cluster compares no more often than
   * a quiet one.
   */
  applied({ index, term, time }: LogEntry, hash: () => number): void {
    const isComparisonPoint = time >= this.#nextSecondAt || index % COMPARE_EVERY === 0;
    const isAwaited = this.#awaited.size > 0 && this.#awaited.delete(index);
    if (!isComparisonPoint && !isAwaited) return;
    this.#nextSecondAt = nextSecond(time);
    const report = { index, term, hash: hash() };
    if (isComparisonPoint) this.#due = report;
    this.addOwnHash(report);
  }

  /**
   * Stores a hash of this replica's own state and compares it with the hashes that other nodes have
   * reported.
   */
  addOwnHash(report: StateHashReport): void {
    storeReport(this.#own, report);
    for (const reports of this.#reported.values()) {
      const other = reports.get(report.index);
      if (other !== undefined && !isSame(other, report)) this.#difference = report;
    }
  }

  /** The newest hash that must still be sent to the others, if any. Returns each only once. */
  takeDue(): StateHashReport | null {
    const due = this.#due;
    this.#due = null;
    return due;
  }

  /**
   * Returns this replica's newest state hash that differs from another node's; null if there is
   * none. Returns each only once.
   */
  takeDifference(): StateHashReport | null {
    const difference = this.#difference;
    this.#difference = null;
    return difference;
  }

  /**
   * Compares another node's hash. Returns this replica's own after the same entry; null if unknown.
   */
  addPeerHash(from: NodeId, report: StateHashReport, applied: LogIndex): StateHashReport | null {
    const reports = this.#reported.get(from) ?? new Map<LogIndex, StateHashReport>();
    this.#reported.set(from, reports);
    storeReport(reports, report);
    if (report.index > applied) {
      this.#awaited.add(report.index);
      dropOldest(this.#awaited);
    }
    const own = this.#own.get(report.index) ?? null;
    if (own !== null && !isSame(own, report)) this.#difference = own;
    return own;
  }

  /**
   * Decides whether this replica's state is wrong. Equal states of a majority of the voters are
   * right; without such a majority, no node is known to be wrong. Null: no difference is known, or
   * other nodes are wrong.
   */
  verdict(self: NodeId, configuration: MembershipConfiguration): StateDivergence | null {
    const isMajority = (nodes: readonly NodeId[]): boolean =>
      tallyVotes(configuration, new Set(nodes), NO_VOTERS) === 'won';
    let undecided: StateDivergence | null = null;
    let agreesWithMajority = false;
    for (const own of [...this.#own.values()].toSorted((one, other) => other.index - one.index)) {
      const { index } = own;
      const { equal, different } = this.#groupsAt(own);
      const majority = different.find(isMajority);
      if (majority !== undefined) return { index, from: majority.toSorted(), stopped: true };
      agreesWithMajority ||= undecided === null && isMajority([self, ...equal]);
      if (different.length > 0 && !agreesWithMajority) {
        undecided ??= { index, from: different.flat().toSorted(), stopped: false };
      }
    }

    return undecided;
  }

  #groupsAt(own: StateHashReport): {
    readonly equal: readonly NodeId[];
    readonly different: readonly (readonly NodeId[])[];
  } {
    const equal: NodeId[] = [];
    const different = new Map<string, NodeId[]>();
    for (const [node, reports] of this.#reported) {
      const report = reports.get(own.index);
      if (report === undefined) continue;
      if (isSame(own, report)) {
        equal.push(node);
      } else {
        const state = `${report.term} ${report.hash}`;
        different.set(state, [...(different.get(state) ?? []), node]);
      }
    }

    return { equal, different: [...different.values()] };
  }
}

const isSame = (one: StateHashReport, other: StateHashReport): boolean =>
  one.term === other.term && one.hash === other.hash;

const nextSecond = (time: number): number => (Math.floor(time / SECOND_MS) + 1) * SECOND_MS;

/**
 * Stores a node's state hash in place of an earlier one for the same index. If there are too many,
 * the oldest is dropped.
 */
function storeReport(reports: Map<LogIndex, StateHashReport>, report: StateHashReport): void {
  reports.delete(report.index);
  reports.set(report.index, report);
  dropOldest(reports);
}

function dropOldest(byIndex: Map<LogIndex, unknown> | Set<LogIndex>): void {
  if (byIndex.size <= MAX_HASHES) return;
  for (const index of byIndex.keys()) {
    byIndex.delete(index);
    return;
  }
}
