/**
 * Medians and ranges of repeated measurements, and how a benchmark passes its results to
 * `bench/report.ts`.
 */

export interface Sample {
  readonly what: string;
  readonly value: number;
  readonly unit: string;
}

/** What a benchmark sends to the report: a sample, or a line of a table of its own. */
export type Result = Sample | { readonly line: string };

/**
 * Does nothing unless the report runs this benchmark. Samples with the same `what` make one row.
 */
export function record(what: string, value: number | readonly number[], unit: string): void {
  for (const each of [value].flat()) process.send?.({ what, value: each, unit } satisfies Result);
}

/** Prints Markdown that also goes into the report as it is. */
export function printMarkdown(line: string): void {
  console.log(line);
  process.send?.({ line } satisfies Result);
}

export const tableRow = (cells: readonly string[]): string => `| ${cells.join(' | ')} |`;
export const tableHead = (cells: readonly string[]): string =>
  `${tableRow(cells)}\n|${'---|'.repeat(cells.length)}`;

export function median(numbers: readonly number[]): number {
  const sorted = numbers.toSorted((a, b) => a - b);
  const half = sorted.length >> 1;
  return sorted.length % 2 === 1
    ? (sorted[half] ?? 0)
    : ((sorted[half - 1] ?? 0) + (sorted[half] ?? 0)) / 2;
}

/**
 * The interval that has the true median with a probability of at least 95 %, whatever the
 * distribution: it follows from the sign test. Null for fewer than six numbers.
 */
export function medianInterval(
  numbers: readonly number[],
): readonly [low: number, high: number] | null {
  const sorted = numbers.toSorted((a, b) => a - b);
  const count = sorted.length;

  // The probability that exactly `below` numbers are below the median, and that at most so many
  // are.
  let below = 0;
  let exactly = 0.5 ** count;
  let atMost = 0.5 ** count;
  while (atMost <= 0.025 && below < count / 2) {
    below += 1;
    exactly *= (count - below + 1) / below;
    atMost += exactly;
  }

  return below === 0 ? null : [sorted[below - 1] ?? 0, sorted[count - below] ?? 0];
}

/**
 * The median of the ratios within each pair of rounds, with its interval. The range of five ratios
 * is a 94 % interval.
 */
export function formatRatios(first: readonly number[], second: readonly number[]): string {
  const ratios = first.map((value, round) => value / (second[round] ?? Number.NaN));
  if (ratios.length === 5) {
    const range = [Math.min(...ratios), Math.max(...ratios)].map((bound) => bound.toFixed(2));
    return `${median(ratios).toFixed(2)} (${range.join(' to ')}, 94 %)`;
  }
  const interval = medianInterval(ratios)?.map((bound) => bound.toFixed(2));
  return `${median(ratios).toFixed(2)} (${interval?.join(' to ') ?? 'too few rounds'})`;
}

/** Whole numbers from 100, three digits below. */
export function formatFigure(value: number): string {
  if (value >= 100) return value.toLocaleString('en', { maximumFractionDigits: 0 });
  return value.toLocaleString('en', { maximumFractionDigits: value >= 10 ? 1 : 2 });
}

/** The median, and the range in brackets if the samples differ. */
export function formatSamples(values: readonly number[], unit = ''): string {
  const least = formatFigure(Math.min(...values));
  const most = formatFigure(Math.max(...values));
  return (
    `${formatFigure(median(values))} ${unit}`.trimEnd() +
    (least === most ? '' : ` (${least} to ${most})`)
  );
}

export function samplesTable(samples: readonly Sample[]): string {
  const rows = [...Map.groupBy(samples, ({ what }) => what)].map(([what, same]) => {
    const values = same.map(({ value }) => value);
    return tableRow([what, formatSamples(values, same[0]?.unit), `${same.length}`]);
  });
  return [tableHead(['what', 'median (range)', 'samples']), ...rows].join('\n');
}

/** Of a benchmark that has measured everything, and found a figure outside of its bound. */
export const BROKEN_BOUND_EXIT_CODE = 3;
