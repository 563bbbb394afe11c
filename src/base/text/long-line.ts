/** Cuts a long line down to the parts in which it differs from another one. */

import { escapeForTerminal } from '../safe.ts';
import { keepRecentResults } from './recent-results.ts';
import { compareSequences, measureCommonEnds } from './sequence-diff.ts';
import { formatWithCommas } from './wording.ts';

/** A longer line is cut. */
export const MAX_LINE_UNITS = 200;
/** The equal text that is shown around a difference. */
const CONTEXT_UNITS = 40;
/** With more edits, all from the first difference to the last is one part. */
const MAX_EDITS = 200;

const WORD = /\w+|./gs;

/** Offsets in a line. A part is empty where only the other line has text. */
interface Part {
  readonly start: number;
  readonly end: number;
}

/** A part of each line, of which the second replaces the first. */
type Replacement = readonly [before: Part, after: Part];

/** The beginning of a line, escaped for the terminal. */
export const cutLine = (line: string): string =>
  formatPiece(line, { start: 0, end: MAX_LINE_UNITS }, true);

/** One piece for each part that differs, with its context, escaped for the terminal. */
export function cutToDifferences(
  before: string,
  after: string,
  side: 'before' | 'after',
): readonly string[] {
  const line = side === 'before' ? before : after;
  if (line.length <= MAX_LINE_UNITS) return [cutLine(line)];

  const parts = findReplacements(before, after).map(([old, next]) =>
    side === 'before' ? old : next,
  );
  const pieces = joinNeighbours(parts);
  return pieces.map((part, at) => {
    const start =
      part.end <= MAX_LINE_UNITS - CONTEXT_UNITS ? 0 : Math.max(0, part.start - CONTEXT_UNITS);
    const end = Math.min(start + MAX_LINE_UNITS, part.end + CONTEXT_UNITS);
    if (end >= part.end) return formatPiece(line, { start, end }, at === pieces.length - 1);
    return `${formatPiece(line, { start, end }, false)} (${formatWithCommas(part.end - end)} more that differ)`;
  });
}

/** Both sides ask for them. Words need fewer edits than characters, but a hash is one word. */
const findReplacements = keepRecentResults(
  1,
  (before: string, after: string): readonly Replacement[] => {
    const found =
      compareItems(before, after) ??
      compareItems(before.match(WORD) ?? [], after.match(WORD) ?? []);
    const whole: Replacement = [
      { start: 0, end: before.length },
      { start: 0, end: after.length },
    ];

    return (found ?? [whole]).map(([old, next]) => {
      const [head, tail] = measureCommonEnds(
        before.slice(old.start, old.end),
        after.slice(next.start, next.end),
      );
      const trim = ({ start, end }: Part): Part => ({ start: start + head, end: end - tail });
      return [trim(old), trim(next)];
    });
  },
);

/** Compares two lines by their characters or their words. Null if too many of those differ. */
function compareItems(
  removed: string | readonly string[],
  added: string | readonly string[],
): readonly Replacement[] | null {
  const runs = compareSequences(removed, added, MAX_EDITS);
  if (runs === null) return null;

  const replacements: Replacement[] = [];
  let oldAt = 0;
  let nextAt = 0;
  for (const [at, { mark, count, beforeAt, afterAt }] of runs.entries()) {
    const items =
      mark === '+'
        ? added.slice(afterAt, afterAt + count)
        : removed.slice(beforeAt, beforeAt + count);
    const units = typeof items === 'string' ? count : items.join('').length;
    const continued = mark !== ' ' && runs[at - 1]?.mark === '-' ? replacements.pop() : undefined;
    const oldStart = continued?.[0].start ?? oldAt;
    const nextStart = nextAt;
    if (mark !== '+') oldAt += units;
    if (mark !== '-') nextAt += units;
    if (mark === ' ') continue;
    replacements.push([
      { start: oldStart, end: oldAt },
      { start: nextStart, end: nextAt },
    ]);
  }
  return replacements;
}

/** Parts share a piece for as long as it is not cut. */
function joinNeighbours(parts: readonly Part[]): readonly Part[] {
  const joined: Part[] = [];
  for (const part of parts) {
    const last = joined.at(-1);
    const fits = last !== undefined && part.end - last.start <= MAX_LINE_UNITS - CONTEXT_UNITS;
    if (fits) joined[joined.length - 1] = { start: last.start, end: part.end };
    else joined.push(part);
  }
  return joined;
}

function formatPiece(line: string, { start, end }: Part, countsRest: boolean): string {
  const text = escapeForTerminal(line.slice(start, end).toWellFormed());
  const rest = countsRest ? `... (${formatWithCommas(line.length - end)} more)` : '...';
  return `${start > 0 ? '...' : ''}${text}${end < line.length ? rest : ''}`;
}
