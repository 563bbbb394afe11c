/** Computes the size of each panel of the console for every terminal size. Pure; draws nothing. */

import { newestVisibleLogIndex } from '../../ops/explain/log-cells.ts';
import type { LogIndexWindow } from '../state/log-window.ts';
import type { TerminalSize } from '../state/screen.ts';
import type { ConsoleState } from '../state/state.ts';

/**
 * Size of the terminal in columns x rows: `tiny` is below 40x10 and shows one sentence; S starts at 80x20, M at 110x30,
 * L at 170x50.
 */
export type TerminalSizeClass = 'tiny' | 'XS' | 'S' | 'M' | 'L';

export const MIN_TERMINAL_SIZE: TerminalSize = { columns: 40, rows: 10 };

export function classifyTerminalSize({ columns, rows }: TerminalSize): TerminalSizeClass {
  if (columns < MIN_TERMINAL_SIZE.columns || rows < MIN_TERMINAL_SIZE.rows) return 'tiny';
  if (columns >= 170 && rows >= 50) return 'L';
  if (columns >= 110 && rows >= 30) return 'M';
  return columns >= 80 && rows >= 20 ? 'S' : 'XS';
}

/** Number of terminal rows that every view leaves free for the header, the tabs, the status line and the key hints. */
export const CONSOLE_HEADER_AND_FOOTER_ROWS = 4;

export function consoleViewBodyRows({ rows }: TerminalSize): number {
  return Math.max(0, rows - CONSOLE_HEADER_AND_FOOTER_ROWS);
}

export interface ConsoleViewArea {
  readonly width: number;
  readonly height: number;
}

/** Column widths of the log matrix: a node label, `count` cells for one log entry each, and a remark at the right. */
export interface LogMatrixLayout {
  readonly label: number;
  readonly cell: number;
  readonly count: number;
  readonly remark: number;
}

export function computeLogMatrixLayout({ status: cluster }: Pick<ConsoleState, 'status'>, width: number): LogMatrixLayout {
  const ids = Math.max(2, ...cluster.nodes.map(({ id }) => id.length));
  const label = 5 + Math.min(ids, 12);
  const cell = String(Math.max(1, ...cluster.nodes.map(({ status }) => status?.term ?? 1))).length + 2;
  const remark = width >= 100 ? 34 : width >= 76 ? 26 : 0;
  const count = Math.max(1, Math.floor((width - label - remark) / cell));
  return { label, cell, count, remark };
}

/** Returns the log entries around the cursor, which the log view can list. */
export function visibleRaftLogWindow({ status, log, size }: ConsoleState): LogIndexWindow {
  const count = Math.max(10, consoleViewBodyRows(size));
  const newest = newestVisibleLogIndex(status);
  return { first: Math.max(1, Math.min(newest - count + 1, (log.index ?? newest) - Math.floor(count / 2))), count };
}

/** Returns how many rows the list in the current view has, without its title row. */
export function visibleListHeight({ size, view }: ConsoleState): number {
  const body = consoleViewBodyRows(size);
  if (view !== 'keys') return Math.max(1, body - 1);
  return Math.max(1, computeKeysViewLayout(size).list - 1);
}

/** Layout of the keys view: the key list, and under or beside it the value of the selected key. */
export interface KeysViewLayout {
  readonly list: number;
  readonly value: number;
  /** Width in cells of the pane with the selected key's value if it is beside the key list; 0 if it is below. */
  readonly beside: number;
}

export function computeKeysViewLayout(size: TerminalSize): KeysViewLayout {
  const body = consoleViewBodyRows(size);
  const kind = classifyTerminalSize(size);
  if (kind === 'M' || kind === 'L') return { list: body, value: body, beside: Math.floor(size.columns * 0.42) };
  const value = body >= 16 ? Math.min(8, Math.floor(body * 0.35)) : 0;
  return { list: body - value, value, beside: 0 };
}

/**
 * Distributes `height` terminal rows among panels. First each panel in order gets its `least` rows, or none if too few remain.
 * Then each panel in order grows up to its `most` rows.
 */
export function allocatePanelHeights(
  height: number,
  parts: readonly { readonly least: number; readonly most: number }[],
): readonly number[] {
  let left = height;
  const got = parts.map(({ least }) => {
    const part = left < least ? 0 : least;
    left -= part;
    return part;
  });
  left = height - got.reduce((sum, part) => sum + part, 0);
  return got.map((part, i) => {
    const { most } = parts[i] ?? { most: 0 };
    const more = part === 0 ? 0 : Math.max(0, Math.min(left, most - part));
    left -= more;
    return part + more;
  });
}

/**
 * Returns the first visible row of a list of `count` rows, so that row `cursor` is visible in `height` rows, two rows
 * from the edges where possible.
 */
export function scrollOffsetForCursor(count: number, cursor: number, height: number): number {
  const margin = Math.min(2, Math.floor((height - 1) / 2));
  return Math.max(0, Math.min(count - height, cursor - height + 1 + margin));
}
