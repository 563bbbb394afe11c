/**
 * A long text, and the rows of one of its pages. Only the rows around that page are wrapped, so its
 * cost does not depend on the length of the text.
 *
 * A long line is divided into blocks of a few rows, and each block begins a row. The rows near any
 * place can therefore be found without wrapping the line from its start, and they are the same in
 * both directions.
 */

import { clamp } from '../numbers.ts';
import { escapeForTerminal } from '../safe.ts';
import {
  findHangingIndent,
  isSingleWidthText,
  measureTextWidth,
  textPrefixOfWidth,
} from './cell-width.ts';
import { nextGraphemeBoundary, previousGraphemeBoundary } from './graphemes.ts';
import type { Style } from './style.ts';

/** A place in a text. `offset` counts the code units of its line, so it holds at any width. */
export interface Place {
  readonly line: number;
  readonly offset: number;
}

/** A part of one line, such as a row or a match. */
export interface Stretch extends Place {
  readonly end: number;
}

export type StyledRange = readonly [offset: number, end: number, style: Style];

/** `@` marks a line that stands for folded ones. */
export type DiffMark = ' ' | '-' | '+' | '@';

export interface PagedText {
  /** They are escaped for the terminal, except for the tabs of a value. */
  readonly lines: readonly string[];
  /** What a diff compares, since two different lines may have the same escaped form. */
  readonly unescapedLines?: readonly string[];
  /**
   * A `value` breaks between words only near the end of a row. `prose` does so anywhere, and has a
   * hanging indent. Each line of a `list` takes one row, and is shortened.
   */
  readonly wrapping: 'value' | 'prose' | 'list';
  /** For a diff, the mark of each line. */
  readonly marks?: readonly DiffMark[];
  /** Where each run of changed lines begins. */
  readonly changes?: readonly Stretch[];
  /** For a folded diff, the position of each line in the whole one. */
  readonly unfoldedLines?: readonly number[];
  /** Says why the text is not indented, or why its changes are not marked. */
  readonly notes?: readonly string[];
  /** In a hex dump, the characters from this offset on continue in the next line. */
  readonly continuesFrom?: number;
  findStyles?(line: string): readonly StyledRange[];
}

export interface TextRow extends Stretch {
  readonly indent: number;
}

/** A text at a width. */
export interface Wrapped {
  readonly text: PagedText;
  readonly width: number;
  /** Whether a line of a list is wrapped all the same. */
  isUnfolded?(line: number): boolean;
}

export const START: Place = { line: 0, offset: 0 };
export const END: Place = { line: Number.POSITIVE_INFINITY, offset: Number.POSITIVE_INFINITY };

const BLOCK_ROWS = 32;
const TAB_CELLS = 8;
/** A longer word of a value is broken, so that the row before it is not left half empty. */
const MAX_MOVED_UNITS = 20;
/** A row may end after a space, and between the characters of a script without spaces. */
const BREAKS_AFTER = /[ \t\u3000-\u9fff\uff00-\uff60]/;
const NEVER_BEGINS_ROW = /[\p{M}，。、；：？！）」》]/u;

export const escapeLines = (lines: readonly string[]): readonly string[] =>
  lines.map((line) => (isSingleWidthText(line) ? line : escapeLine(line)));

/** Like `escapeLines`, but tabs stay. They are turned into spaces only when a row is drawn. */
export const escapeValueLines = (lines: readonly string[]): readonly string[] =>
  lines.map((line) => {
    if (isSingleWidthText(line)) return line;
    return line.includes('\t') ? line.replace(/[^\t -~][^\t]*/g, escapeLine) : escapeLine(line);
  });

/** A long run of zero bytes is valid text. Escaping a million of them one by one takes too long. */
const escapeLine = (line: string): string =>
  escapeForTerminal(line.replaceAll('\0', escapeForTerminal('\0')));

/** The column after a tab that begins at `column`, in a row of `width` cells. */
export const findTabStop = (column: number, width: number): number =>
  Math.min(width, column + TAB_CELLS - (column % TAB_CELLS));

export const comparePlaces = (a: Place, b: Place): number =>
  a.line === b.line ? a.offset - b.offset : a.line - b.line;

/** The page that begins with the row of `top`, or the last page if that one would not be full. */
export function findPage(wrapped: Wrapped, top: Place, height: number): readonly TextRow[] {
  const rows = listRowsFrom(wrapped, top, height);
  const [first] = rows;
  return first === undefined
    ? []
    : [...listRowsBefore(wrapped, first, height - rows.length), ...rows];
}

/** The start of the row that is `rows` below that of `from`, or above it for a negative number. */
export function moveByRows(wrapped: Wrapped, from: Place, rows: number): Place {
  const below = listRowsFrom(wrapped, from, Math.max(0, rows) + 1).at(-1) ?? START;
  const { line, offset } = listRowsBefore(wrapped, below, -rows)[0] ?? below;
  return { line, offset };
}

export const isAtEnd = ({ lines }: PagedText, row: TextRow | undefined): boolean =>
  row === undefined || (row.line === lines.length - 1 && row.end === lines[row.line]?.length);

/** Up to `count` rows, of which the first has the place `from`, or else is the last of the text. */
export function listRowsFrom(wrapped: Wrapped, from: Place, count: number): readonly TextRow[] {
  const { lines } = wrapped.text;
  const rows: TextRow[] = [];
  let line = clamp(from.line, 0, lines.length - 1);
  let offset = clamp(from.line > line ? END.offset : from.offset, 0, lastOffsetOf(wrapped, line));
  while (rows.length < count && line < lines.length) {
    const block = wrapBlock(wrapped, line, offset);
    rows.push(...block.slice(block.findLastIndex((row) => row.offset <= offset)));
    offset = block.at(-1)?.end ?? END.offset;
    if (offset >= (lines[line]?.length ?? 0)) [line, offset] = [line + 1, 0];
  }

  return rows.slice(0, count);
}

/** Up to `count` rows before the one that begins at `start`. */
function listRowsBefore(wrapped: Wrapped, start: Place, count: number): readonly TextRow[] {
  const rows: TextRow[] = [];
  for (let next = start; rows.length < count && comparePlaces(next, START) > 0;) {
    const line = next.offset === 0 ? next.line - 1 : next.line;
    const offset = next.offset === 0 ? lastOffsetOf(wrapped, line) : next.offset - 1;
    rows.unshift(...wrapBlock(wrapped, line, offset).filter((row) => row.offset <= offset));
    next = rows[0] ?? START;
  }

  return rows.slice(Math.max(0, rows.length - count));
}

const lastOffsetOf = ({ text }: Wrapped, line: number): number =>
  Math.max(0, (text.lines[line]?.length ?? 0) - 1);

/** The rows of the block that has this offset. An empty line has one row. */
function wrapBlock(wrapped: Wrapped, line: number, within: number): readonly TextRow[] {
  const { lines, wrapping } = wrapped.text;
  const { width } = wrapped;
  const text = lines[line] ?? '';
  if (text === '' || (wrapping === 'list' && wrapped.isUnfolded?.(line) !== true)) {
    return [{ line, offset: 0, end: text.length, indent: 0 }];
  }

  const hanging = Math.min(measureHangingIndent(text.slice(0, width), wrapped), width >> 1);
  const maxMovedUnits = wrapping === 'prose' ? width : Math.min(MAX_MOVED_UNITS, width >> 1);
  const [start, limit] = findBlock(text, within, width * BLOCK_ROWS);
  const rows: TextRow[] = [];
  for (let offset = start; offset < limit;) {
    const indent = offset === 0 ? 0 : hanging;
    const rest = text.slice(offset, limit);
    const end = offset + measureRow(rest, indent, width, maxMovedUnits);
    rows.push({ line, offset, end, indent });
    offset = end;
  }

  return rows;
}

/** The further rows of a value's line keep its indentation. */
function measureHangingIndent(head: string, { text, width }: Wrapped): number {
  if (text.wrapping === 'prose') return measureTextWidth(findHangingIndent(head, width));

  let column = 0;
  for (const character of head) {
    if (character !== ' ' && character !== '\t') break;
    column = character === ' ' ? column + 1 : findTabStop(column, width);
  }
  return column;
}

function findBlock(text: string, within: number, blockUnits: number): readonly [number, number] {
  const startOf = (block: number): number => {
    const at = block * blockUnits;
    if (at === 0 || at >= text.length) return Math.min(at, text.length);
    const whole = previousGraphemeBoundary(text, nextGraphemeBoundary(text, at));
    return findWordStart(text, whole, MAX_MOVED_UNITS);
  };

  // A block may begin a few units early.
  const block = Math.floor(within / blockUnits);
  const end = startOf(block + 1);
  return within < end ? [startOf(block), end] : [end, startOf(block + 2)];
}

/** The number of code units in the first row of `text`; at least one. */
function measureRow(text: string, indent: number, width: number, maxMovedUnits: number): number {
  const fitting = countFittingUnits(text, indent, width);
  if (fitting === 0) return nextGraphemeBoundary(text, 0);
  return fitting === text.length ? fitting : findWordStart(text, fitting, maxMovedUnits);
}

function countFittingUnits(text: string, indent: number, width: number): number {
  let units = 0;
  for (let column = indent; ; units += 1) {
    const tab = text.indexOf('\t', units);
    const field = text.slice(units, tab < 0 ? text.length : tab);
    const head = field.slice(0, width + 1);
    const fitting = textPrefixOfWidth(isSingleWidthText(head) ? head : field, width - column);
    units += fitting.length;
    if (units !== tab) return units;

    column += measureTextWidth(fitting);
    if (column >= width) return units;
    column = findTabStop(column, width);
  }
}

/** `at` itself if its word begins too long before it, or is the first word of the text. */
function findWordStart(text: string, at: number, maxUnits: number): number {
  for (let start = at; start > Math.max(0, at - maxUnits); start -= 1) {
    if (BREAKS_AFTER.test(text.charAt(start - 1)) && !NEVER_BEGINS_ROW.test(text.charAt(start))) {
      return text.slice(Math.max(0, at - 2 * maxUnits), start).trim() === '' ? at : start;
    }
  }
  return at;
}
