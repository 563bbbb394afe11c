/** Draws cluster events as rows with time, node, kind and text. */

import { padEndToWidth, sanitizeUntrustedText } from '../../base/text/cell-width.ts';
import { shortenName } from '../../base/text/short-names.ts';
import { formatClockTime, formatWithCommas } from '../../base/text/wording.ts';
import type { ClusterEvent } from '../../ops/cluster/driver.ts';
import {
  createTextSpan,
  highlightSelectedRow,
  replaceSpanText,
  type TerminalRow,
  type TerminalTextStyle,
  withClickTarget,
} from '../drawing/rows.ts';
import type { TerminalGlyphs } from '../drawing/theme.ts';
import { keyboardKeyLabelForAction } from '../input/keymap.ts';
import { filterVisibleEvents } from '../state/event-list.ts';
import { type EventRow, foldEvents } from '../state/event-runs.ts';
import { memoizeRenderingByStateFields } from '../state/memoize.ts';
import type { ConsoleState } from '../state/state.ts';
import { renderPanelTitle } from './parts.ts';

type PanelState = Pick<ConsoleState, 'events' | 'keymap'>;

/** Panel for the overview with the newest events, the last one at the bottom, without a cursor. */
export const renderRecentEventsPanel = memoizeRenderingByStateFields(['events', 'keymap'], drawPanel);

function drawPanel(state: PanelState, width: number, height: number, glyphs: TerminalGlyphs): readonly TerminalRow[] {
  if (height < 2) return [];
  const events = foldEvents(state.events.items).slice(-(height - 1));
  const title = renderPanelTitle(`EVENTS ${formatWithCommas(foldEvents(state.events.items).length)}`, width, glyphs, [
    createTextSpan('press ', 'dim'),
    createTextSpan(keyboardKeyLabelForAction(state.keymap, 'view-events'), 'key'),
    createTextSpan(' for all', 'dim'),
  ]);
  if (events.length === 0) return [title, [createTextSpan(NO_EVENTS, 'dim')]];
  return [title, ...events.map((event) => renderEventRow(event, events, width, glyphs, false))];
}

const NO_EVENTS = ' No events yet.';

export function renderEventRow(
  event: EventRow,
  shown: readonly ClusterEvent[],
  width: number,
  glyphs: TerminalGlyphs,
  withKind = true,
): TerminalRow {
  const wide = width >= 60;
  const names = [...new Set(shown.flatMap((each) => each.node ?? []))];
  const name = shortenName(event.node ?? '--', names, 8, glyphs.ellipsis);
  const node = padEndToWidth(sanitizeUntrustedText(name, 8), wide ? 4 : 3);
  const row = [
    createTextSpan(` ${formatClockTime(event.time, wide)} `, 'dim'),
    createTextSpan(`${node} `, event.node === null ? 'dim' : 'bold'),
    ...(wide && withKind ? [createTextSpan(padEndToWidth(event.kind, 9), 'dim')] : []),
    ...(event.kind === 'command' ? [createTextSpan('> ', 'key')] : []),
    createTextSpan(sanitizeUntrustedText(event.text, width), severityStyle(event)),
    ...(wide && event.steps !== undefined ? [createTextSpan(`  ${glyphs.next} ${event.steps.length} steps`, 'dim')] : []),
  ];
  return withClickTarget(row, { type: 'event', seq: event.seq });
}

function severityStyle({ severity, kind, raft }: ClusterEvent): TerminalTextStyle {
  if (severity === 'error') return 'bad';
  if (severity === 'warn') return 'warn';
  if (kind === 'command') return 'bold';
  return kind === 'role' && (raft?.type !== 'role' || raft.role === 'leader') ? 'good' : 'plain';
}

/** Draws the console's events view, with the filter in its title and a cursor while one event is selected. */
export function renderEventsView(
  state: ConsoleState,
  width: number,
  height: number,
  glyphs: TerminalGlyphs,
): readonly TerminalRow[] {
  const all = filterVisibleEvents(state.events);
  const { cursor, filter, dropped } = state.events;
  const room = Math.max(1, height - 1);
  const at = cursor === null ? all.length - 1 : Math.max(0, all.length - 1 - cursor);
  const top = Math.max(0, Math.min(all.length - room, at - Math.floor(room / 2)));
  const shown = all.slice(cursor === null ? Math.max(0, all.length - room) : top).slice(0, room);
  const first = cursor === null ? Math.max(0, all.length - room) : top;
  const count =
    filter === ''
      ? formatWithCommas(all.length)
      : `${formatWithCommas(all.length)} of ${formatWithCommas(state.events.items.length)}`;
  const note: TerminalRow = [
    ...(dropped > 0 ? [createTextSpan(`${formatWithCommas(dropped)} dropped  `, 'warn')] : []),
    ...(filter === '' ? [] : [createTextSpan('filter ', 'dim'), createTextSpan(`${sanitizeUntrustedText(filter, 30)}  `, 'key')]),
    createTextSpan(cursor === null ? 'following' : `press ${keyboardKeyLabelForAction(state.keymap, 'follow')} to follow`, 'dim'),
  ];
  const title = renderPanelTitle(`EVENTS ${count}`, width, glyphs, note);
  if (all.length === 0) {
    const text = filter === '' ? NO_EVENTS : ' No event matches. Esc clears the filter.';
    return [title, [createTextSpan(text, 'dim')]];
  }
  const rows = shown.map((event, i) => {
    const line = renderEventRow(event, shown, width, glyphs);
    return first + i === at
      ? highlightSelectedRow([createTextSpan(glyphs.cursor, 'key'), ...trimmed(line)], width, glyphs.ellipsis)
      : line;
  });
  return [title, ...rows];
}

/** Removes the leading space of an event's row to make room for the cursor. */
function trimmed(line: TerminalRow): TerminalRow {
  const [first, ...others] = line;
  return first === undefined ? line : [replaceSpanText(first, first.text.slice(1)), ...others];
}
