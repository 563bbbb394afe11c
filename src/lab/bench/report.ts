/**
 * Prints the results of a benchmark: numbers, the distribution of latencies, and charts over time.
 */

import { escapeForTerminal } from '../../base/safe.ts';
import { chooseChartMaximum, drawAsciiChart, drawBrailleChart } from '../../base/text/braille.ts';
import { alignTextColumns, renderProgressBar } from '../../base/text/columns.ts';
import { formatCountWithNoun, formatWithCommas } from '../../base/text/wording.ts';
import type { BenchmarkMeasurements, BenchmarkTimeSlice } from './benchmark-recorder.ts';
import { type BenchmarkResult, LATENCY_PERCENTILES } from './result.ts';

const PLOT_ROWS = 4;
const HISTOGRAM_ROWS = 12;
const LABEL_CELLS = 9;

export function formatBenchmarkReport(
  result: BenchmarkResult,
  { latency, slices, slowestFailure }: BenchmarkMeasurements,
  ascii: boolean,
): readonly string[] {
  const {
    clients,
    connections,
    errors,
    latencyMs,
    mix,
    rate,
    readFrom,
    seconds,
    throughput,
    valueSize,
  } = result;

  const where = readFrom === 'any' ? ', reads from all nodes in turn' : '';
  const pace =
    rate === null
      ? 'no rate limit'
      : `${formatWithCommas(rate)}/s, latency measured from the scheduled time`;

  const shape = latency.shape(HISTOGRAM_ROWS);
  const max = Math.max(1, ...shape.map(({ count }) => count));
  const failed = Object.entries(errors).map(
    ([kind, count]) => `  ${kind} ${formatWithCommas(count)}`,
  );

  return [
    `${mix}: ${formatCountWithNoun(clients, 'client')}, ${formatCountWithNoun(connections, 'connection')}, ${valueSize} B values, ${pace}${where}`,
    `${formatWithCommas(result.operations)} operations in ${seconds.toFixed(1)} s: ${formatWithCommas(throughput)}/s`,
    '',
    ...alignTextColumns(
      [
        ['latency', ...LATENCY_PERCENTILES.map(([name]) => name), 'max'],
        [
          'ms',
          ...LATENCY_PERCENTILES.map(([name]) => latencyMs[name].toFixed(2)),
          latencyMs.max.toFixed(2),
        ],
      ],
      [1, 2, 3, 4, 5, 6],
    ),
    ...paceLines(result),
    ...shape.map(
      ({ upTo, count }) =>
        `  to ${upTo.toFixed(2).padStart(9)} ms ${renderProgressBar(count / max)} ${formatWithCommas(count)}`,
    ),
    '',
    ...plotBenchmarkTimeline('operations/s', slices, ({ perSecond }) => perSecond, ascii),
    ...plotBenchmarkTimeline('p99 ms', slices, ({ p99Ms }) => p99Ms, ascii),
    '',
    ...usageLines(result),
    ...(failed.length === 0 ? ['no errors'] : ['errors', ...failed]),
    ...failureLines(slowestFailure),
  ];
}

function failureLines(slowest: BenchmarkMeasurements['slowestFailure']): readonly string[] {
  if (slowest === null) return [];
  const took = formatWithCommas(Math.round(slowest.tookMs));
  return [
    `Latencies exclude failed operations. The slowest failed after ${took} ms: ${escapeForTerminal(slowest.message)}`,
  ];
}

function paceLines({ latenessMs, neverSent, rate }: BenchmarkResult): readonly string[] {
  if (rate === null) return [];
  const late = `the load generator itself was late: p50 ${latenessMs.p50.toFixed(2)} ms, p99 ${latenessMs.p99.toFixed(2)} ms`;
  if (neverSent === 0) return [late];
  return [
    late,
    `${formatWithCommas(neverSent)} operations were never sent because all clients were busy, so the latencies are lower bounds`,
  ];
}

/**
 * Draws a benchmark value over time, with one point per time slice. The vertical axis starts at
 * zero.
 */
export function plotBenchmarkTimeline(
  title: string,
  slices: readonly BenchmarkTimeSlice[],
  of: (slice: BenchmarkTimeSlice) => number,
  ascii: boolean,
): readonly string[] {
  const values = slices.map(of);
  const top = chooseChartMaximum(values, 0.1);
  const area = (ascii ? drawAsciiChart : drawBrailleChart)(values, PLOT_ROWS, top);
  const labelText = (y: number): string => {
    if (y === 0) return formatTop(top);
    return y === PLOT_ROWS - 1 ? '0' : '';
  };
  const label = (y: number): string => labelText(y).padStart(LABEL_CELLS);
  const edge = ascii ? '|' : '│';
  return [`${title}, over time`, ...area.map((line, y) => `${label(y)} ${edge}${line}`.trimEnd())];
}

function formatTop(top: number): string {
  return top >= 10 ? formatWithCommas(top) : String(top);
}

function usageLines({ rolesChanged, usage }: BenchmarkResult): readonly string[] {
  if (usage.length === 0) return [];
  const figure = (value: number | null, digits: number, unit: string): string =>
    value === null ? '-' : `${value.toFixed(digits)}${unit}`;
  const rows = usage.map(({ coreShare, memoryBytes, microsPerOperation, node, role }) => [
    node ?? '-',
    role,
    figure(coreShare === null ? null : coreShare * 100, 1, ' %'),
    figure(microsPerOperation, 1, ' us'),
    figure(memoryBytes === null ? null : memoryBytes / 1_048_576, 0, ' MiB'),
  ]);

  const changed = rolesChanged
    ? ['note: roles changed during the run, so these costs do not belong to a single role']
    : [];

  return [
    ...alignTextColumns(
      [['node', 'role', 'of a core', 'an operation', 'resident'], ...rows],
      [2, 3, 4],
    ),
    ...changed,
  ];
}
