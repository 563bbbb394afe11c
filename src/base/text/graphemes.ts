/**
 * Finds the boundaries of graphemes and words, to move a cursor or cut a text. A grapheme such as
 * "é" or a flag may consist of several code points.
 */
import stringWidth from 'string-width';
import { lazyValue } from '../once.ts';

const segmenter = lazyValue(() => new Intl.Segmenter(undefined, { granularity: 'grapheme' }));
/**
 * Code units searched for a boundary. A grapheme can have any number of marks, which could block
 * the editor.
 */
const SEARCH_UNITS = 64;
// Searching only a slice of the text is safe, although the slice may begin or end inside a
// surrogate pair. The segmenter treats each half as a separate segment, so no boundary is reported
// inside a complete pair.

export function nextGraphemeBoundary(text: string, at: number): number {
  if (at >= text.length) return text.length;
  for (const { segment } of segmenter().segment(text.slice(at, at + SEARCH_UNITS))) {
    return at + segment.length;
  }
  return text.length;
}

export function previousGraphemeBoundary(text: string, at: number): number {
  if (at <= 0) return 0;
  const from = Math.max(0, at - SEARCH_UNITS);
  let last = from;
  for (const { index } of segmenter().segment(text.slice(from, at))) last = from + index;
  return last;
}

/**
 * Returns the end of the next word, to move the cursor there. As in readline, words are runs of
 * letters and digits.
 */
export function nextWordEnd(text: string, at: number): number {
  const match = /[\p{L}\p{N}]+[\p{M}]*/u.exec(text.slice(at));
  return match === null ? text.length : at + match.index + wordLength(text.slice(at + match.index));
}

function wordLength(text: string): number {
  return /^[\p{L}\p{N}\p{M}]+/u.exec(text)?.[0].length ?? 0;
}

export function previousWordStart(text: string, at: number): number {
  const match = /[\p{L}\p{N}\p{M}]+[^\p{L}\p{N}]*$/u.exec(text.slice(0, at));
  return match === null ? 0 : match.index;
}

/**
 * Returns the position up to which Ctrl-W deletes: the start of the last run of non-spaces, as in a
 * Unix terminal.
 */
export function previousWhitespaceWordStart(text: string, at: number): number {
  const match = /\S+\s*$/.exec(text.slice(0, at));
  return match === null ? 0 : match.index;
}

/**
 * Truncates plain output to `width` cells, measuring each grapheme as one character. `ellipsis`
 * takes one cell.
 */
export function truncateGraphemes(text: string, width: number, ellipsis: string): string {
  if (stringWidth(text) <= width) return text;
  let cells = 0;
  for (const { segment, index } of segmenter().segment(text)) {
    cells += stringWidth(segment);
    if (cells >= width) return text.slice(0, index) + ellipsis;
  }
  return text + ellipsis;
}
