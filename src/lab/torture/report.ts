/** Builds the report of a torture run: requirements, measurements and verdict. */
import type { InvariantCheckResult } from '../../cluster/safety-checks.ts';
import { tortureEngineOf } from './engine.ts';
import { DEPOSING_FAULTS, type TortureFaultKind } from './kinds.ts';
import type { LongLivedCounts } from './long-lived-clients.ts';
import type { TortureEpochReport, TortureVerdict } from './progress.ts';
import type { TortureResult } from './result.ts';

export interface TortureReport {
  readonly verdict: TortureVerdict;
  readonly exit: 0 | 1 | 5 | 130;
  readonly broken: readonly string[];
  /**
   * Descriptions of the requirements that the torture run did not meet, such as the rate or the
   * recovery time.
   */
  readonly failed: readonly string[];
  /** Absent for this store. */
  readonly engine?: 'etcd';
  readonly seed: number;
  readonly nodes: number;
  readonly seconds: number;
  readonly acked: number;
  readonly ackedPerSecond: number;
  readonly unknown: number;
  readonly refused: number;
  readonly faults: Readonly<Partial<Record<TortureFaultKind, number>>>;
  /** Planned faults that the cluster's state did not allow at their time. */
  readonly missed: number;
  readonly leaderChanges: number;
  /**
   * The lowest rate of acknowledged operations in the second before a fault, over all epochs of the
   * torture run.
   */
  readonly leastRateBefore: number | null;
  readonly slowestRecovery: { readonly epoch: number; readonly ms: number } | null;
  readonly slowestConvergence: { readonly epoch: number; readonly ms: number } | null;
  /**
   * Longest time in milliseconds for which a node's event loop was blocked without a fault that
   * caused it.
   */
  readonly longestStallMs: number;
  readonly snapshots: { readonly taken: number; readonly installed: number };
  readonly promises: Readonly<Partial<Record<InvariantCheckResult['id'], number>>>;
  readonly histories: number;
  readonly longLived: Readonly<LongLivedCounts>;
  /** How many of the first members are gone at the end. */
  readonly membersReplaced: number;
  readonly equalState: boolean;
  readonly epochs: readonly TortureEpochReport[];
}

const EXIT = { kept: 0, failed: 1, broken: 5, interrupted: 130 } as const;

export function createTortureReport(result: TortureResult): TortureReport {
  const { epochs, options, elapsedMs } = result;
  const hit = epochs.flatMap(({ faults }) => faults.filter((fault) => fault.hit));
  const failed = [
    ...result.failed,
    ...(result.interrupted
      ? []
      : coverageGaps(
          result,
          hit.map(({ kind }) => kind),
        )),
  ];

  let verdict: 'broken' | 'interrupted' | 'failed' | 'kept' = 'kept';
  if (result.broken.length > 0) verdict = 'broken';
  else if (result.interrupted) verdict = 'interrupted';
  else if (failed.length > 0) verdict = 'failed';

  const faults: Partial<Record<TortureFaultKind, number>> = {};
  for (const { kind } of hit) faults[kind] = (faults[kind] ?? 0) + 1;
  return {
    verdict,
    exit: EXIT[verdict],
    broken: result.broken,
    failed,
    ...(options.engine && { engine: options.engine }),
    seed: options.seed,
    nodes: result.nodes,
    seconds: Math.round(elapsedMs / 100) / 10,
    acked: result.acked,
    ackedPerSecond: Math.round((result.acked * 1_000) / Math.max(1, elapsedMs)),
    unknown: result.unknown,
    refused: result.refused,
    faults,
    missed: epochs.flatMap((epoch) => epoch.faults).length - hit.length,
    leaderChanges: result.leaderChanges,
    leastRateBefore:
      epochs.length === 0 ? null : Math.min(...epochs.map(({ rateBefore }) => rateBefore)),
    slowestRecovery: slowest(epochs, ({ recoveryMs }) => recoveryMs),
    slowestConvergence: slowest(epochs, ({ convergenceMs }) => convergenceMs),
    longestStallMs: Math.round(result.longestStallMs),
    snapshots: result.snapshots,
    promises: Object.fromEntries(result.promises.map(({ id, checked }) => [id, checked])),
    histories: epochs.length,
    longLived: result.longLived,
    membersReplaced: result.membersReplaced,
    equalState: result.equalState,
    epochs,
  };
}

/**
 * A write takes half a millisecond, so about half of the leader kills leave no write of unknown
 * outcome.
 */
const MIN_KILLS_FOR_UNKNOWN = 10;

/**
 * Reasons why the run has tested too little to pass. `hits` has the kind of each injected fault.
 */
function coverageGaps(result: TortureResult, hits: readonly TortureFaultKind[]): readonly string[] {
  const { options, acked, unknown, leaderChanges, epochs } = result;
  const kinds = new Set(hits);
  const kills = hits.filter((kind) => kind === 'kill-leader').length;
  const min = Math.round(options.minPerSecond * epochs.length);
  return [
    acked < min ? `only ${acked} operations were acknowledged, fewer than ${min}` : '',
    kinds.size === 0 ? 'no fault was injected' : '',
    tortureEngineOf(options).reportsInvariants &&
    result.promises.every(({ checked }) => checked === 0)
      ? 'no node reported its status'
      : '',
    DEPOSING_FAULTS.some((kind) => kinds.has(kind)) && leaderChanges === 0
      ? 'the leader never changed'
      : '',
    kills >= MIN_KILLS_FOR_UNKNOWN && unknown === 0
      ? `a leader was killed ${kills} times, and no outcome was unknown`
      : '',
  ].filter((text) => text !== '');
}

function slowest(
  epochs: readonly TortureEpochReport[],
  ms: (epoch: TortureEpochReport) => number | null,
): TortureReport['slowestRecovery'] {
  let found: TortureReport['slowestRecovery'] = null;
  for (const each of epochs) {
    const taken = ms(each);
    if (taken !== null && taken > (found?.ms ?? -1)) found = { epoch: each.epoch, ms: taken };
  }
  return found;
}

export const TORTURE_VERDICT_TEXTS: Readonly<Record<TortureVerdict, string>> = {
  kept: 'no invariant was violated',
  failed: 'FAILED: no violation found, but the run does not count',
  broken: 'INVARIANT VIOLATED',
  interrupted: 'interrupted: no invariant was violated so far',
};

function sum(counts: readonly number[]): number {
  return counts.reduce((total, count) => total + count, 0);
}

export function tortureReportRows(report: TortureReport): readonly (readonly [string, string])[] {
  const { slowestRecovery, slowestConvergence, longLived } = report;
  const kinds = Object.entries(report.faults);
  const count = sum(kinds.map(([, times]) => times));
  const counts = Object.values(report.promises);
  const took = (found: TortureReport['slowestRecovery']): string =>
    found === null ? 'none' : `${found.ms} ms, epoch ${found.epoch}`;
  const { nodesNoun, unmeasuredRows } = tortureEngineOf(report);
  const rows: readonly (readonly [string, string])[] = [
    [
      'seed',
      `${report.seed}, ${report.nodes} ${nodesNoun}, ${report.seconds} s, ${report.epochs.length} epochs`,
    ],
    [
      'operations',
      `${report.acked} acknowledged (${report.ackedPerSecond}/s), ${report.unknown} unknown, ${report.refused} refused`,
    ],
    [
      'faults',
      `${count}: ${kinds.map(([kind, times]) => `${kind} ${times}`).join(', ')}${report.missed > 0 ? `; ${report.missed} not possible` : ''}`,
    ],
    ['leader changes', String(report.leaderChanges)],
    ['least rate before', report.leastRateBefore === null ? 'none' : `${report.leastRateBefore}/s`],
    ['slowest recovery', took(slowestRecovery)],
    ['slowest catch-up', took(slowestConvergence)],
    ['longest stall', `${report.longestStallMs} ms`],
    [
      'snapshots',
      `${report.snapshots.taken} taken, ${report.snapshots.installed} installed from a leader`,
    ],
    [
      'histories',
      `${report.histories} checked, ${report.epochs.filter(({ verdict }) => verdict === 'linearizable').length} linearizable`,
    ],
    [
      'live invariants',
      `${counts.filter((times) => times > 0).length} of ${counts.length} compared, ${sum(counts)} times`,
    ],
    [
      'watches and locks',
      `${longLived.events} events, ${longLived.watchErrors} watch errors, ${longLived.handovers} lock handovers`,
    ],
    ['state', report.equalState ? 'equal on all nodes' : 'not compared, or not equal'],
    ['verdict', TORTURE_VERDICT_TEXTS[report.verdict]],
  ];

  return rows.filter(([name]) => !unmeasuredRows.includes(name));
}
