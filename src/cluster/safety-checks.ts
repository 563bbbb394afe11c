/** The results of a driver's checks of Raft's invariants and of linearizability. */

import type { WallClockTime } from '../base/brand.ts';
import type { LinearizabilityReport } from '../check/linearizability-checker.ts';
import type { Written } from '../client/kv-client.ts';
import type { ClusterInvariantDescription } from '../protocol/raft/invariant-list.ts';

/** A Raft invariant and the result of its checks so far. A violation is permanent. */
export interface InvariantCheckResult extends ClusterInvariantDescription {
  readonly state: 'holds' | 'broken' | 'not-yet';
  readonly checked: number;
  readonly lastAt: WallClockTime | null;
  /**
   * The first violation, if any. It may contain characters from peers: escape it before drawing.
   */
  readonly detail: string | null;
}

/**
 * The entries that were compared one by one between nodes. Skipped ones are checked only through
 * state hashes.
 */
export interface ComparedLogRange {
  readonly from: number;
  readonly to: number;
  /** Committed entries that were not read yet, on the node with the largest backlog. */
  readonly behind: number;
  /**
   * Number of log entries that were never compared between the nodes, since the log grew faster
   * than it was read.
   */
  readonly skipped: number;
}

/** Result of the linearizability check of this program's own reads and writes. */
export interface LinearizabilityStatus {
  readonly verdict: 'none' | 'linearizable' | 'not-linearizable' | 'gave-up';
  readonly checked: number;
  readonly waiting: number;
  /**
   * Number of operations that are never checked for linearizability, since the buffer was full or
   * the search gave up.
   */
  readonly leftOut: number;
  /**
   * Number of this program's operations with an unknown outcome, for example since the response was
   * lost.
   */
  readonly unknown: number;
  readonly lastAt: WallClockTime | null;
  /**
   * Describes the linearizability violation in one sentence; null if there is none. Its keys and
   * values are not escaped.
   */
  readonly detail: string | null;
  /**
   * A report on the operations that violate linearizability, for drawing; null if there are none.
   */
  readonly culprit: LinearizabilityReport | null;
  /**
   * The drawn text of the linearizability report. Recordings hold only this text, not the report
   * itself.
   */
  readonly drawn?: readonly string[];
}

export interface SafetyChecks {
  /** The invariants. Recordings and the reports of torture store them under this name. */
  readonly promises: readonly InvariantCheckResult[];
  readonly coverage: ComparedLogRange;
  readonly traffic: LinearizabilityStatus;
}

export interface DriverChecks {
  /**
   * The latest results of the checks of Raft's invariants and of linearizability; null while there
   * are none.
   */
  status(): SafetyChecks | null;
  /** Calls `listener` when a check has a new verdict, not when only its counters grow. */
  onChange?(listener: () => void): () => void;
  /**
   * Reports a write that was acknowledged to another client, so that it is checked like the
   * driver's own.
   */
  acknowledged?(written: Written): void;
}
