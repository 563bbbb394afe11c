/** Compares two texts line by line, before anything is wrapped. */

import { revealLookAlikeLines } from './look-alikes.ts';
import { type DiffMark, escapeValueLines, type PagedText, type Stretch } from './paged-text.ts';
import { compareSequences, measureCommonEnds, type Run } from './sequence-diff.ts';
import { formatWithCommas } from './wording.ts';

/** Bounds the time of a comparison. */
export const MAX_CHANGED_LINES = 500;
/** After a longer removed line, the line that replaces it could be beyond the first page. */
const LONG_LINE_UNITS = 240;

const CONTEXT_LINES = 3;

const TOO_DIFFERENT = 'The changes are too many to mark, so this is the plain new value.';

/** The lines of both texts with their marks, or only `after` with a note if that costs too much. */
export function diffTexts(before: PagedText, after: PagedText): PagedText {
  const { unescapedLines, ...shown } = after;
  const runs = compareSequences(
    before.unescapedLines ?? before.lines,
    unescapedLines ?? after.lines,
    MAX_CHANGED_LINES,
  );
  if (runs === null) return { ...shown, notes: [...(after.notes ?? []), TOO_DIFFERENT] };

  const lines: string[] = [];
  const marks: DiffMark[] = [];
  const add = (mark: DiffMark, run: readonly string[]): void => {
    for (const line of run) {
      lines.push(line);
      marks.push(mark);
    }
  };

  for (const [at, run] of runs.entries()) {
    const next = runs[at + 1];
    if (run.mark === '-' && next?.mark === '+') {
      const [removed, added] = showReplacement(before, after, run, next);
      add('-', removed);
      add('+', added);
    } else if (run.mark !== '+' || runs[at - 1]?.mark !== '-') {
      add(run.mark, sliceRun((run.mark === '-' ? before : after).lines, run));
    }
  }

  return { ...shown, lines, marks, changes: listChanges(lines, marks) };
}

const sliceRun = (
  lines: readonly string[],
  { mark, count, beforeAt, afterAt }: Run,
): readonly string[] =>
  mark === '-' ? lines.slice(beforeAt, beforeAt + count) : lines.slice(afterAt, afterAt + count);

function showReplacement(
  before: PagedText,
  after: PagedText,
  removed: Run,
  added: Run,
): readonly [readonly string[], readonly string[]] {
  if (before.unescapedLines === undefined || after.unescapedLines === undefined) {
    return [sliceRun(before.lines, removed), sliceRun(after.lines, added)];
  }
  const [old, next] = revealLookAlikeLines(
    sliceRun(before.unescapedLines, removed),
    sliceRun(after.unescapedLines, added),
  );
  return [escapeValueLines(old), escapeValueLines(next)];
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
