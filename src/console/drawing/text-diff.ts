/** Compares two texts line by line, before anything is wrapped. */

import { diffArrays } from 'diff';
import type { DiffMark, PagedText, Stretch } from './paged-text.ts';

/** Both bound the time of a comparison. Lines that repeat need many comparisons for few changes. */
export const MAX_CHANGED_LINES = 500;
const MAX_COMPARISONS = 3_000_000;
/** After a longer removed line, the line that replaces it could be beyond the first page. */
const LONG_LINE_UNITS = 240;

const TOO_DIFFERENT = 'The changes are too many to mark, so this is the plain new value.';

type Run = readonly [mark: DiffMark, lines: readonly string[]];

/** The lines of both texts with their marks, or only `after` with a note if that costs too much. */
export function diffTexts(before: PagedText, after: PagedText): PagedText {
  const runs = compareLines(before.lines, after.lines);
  if (runs === null) return { ...after, notes: [...(after.notes ?? []), TOO_DIFFERENT] };

  const lines: string[] = [];
  const marks: DiffMark[] = [];
  for (const [mark, run] of runs) {
    for (const line of run) {
      lines.push(line);
      marks.push(mark);
    }
  }

  const firstChange = findFirstChange(lines, marks);
  return { ...after, lines, marks, ...(firstChange && { firstChange }) };
}

function compareLines(before: readonly string[], after: readonly string[]): readonly Run[] | null {
  const [head, tail] = measureCommonEnds(before, after);
  const changes = compareChangedLines(
    before.slice(head, before.length - tail),
    after.slice(head, after.length - tail),
  );

  return (
    changes && [[' ', after.slice(0, head)], ...changes, [' ', after.slice(after.length - tail)]]
  );
}

function compareChangedLines(before: string[], after: string[]): readonly Run[] | null {
  if (before.length === 0) return [['+', after]];
  if (after.length === 0) return [['-', before]];

  // The library could stop at a timeout, but then the screen would depend on the machine's load.
  let comparisons = 0;
  const changes = diffArrays(before, after, {
    comparator: (one, other) => ++comparisons <= MAX_COMPARISONS && one === other,
    maxEditLength: MAX_CHANGED_LINES,
  });
  if (changes === undefined || comparisons > MAX_COMPARISONS) return null;

  return changes.map(({ added, removed, value }): Run => {
    if (added) return ['+', value];
    return [removed ? '-' : ' ', value];
  });
}

/** The numbers of equal items at the start and at the end. They do not overlap. */
function measureCommonEnds(one: ArrayLike<string>, other: ArrayLike<string>): [number, number] {
  const shorter = Math.min(one.length, other.length);
  let head = 0;
  while (head < shorter && one[head] === other[head]) head += 1;

  let tail = 0;
  while (head + tail < shorter && one[one.length - 1 - tail] === other[other.length - 1 - tail]) {
    tail += 1;
  }

  return [head, tail];
}

/** The start of the first changed line. If a long line is replaced, the part that is new. */
function findFirstChange(lines: readonly string[], marks: readonly DiffMark[]): Stretch | null {
  const first = marks.findIndex((mark) => mark !== ' ');
  if (first < 0) return null;

  const line = marks.findIndex((mark, at) => at >= first && mark !== '-');
  const removed = lines[first] ?? '';
  if (line === first || marks[line] !== '+' || removed.length <= LONG_LINE_UNITS) {
    return { line: first, offset: 0, end: 0 };
  }

  const added = lines[line] ?? '';
  const [head, tail] = measureCommonEnds(removed, added);
  const offset = added.slice(0, head).replace(/\p{Cs}$/u, '').length;
  const end = added.length - tail;
  return { line, offset, end: /^\p{Cs}/u.test(added.slice(end, end + 2)) ? end + 1 : end };
}
