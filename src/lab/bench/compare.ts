/** Compares the results of a benchmark with those of an earlier one that was saved to a file. */
import { readFileSync } from 'node:fs';
import { alignTextColumns } from '../../base/text/columns.ts';
import { editedText } from '../../base/text/edited-text.ts';
import { UsageError } from '../../base/usage-error.ts';
import { type BenchmarkLoadSettings, BenchmarkResult, differingOptions } from './result.ts';

/** Reads a saved benchmark result. Throws a UsageError if the file does not hold one. */
export function readBenchmarkBaseline(file: string): BenchmarkResult {
  try {
    return BenchmarkResult.parse(JSON.parse(editedText(readFileSync(file))));
  } catch {
    throw new UsageError(`${file} is not a measurement`, {
      next: 'save one with bench --out FILE',
    });
  }
}

/**
 * Throws a UsageError that names the differing settings, since the results could not be compared.
 */
export function assertSameBenchmarkLoad(
  wanted: BenchmarkLoadSettings,
  baseline: BenchmarkResult,
  file: string,
): void {
  const unlike = differingOptions(wanted, baseline);
  if (unlike.length === 0) return;
  throw new UsageError(`${file} measured a different load: ${unlike.join(', ')}`, {
    next: 'use the same options as for that measurement',
  });
}

type Row = readonly [name: string, of: (result: BenchmarkResult) => number | null, digits: number];

const ROWS: readonly Row[] = [
  ['operations/s', ({ throughput }) => throughput, 0],
  ['p50 ms', ({ latencyMs }) => latencyMs.p50, 2],
  ['p99 ms', ({ latencyMs }) => latencyMs.p99, 2],
  ['p99.9 ms', ({ latencyMs }) => latencyMs['p99.9'], 2],
  ['max ms', ({ latencyMs }) => latencyMs.max, 2],
  ['leader us/op', (result) => microsOf(result, 'leader'), 1],
  ['follower us/op', (result) => microsOf(result, 'follower'), 1],
  ['client us/op', (result) => microsOf(result, 'this client'), 1],
];

/** Mean processor time per operation of all processes with this role; null if unknown. */
function microsOf({ usage }: BenchmarkResult, role: string): number | null {
  const known = usage.flatMap((each) =>
    each.role === role && each.microsPerOperation !== null ? [each.microsPerOperation] : [],
  );
  return known.length === 0 ? null : known.reduce((sum, micros) => sum + micros, 0) / known.length;
}

export function computeBenchmarkRatios(
  now: BenchmarkResult,
  then: BenchmarkResult,
): Readonly<Record<string, number | null>> {
  return Object.fromEntries(ROWS.map(([name, of]) => [name, ratioOf(of(now), of(then))]));
}

export function formatBenchmarkComparison(
  now: BenchmarkResult,
  then: BenchmarkResult,
  file: string,
): readonly string[] {
  const rows = ROWS.map(([name, of, digits]) => {
    const here = of(now);
    const there = of(then);
    const ratio = ratioOf(here, there);
    return [
      name,
      here?.toFixed(digits) ?? '-',
      there?.toFixed(digits) ?? '-',
      ratio === null ? '-' : `${ratio.toFixed(2)} x`,
    ];
  });

  const machine = ({ machine: { cores, model, node } }: BenchmarkResult): string =>
    `${cores} x ${model}, Node ${node}`;
  const elsewhere =
    machine(now) === machine(then)
      ? []
      : [`note: the saved measurement ran on ${machine(then)}, this one on ${machine(now)}`];

  return [
    `compared with ${file}`,
    ...alignTextColumns([['', 'now', 'then', 'ratio'], ...rows], [1, 2, 3]),
    ...elsewhere,
  ];
}

function ratioOf(now: number | null, then: number | null): number | null {
  return now === null || then === null || then === 0
    ? null
    : Math.round((now / then) * 1_000) / 1_000;
}
