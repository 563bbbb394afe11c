/** The report of `simulate`, as lines of text and as JSON. */

import { alignTextColumns } from '../../base/text/columns.ts';
import { formatPreciseTime } from '../../base/text/measured-time.ts';
import { formatWithCommas } from '../../base/text/wording.ts';
import { describeSimFault, SIM_FAULT_KINDS, type SimFaultKind } from '../sim/faults/faults.ts';
import {
  MIN_SEEDS_FOR_WINDOWS,
  sumWindowCounts,
  WINDOWS,
  type Window,
  type WindowCounts,
} from '../sim/faults/windows.ts';
import { formatSimOptions } from '../sim/format-options.ts';
import type { SimOptionOverrides, SimOptions } from '../sim/options.ts';
import {
  computeSimRecoveryP99Ms,
  MIN_SEEDS_FOR_RECOVERY_P99,
  RECOVERY_P99_LIMIT_MS,
} from '../sim/recovery.ts';
import type { SimInvariantViolation, SimResult } from '../sim/run.ts';
import type { ShrunkSimFaultSchedule } from '../sim/shrink.ts';

/** Totals of all seeds that `simulate` ran. Milliseconds are virtual time, except `elapsedMs`. */
export interface SimulationTotals {
  readonly seeds: number;
  readonly jobs: number;
  readonly elapsedMs: number;
  readonly virtualMs: number;
  readonly faults: Readonly<Partial<Record<SimFaultKind, number>>>;
  readonly windows: WindowCounts;
  /**
   * Windows that no fault hit, which fail the run; null if it is too short or too narrow to expect
   * all.
   */
  readonly missedWindows: readonly Window[] | null;
  readonly ok: number;
  readonly failed: number;
  readonly unknown: number;
  readonly committed: number;
  readonly elections: number;
  readonly restarts: number;
  readonly repairsBegun: number;
  readonly repairsDone: number;
  readonly snapshotsTaken: number;
  readonly snapshotsInstalled: number;
  readonly historiesGivenUp: number;
  readonly givenUpSeeds: readonly number[];
  /** The seeds that ended at a loss through a wrong folder that no node could have recognised. */
  readonly excusedSeeds: readonly number[];
  readonly slowest: { readonly seed: number; readonly recoveryMs: number } | null;
  /**
   * Over the seeds that recovered: the time from healing the faults until every client was served
   * again.
   */
  readonly recoveryP99Ms: number | null;
  /**
   * Upper limit of `recoveryP99Ms`, above which the simulation run fails; null when there are too
   * few seeds to judge it.
   */
  readonly recoveryLimitMs: number | null;
}

export type SimulationVerdict = 'kept' | 'gave-up' | 'slow' | 'missed';

/**
 * The verdict on a simulation run without invariant violations: passed, histories left unchecked,
 * slow recovery, a window missed.
 */
export function simulationVerdict({
  missedWindows,
  historiesGivenUp,
  recoveryP99Ms,
  recoveryLimitMs,
}: SimulationTotals): SimulationVerdict {
  if (recoveryP99Ms !== null && recoveryLimitMs !== null && recoveryP99Ms > recoveryLimitMs) {
    return 'slow';
  }
  if (missedWindows !== null && missedWindows.length > 0) return 'missed';
  return historiesGivenUp > 0 ? 'gave-up' : 'kept';
}

/**
 * For a run without violations. `maxUndecided` is the number of histories that may remain
 * undecided.
 */
export function hasSimulationPassed(totals: SimulationTotals, maxUndecided: number): boolean {
  return (
    ['kept', 'gave-up'].includes(simulationVerdict(totals)) &&
    totals.historiesGivenUp <= maxUndecided
  );
}

const VERDICT_WORDS: Readonly<Record<SimulationVerdict, string>> = {
  kept: 'no invariant was violated',
  'gave-up': 'no violation found, but some histories are undecided',
  missed: 'no invariant was violated, but some windows were never hit',
  slow: 'no invariant was violated, but clusters recover too slowly',
};

const LAST_SHOWN = 20;
const GIVEN_UP_NAMED = 10;

export function sumSimulationResults(
  results: readonly SimResult[],
  {
    elapsedMs,
    jobs,
    overrides = {},
  }: { readonly elapsedMs: number; readonly jobs: number; readonly overrides?: SimOptionOverrides },
): SimulationTotals {
  const sum = (part: (result: SimResult) => number): number =>
    results.reduce((total, result) => total + part(result), 0);
  const faults: Partial<Record<SimFaultKind, number>> = {};
  for (const kind of SIM_FAULT_KINDS) {
    const count = sum(({ figures }) => figures.faults[kind] ?? 0);
    if (count > 0) faults[kind] = count;
  }

  let slowest: SimulationTotals['slowest'] = null;
  for (const { options, figures } of results) {
    const recoveryMs = Math.round((figures.progressMs ?? 0) + (figures.convergenceMs ?? 0));
    if (recoveryMs > (slowest?.recoveryMs ?? -1)) slowest = { seed: options.seed, recoveryMs };
  }

  const windows = sumWindowCounts(results.map(({ figures }) => figures.windows));
  const expectsAll =
    results.length >= MIN_SEEDS_FOR_WINDOWS &&
    overrides.nodes === undefined &&
    overrides.seconds === undefined;

  const maxUndecided = results.filter(
    ({ figures }) => figures.historyChecked !== true && figures.excuse === undefined,
  );

  return {
    seeds: results.length,
    jobs,
    elapsedMs: Math.round(elapsedMs),
    virtualMs: Math.round(sum(({ figures }) => figures.virtualMs)),
    faults,
    windows,
    missedWindows: expectsAll ? WINDOWS.filter((name) => windows[name].hit === 0) : null,
    ok: sum(({ figures }) => figures.operations.ok),
    failed: sum(({ figures }) => figures.operations.failed),
    unknown: sum(({ figures }) => figures.operations.unknown),
    committed: sum(({ figures }) => figures.committed),
    elections: sum(({ figures }) => figures.elections),
    restarts: sum(({ figures }) => figures.restarts),
    repairsBegun: sum(({ figures }) => figures.repairs.begun),
    repairsDone: sum(({ figures }) => figures.repairs.done),
    snapshotsTaken: sum(({ figures }) => figures.snapshots.taken),
    snapshotsInstalled: sum(({ figures }) => figures.snapshots.installed),
    historiesGivenUp: maxUndecided.length,
    givenUpSeeds: maxUndecided.slice(0, GIVEN_UP_NAMED).map(({ options }) => options.seed),
    excusedSeeds: results
      .filter(({ figures }) => figures.excuse !== undefined)
      .map(({ options }) => options.seed),
    slowest,
    recoveryP99Ms: computeSimRecoveryP99Ms(results),
    recoveryLimitMs: results.length < MIN_SEEDS_FOR_RECOVERY_P99 ? null : RECOVERY_P99_LIMIT_MS,
  };
}

export const formatSimulationOptions = (options: SimOptions): readonly string[] =>
  alignTextColumns([...formatSimOptions(options)]);

export function formatSimulationResults(
  results: readonly SimResult[],
  totals: SimulationTotals,
): readonly string[] {
  const [only] = results;
  const rows: [string, string][] = [
    ['seeds', describeSeeds(totals)],
    [
      'virtual time',
      `${formatPreciseTime(totals.virtualMs)} in ${formatPreciseTime(totals.elapsedMs)}${describeJobs(totals)}`,
    ],
    [
      'operations',
      `${formatWithCommas(totals.ok)} ok, ${formatWithCommas(totals.failed)} refused, ${formatWithCommas(totals.unknown)} unknown; ${formatWithCommas(totals.committed)} entries committed`,
    ],
    [
      'elections',
      `${formatWithCommas(totals.elections)}; ${formatWithCommas(totals.restarts)} processes ended, ${formatWithCommas(totals.repairsBegun)} logs damaged, ${formatWithCommas(totals.repairsDone)} repaired`,
    ],
    [
      'snapshots',
      `${formatWithCommas(totals.snapshotsTaken)} taken, ${formatWithCommas(totals.snapshotsInstalled)} installed from a leader`,
    ],
    ['faults', describeFaults(totals)],
    ...WINDOWS.map((name, index): [string, string] => [
      index === 0 ? 'windows' : '',
      describeWindows(name, totals),
    ]),
    ['recovery', describeRecovery(totals)],
    [
      'slowest recovery',
      totals.slowest === null
        ? 'none'
        : `${totals.slowest.recoveryMs} ms, seed ${totals.slowest.seed}`,
    ],
    ...(results.length === 1 && only !== undefined
      ? ([['trace hash', only.hash]] satisfies [string, string][])
      : []),
    ['histories', describeHistories(totals)],
    ['verdict', VERDICT_WORDS[simulationVerdict(totals)]],
  ];

  return alignTextColumns(rows);
}

function describeWindows(name: Window, { missedWindows, windows }: SimulationTotals): string {
  const { hit, reached } = windows[name];
  return `${name}: ${formatWithCommas(reached)} reached, ${formatWithCommas(hit)} hit${missedWindows?.includes(name) ? ', which is not a pass' : ''}`;
}

function describeRecovery({ recoveryP99Ms, recoveryLimitMs }: SimulationTotals): string {
  if (recoveryP99Ms === null) return 'none';
  const limit =
    recoveryLimitMs === null
      ? `a limit applies from ${formatWithCommas(MIN_SEEDS_FOR_RECOVERY_P99)} seeds on`
      : `at most ${recoveryLimitMs} ms`;
  return `99 % of the seeds served every client within ${recoveryP99Ms} ms after all faults were healed, scaled for distances (${limit})`;
}

const describeJobs = ({ jobs }: SimulationTotals): string =>
  jobs === 1 ? '' : `, ${jobs} seeds at a time`;

function describeHistories({
  seeds,
  historiesGivenUp,
  givenUpSeeds,
  excusedSeeds,
}: SimulationTotals): string {
  const excused =
    excusedSeeds.length === 0
      ? ''
      : `, ${excusedSeeds.length} ended by a wrong folder without a witness`;
  const judged = `${formatWithCommas(seeds - historiesGivenUp - excusedSeeds.length)} linearizable${excused}`;
  if (historiesGivenUp === 0) return `${judged}, 0 undecided`;
  const named = givenUpSeeds.join(', ') + (historiesGivenUp > givenUpSeeds.length ? ', …' : '');
  return `${judged}, ${historiesGivenUp} undecided (seed ${named}), which is not a pass`;
}

function describeSeeds({ seeds, elapsedMs }: SimulationTotals): string {
  return elapsedMs > 0
    ? `${formatWithCommas(seeds)}, ${formatWithCommas((seeds / elapsedMs) * 60_000)} a minute`
    : String(seeds);
}

function describeFaults({ faults }: SimulationTotals): string {
  const counts = Object.entries(faults);
  const all = counts.reduce((total, [, count]) => total + count, 0);
  return `${formatWithCommas(all)}: ${counts.map(([kind, count]) => `${kind} ${formatWithCommas(count)}`).join(', ')}`;
}

export function simulationResultsJson(
  results: readonly SimResult[],
  totals: SimulationTotals,
): unknown {
  const [only] = results;
  const single =
    results.length === 1 && only !== undefined ? { options: only.options, hash: only.hash } : {};
  return { verdict: simulationVerdict(totals), ...single, ...totals };
}

/**
 * Reports the violated invariant, the last events, the needed faults and the command that repeats
 * the seed.
 */
export function formatSimulationFailure(
  failed: SimResult,
  { schedule, result, runs }: ShrunkSimFaultSchedule,
  replay: string,
): readonly string[] {
  const failure = result.failure ?? failed.failure;
  return [
    `seed ${failed.options.seed} violates an invariant at step ${failed.failure?.step}, ${seconds(failed.failure)}:`,
    `  ${failed.failure?.message ?? ''}`,
    '',
    `${schedule.length} of its ${failed.schedule.length} faults are enough to reproduce it (found in ${runs} runs):`,
    ...(schedule.length === 0
      ? ['  none']
      : schedule.map((fault) => `  ${describeSimFault(fault)}`)),
    '',
    'the last events with these faults alone:',
    ...(failure?.last ?? [])
      .slice(-LAST_SHOWN)
      .map(({ atMs, who, what }) => `  ${(atMs / 1_000).toFixed(4)} s  ${who}  ${what}`),
    `  ${failure?.message ?? ''}`,
    '',
    `trace hash ${failed.hash}`,
    `run it again: ${replay}`,
  ];
}

export function simulationFailureJson(
  failed: SimResult,
  { schedule, result }: ShrunkSimFaultSchedule,
  replay: string,
): unknown {
  const { options, hash, failure, figures } = failed;
  return {
    verdict: 'broken',
    options,
    hash,
    failure,
    figures,
    shrunk: { schedule, failure: result.failure },
    replay,
  };
}

const seconds = (failure: SimInvariantViolation | null): string =>
  `${((failure?.atMs ?? 0) / 1_000).toFixed(3)} virtual seconds`;
