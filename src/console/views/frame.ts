/**
 * Draws the console's whole screen from its whole state: exactly as many rows as the terminal has, none wider than it is. Pure.
 */

import { assertUnreachable } from '../../base/assert.ts';
import { escapeForTerminal } from '../../base/safe.ts';
import { wrapTextByWord } from '../../base/text/cell-width.ts';
import { renderActiveLesson, subtractLessonHeight } from '../drawing/area.ts';
import { type ConsoleViewArea, classifyTerminalSize, consoleViewBodyRows, MIN_TERMINAL_SIZE } from '../drawing/layout.ts';
import { createTextRow, createTextSpan, fitRowsToHeight, type TerminalRow, truncateRowToWidth } from '../drawing/rows.ts';
import type { TerminalGlyphs } from '../drawing/theme.ts';
import { renderLeasesView } from '../leases/leases-view.ts';
import { canReadKeysAtShownMoment } from '../state/key-moment.ts';
import type { ConsoleOverlay, ConsoleState } from '../state/state.ts';
import { withFreshNodes } from '../trace/debug-chrome.ts';
import { renderTraceView } from '../trace/trace-view.ts';
import { renderInvariantChecksView } from './checks-view.ts';
import { renderConsoleHeader, renderConsoleStatusLine, renderViewTabs } from './chrome.ts';
import { renderEventsView } from './events-list.ts';
import { renderFaultsView } from './faults-view.ts';
import { renderKeyHints } from './key-hints.ts';
import { renderKeysView } from './keys-view.ts';
import { renderLinksView } from './links-view.ts';
import { renderLogView } from './log-view.ts';
import { renderMetricsView } from './metrics-view.ts';
import { renderOverlayOnView } from './overlays.ts';
import { renderClusterOverview } from './overview.ts';
import { renderPanelTitle } from './parts.ts';
import { type RenderedConsoleView, renderShellView } from './shell-view.ts';

/** Draws the console's screen. At a past moment, all ages are relative to that moment. */
export function renderConsoleFrame(live: ConsoleState, glyphs: TerminalGlyphs): RenderedConsoleView {
  const { moment } = live;
  const state = moment === null ? withFreshNodes(live) : { ...live, now: moment.wall, wall: moment.wall };
  const { columns, rows } = state.size;
  if (classifyTerminalSize(state.size) === 'tiny') return tooSmall(state, glyphs);
  const pane = renderActiveLesson(state, glyphs);
  const upper = pane.length === 0 ? state : { ...state, size: subtractLessonHeight(state.size, pane) };
  const area: ConsoleViewArea = { width: columns, height: consoleViewBodyRows(upper.size) };
  const view = drawView(upper, area, glyphs);
  const body =
    state.overlay === null
      ? view.rows
      : renderOverlayOnView(fitRowsToHeight(view.rows, area.height), upper, state.overlay, area, glyphs);
  const status = renderConsoleStatusLine(state, columns, glyphs, live.wall);
  const all = [
    renderConsoleHeader(state, columns, glyphs),
    renderViewTabs(state, columns, glyphs),
    ...fitRowsToHeight(body, area.height),
    ...pane,
    status.row,
    renderKeyHints(state, columns, glyphs),
  ];
  const viewCursor = state.overlay === null && view.cursor !== null ? { x: view.cursor.x, y: view.cursor.y + 2 } : null;
  const cursor = status.x === null ? viewCursor : { x: status.x, y: rows - 2 };
  return { rows: fitRowsToHeight(all, rows).map((row) => truncateRowToWidth(row, columns, glyphs.ellipsis)), cursor };
}

/**
 * Draws the console on a terminal that is too small for its views. An open question comes first, beginning with its answers, so
 * that it stays readable when truncated.
 */
function tooSmall({ size: { columns, rows }, overlay, flash }: ConsoleState, glyphs: TerminalGlyphs): RenderedConsoleView {
  const size = `${MIN_TERMINAL_SIZE.columns}x${MIN_TERMINAL_SIZE.rows} needed, have ${columns}x${rows}; q quits`;
  const text = overlay?.type === 'confirm' ? answerText(overlay) : (flash?.text ?? size);
  const lines = wrapTextByWord(escapeForTerminal(text), columns, glyphs.ellipsis);
  return {
    rows: fitRowsToHeight(
      lines.map((line) => createTextRow(line)),
      rows,
    ),
    cursor: null,
  };
}

function answerText({ question, detail, expected, typed }: ConsoleOverlay & { type: 'confirm' }): string {
  return expected === null ? `y/N ${question}: ${detail}` : `Type ${expected}: ${typed} (${question}: ${detail})`;
}

function keysOfThePast({ replay }: ConsoleState, width: number, glyphs: TerminalGlyphs): readonly TerminalRow[] {
  const why = replay ? 'only a running cluster has them.' : 'and no node had reported its revision by then.';
  return [renderPanelTitle('KEYS', width, glyphs), [createTextSpan(` Keys and values are not recorded: ${why}`, 'dim')]];
}

function drawView(state: ConsoleState, area: ConsoleViewArea, glyphs: TerminalGlyphs): RenderedConsoleView {
  const still = (rows: readonly TerminalRow[]): RenderedConsoleView => ({ rows, cursor: null });
  switch (state.view) {
    case 'overview':
      return still(renderClusterOverview(state, area, glyphs));
    case 'log':
      return still(renderLogView(state, area, glyphs));
    case 'links':
      return still(renderLinksView(state, area.width, area.height, glyphs));
    case 'keys':
      if (state.leases.isOpen) return still(renderLeasesView(state, area, glyphs));
      return still(
        canReadKeysAtShownMoment(state) ? renderKeysView(state, area, glyphs) : keysOfThePast(state, area.width, glyphs),
      );
    case 'events':
      return still(renderEventsView(state, area.width, area.height, glyphs));
    case 'metrics':
      return still(renderMetricsView(state, area, glyphs));
    case 'faults':
      return still(renderFaultsView(state, area.width, area.height, glyphs));
    case 'checks':
      return still(renderInvariantChecksView(state, area.width, glyphs));
    case 'messages':
      return still(renderTraceView(state, area, glyphs));
    case 'shell':
      return renderShellView(state, area, glyphs);
    default:
      return assertUnreachable(state.view);
  }
}
