/** Drawing functions shared by several views of the console: panel titles, tables, and node states as words and glyphs. */

import { measureTextWidth, sanitizeUntrustedText, truncateTextToWidth } from '../../base/text/cell-width.ts';
import { shortenName } from '../../base/text/short-names.ts';
import type { ObservedNode } from '../../ops/cluster/driver.ts';
import {
  createTextSpan,
  fitRowToWidth,
  highlightSelectedRow,
  measureRowWidth,
  type StyledTextSpan,
  type TerminalRow,
  type TerminalTextStyle,
  truncateRowToWidth,
  withClickTarget,
} from '../drawing/rows.ts';
import type { TerminalGlyphs } from '../drawing/theme.ts';
import type { ConsoleState } from '../state/state.ts';

/** Draws a panel title across the whole width: `── NODES 4/5 ─────────── remark ──`. */
export function renderPanelTitle(title: string, width: number, glyphs: TerminalGlyphs, remark: TerminalRow = []): TerminalRow {
  const line = glyphs.horizontal;
  const head: TerminalRow = [
    createTextSpan(`${line} `, 'dim'),
    createTextSpan(truncateTextToWidth(title, Math.max(0, width - 4), glyphs.ellipsis), 'title'),
    createTextSpan(' ', 'dim'),
  ];
  const room = width - measureRowWidth(head);
  const note =
    measureRowWidth(remark) > 0 && measureRowWidth(remark) + 4 <= room
      ? [createTextSpan(' '), ...remark, createTextSpan(` ${line}`, 'dim')]
      : [];
  return truncateRowToWidth(
    [...head, createTextSpan(line.repeat(Math.max(0, room - measureRowWidth(note))), 'dim'), ...note],
    width,
    glyphs.ellipsis,
  );
}

export interface ConsoleTableColumn {
  readonly title: string;
  readonly align: 'left' | 'right';
  /** Priority of the table column when the table is too wide: the column with the lowest value is dropped first. */
  readonly keep: number;
  /** Contents of the table column, one cell for each row. */
  readonly cells: readonly TerminalRow[];
  /** Minimum width to which the table column may be truncated if space is short; absent: it is never truncated. */
  readonly shrinkTo?: number;
  /** Width that is kept free, so that the columns after this one stay in place when its contents change. */
  readonly minWidth?: number;
  readonly growTo?: number;
}

/** Draws a table with a header and two cells between columns. If it is too wide, the least important columns are omitted. */
export function renderTable(
  columns: readonly ConsoleTableColumn[],
  width: number,
  glyphs: TerminalGlyphs,
): { readonly header: TerminalRow; readonly rows: readonly TerminalRow[] } {
  let kept = columns.map((column) => {
    const widest = Math.max(column.minWidth ?? 0, measureTextWidth(column.title), ...column.cells.map(measureRowWidth));
    const natural = Math.min(widest, column.growTo ?? widest);
    return { ...column, natural, least: Math.min(natural, column.shrinkTo ?? natural) };
  });
  const needed = (list: typeof kept): number => list.reduce((sum, { least }) => sum + least + 2, -2);
  while (kept.length > 1 && needed(kept) > width) {
    const lowest = Math.min(...kept.map(({ keep }) => keep));
    kept = kept.filter(({ keep }) => keep !== lowest);
  }
  let spare = width - needed(kept);
  const widths = kept.map(({ least, natural }) => {
    const more = Math.min(spare, natural - least);
    spare -= more;
    return least + more;
  });
  const count = Math.max(0, ...kept.map(({ cells }) => cells.length));
  const line = (cellOf: (column: ConsoleTableColumn) => TerminalRow): TerminalRow =>
    kept.flatMap((column, i) => [
      ...(i === 0 ? [] : [createTextSpan('  ')]),
      ...aligned(cellOf(column), widths[i] ?? 0, column.align, glyphs),
    ]);
  return {
    header: line((column) => [createTextSpan(column.title, 'dim')]),
    rows: Array.from({ length: count }, (_, y) => line((column) => column.cells[y] ?? [])),
  };
}

function aligned(cell: TerminalRow, width: number, align: 'left' | 'right', glyphs: TerminalGlyphs): TerminalRow {
  const missing = width - measureRowWidth(cell);
  if (align === 'right' && missing > 0) return [createTextSpan(' '.repeat(missing)), ...cell];
  return fitRowToWidth(cell, width, glyphs.ellipsis);
}

export const createTableCell = (text: string, style: TerminalTextStyle = 'plain'): TerminalRow => [createTextSpan(text, style)];

/** Returns the state of a node in one word: its Raft role if it is running normally. */
export function formatNodeStateOrRole({ silence, state, status, unknown }: ObservedNode): string {
  if (unknown !== undefined) return 'unknown';
  if (state === 'up' && silence !== undefined) return 'no answer';
  // For a cluster whose processes are not visible, a silent node is shown as `no answer`: it may be paused or unreachable.
  if (state !== 'up') return state === 'paused' && silence !== undefined ? 'no answer' : state;
  if (status === null) return 'starting';
  if (status.divergence?.stopped) return 'diverged';
  if (status.repairing) return 'repairing';
  return status.role === 'pre-candidate' ? 'pre-cand' : status.role;
}

/** A node's name for a table, shortened so that the nodes stay distinct. */
export function nodeLabel(
  { size, status }: Pick<ConsoleState, 'size' | 'status'>,
  id: string,
  glyphs: TerminalGlyphs,
  maxCells = Math.max(14, Math.floor(size.columns / 8)),
): string {
  return shortenName(
    id,
    status.nodes.map((node) => node.id),
    maxCells,
    glyphs.ellipsis,
  );
}

export function nodeRoleStyle({ state, status, unknown }: ObservedNode): TerminalTextStyle {
  if (unknown !== undefined) return 'warn';
  if (state === 'down') return 'bad';
  if (state === 'paused') return 'warn';
  if (status === null) return 'dim';
  if (status.divergence?.stopped) return 'bad';
  if (status.role === 'leader') return 'leader';
  return status.role === 'candidate' || status.role === 'pre-candidate' || status.repairing ? 'warn' : 'plain';
}

export function nodeRoleGlyph({ state, status, unknown }: ObservedNode, glyphs: TerminalGlyphs): string {
  if (unknown !== undefined) return glyphs.unknown;
  if (state === 'down') return glyphs.down;
  if (state === 'paused') return glyphs.paused;
  if (status === null) return glyphs.unknown;
  switch (status.role) {
    case 'leader':
      return glyphs.leader;
    case 'follower':
      return glyphs.follower;
    case 'learner':
      return glyphs.learner;
    default:
      return glyphs.candidate;
  }
}

/** Returns the style in which the console draws a Raft term. Six colours repeat, so the term's number is always shown as well. */
export function raftTermStyle(term: number): TerminalTextStyle {
  const styles = ['term0', 'term1', 'term2', 'term3', 'term4', 'term5'] as const;
  return styles[term % styles.length] ?? 'plain';
}

/** Draws two cells at the start of a node's row: the first marks the cursor, the second a node that the user has marked. */
export function renderRowCursorAndMark(here: boolean, marked: boolean, glyphs: TerminalGlyphs): TerminalRow {
  return [createTextSpan(here ? glyphs.cursor : ' ', 'key'), createTextSpan(marked ? glyphs.mark : ' ', 'key')];
}

/** Draws the filter of a list for the list's title: `filter n2  `. Empty without a filter. */
export function renderFilterRemark(filter: string): TerminalRow {
  if (filter === '') return [];
  return [createTextSpan('filter ', 'dim'), createTextSpan(`${sanitizeUntrustedText(filter, 24)}  `, 'key')];
}

type LabelValuePair = readonly [label: string, value: string, style?: TerminalTextStyle];

/** Draws pairs of a label and its value in as many indented rows as `width` requires. */
export function wrapLabelValuePairs(width: number, pairs: readonly LabelValuePair[]): readonly TerminalRow[] {
  if (pairs.length === 0) return [];
  const row = (count: number): TerminalRow =>
    renderLabelValuePairs(pairs.slice(0, count).map(([label, ...rest], i) => [i === 0 ? ` ${label}` : label, ...rest]));
  let count = pairs.length;
  while (count > 1 && measureRowWidth(row(count)) > width) count -= 1;
  return [row(count), ...wrapLabelValuePairs(width, pairs.slice(count))];
}

/** Draws pairs of a label and its value in one row. */
export function renderLabelValuePairs(pairs: readonly LabelValuePair[]): TerminalRow {
  return pairs.flatMap(([label, value, style], i): readonly StyledTextSpan[] => [
    createTextSpan(i === 0 ? '' : '  '),
    createTextSpan(`${label} `, 'dim'),
    createTextSpan(value, style ?? 'plain'),
  ]);
}

/** Makes the visible rows of a list clickable, and highlights the one under the cursor. `first`: position of the first row. */
export function renderListRows(
  rows: readonly TerminalRow[],
  first: number,
  cursor: number,
  width: number,
  glyphs: TerminalGlyphs,
  type: 'row' | 'item' = 'row',
): readonly TerminalRow[] {
  return rows.map((row, i) =>
    withClickTarget(first + i === cursor ? highlightSelectedRow(row, width, glyphs.ellipsis) : row, { type, index: first + i }),
  );
}
