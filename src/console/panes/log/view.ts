/**
 * Draws the console's log view: the log matrix with a cursor, a list of the entries around it, and a description of the selected
 * entry.
 */

import { measureTextWidth, sanitizeUntrustedText, textPrefixOfWidth, wrapTextByWord } from '../../../base/text/cell-width.ts';
import { formatClockTime } from '../../../base/text/wording.ts';
import {
  doesClusterReportLogEntries,
  findLeaderNode,
  logMatrixCellAt,
  newestVisibleLogIndex,
} from '../../../ops/explain/log-cells.ts';
import type { LogRow } from '../../../store/replica/status.ts';
import type { Area } from '../../drawing/layout.ts';
import { filterRemark, panelTitle } from '../../drawing/panel.ts';
import { dim, fitRows, type Row, rowWidth, span, textRow } from '../../drawing/rows.ts';
import { type Columns, column, listTable, rightColumn } from '../../drawing/table.ts';
import type { Glyphs } from '../../drawing/theme.ts';
import { keyFor } from '../../input/keymap.ts';
import { filterOf, visibleNodes } from '../../state/filter.ts';
import { logsOf } from '../../state/logs.ts';
import type { State } from '../../state/state.ts';
import { renderLogLegend, renderLogMatrix } from '../../widgets/log-matrix.ts';
import { termStyle } from '../../widgets/nodes.ts';
import { cursorIndex, type LogWindow, logCursor, windowOf } from './cursor.ts';
import { describeContent, describeStatus, findEntry } from './entry.ts';
import { renderReplicationView } from './replication.ts';

/** Minimum number of rows in the log view that describe the selected entry: its title and its content. */
const MIN_WORDS = 2;

export function renderLogView(state: State, { width, height }: Area, glyphs: Glyphs): readonly Row[] {
  if (!doesClusterReportLogEntries(state.status)) return renderReplicationView(state, { width, height }, glyphs);
  const newest = newestVisibleLogIndex(state.status);
  if (newest === 0) return [panelTitle('LOG', width, glyphs), textRow(' The logs are empty.', 'dim')];
  const index = cursorIndex(state);
  const window = windowOf(state);
  const count = visibleNodes(state).length;
  // The description of the selected log entry. It gets fewer rows if the logs of all nodes would not fit otherwise.
  const words = entryRows(state, index, { width, height: Math.max(MIN_WORDS, height - 2 - count) }, glyphs);
  const marks = height >= count * 2 + 4 + words.length;
  const matrix = renderLogMatrix(state, { width, index, marks }, glyphs);
  const remark: Row = [
    ...filterRemark(filterOf(state, 'nodes')),
    span(logCursor.get(state).index === null ? 'following' : `press ${keyFor(state.keymap, 'follow')} to follow`, 'dim'),
  ];
  const title = panelTitle(`LOG ${index} of ${newest}`, width, glyphs, remark);
  const room = Math.max(0, height - 1 - words.length);
  const shown = fitMatrix(matrix, state, room, marks ? 2 : 1);
  const spare = height - 1 - shown.length - words.length;
  const list = spare >= 4 ? entryList(state, window, index, width, spare, glyphs) : [];
  return [title, ...shown, ...fitRows(list, Math.max(0, spare)), ...words];
}

/** Limits the log matrix to the available rows. If there are more nodes than rows, the nodes around the cursor are shown. */
function fitMatrix(matrix: readonly Row[], state: State, room: number, perNode: number): readonly Row[] {
  if (matrix.length <= room) return matrix;
  const [ruler = [], ...rows] = matrix;
  const at = visibleNodes(state).findIndex(({ id }) => id === state.nodeCursor) * perNode;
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
function entryRows(state: State, index: number, { width, height }: Area, glyphs: Glyphs): readonly Row[] {
  const row = findEntry(state, index);
  const told = sanitizeUntrustedText(describeContent(row), width * 2);
  const proposed = proposedAt(row);
  const sentences = describeStatus(state, index).flatMap((sentence) => wrapTextByWord(sentence, width - 2, glyphs.ellipsis));
  const explained = renderLogLegend(glyphs, true);
  const head: readonly Row[] = [
    panelTitle(`ENTRY ${index}`, width, glyphs, proposed === null ? [] : [dim(`proposed ${proposed}`)]),
    ...(told === '' ? [] : [[span(' '), span(told, row?.kind === 'command' ? 'string' : 'dim')]]),
  ];
  const most = Math.max(0, Math.min(3, height - head.length));
  const said = sentences.slice(0, most).map((line, i) => {
    const isCut = i === most - 1 && sentences.length > most;
    return textRow(
      ` ${isCut ? `${textPrefixOfWidth(line, width - 1 - measureTextWidth(glyphs.ellipsis))}${glyphs.ellipsis}` : line}`,
    );
  });
  const fits = rowWidth(explained) + 1 <= width && head.length + said.length < height;
  return [...head, ...said, ...(fits ? [[span(' '), ...explained]] : [])];
}

/** Names the nodes that have a log entry, each in the style of the entry's state there. */
function renderEntryHolders(state: State, at: number, glyphs: Glyphs): Row {
  const logs = logsOf(state);
  return state.status.nodes.map((node) => {
    const held = logMatrixCellAt(node, at, logs);
    const style =
      held.state === 'doomed' ? 'bad' : held.state === 'committed' ? 'good' : held.state === 'logged' ? 'plain' : 'dim';
    const gone = held.state === 'absent' || held.state === 'unknown';
    // Marks a node's log entry that conflicts with the leader's log with `!` too, because colour must not be the only sign.
    const lead = held.state === 'doomed' ? '!' : ' ';
    return span(gone ? ` ${glyphs.absent.padEnd(node.id.length)}` : `${lead}${node.id}`, style);
  });
}

/** Lists the log entries around the selected one, one line for each, with its command and the nodes that have it. */
function entryList(
  state: State,
  window: LogWindow,
  index: number,
  width: number,
  height: number,
  glyphs: Glyphs,
): readonly Row[] {
  const logs = logsOf(state);
  const last = Math.min(newestVisibleLogIndex(state.status), window.first + window.count - 1);
  const room = height - 2;
  const first = Math.max(window.first, Math.min(index - Math.floor(room / 2), last - room + 1));
  const shown = Array.from({ length: Math.max(0, Math.min(room, last - first + 1)) }, (_, i) => first + i);
  const rowAt = (at: number): LogRow | null => findEntry(state, at);
  const termOf = (at: number): number =>
    rowAt(at)?.term ?? Math.max(0, ...state.status.nodes.map((node) => logMatrixCellAt(node, at, logs).term));
  const columns: Columns<number> = [
    rightColumn(' INDEX', 100, (at, isSelected) => textRow(String(at), isSelected ? 'bold' : 'plain')),
    rightColumn('TERM', 90, (at) => textRow(String(termOf(at) || '-'), termStyle(termOf(at)))),
    column('TIME', 40, (at) => proposedAt(rowAt(at)) ?? '', { style: 'dim', minWidth: 12 }),
    column(' ON', 60, (at) => renderEntryHolders(state, at, glyphs)),
    column(
      'COMMAND',
      80,
      (at) => textRow(sanitizeUntrustedText(describeContent(rowAt(at)), width), rowAt(at)?.kind === 'command' ? 'plain' : 'dim'),
      { shrinkTo: 12 },
    ),
  ];
  const compacted = findLeaderNode(state.status)?.status?.compactedIndex ?? 0;
  const title = compacted === 0 ? 'ENTRIES' : `ENTRIES  compacted up to ${compacted}`;
  const remark: Row = state.moment === null ? [] : [dim('commands are not recorded')];
  return [
    panelTitle(title, width, glyphs, remark),
    ...listTable(shown, columns, { cursor: index, first }, { width, height: height - 1 }, glyphs),
  ];
}
