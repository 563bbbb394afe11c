/** Draws the whole screen: exactly as many rows as the terminal has, none wider than it is. Pure. */

import { escapeForTerminal } from '../../base/safe.ts';
import { wrapTextByWord } from '../../base/text/cell-width.ts';
import { bodyRows, MIN_SIZE, sizeClass } from '../drawing/layout.ts';
import { fitRows, textRow, truncateRow } from '../drawing/rows.ts';
import type { Glyphs } from '../drawing/theme.ts';
import { type Drawing, overlayOf, renderDocks, viewOf } from '../state/pane.ts';
import type { State } from '../state/state.ts';
import { renderFooter } from './footer.ts';
import { renderHeader } from './header.ts';
import { renderStatusLine } from './status-line.ts';
import { renderTabs } from './tabs.ts';
import { withFreshNodes } from './virtual-time.ts';

/** At a past moment, all ages are relative to that moment. */
export function renderFrame(live: State, glyphs: Glyphs): Drawing {
  const { moment } = live;
  const state = moment === null ? withFreshNodes(live) : { ...live, now: moment.wall, wall: moment.wall };
  const { columns, rows } = state.size;
  if (sizeClass(state.size) === 'tiny') return tooSmall(state, glyphs);
  const docks = renderDocks(state, glyphs);
  const body = renderBody(docks.length === 0 ? state : { ...state, size: { columns, rows: rows - docks.length } }, glyphs);
  const status = renderStatusLine(state, columns, glyphs, live.wall);
  const all = [
    renderHeader(state, columns, glyphs),
    renderTabs(state, columns, glyphs),
    ...body.rows,
    ...docks,
    status.row,
    renderFooter(state, columns, glyphs),
  ];
  const cursor = status.x === null ? body.cursor && { x: body.cursor.x, y: body.cursor.y + 2 } : { x: status.x, y: rows - 2 };
  return { rows: fitRows(all, rows).map((row) => truncateRow(row, columns, glyphs.ellipsis)), cursor };
}

function renderBody(state: State, glyphs: Glyphs): Drawing {
  const area = { width: state.size.columns, height: bodyRows(state.size) };
  const overlay = overlayOf(state);
  const panel = (state.overlay && overlay?.render?.(state, state.overlay, area, glyphs).slice(0, area.height)) ?? [];
  if (overlay?.isFull) return { rows: fitRows(panel, area.height), cursor: null };
  const drawn = viewOf(state).render(state, area, glyphs);
  const { rows, cursor } = 'rows' in drawn ? drawn : { rows: drawn, cursor: null };
  return { rows: [...fitRows(rows, area.height - panel.length), ...panel], cursor: overlay === undefined ? cursor : null };
}

function tooSmall(state: State, glyphs: Glyphs): Drawing {
  const { columns, rows } = state.size;
  const size = `${MIN_SIZE.columns}x${MIN_SIZE.rows} needed, have ${columns}x${rows}; q quits`;
  const text = (state.overlay && overlayOf(state)?.tinyText?.(state.overlay)) ?? state.flash?.text ?? size;
  const lines = wrapTextByWord(escapeForTerminal(text), columns, glyphs.ellipsis).map((line) => textRow(line));
  return { rows: fitRows(lines, rows), cursor: null };
}
