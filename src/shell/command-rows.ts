/** Wraps a command into rows of the screen, for `sh` and for the console. Pure functions. */

import { escapeForTerminal } from '../base/safe.ts';
import {
  isSingleWidthText,
  measureTextWidth,
  splitGraphemes,
  truncateTextToWidth,
} from '../base/text/cell-width.ts';
import { previousGraphemeBoundary } from '../base/text/graphemes.ts';
import { lineAround } from './line-editor.ts';

/** Begins each further line of a command. */
const CONTINUATION_MARK = '...> ';
/** Stands for the rows that are left out. */
const GAP_MARK = '...';
/** The rows of a command that a transcript keeps. A value may have thousands. */
const MAX_TRANSCRIPT_ROWS = 100;
/** The cells that a long prompt leaves to the command. */
const MIN_TEXT_CELLS = 12;
/** A grapheme with more code units consists of stacked marks. */
const MAX_UNITS_PER_CELL = 4;

export interface CommandRow {
  /** The prompt or a mark. Empty if the row continues the line of the row above. */
  readonly lead: string;
  /** Escaped for the terminal. */
  readonly text: string;
}

export interface CommandLayout {
  readonly rows: readonly CommandRow[];
  readonly cursorRow: number;
  /** The part of that row's text that precedes the cursor. */
  readonly beforeCursor: string;
}

interface Wrapping {
  readonly prompt: string;
  readonly text: string;
  readonly width: number;
}

/** A row that shows `text.slice(start, end)`. */
interface PlacedRow extends CommandRow {
  readonly start: number;
  readonly end: number;
  /** The start of the next row; beyond the text if this is the last. */
  readonly next: number;
}

/**
 * Lays out a command that is being edited. If it needs more than `maxRows`, its first row stays,
 * since that has the verb and the key, and the others follow the cursor. Only the text that may be
 * shown is read.
 */
export function layOutEditedCommand(
  wrapping: Wrapping,
  cursor: number,
  maxRows: number,
): CommandLayout {
  const first = takeFirstRows(wrapping, maxRows);
  const rows = first.some((row) => cursor < row.next)
    ? first
    : scrollToCursor(wrapping, first, cursor);

  const cursorRow = rows.findIndex((row) => cursor < row.next);
  const beforeCursor = escapeForTerminal(wrapping.text.slice(rows[cursorRow]?.start, cursor));
  return { rows, cursorRow, beforeCursor };
}

/** Lays out a command that has been entered. */
export function layOutEnteredCommand(wrapping: Wrapping): readonly CommandRow[] {
  const rows = takeFirstRows(wrapping, MAX_TRANSCRIPT_ROWS);
  const isWhole = rows.at(-1)?.end === wrapping.text.length;
  const shown = rows.filter(({ lead, text }) => lead !== '' || text !== '');
  return isWhole ? shown : [...shown, { lead: GAP_MARK, text: '' }];
}

/** Returns as many rows as `first` has. The last one has the cursor. */
function scrollToCursor(
  wrapping: Wrapping,
  first: readonly PlacedRow[],
  cursor: number,
): readonly PlacedRow[] {
  const { text, width } = wrapping;
  // Within a long line, wrapping begins at a multiple of the width, so that the rows seldom shift.
  const earliest = Math.max(0, (Math.floor(cursor / width) - first.length) * width);
  const { start } = lineAround(text, earliest);
  const isLongLine = earliest - start > first.length * width;

  const passed: PlacedRow[] = [];
  let at = isLongLine ? previousGraphemeBoundary(text, earliest + 1) : start;
  while (at <= cursor) {
    const row = takeRow(wrapping, at);
    passed.push(row);
    at = row.next;
  }

  const gap = { lead: GAP_MARK, text: '', start: 0, end: 0, next: 0 };
  const head = [...first.slice(0, 1), gap].slice(0, first.length - 1);
  return [...head, ...passed.slice(head.length - first.length)];
}

function takeFirstRows(wrapping: Wrapping, count: number): readonly PlacedRow[] {
  const rows: PlacedRow[] = [];
  let at = 0;
  while (at <= wrapping.text.length && rows.length < count) {
    const row = takeRow(wrapping, at);
    rows.push(row);
    at = row.next;
  }
  return rows;
}

/** A line that fills its last row is followed by an empty one, which has room for the cursor. */
function takeRow({ prompt, text, width }: Wrapping, start: number): PlacedRow {
  const mark = text[start - 1] === '\n' ? CONTINUATION_MARK : '';
  const lead = truncateTextToWidth(start === 0 ? prompt : mark, width - MIN_TEXT_CELLS, ' ');
  const room = width - measureTextWidth(lead);
  const [line = ''] = text.slice(start, start + (room + 1) * MAX_UNITS_PER_CELL).split('\n', 1);
  const part = takePrefix(line, room);

  const shown = escapeForTerminal(part);
  const end = start + part.length;
  const endsLine = (text[end] ?? '\n') === '\n' && measureTextWidth(shown) < room;
  return { lead, text: shown, start, end, next: endsLine ? end + 1 : end };
}

/** The graphemes that fit into `cells` once they are escaped, but at least one. */
function takePrefix(line: string, cells: number): string {
  if (isSingleWidthText(line.slice(0, cells + 1))) return line.slice(0, Math.max(1, cells));

  let prefix = '';
  let used = 0;
  for (const grapheme of splitGraphemes(line.replace(/[\ud800-\udbff]$/, '') || line)) {
    used += measureTextWidth(escapeForTerminal(grapheme));
    if (used > cells && prefix !== '') break;
    prefix += grapheme;
  }
  return prefix;
}
