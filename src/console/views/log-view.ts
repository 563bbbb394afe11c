/**
 * Draws the console's log view: the log matrix with a cursor, a list of the entries around it, and a description of the selected
 * entry.
 */

import { measureTextWidth, sanitizeUntrustedText, textPrefixOfWidth, wrapTextByWord } from '../../base/text/cell-width.ts';
import { formatClockTime } from '../../base/text/wording.ts';
import {
  doesClusterReportLogEntries,
  findLeaderNode,
  logMatrixCellAt,
  newestVisibleLogIndex,
} from '../../ops/explain/log-cells.ts';
import type { LogRow } from '../../store/replica/status.ts';
import { type ConsoleViewArea, visibleRaftLogWindow } from '../drawing/layout.ts';
import { createTextSpan, fitRowsToHeight, measureRowWidth, type TerminalRow } from '../drawing/rows.ts';
import type { TerminalGlyphs } from '../drawing/theme.ts';
import { keyboardKeyLabelForAction } from '../input/keymap.ts';
import { describeLogEntryContent, describeLogEntryStatus, findLogEntryLoadedByConsole } from '../state/entry-description.ts';
import { filterConsoleNodes } from '../state/list-filter.ts';
import { type LogIndexWindow, selectLoadedRaftLogEntries } from '../state/log-window.ts';
import type { ConsoleState } from '../state/state.ts';
import { logCursorIndex } from '../update/update-log.ts';
import { renderReplicationView } from './databases/replication-view.ts';
import { renderLogMatrix, renderLogMatrixLegend } from './log-matrix.ts';
import { createTableCell, raftTermStyle, renderFilterRemark, renderListRows, renderPanelTitle, renderTable } from './parts.ts';

/** Minimum number of rows in the log view that describe the selected entry: its title and its content. */
const MIN_WORDS = 2;

export function renderLogView(
  state: ConsoleState,
  { width, height }: ConsoleViewArea,
  glyphs: TerminalGlyphs,
): readonly TerminalRow[] {
  if (!doesClusterReportLogEntries(state.status)) return renderReplicationView(state, { width, height }, glyphs);
  const newest = newestVisibleLogIndex(state.status);
  if (newest === 0) return [renderPanelTitle('LOG', width, glyphs), createTableCell(' The logs are empty.', 'dim')];
  const index = logCursorIndex(state);
  const window = visibleRaftLogWindow(state);
  const count = filterConsoleNodes(state).length;
  // The description of the selected log entry. It gets fewer rows if the logs of all nodes would not fit otherwise.
  const words = entryRows(state, index, { width, height: Math.max(MIN_WORDS, height - 2 - count) }, glyphs);
  const marks = height >= count * 2 + 4 + words.length;
  const matrix = renderLogMatrix(state, { width, index, marks }, glyphs);
  const remark: TerminalRow = [
    ...renderFilterRemark(state.filters.nodes),
    createTextSpan(
      state.log.index === null ? 'following' : `press ${keyboardKeyLabelForAction(state.keymap, 'follow')} to follow`,
      'dim',
    ),
  ];
  const title = renderPanelTitle(`LOG ${index} of ${newest}`, width, glyphs, remark);
  const room = Math.max(0, height - 1 - words.length);
  const shown = fitMatrix(matrix, state, room, marks ? 2 : 1);
  const spare = height - 1 - shown.length - words.length;
  const list = spare >= 4 ? entryList(state, window, index, width, spare, glyphs) : [];
  return [title, ...shown, ...fitRowsToHeight(list, Math.max(0, spare)), ...words];
}

/** Limits the log matrix to the available rows. If there are more nodes than rows, the nodes around the cursor are shown. */
function fitMatrix(matrix: readonly TerminalRow[], state: ConsoleState, room: number, perNode: number): readonly TerminalRow[] {
  if (matrix.length <= room) return matrix;
  const [ruler = [], ...rows] = matrix;
  const at = filterConsoleNodes(state).findIndex(({ id }) => id === state.nodeCursor) * perNode;
  const top = Math.max(0, Math.min(at - 1, rows.length - room + 1));
  return [ruler, ...rows.slice(top, top + Math.max(0, room - 1))];
}

/** Returns the time at which the leader appended the log entry; null for no-op entries, which no client proposed. */
function proposedAt(row: LogRow | null): string | null {
  return row === null || row.time === 0 || row.kind === 'noop' ? null : formatClockTime(row.time);
}

/**
 * Describes the selected log entry: its title, its content, and what it waits for. If the rows do not suffice, the last
 * one ends with an ellipsis.
 */
function entryRows(
  state: ConsoleState,
  index: number,
  { width, height }: ConsoleViewArea,
  glyphs: TerminalGlyphs,
): readonly TerminalRow[] {
  const row = findLogEntryLoadedByConsole(state, index);
  const told = sanitizeUntrustedText(describeLogEntryContent(row), width * 2);
  const proposed = proposedAt(row);
  const sentences = describeLogEntryStatus(state, index).flatMap((sentence) =>
    wrapTextByWord(sentence, width - 2, glyphs.ellipsis),
  );
  const explained = renderLogMatrixLegend(glyphs, true);
  const head: readonly TerminalRow[] = [
    renderPanelTitle(`ENTRY ${index}`, width, glyphs, proposed === null ? [] : [createTextSpan(`proposed ${proposed}`, 'dim')]),
    ...(told === '' ? [] : [[createTextSpan(' '), createTextSpan(told, row?.kind === 'command' ? 'string' : 'dim')]]),
  ];
  const most = Math.max(0, Math.min(3, height - head.length));
  const said = sentences.slice(0, most).map((line, i) => {
    const isCut = i === most - 1 && sentences.length > most;
    return createTableCell(
      ` ${isCut ? `${textPrefixOfWidth(line, width - 1 - measureTextWidth(glyphs.ellipsis))}${glyphs.ellipsis}` : line}`,
    );
  });
  const fits = measureRowWidth(explained) + 1 <= width && head.length + said.length < height;
  return [...head, ...said, ...(fits ? [[createTextSpan(' '), ...explained]] : [])];
}

/** Names the nodes that have a log entry, each in the style of the entry's state there. */
function renderEntryHolders(state: ConsoleState, at: number, glyphs: TerminalGlyphs): TerminalRow {
  const logs = selectLoadedRaftLogEntries(state);
  return state.status.nodes.map((node) => {
    const held = logMatrixCellAt(node, at, logs);
    const style =
      held.state === 'doomed' ? 'bad' : held.state === 'committed' ? 'good' : held.state === 'logged' ? 'plain' : 'dim';
    const gone = held.state === 'absent' || held.state === 'unknown';
    // Marks a node's log entry that conflicts with the leader's log with `!` too, because colour must not be the only sign.
    const lead = held.state === 'doomed' ? '!' : ' ';
    return createTextSpan(gone ? ` ${glyphs.absent.padEnd(node.id.length)}` : `${lead}${node.id}`, style);
  });
}

/** Lists the log entries around the selected one, one line for each, with its command and the nodes that have it. */
function entryList(
  state: ConsoleState,
  window: LogIndexWindow,
  index: number,
  width: number,
  height: number,
  glyphs: TerminalGlyphs,
): readonly TerminalRow[] {
  const logs = selectLoadedRaftLogEntries(state);
  const last = Math.min(newestVisibleLogIndex(state.status), window.first + window.count - 1);
  const room = height - 2;
  const first = Math.max(window.first, Math.min(index - Math.floor(room / 2), last - room + 1));
  const shown = Array.from({ length: Math.max(0, Math.min(room, last - first + 1)) }, (_, i) => first + i);
  const rows = shown.map((at) => findLogEntryLoadedByConsole(state, at));
  const termOf = (at: number): number =>
    rows[at - first]?.term ?? Math.max(0, ...state.status.nodes.map((node) => logMatrixCellAt(node, at, logs).term));
  const { header, rows: lines } = renderTable(
    [
      {
        title: '   INDEX',
        align: 'right',
        keep: 100,
        cells: shown.map((at) => [
          createTextSpan(at === index ? `${glyphs.cursor} ` : '  ', 'key'),
          createTextSpan(String(at), at === index ? 'bold' : 'plain'),
        ]),
      },
      {
        title: 'TERM',
        align: 'right',
        keep: 90,
        cells: shown.map((at) => createTableCell(String(termOf(at) || '-'), raftTermStyle(termOf(at)))),
      },
      {
        title: 'TIME        ',
        align: 'left',
        keep: 40,
        cells: rows.map((row) => createTableCell(proposedAt(row) ?? '', 'dim')),
      },
      { title: ' ON', align: 'left', keep: 60, cells: shown.map((at) => renderEntryHolders(state, at, glyphs)) },
      {
        title: 'COMMAND',
        align: 'left',
        keep: 80,
        shrinkTo: 12,
        cells: rows.map((row) =>
          createTableCell(sanitizeUntrustedText(describeLogEntryContent(row), width), row?.kind === 'command' ? 'plain' : 'dim'),
        ),
      },
    ],
    width,
    glyphs,
  );
  const all = renderListRows(lines, first, index, width, glyphs);
  const compacted = findLeaderNode(state.status)?.status?.compactedIndex ?? 0;
  const title = compacted === 0 ? 'ENTRIES' : `ENTRIES  compacted up to ${compacted}`;
  const remark: TerminalRow = state.moment === null ? [] : [createTextSpan('commands are not recorded', 'dim')];
  return [renderPanelTitle(title, width, glyphs, remark), header, ...all];
}
