/** Draws what covers the console's view: menus, questions, help and results of commands. */

import { escapeForTerminal } from '../../base/safe.ts';
import { measureTextWidth, padEndToWidth, sanitizeUntrustedText, wrapTextByWord } from '../../base/text/cell-width.ts';
import { formatClockTime } from '../../base/text/wording.ts';
import type { ClusterEvent } from '../../ops/cluster/driver.ts';
import { explainClusterEventCause } from '../../ops/explain/why-event.ts';
import { type ConsoleViewArea, scrollOffsetForCursor } from '../drawing/layout.ts';
import { createTextSpan, fitRowsToHeight, highlightSelectedRow, type TerminalRow, withClickTarget } from '../drawing/rows.ts';
import type { TerminalGlyphs } from '../drawing/theme.ts';
import { renderEditPanel } from '../edit/edit-view.ts';
import { renderFindingsPage } from '../findings/findings-panel.ts';
import { renderFaultMenu } from '../input/fault-menu-view.ts';
import { type ConsoleHelpEntry, listConsoleHelpEntries } from '../input/help-entries.ts';
import { filterVisibleEvents } from '../state/event-list.ts';
import type { ConsoleOverlay, ConsoleState } from '../state/state.ts';
import { renderKeyTree } from '../tree/key-tree-view.ts';
import { canStatusLineFitQuestion } from './chrome.ts';
import { renderEventRow } from './events-list.ts';
import { renderKeyDetailView } from './key-detail-view.ts';
import { renderNodeDetailView } from './node-detail.ts';
import { renderOutputPanel } from './output-panel.ts';
import { createTableCell, renderPanelTitle } from './parts.ts';
import { renderCompletionCandidates } from './shell-view.ts';
import { describeFaultExperiment } from './trial-rows.ts';

/** Draws an open menu, page or result over the rows of a view. Prompts and questions are on the status line instead. */
export function renderOverlayOnView(
  body: readonly TerminalRow[],
  state: ConsoleState,
  overlay: ConsoleOverlay,
  area: ConsoleViewArea,
  glyphs: TerminalGlyphs,
): readonly TerminalRow[] {
  switch (overlay.type) {
    case 'menu':
      return bottom(body, renderFaultMenu(state, overlay, area, glyphs), area);
    case 'edit':
      return bottom(body, renderEditPanel(overlay, area, glyphs), area);
    case 'findings':
      return renderFindingsPage(state, overlay.cursor, area, glyphs);
    case 'help':
      return helpView(state, overlay, area, glyphs);
    case 'output':
      return bottom(body, renderOutputPanel(overlay, area, glyphs), area);
    case 'node':
      return scrolled(renderNodeDetailView(state, overlay.node, area.width, glyphs), overlay.top, area);
    case 'value':
      return renderKeyDetailView(state, overlay, area, glyphs);
    case 'tree':
      return fitRowsToHeight(renderKeyTree(overlay, area, glyphs), area.height);
    case 'event':
      return bottom(body, eventRows(state, overlay.seq, area, glyphs), area);
    case 'command':
      return bottom(body, renderCompletionCandidates(overlay.prompt, area.width, Math.min(8, area.height), glyphs), area);
    case 'confirm':
      return bottom(body, questionRows(overlay, area, glyphs), area);
    case 'filter':
      return body;
  }
}

/** Draws a panel at the bottom of a view, so that the view's rows above it stay visible. */
function bottom(
  body: readonly TerminalRow[],
  panel: readonly TerminalRow[],
  { height }: ConsoleViewArea,
): readonly TerminalRow[] {
  const shown = panel.slice(0, height);
  return [...fitRowsToHeight(body, height - shown.length), ...shown];
}

function scrolled(rows: readonly TerminalRow[], top: number, { height }: ConsoleViewArea): readonly TerminalRow[] {
  const from = Math.max(0, Math.min(top, rows.length - height));
  return rows.slice(from, from + height);
}

/** Draws the whole question that the user must answer, if the status line is too short for it. */
function questionRows(
  overlay: ConsoleOverlay & { type: 'confirm' },
  { width, height }: ConsoleViewArea,
  glyphs: TerminalGlyphs,
): readonly TerminalRow[] {
  if (canStatusLineFitQuestion(overlay, width)) return [];
  const text = `${escapeForTerminal(overlay.question)}: ${escapeForTerminal(overlay.detail)}.`;
  return [
    renderPanelTitle('CONFIRM', width, glyphs),
    ...wrapTextByWord(text, width - 2, glyphs.ellipsis)
      .slice(0, height - 1)
      .map((line) => createTableCell(` ${line}`, 'warn')),
  ];
}

function eventRows(
  state: ConsoleState,
  seq: number,
  { width, height }: ConsoleViewArea,
  glyphs: TerminalGlyphs,
): readonly TerminalRow[] {
  const event = filterVisibleEvents(state.events).find((each) => each.seq === seq);
  if (event === undefined)
    return [renderPanelTitle('EVENT', width, glyphs), createTableCell(' This event is no longer stored.', 'dim')];
  const about = [event.node ?? 'cluster', event.kind, event.severity, formatClockTime(event.time)]
    .map((part) => escapeForTerminal(part))
    .join('   ');
  const wrapped = (text: string): readonly string[] =>
    wrapTextByWord(sanitizeUntrustedText(text, width * 6), width - 2, glyphs.ellipsis);
  const context = { status: state.status, events: state.events.items, wall: state.wall, failure: null };
  const causes = [...describeFaultExperiment(state, event.fault), ...explainClusterEventCause(context, event)].flatMap(wrapped);
  const rows = [
    renderPanelTitle('EVENT', width, glyphs),
    createTableCell(` ${about}`, 'dim'),
    ...wrapped(event.text)
      .slice(0, 8)
      .map((line) => createTableCell(` ${line}`)),
    ...(causes.length === 0
      ? []
      : [renderPanelTitle('WHY', width, glyphs), ...causes.slice(0, 12).map((line) => createTableCell(` ${line}`))]),
  ];
  if (event.steps === undefined) return rows;
  // Where the steps do not fit, the votes matter most.
  const room = Math.max(Math.floor(height / 2), height - rows.length - 1);
  const isVote = ({ raft }: ClusterEvent): boolean =>
    (raft?.type === 'vote-received' || raft?.type === 'election') && !raft.preVote;
  const kept = new Set(event.steps.toSorted((a, b) => Number(isVote(b)) - Number(isVote(a))).slice(0, room));
  const remark = kept.size < event.steps.length ? `${kept.size} of ${event.steps.length} steps; the filter /term lists all` : '';
  return [
    ...rows.slice(0, Math.max(0, height - kept.size - 1)),
    renderPanelTitle('VOTES', width, glyphs, createTableCell(remark, 'dim')),
    ...event.steps.filter((step) => kept.has(step)).map((step) => renderEventRow(step, [...kept], width, glyphs, false)),
  ];
}

function helpRow(lead: string, name: string, nameWidth: number, summary: string): TerminalRow {
  return [
    createTextSpan(lead, 'key'),
    createTextSpan(padEndToWidth(sanitizeUntrustedText(name, nameWidth).slice(0, nameWidth), nameWidth), 'key'),
    createTextSpan(`  ${summary}`),
  ];
}

/** Draws the selected entry of the help. Its description is wrapped, while those of all other entries are truncated. */
function chosenRows(
  { left, right }: ConsoleHelpEntry,
  nameWidth: number,
  width: number,
  glyphs: TerminalGlyphs,
): readonly TerminalRow[] {
  const parts = wrapTextByWord(right, Math.max(1, width - nameWidth - 5), glyphs.ellipsis);
  return parts.map((part, place) => {
    const row = place === 0 ? helpRow(` ${glyphs.cursor} `, left, nameWidth, part) : helpRow('   ', '', nameWidth, part);
    return highlightSelectedRow(row, width, glyphs.ellipsis);
  });
}

function helpView(
  state: ConsoleState,
  overlay: ConsoleOverlay & { type: 'help' },
  { width, height }: ConsoleViewArea,
  glyphs: TerminalGlyphs,
): readonly TerminalRow[] {
  const entries = listConsoleHelpEntries(state, overlay.filter, overlay.palette);
  const left = Math.min(34, Math.floor(width * 0.45), Math.max(10, ...entries.map((entry) => measureTextWidth(entry.left))));
  const lines: { readonly row: TerminalRow; readonly entry: number | null }[] = [];
  let group = '';
  for (const [i, entry] of entries.entries()) {
    if (!overlay.palette && entry.group !== group) {
      if (group !== '') lines.push({ row: [], entry: null });
      lines.push({ row: [createTextSpan(` ${entry.group}`, 'title')], entry: null });
      group = entry.group;
    }
    if (i !== overlay.cursor) lines.push({ row: helpRow('   ', entry.left, left, entry.right), entry: i });
    else for (const row of chosenRows(entry, left, width, glyphs)) lines.push({ row, entry: i });
  }
  const at = Math.max(
    0,
    lines.findLastIndex(({ entry }) => entry === overlay.cursor),
  );
  const room = Math.max(1, height - 1);
  const top = overlay.cursor === 0 ? 0 : scrollOffsetForCursor(lines.length, at, room);
  const note: TerminalRow =
    overlay.filtering || overlay.filter !== ''
      ? [
          createTextSpan('filter ', 'dim'),
          createTextSpan(`${sanitizeUntrustedText(overlay.filter, 20)}${overlay.filtering ? '_' : ''}`, 'key'),
        ]
      : [
          createTextSpan('/', 'key'),
          createTextSpan(' filter  ', 'dim'),
          createTextSpan('Enter', 'key'),
          createTextSpan(' run  ', 'dim'),
          createTextSpan('Esc', 'key'),
          createTextSpan(' close', 'dim'),
        ];
  const shown = lines
    .slice(top, top + room)
    .map(({ row, entry }) => (entry === null ? row : withClickTarget(row, { type: 'item', index: entry })));
  return [
    renderPanelTitle(overlay.palette ? 'PALETTE' : 'HELP', width, glyphs, note),
    ...(entries.length === 0 ? [createTableCell(' Nothing matches.', 'dim')] : shown),
  ];
}
