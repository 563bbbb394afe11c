import { LIMITS } from '../../../base/limits.ts';

/** Runs a step now, or after other work of the node. */
export type PaceStep = <Result>(step: () => Result) => Result | Promise<Result>;

/**
 * Maps the rows of a range in paced slices: in one step, the largest range would take longer than
 * an election timeout.
 */
export async function mapSlices<Row, Part>(
  rows: readonly Row[],
  sizeOf: (row: Row) => number,
  pace: PaceStep,
  map: (slice: readonly Row[]) => Part,
): Promise<Part[]> {
  const parts: Part[] = [];
  let from = 0;
  let bytes = 0;
  for (const [at, row] of rows.entries()) {
    bytes += sizeOf(row);
    if (at + 1 < rows.length && at + 1 - from < LIMITS.rangeRows && bytes < LIMITS.rangeBytes) {
      continue;
    }
    const slice = rows.slice(from, at + 1);
    await pace(() => void parts.push(map(slice)));
    from = at + 1;
    bytes = 0;
  }

  return parts;
}
