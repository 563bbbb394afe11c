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
 * Common letters and signs that take one cell or two, and never join their neighbours. Nearly all
 * text consists of them, and is measured without the costly search for graphemes.
 */
const NARROW = String.raw` -~\xa0-\xac\xae-\u02ff\u0370-\u0482\u2010-\u2027`;
const WIDE = String.raw`\u3000-\u3029\u3041-\u3096\u30a0-\u30ff\u4e00-\u9fff\uac00-\ud7a3\uff01-\uff60`;
const PLAIN_TEXT = new RegExp(`^[${NARROW}${WIDE}]*$`);
const FIRST_WIDE_UNIT = 0x3000;

const cellsOfPlainUnit = (unit: number): number => (unit < FIRST_WIDE_UNIT ? 1 : 2);

/** Measures plain output, in which each grapheme is one character. */
export function measureGraphemes(text: string): number {
  if (!PLAIN_TEXT.test(text)) return stringWidth(text);
  let cells = 0;
  for (let at = 0; at < text.length; at += 1) cells += cellsOfPlainUnit(text.charCodeAt(at));
  return cells;
}

export interface FittedText {
  readonly text: string;
  readonly cells: number;
}

/**
 * Truncates plain output to `width` cells, and measures it in the same pass. `ellipsis` takes one
 * cell.
 */
export function fitGraphemes(text: string, width: number, ellipsis: string): FittedText {
  const segments = PLAIN_TEXT.test(text.slice(0, width + 1)) ? null : segmenter().segment(text);
  let cells = 0;
  let keptUnits = 0;
  let keptCells = 0;
  for (let at = 0; at < text.length;) {
    if (cells < width) {
      keptUnits = at;
      keptCells = cells;
    }
    const grapheme = segments?.containing(at)?.segment;
    cells +=
      grapheme === undefined ? cellsOfPlainUnit(text.charCodeAt(at)) : measureGraphemes(grapheme);
    at += grapheme?.length ?? 1;
    if (cells > width) return { text: text.slice(0, keptUnits) + ellipsis, cells: keptCells + 1 };
  }
  return { text, cells };
}

export const truncateGraphemes = (text: string, width: number, ellipsis: string): string =>
  fitGraphemes(text, width, ellipsis).text;
