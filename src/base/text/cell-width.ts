/** Measures, truncates and wraps text in terminal cells instead of code units. */
import stringWidth from 'string-width';
import { lazyValue } from '../once.ts';
import { escapeForTerminal } from '../safe.ts';

/**
 * Characters that every terminal draws in one cell: ASCII and the glyphs of this program, including
 * Braille. Most text consists of them and needs no costly measuring.
 */
const SINGLES = widthTable(
  [0x20, 0x7e],
  [0xb7, 0xb7],
  [0x2016, 0x2016],
  [0x2022, 0x2022],
  [0x2026, 0x2026],
  [0x203a, 0x203a],
  [0x2192, 0x2192],
  [0x2248, 0x2248],
  [0x2500, 0x25fc],
  [0x2713, 0x2713],
  [0x2715, 0x2715],
  [0x2717, 0x2717],
  [0x2800, 0x28ff],
);
const segmenter = lazyValue(() => new Intl.Segmenter(undefined, { granularity: 'grapheme' }));
/** A longer grapheme consists of stacked marks, and is cut. */
const UNITS_PER_CELL = 16;

/**
 * A table with a 1 for each code unit in the ranges. A loop over it is faster than a regular
 * expression.
 */
function widthTable(...ranges: readonly (readonly [number, number])[]): Uint8Array {
  const table = new Uint8Array(0x2900);
  for (const [first, last] of ranges) table.fill(1, first, last + 1);
  return table;
}

/**
 * Whether each code unit of the text is a visible character that takes one cell in every terminal.
 */
export function isSingleWidthText(text: string): boolean {
  for (let i = 0; i < text.length; i += 1) {
    if (!isSingleWidthCodeUnit(text.charCodeAt(i))) return false;
  }
  return true;
}

const isSingleWidthCodeUnit = (unit: number): boolean =>
  unit < SINGLES.length && SINGLES[unit] === 1;

/**
 * Returns the number of cells that a terminal may need for a text. Some terminals draw a Hindi
 * syllable or an emoji with a skin tone as one character, others draw each code point separately.
 * The larger width counts.
 */
export function measureTextWidth(text: string): number {
  if (isSingleWidthText(text)) return text.length;
  let width = 0;
  for (const { segment } of segmenter().segment(text)) width += measureGrapheme(segment);
  return width;
}

/** The library is slow for an emoji, and a page of text may have thousands. */
const graphemeWidths = new Map<string, number>();
const MAX_KNOWN_GRAPHEMES = 65_536;
const MAX_KNOWN_UNITS = 8;

function measureGrapheme(grapheme: string): number {
  if (isSingleWidthText(grapheme)) return grapheme.length;
  const known = graphemeWidths.get(grapheme);
  if (known !== undefined) return known;

  let apart = 0;
  for (const character of grapheme) apart += stringWidth(character);
  const width = Math.max(apart, stringWidth(grapheme));

  if (graphemeWidths.size === MAX_KNOWN_GRAPHEMES) graphemeWidths.clear();
  // A longer slice of a string would keep that whole string in memory.
  if (grapheme.length <= MAX_KNOWN_UNITS) graphemeWidths.set(grapheme, width);
  return width;
}

/**
 * Splits text into parts that have the same width in every terminal, and parts whose width may
 * differ.
 */
export function splitByWidthCertainty(
  text: string,
): readonly { readonly text: string; readonly isCertain: boolean }[] {
  const parts: { text: string; isCertain: boolean }[] = [];
  for (const { segment } of segmenter().segment(text)) {
    const isCertain = isSingleWidthText(segment);
    const last = parts.at(-1);
    if (last?.isCertain === isCertain) last.text += segment;
    else parts.push({ text: segment, isCertain });
  }
  return parts;
}

/** Truncates text to `width` cells, marking the cut with a one-cell `ellipsis`. */
export function truncateTextToWidth(text: string, width: number, ellipsis: string): string {
  if (width <= 0) return '';
  if (isSingleWidthText(text)) {
    return text.length <= width ? text : text.slice(0, width - 1) + ellipsis;
  }
  return fits(text, width) ? text : textPrefixOfWidth(text, width - 1) + ellipsis;
}

function fits(text: string, width: number): boolean {
  return text.length <= width * UNITS_PER_CELL && measureTextWidth(text) <= width;
}

/**
 * Returns the longest beginning of a text that takes at most `width` terminal cells and ends
 * between two graphemes.
 */
export function textPrefixOfWidth(text: string, width: number): string {
  if (isSingleWidthText(text)) return text.slice(0, Math.max(0, width));
  let used = 0;
  let end = 0;
  for (const { segment, index } of segmenter().segment(
    text.slice(0, (width + 1) * UNITS_PER_CELL),
  )) {
    used += measureGrapheme(segment);
    if (used > width) break;
    end = index + segment.length;
  }
  return text.slice(0, end);
}

export function splitGraphemes(text: string): readonly string[] {
  return Array.from(segmenter().segment(text), ({ segment }) => segment);
}

/** Returns as many of the first pieces as fit into `width` cells. No piece is cut. */
export function takePiecesOfWidth(pieces: readonly string[], width: number): readonly string[] {
  let used = 0;
  for (const [index, piece] of pieces.entries()) {
    used += measureTextWidth(piece);
    if (used > width) return pieces.slice(0, index);
  }
  return pieces;
}

export function padEndToWidth(text: string, width: number): string {
  return text + ' '.repeat(Math.max(0, width - measureTextWidth(text)));
}

export function padStartToWidth(text: string, width: number): string {
  return ' '.repeat(Math.max(0, width - measureTextWidth(text))) + text;
}

/**
 * Escapes text for a line of `width` cells. Reads only as much as may fit, so a large value costs
 * little.
 */
export function sanitizeUntrustedText(text: string, width: number): string {
  return escapeForTerminal(text.slice(0, (width + 1) * UNITS_PER_CELL));
}

/** A separator of words that keeps `406 ms` on one line. */
export const SPACE_OUTSIDE_DURATION = /(?<!\d) | (?!m?s\b)/;

/**
 * Wraps a sentence between words into lines of `width` terminal cells; a word longer than the line
 * is truncated.
 */
export function wrapTextByWord(
  text: string,
  width: number,
  ellipsis: string,
  separator: RegExp | ' ' = ' ',
): readonly string[] {
  const lines: string[] = [];
  let line = '';
  for (const word of text.split(separator)) {
    const longer = line === '' ? word : `${line} ${word}`;
    if (measureTextWidth(longer) <= width) {
      line = longer;
    } else {
      if (line !== '') lines.push(line);
      line = truncateTextToWidth(word, width, ellipsis);
    }
  }

  return line === '' ? lines : [...lines, line];
}

/** Matches the start of a line before its text: indentation, and a name in a column. */
const LEAD = /^ *(?:\S+(?: \S+)* {2,})?/;

/** The start of a line with whose end its further rows are aligned. */
export function findHangingIndent(text: string, width: number): string {
  const named = LEAD.exec(text)?.[0] ?? '';
  return measureTextWidth(named) * 2 <= width ? named : (/^ */.exec(text)?.[0] ?? '');
}

/**
 * Wraps between words. Further rows are aligned with the text after the indentation, or with the
 * second column.
 */
export function wrapWithHangingIndent(
  text: string,
  width: number,
  ellipsis: string,
): readonly string[] {
  const lead = findHangingIndent(text, width);
  const rows = wrapTextByWord(text.slice(lead.length), width - measureTextWidth(lead), ellipsis);
  return rows.length === 0
    ? ['']
    : rows.map((row, index) => (index === 0 ? lead : ' '.repeat(measureTextWidth(lead))) + row);
}

/**
 * Chinese punctuation that must not begin a line; `OPENING` contains punctuation that must not end
 * one.
 */
const CLOSING = '，。、；：？！）」》';
const OPENING = '（「《';
const UNIT = new RegExp(
  `\\s+|[${OPENING}]*(?:\\p{sc=Han}|[^\\s\\p{sc=Han}${OPENING}${CLOSING}]+)[${CLOSING}]*|.`,
  'gu',
);

/**
 * Wraps a text in any language: between words, and between the characters of a script without
 * spaces, such as Chinese.
 */
export function wrapMultilingualText(
  text: string,
  width: number,
  ellipsis: string,
): readonly string[] {
  const lines: string[] = [];
  let line = '';
  let lineWidth = 0;
  for (const unit of text.match(UNIT) ?? []) {
    lineWidth += measureTextWidth(unit);
    if (lineWidth <= width) {
      line += unit;
    } else {
      lines.push(line.trimEnd());
      line = truncateTextToWidth(unit.trimStart(), width, ellipsis);
      lineWidth = measureTextWidth(line);
    }
  }

  const last = line.trimEnd();
  return last === '' ? lines : [...lines, last];
}
