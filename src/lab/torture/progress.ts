/** Progress of a torture run, as plain data for a status line, a view or the report. */
import type { TortureFaultKind } from './kinds.ts';

export type TorturePhase = 'steady' | 'fault' | 'recovering' | 'reading' | 'last look' | 'judging' | 'over';

export interface TortureProgress {
  readonly phase: TorturePhase;
  /** Number of the torture test's current epoch, from 1. */
  readonly epoch: number;
  /** The commands that inject the same faults as those active now in the torture test. */
  readonly faults: readonly string[];
  /** Number of operations that the cluster acknowledged to the torture test in the last second. */
  readonly opsPerSecond: number;
  readonly acked: number;
  readonly unknown: number;
  readonly leftMs: number;
  readonly leaderChanges: number;
  /** Number of histories of the torture test that have been checked for linearizability. */
  readonly judged: number;
  readonly toJudge: number;
  /** Descriptions of the invariant violations that the torture test has found so far. */
  readonly violations: readonly string[];
}

export type TortureVerdict = 'kept' | 'failed' | 'broken' | 'interrupted';

/** Result of a completed torture run, for the console. */
export interface TortureRunOutcome {
  readonly verdict: TortureVerdict;
  /** Summary of the torture run's result in one sentence. */
  readonly text: string;
  /** Problems that the torture run found, most important first: violated invariants, then missed requirements. */
  readonly problems: readonly string[];
  /** Folder with report, history and events of the torture run; null if they could not be written. */
  readonly folder: string | null;
}

/** The state of a torture run, for the console. */
export interface TortureRunState {
  /** Progress of the torture run; null until it has started. */
  readonly progress: TortureProgress | null;
  /** The result of the torture run; null while it is running. */
  readonly end: TortureRunOutcome | null;
}

export interface TortureFaultResult {
  readonly kind: TortureFaultKind;
  /** Describes what the injected fault did, or why it could not be injected. */
  readonly text: string;
  readonly hit: boolean;
}

/** Report of one epoch of a torture run. Times are in milliseconds, rates in acknowledged operations per second. */
export interface TortureEpochReport {
  readonly epoch: number;
  /** Start of the epoch, in milliseconds since the start of the torture run. */
  readonly atMs: number;
  readonly faults: readonly TortureFaultResult[];
  readonly holdMs: number;
  readonly rateBefore: number;
  readonly rateDuring: number;
  /** Milliseconds from healing the faults until the required rate of operations was reached again; null: not in time. */
  readonly recoveryMs: number | null;
  /** Milliseconds from healing the faults until all nodes were up and had the same data; null: not in time. */
  readonly convergenceMs: number | null;
  readonly operations: number;
  readonly unknown: number;
  readonly verdict: 'linearizable' | 'not-linearizable' | 'gave-up';
}
