/** Options and result of a torture run. */

import type { HistoryVerdict } from '../../cluster/checks/check-thread.ts';
import type { ClusterEvent } from '../../cluster/driver.ts';
import type { InvariantCheckResult } from '../../cluster/safety-checks.ts';
import type { TortureFaultKind } from './kinds.ts';
import type { LongLivedCounts } from './long-lived-clients.ts';
import type { TortureEpochReport } from './progress.ts';

export interface TortureOptions {
  /**
   * Absent for this store. On etcd, only the histories, the final values and the members' hashes
   * are checked.
   */
  readonly engine?: 'etcd';
  readonly seed: number;
  readonly seconds: number;
  readonly kinds: readonly TortureFaultKind[];
  /**
   * The target rate of all clients. `minPerSecond` must be acknowledged before and after each
   * fault.
   */
  readonly perSecond: number;
  readonly minPerSecond: number;
}

export interface TortureResult {
  readonly options: TortureOptions;
  readonly nodes: number;
  readonly interrupted: boolean;
  readonly elapsedMs: number;
  readonly epochs: readonly TortureEpochReport[];
  readonly broken: readonly string[];
  /**
   * Requirements that the run missed: the rate was too low, or the cluster did not recover in time.
   */
  readonly failed: readonly string[];
  readonly counterexamples: readonly HistoryVerdict[];
  readonly acked: number;
  readonly unknown: number;
  readonly refused: number;
  readonly leaderChanges: number;
  readonly longestStallMs: number;
  readonly snapshots: { readonly taken: number; readonly installed: number };
  readonly promises: readonly InvariantCheckResult[];
  readonly longLived: Readonly<LongLivedCounts>;
  /** How many of the first members are gone at the end. */
  readonly membersReplaced: number;
  readonly equalState: boolean;
  readonly events: readonly ClusterEvent[];
}
