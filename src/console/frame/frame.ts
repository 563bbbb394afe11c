/** Draws the rows of each part of the screen. No row is wider than the terminal. */

import { escapeForTerminal } from '../../base/safe.ts';
import { wrapTextByWord } from '../../base/text/cell-width.ts';
import { bodyRows, innerArea, isFramed, MIN_SIZE, sizeClass } from '../drawing/layout.ts';
import { fitRows, plainText, type Row, rowWidth, textRow, truncateRow } from '../drawing/rows.ts';
import type { Glyphs } from '../drawing/theme.ts';
import { type Drawing, overlayOf, renderDocks, viewOf } from '../state/pane.ts';
import type { State } from '../state/state.ts';
import { framePanel } from '../widgets/box.ts';
import { drawHistoryPanels, TIMELINE_ROWS } from '../widgets/history-panels.ts';
import { renderFooter } from './footer.ts';
import { renderHeader } from './header.ts';
import { mapParts, NO_PARTS, PART_NAMES, type Parts } from './parts.ts';
import { renderStatusLine } from './status-line.ts';
import { renderTabs } from './tabs.ts';
import { withFreshNodes } from './virtual-time.ts';

const VIEW_STEP_ROWS = 3;

/** At a past moment, all ages are relative to that moment. */
export function renderParts(live: State, glyphs: Glyphs): Parts<Row> {
  const { moment } = live;
  const state =
    moment === null ? withFreshNodes(live) : { ...live, now: moment.wall, wall: moment.wall };
  const { columns, rows } = state.size;
  if (sizeClass(state.size) === 'tiny') return { ...NO_PARTS, body: renderTooSmall(state, glyphs) };

  const promptRows = state.overlay && overlayOf(state)?.aboveStatusLine?.(state, state.overlay);
  const docks = [...renderDocks(state, glyphs), ...(promptRows ?? [])];
  const size = { columns, rows: rows - docks.length, dockedRows: docks.length };
  const body = renderBody(docks.length === 0 ? state : { ...state, size }, glyphs);

  const status = renderStatusLine(state, columns, glyphs, live.wall);
  const parts = {
    header: [renderHeader(state, columns, glyphs)],
    tabs: [renderTabs(state, columns, glyphs)],
    body,
    docks,
    footer: [status, renderFooter(state, columns, glyphs)],
    cursor: null,
  };

  const fitted = mapParts(parts, (lines) =>
    lines.map((row) => truncateRow(row, columns, glyphs.ellipsis)),
  );

  return { ...fitted, cursor: findTextCursor(PART_NAMES.flatMap((name) => fitted[name])) };
}

/** Only the field that gets the keys draws a text cursor. */
function findTextCursor(rows: readonly Row[]): Drawing['cursor'] {
  for (const [y, row] of rows.entries()) {
    const at = row.findIndex(({ isTextCursor }) => isTextCursor);
    if (at >= 0) return { x: rowWidth(row.slice(0, at)), y };
  }
  return null;
}

/** All rows of the screen in one list, in which a click finds its target. */
export function renderFrame(state: State, glyphs: Glyphs): Drawing {
  const parts = renderParts(state, glyphs);
  return { rows: PART_NAMES.flatMap((name) => parts[name]), cursor: parts.cursor };
}

/**
 * The view and the overlay get a frame each. An overlay at the bottom covers the last rows of the
 * view.
 */
function renderBody(state: State, glyphs: Glyphs): readonly Row[] {
  const body = { width: state.size.columns, height: bodyRows(state.size) };
  const area = innerArea(state.size);
  const border = Number(isFramed(state.size));
  const framed = (rows: readonly Row[], height: number): readonly Row[] =>
    border === 0 ? fitRows(rows, height) : framePanel(rows, body.width, height, glyphs);
  const view = viewOf(state);
  const overlay = overlayOf(state);
  const own =
    (state.overlay &&
      overlay?.render?.(state, state.overlay, area, glyphs).slice(0, area.height)) ??
    [];
  if (overlay?.isFull) return framed(own, body.height);

  const panel = own.length === 0 ? [] : framed(own, own.length + border);
  const rows = view.render(state, view.hasFrames ? body : area, glyphs);
  const height = body.height - panel.length;

  // A frame of which only the title would remain is left out.
  const isCut = panel.length > 0 && rows[height - 1]?.some(({ style }) => style === 'title');
  const used = view.history === undefined ? height : measureView(state, rows, height);
  const rest = { width: body.width, height: height - used };
  const history =
    rest.height === 0 ? [] : drawHistoryPanels(state, rest, glyphs, view.history ?? []);
  const above = view.hasFrames
    ? rows.slice(0, isCut ? height - 1 : height)
    : [...framed(rows, used), ...history];

  return [...fitRows(above, height), ...panel];
}

/** The height of a view's frame. It changes in steps, so that the panels below it seldom move. */
function measureView(state: State, rows: readonly Row[], height: number): number {
  const needed = rows.findLastIndex((row) => plainText(row).trim() !== '') + 2;
  const used = VIEW_STEP_ROWS * Math.ceil(needed / VIEW_STEP_ROWS);
  const isLarge = ['M', 'L'].includes(sizeClass(state.size));
  return isLarge && state.debug === null && height - used >= TIMELINE_ROWS ? used : height;
}

function renderTooSmall(state: State, glyphs: Glyphs): readonly Row[] {
  const { columns, rows } = state.size;
  const size = `${MIN_SIZE.columns}x${MIN_SIZE.rows} needed, have ${columns}x${rows}; q quits`;
  const text =
    (state.overlay && overlayOf(state)?.tinyText?.(state.overlay)) ?? state.flash?.text ?? size;
  const lines = wrapTextByWord(escapeForTerminal(text), columns, glyphs.ellipsis).map((line) =>
    textRow(line),
  );
  return fitRows(lines, rows);
}
