/** Compares two sequences of lines, words or characters in a bounded time. */

import { diffArrays } from 'diff';

/** Items that repeat need many comparisons for few edits. */
const MAX_COMPARISONS = 3_000_000;

/** Items that are in both sequences, or only in one. Runs cover both sequences in their order. */
export interface Run {
  readonly mark: ' ' | '-' | '+';
  readonly count: number;
  /** The place in each sequence at which the run begins. */
  readonly beforeAt: number;
  readonly afterAt: number;
}

/** Null if more than `maxEdits` items are removed or added, or the search costs too much. */
export function compareSequences(
  before: string | readonly string[],
  after: string | readonly string[],
  maxEdits: number,
): readonly Run[] | null {
  const [head, tail] = measureCommonEnds(before, after);
  const edits = listEdits(
    before.slice(head, before.length - tail),
    after.slice(head, after.length - tail),
    maxEdits,
  );
  if (edits === null) return null;

  const runs: Run[] = [];
  let beforeAt = 0;
  let afterAt = 0;
  for (const [mark, count] of [[' ', head], ...edits, [' ', tail]] as const) {
    if (count > 0) runs.push({ mark, count, beforeAt, afterAt });
    if (mark !== '+') beforeAt += count;
    if (mark !== '-') afterAt += count;
  }
  return runs;
}

type Edit = readonly [mark: Run['mark'], count: number];

function listEdits(
  before: ArrayLike<string>,
  after: ArrayLike<string>,
  maxEdits: number,
): readonly Edit[] | null {
  if (before.length === 0) return [['+', after.length]];
  if (after.length === 0) return [['-', before.length]];

  if (!areSimilar(before, after, maxEdits)) return null;

  return diffArrays(toArray(before), toArray(after)).map(({ added, removed, count }): Edit => {
    if (added) return ['+', count];
    return [removed ? '-' : ' ', count];
  });
}

/** A text is divided into code units, since the places of runs count those. */
const toArray = (items: ArrayLike<string>): string[] =>
  typeof items === 'string' ? items.split('') : Array.from(items);

/**
 * Whether a diff stays within both bounds. It only counts the edits of Myers's algorithm, which is
 * far cheaper than the library's search that records them. So the library's time, which grows with
 * the edits, is spent only on changes that are shown.
 */
function areSimilar(
  before: ArrayLike<string>,
  after: ArrayLike<string>,
  maxEdits: number,
): boolean {
  /** For each diagonal, the number of items of `before` that its best path has passed. */
  const passed = new Int32Array(2 * maxEdits + 3).fill(-1);
  const middle = maxEdits + 1;
  let comparisons = 0;
  for (let edits = 0; edits <= maxEdits; edits += 1) {
    for (let diagonal = -edits; diagonal <= edits; diagonal += 2) {
      const afterRemoval = (passed[middle + diagonal - 1] ?? -1) + 1;
      const start = Math.max(afterRemoval, passed[middle + diagonal + 1] ?? -1);
      let at = start;
      while (at < before.length && before[at] === after[at - diagonal]) at += 1;
      comparisons += at - start + 1;
      if (comparisons > MAX_COMPARISONS) return false;
      if (at >= before.length && at - diagonal >= after.length) return true;
      passed[middle + diagonal] = at;
    }
  }

  return false;
}

/** The numbers of equal items at the start and at the end. They do not overlap. */
export function measureCommonEnds(
  one: ArrayLike<string>,
  other: ArrayLike<string>,
): [number, number] {
  const shorter = Math.min(one.length, other.length);
  let head = 0;
  while (head < shorter && one[head] === other[head]) head += 1;

  let tail = 0;
  while (head + tail < shorter && one[one.length - 1 - tail] === other[other.length - 1 - tail]) {
    tail += 1;
  }

  return [head, tail];
}
