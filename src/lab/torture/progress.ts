/** Progress of a torture run, as plain data for a status line, a view or the report. */
import type { TortureFaultKind } from './kinds.ts';

export type TorturePhase =
  'steady' | 'fault' | 'recovering' | 'reading' | 'last look' | 'judging' | 'over';

export interface TortureProgress {
  readonly phase: TorturePhase;
  /** Counted from 1. */
  readonly epoch: number;
  readonly faults: readonly string[];
  readonly opsPerSecond: number;
  readonly acked: number;
  readonly unknown: number;
  readonly leftMs: number;
  readonly leaderChanges: number;
  readonly judged: number;
  readonly toJudge: number;
  readonly violations: readonly string[];
}

export type TortureVerdict = 'kept' | 'failed' | 'broken' | 'interrupted';

export interface TortureRunOutcome {
  readonly verdict: TortureVerdict;
  readonly text: string;
  readonly problems: readonly string[];
  /**
   * Folder with report, history and events of the torture run; null if they could not be written.
   */
  readonly folder: string | null;
}

export interface TortureRunState {
  readonly progress: TortureProgress | null;
  readonly end: TortureRunOutcome | null;
}

export interface TortureFaultResult {
  readonly kind: TortureFaultKind;
  readonly text: string;
  readonly hit: boolean;
}

/**
 * Report of one epoch of a torture run. Times are in milliseconds, rates in acknowledged operations
 * per second.
 */
export interface TortureEpochReport {
  readonly epoch: number;
  readonly atMs: number;
  readonly faults: readonly TortureFaultResult[];
  readonly holdMs: number;
  readonly rateBefore: number;
  readonly rateDuring: number;
  /**
   * Milliseconds from healing the faults until the required rate of operations was reached again;
   * null: not in time.
   */
  readonly recoveryMs: number | null;
  /**
   * Milliseconds from healing the faults until all nodes were up and had the same data; null: not
   * in time.
   */
  readonly convergenceMs: number | null;
  readonly operations: number;
  readonly unknown: number;
  readonly verdict: 'linearizable' | 'not-linearizable' | 'gave-up';
}
