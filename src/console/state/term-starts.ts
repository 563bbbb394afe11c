/**
 * Finds where the newest terms begin in a committed log, by binary search. A status has only the
 * last 64 entries.
 */
import type { EntryId } from '../../explain/log-cells.ts';

/** More blocks do not fit on a screen. */
const MAX_TERMS = 8;
const MAX_READS = 200;

/**
 * Returns the first and the last known entry of each term. `read` gives null for an entry that
 * cannot be read.
 */
export async function findTermStarts(
  read: (index: number) => Promise<EntryId | null>,
  ends: readonly number[],
  known: readonly EntryId[],
): Promise<readonly EntryId[]> {
  let entries = known;
  const wanted = [...ends];
  for (let reads = 0; reads < MAX_READS; reads += 1) {
    const index = wanted.pop() ?? findUnknownStart(entries, Math.min(...ends));
    const found = index === null ? null : await read(index);
    if (found === null) break;
    entries = [
      ...entries.filter((each) => each.index !== index),
      { index: found.index, term: found.term },
    ]
      .sort((a, b) => a.index - b.index)
      .filter(({ term }, i, all) => all[i - 1]?.term !== term || all[i + 1]?.term !== term);
  }

  return entries.slice(-2 * MAX_TERMS);
}

function findUnknownStart(entries: readonly EntryId[], first: number): number | null {
  const changes = entries.flatMap((entry, i) => {
    const next = entries[i + 1];
    return next === undefined || next.term === entry.term
      ? []
      : [[entry.index, next.index] as const];
  });
  const gap = changes
    .slice(1 - MAX_TERMS)
    .findLast(([before, after]) => before >= first && after - before > 1);
  return gap === undefined ? null : Math.floor((gap[0] + gap[1]) / 2);
}
