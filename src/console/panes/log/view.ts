/**
 * Draws the Log view: the logs with a cursor, the entries around it, and what the selected one
 * waits for.
 */

import { sanitizeUntrustedText, wrapTextByWord } from '../../../base/text/cell-width.ts';
import { formatPastTime } from '../../../base/text/wording.ts';
import {
  doesClusterReportLogEntries,
  type EntryId,
  findLeaderNode,
  findLoadedEntry,
  logMatrixCellAt,
  newestVisibleLogIndex,
} from '../../../explain/log-cells.ts';
import type { LogRow } from '../../../protocol/status/status.ts';
import { drawPressOffer } from '../../actions/offers.ts';
import type { Area } from '../../drawing/layout.ts';
import { filterRemark, panelTitle } from '../../drawing/panel.ts';
import { dim, fitRows, type Row, span, textRow } from '../../drawing/rows.ts';
import { type Columns, column, DIM, listTable, rightColumn } from '../../drawing/table.ts';
import type { Glyphs } from '../../drawing/theme.ts';
import { filterOf } from '../../state/filter.ts';
import { logsOf } from '../../state/logs.ts';
import type { State } from '../../state/state.ts';
import { drawLogLegend } from '../../widgets/log-blocks.ts';
import { drawLogs } from '../../widgets/log-panel.ts';
import { termStyle } from '../../widgets/node-state.ts';
import { nodeLabel } from '../../widgets/nodes.ts';
import { cursorIndex, logCursor, windowOf } from './cursor.ts';
import { describeContent, describeStatus, selectedEntry } from './entry.ts';
import { renderReplicationView } from './replication.ts';

type Rows = readonly Row[];

/**
 * The selected entry gets its title, its command and this many lines, so that the list above it
 * stays in place.
 */
const SENTENCE_ROWS = 2;

export function renderLogView(state: State, { width, height }: Area, glyphs: Glyphs): Rows {
  if (!doesClusterReportLogEntries(state.status)) {
    return renderReplicationView(state, { width, height }, glyphs);
  }

  const newest = newestVisibleLogIndex(state.status);
  if (newest === 0) {
    return [panelTitle('LOG', width, glyphs), textRow(' The logs are empty.', 'dim')];
  }

  const index = cursorIndex(state);
  const logs = drawLogs(state, { width, height: Math.max(2, height - 3) }, glyphs, {
    cursor: index,
    isFollowing: logCursor.get(state).index === null,
  });

  const title = panelTitle(`LOG ${index} of ${newest}`, width, glyphs, [
    ...filterRemark(filterOf(state, 'nodes')),
    ...drawLogLegend(),
  ]);

  const words = drawEntry(state, selectedEntry(state, index), width, glyphs);
  const spare = height - 1 - logs.length - Math.max(words.length, 2 + SENTENCE_ROWS);
  return [
    title,
    ...logs,
    ...(spare < 4
      ? []
      : fitRows(
          drawEntries(state, selectedEntry(state, index), { width, height: spare }, glyphs),
          spare,
        )),
    ...words,
  ];
}

/** Only a command has its own time. */
const proposedAt = (row: LogRow | null, { wall }: State): string =>
  row?.kind !== 'command' || row.time === 0 ? '' : formatPastTime(row.time, wall);

function drawEntry(state: State, entry: EntryId, width: number, glyphs: Glyphs): Rows {
  const row = findLoadedEntry(logsOf(state), entry);
  const content = sanitizeUntrustedText(describeContent(row), width * 2);
  const proposed = proposedAt(row, state);
  const title = `ENTRY ${entry.index}${entry.term === 0 ? '' : ` of term ${entry.term}`}`;
  return [
    panelTitle(title, width, glyphs, proposed === '' ? [] : textRow(`proposed ${proposed}`, 'dim')),
    ...(content === '' ? [] : [textRow(` ${content}`, row?.kind === 'command' ? 'bold' : 'dim')]),
    ...describeStatus(state, entry.index)
      .flatMap((sentence) => wrapTextByWord(sentence, width - 2, glyphs.ellipsis))
      .map((line) => textRow(` ${line}`)),
  ];
}

type Held = EntryId & { readonly holders: readonly string[] };

/** The different entries that the nodes have at an index. */
function listEntriesAt(state: State, index: number): readonly Held[] {
  const logs = logsOf(state);
  const termOf = new Map(
    state.status.nodes.map((node) => [node.id, logMatrixCellAt(node, index, logs).term]),
  );
  const terms = [...new Set(termOf.values())].filter((term) => term !== 0).sort((a, b) => a - b);
  if (terms.length === 0) return [{ index, term: 0, holders: [] }];
  return terms.map((term) => ({
    index,
    term,
    holders: [...termOf.keys()].filter((id) => termOf.get(id) === term),
  }));
}

function drawEntries(
  state: State,
  selected: EntryId,
  { width, height }: Area,
  glyphs: Glyphs,
): Rows {
  const { first, count } = windowOf(state);
  const length = Math.min(count, newestVisibleLogIndex(state.status) - first + 1);
  const entries = Array.from({ length }, (_, i) => listEntriesAt(state, first + i)).flat();
  const cursor = entries.findIndex(
    ({ index, term }) =>
      index === selected.index && (term === selected.term || selected.term === 0),
  );

  const rowOf = (entry: Held): LogRow | null => findLoadedEntry(logsOf(state), entry);
  const names = state.status.nodes.map(({ id }) => [id, nodeLabel(state, id, glyphs, 8)] as const);
  const columns: Columns<Held> = [
    rightColumn(' INDEX', 100, ({ index }) => String(index)),
    rightColumn('TERM', 90, ({ term }) => textRow(String(term || '-'), termStyle(term))),
    column('TIME', 40, (entry) => proposedAt(rowOf(entry), state), { ...DIM, minWidth: 12 }),
    column(' ON', 60, ({ holders }) =>
      names.map(([id, name]) =>
        holders.includes(id) ? span(` ${name}`) : dim(` ${glyphs.absent.padEnd(name.length)}`),
      ),
    ),
    column(
      'COMMAND',
      80,
      (entry) =>
        textRow(
          sanitizeUntrustedText(describeContent(rowOf(entry)), width),
          rowOf(entry)?.kind === 'command' ? 'plain' : 'dim',
        ),
      { shrinkTo: 12 },
    ),
  ];

  // An index may have several rows, so a click names the index and not the row.
  const rows = listTable(entries, columns, { cursor }, { width, height: height - 1 }, glyphs).map(
    (row) =>
      row.map((each) =>
        each.target?.type === 'row'
          ? { ...each, target: { ...each.target, index: entries[each.target.index]?.index ?? 0 } }
          : each,
      ),
  );

  const compacted = findLeaderNode(state.status)?.status?.compactedIndex ?? 0;
  const follow =
    logCursor.get(state).index === null
      ? [dim('following')]
      : drawPressOffer(state, 'follow', 'to follow');

  const remark = state.moment === null ? follow : [dim('commands are not recorded')];
  return [
    panelTitle(
      compacted === 0 ? 'ENTRIES' : `ENTRIES  compacted up to ${compacted}`,
      width,
      glyphs,
      remark,
    ),
    ...rows,
  ];
}
