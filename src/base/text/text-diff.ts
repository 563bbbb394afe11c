/** Compares two texts line by line, before anything is wrapped. */

import { diffArrays } from 'diff';
import type { DiffMark, PagedText, Stretch } from './paged-text.ts';
import { formatWithCommas } from './wording.ts';

/** Both bound the time of a comparison. Lines that repeat need many comparisons for few changes. */
export const MAX_CHANGED_LINES = 500;
const MAX_COMPARISONS = 3_000_000;
/** After a longer removed line, the line that replaces it could be beyond the first page. */
const LONG_LINE_UNITS = 240;

const CONTEXT_LINES = 3;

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

  return { ...after, lines, marks, changes: listChanges(lines, marks) };
}

/** As git does, keeps a few lines around each change, and puts one line in place of the others. */
export function foldUnchanged(diff: PagedText): PagedText {
  if (diff.marks === undefined || diff.changes?.length === 0) return diff;

  const folds = findFolds(diff.marks);
  const lines: string[] = [];
  const marks: DiffMark[] = [];
  const unfoldedLines: number[] = [];
  for (let at = 0; at < diff.lines.length; at += folds.get(at) ?? 1) {
    const folded = folds.get(at);
    lines.push(folded ? `${formatWithCommas(folded)} unchanged lines` : (diff.lines[at] ?? ''));
    marks.push(folded ? '@' : (diff.marks[at] ?? ' '));
    unfoldedLines.push(at);
  }

  return { ...diff, lines, marks, unfoldedLines, changes: listChanges(lines, marks) };
}

/** The number of lines in each fold, by its first line. A fold of one line would save no room. */
function findFolds(marks: readonly DiffMark[]): ReadonlyMap<number, number> {
  const folds = new Map<number, number>();
  let start = 0;
  for (let at = 0; at <= marks.length; at += 1) {
    if (marks[at] === ' ') continue;
    const end = at === marks.length ? at : at - CONTEXT_LINES;
    if (end - start > 1) folds.set(start, end - start);
    start = at + 1 + CONTEXT_LINES;
  }
  return folds;
}

export const isChanged = (mark: DiffMark | undefined): boolean => mark === '-' || mark === '+';

function listChanges(lines: readonly string[], marks: readonly DiffMark[]): readonly Stretch[] {
  const changes: Stretch[] = [];
  for (let line = 0; line < marks.length; line += 1) {
    if (isChanged(marks[line]) && !isChanged(marks[line - 1])) {
      changes.push(findChange(lines, marks, line));
    }
  }
  return changes;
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

  if (!areSimilar(before, after)) return null;

  return diffArrays(before, after).map(({ added, removed, value }): Run => {
    if (added) return ['+', value];
    return [removed ? '-' : ' ', value];
  });
}

/**
 * Whether a diff stays within both bounds. It only counts the edits of Myers's algorithm, which is
 * far cheaper than the library's search that records them. So the library's time, which grows with
 * the changed lines, is spent only on lines that are shown.
 */
function areSimilar(before: readonly string[], after: readonly string[]): boolean {
  /** For each diagonal, the number of lines of `before` that its best path has passed. */
  const passed = new Int32Array(2 * MAX_CHANGED_LINES + 3).fill(-1);
  const middle = MAX_CHANGED_LINES + 1;
  let comparisons = 0;
  for (let edits = 0; edits <= MAX_CHANGED_LINES; edits += 1) {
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

/** The start of the changed line `first`. If a long line is replaced, the part that is new. */
function findChange(lines: readonly string[], marks: readonly DiffMark[], first: number): Stretch {
  let line = first;
  while (marks[line] === '-') line += 1;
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
