/**
 * Draws the overview, the first view of the console: nodes, newest log entries and events, and further panels if there is space.
 */

import { formatDurationMs } from '../../../base/text/duration.ts';
import { formatCountWithNoun, formatWithCommas } from '../../../base/text/wording.ts';
import { doesClusterReportLogEntries, findLeaderNode, lacksMetrics } from '../../../ops/explain/log-cells.ts';
import { type Area, shareHeight, sizeClass } from '../../drawing/layout.ts';
import { labelled, panelTitle, wrapLabelled } from '../../drawing/panel.ts';
import { dim, fitRows, type Row, rowWidth, sideBySide, span, textRow } from '../../drawing/rows.ts';
import type { Glyphs } from '../../drawing/theme.ts';
import { keyFor } from '../../input/keymap.ts';
import { foldEvents } from '../../state/event-runs.ts';
import { memoize } from '../../state/memoize.ts';
import { readOnlyReason, type State } from '../../state/state.ts';
import { NO_EVENTS, renderEventRow } from '../../widgets/event-row.ts';
import { hasUnexplainedProblem, renderFindingsPanel } from '../../widgets/findings.ts';
import { linkMatrix } from '../../widgets/link-matrix.ts';
import { renderLogLegend, renderLogMatrix } from '../../widgets/log-matrix.ts';
import { renderNodeDetails } from '../../widgets/node-details.ts';
import { renderPlotColumn } from '../../widgets/plots.ts';
import { renderFaultsPanel } from '../../widgets/trials.ts';
import { renderDatabases } from './databases.ts';
import { renderNodeTable } from './node-table.ts';
import { renderRecentKeys } from './recent-keys-panel.ts';
import { hasTraffic, renderTrafficStrip } from './traffic-strip.ts';

export function renderClusterOverview(state: State, area: Area, glyphs: Glyphs): readonly Row[] {
  if (!doesClusterReportLogEntries(state.status)) return withDatabases(state, area, glyphs);
  if (!hasUnexplainedProblem(state)) return withLogs(state, area, glyphs);
  const problems = renderFindingsPanel(state, area.width, Math.floor(area.height * 0.35), glyphs);
  const height = area.height - problems.length;
  return [...fitRows(withLogs(state, { ...area, height }, glyphs), height), ...problems];
}

function withLogs(state: State, area: Area, glyphs: Glyphs): readonly Row[] {
  switch (sizeClass(state.size)) {
    case 'L':
      return large(state, area, glyphs);
    case 'M':
      return medium(state, area, glyphs);
    default:
      return small(state, area, glyphs);
  }
}

/** From this width on, a small screen shows keys and events side by side. */
const SPLIT_FROM = 76;

function small(state: State, { width, height }: Area, glyphs: Glyphs): readonly Row[] {
  const count = state.status.nodes.length;
  const bar = hasTraffic(state) ? 2 : 0;
  const nodePanel = { least: Math.min(count + 2, height), most: count + 2 };
  const logPanel = { least: Math.min(count + 2, 4), most: count + 2 };
  const lists = { least: height < 2 * count + 8 + bar ? 3 : 4, most: height };
  // A lesson leaves few rows, and speaks of the logs.
  const [nodes = 0, traffic = 0, strip = 0, bottom = 0] = shareHeight(height, [
    nodePanel,
    { least: bar, most: bar },
    state.lesson === null ? logPanel : { ...logPanel, least: Math.min(count + 2, 8) },
    lists,
  ]);
  return [
    ...fitRows(renderNodeTable(state, width, nodes, glyphs), nodes),
    ...logStrip(state, width, strip, glyphs),
    ...renderTrafficStrip(state, width, traffic, glyphs),
    ...(width < SPLIT_FROM || state.lesson !== null
      ? renderRecentEvents(state, width, bottom, glyphs)
      : keysBesideEvents(state, width, bottom, glyphs)),
  ];
}

function keysBesideEvents(state: State, width: number, height: number, glyphs: Glyphs): readonly Row[] {
  const keys = Math.floor(width * 0.4);
  return sideBySide(
    [
      { rows: fitRows(renderRecentKeys(state, keys, height, glyphs), height), width: keys },
      { rows: renderRecentEvents(state, width - keys - 3, height, glyphs), width: width - keys - 3 },
    ],
    glyphs,
  );
}

/** The keys take up to half of the rows, whatever the store holds, so that the events stay in place. */
function keysAndEvents(state: State, width: number, height: number, glyphs: Glyphs): readonly Row[] {
  const keys = height < 4 ? height : Math.ceil(height / 2);
  return fitRows(
    [...fitRows(renderRecentKeys(state, width, keys, glyphs), keys), ...renderRecentEvents(state, width, height - keys, glyphs)],
    height,
  );
}

/** Terminal width in columns from which the overview has a side column with the links and the leader. */
const SIDE_COLUMN_FROM = 110;

/** Draws the overview for clusters that report database files, such as etcd: databases and problems replace the logs. */
function withDatabases(state: State, { width, height }: Area, glyphs: Glyphs): readonly Row[] {
  const count = state.status.nodes.length;
  const right = width < SIDE_COLUMN_FROM ? 0 : Math.min(50, Math.max(38, count * 7 + 11));
  const left = right === 0 ? width : width - right - 3;
  const databases = renderDatabases(state, left, glyphs);
  const traffic = !hasTraffic(state) ? 0 : right === 0 ? 2 : 4;
  const [top = 0, middle = 0, problems = 0, events = 0] = shareHeight(height - traffic, [
    { least: Math.min(count + 2, height), most: count + 2 },
    { least: databases.length, most: databases.length },
    { least: 4, most: Math.max(6, Math.floor(height * 0.4)) },
    { least: 2, most: height },
  ]);
  const troubles = renderFindingsPanel(state, left, problems, glyphs);
  const column = [
    ...fitRows(renderNodeTable(state, left, top, glyphs, right > 0), top),
    ...databases.slice(0, middle),
    ...troubles,
    ...renderTrafficStrip(state, left, traffic, glyphs),
    ...(right === 0 && width >= SPLIT_FROM ? keysBesideEvents : keysAndEvents)(
      state,
      left,
      events + problems - troubles.length,
      glyphs,
    ),
  ];
  if (right === 0) return column;
  const beside = [...renderLinksPanel(state, right, glyphs), [], ...sideColumn(state, right, height - count - 3, glyphs)];
  return sideBySide(
    [
      { rows: fitRows(column, height), width: left },
      { rows: fitRows(beside, height), width: right },
    ],
    glyphs,
  );
}

/** Draws the newest entries of every node's log for the overview. */
function logStrip(state: State, width: number, height: number, glyphs: Glyphs): readonly Row[] {
  if (height < 3) return fitRows([], height);
  const rows = renderLogMatrix(state, { width, index: null, marks: false }, glyphs);
  const hidden = rows.length + 1 - height;
  if (hidden <= 0) return fitRows([stripTitle(state, width, glyphs), ...rows], height);
  const remark = `${formatCountWithNoun(hidden, 'more node')}: press ${keyFor(state.keymap, 'view-log')}`;
  return [panelTitle('LOG', width, glyphs, textRow(remark, 'warn')), ...rows.slice(0, height - 1)];
}

const stripTitle = memoize([], (_, width: number, glyphs: Glyphs): Row => {
  const explained = renderLogLegend(glyphs, false);
  return panelTitle('LOG', width, glyphs, rowWidth(explained) + 16 <= width ? explained : []);
});

function medium(state: State, { width, height }: Area, glyphs: Glyphs): readonly Row[] {
  const count = state.status.nodes.length;
  const right = Math.min(50, Math.max(38, count * 7 + 11));
  const left = width - right - 3;
  const [top = 0, traffic = 0, strip = 0, bottom = 0] = shareHeight(height, [
    { least: count + 2, most: count + 2 },
    hasTraffic(state) ? { least: 2, most: height < 2 * count + 16 ? 2 : 4 } : { least: 0, most: 0 },
    { least: Math.min(count + 2, 7), most: count + 2 },
    { least: 4, most: height },
  ]);
  const upper = sideBySide(
    [
      { rows: renderNodeTable(state, left, top, glyphs, true), width: left },
      { rows: renderLinksPanel(state, right, glyphs), width: right },
    ],
    glyphs,
  );
  const lower = sideBySide(
    [
      { rows: keysAndEvents(state, left, bottom, glyphs), width: left },
      { rows: sideColumn(state, right, bottom, glyphs), width: right },
    ],
    glyphs,
  );
  return [
    ...fitRows(upper, top),
    ...logStrip(state, width, strip, glyphs),
    ...fitRows(renderTrafficStrip(state, width, traffic, glyphs), traffic),
    ...lower,
  ];
}

const VITALS_ROWS = 6;
const FAULTS_ROWS = 5;

/** Draws the overview's side column with the injected faults and key figures of the leader. */
function sideColumn(state: State, width: number, height: number, glyphs: Glyphs): readonly Row[] {
  const vitals = Math.max(0, Math.min(height - 3, Math.max(VITALS_ROWS, Math.ceil(height / 2))));
  return [
    ...fitRows(vitalsPanel(state, width, glyphs), vitals),
    ...renderFaultsPanel(state, width, height - vitals, glyphs),
  ].slice(0, height);
}

function vitalsPanel(state: State, width: number, glyphs: Glyphs): readonly Row[] {
  const leader = findLeaderNode(state.status);
  const title = panelTitle(leader === null ? 'LEADER' : `LEADER ${leader.id}`, width, glyphs);
  if (leader?.status == null) return [title, textRow(leader === null ? ' There is no leader.' : ' It cannot be asked.', 'warn')];
  const { status } = leader;
  const waiting = status.lastIndex - status.commitIndex;
  return [
    title,
    ...wrapLabelled(width, [
      ['commits/s', state.moment === null ? formatWithCommas(state.rate.perSecond) : '-'],
      ['keys', lacksMetrics(leader) ? '-' : formatWithCommas(status.keys)],
      ['revision', formatWithCommas(status.revision)],
    ]),
    labelled([
      [' not yet committed', formatWithCommas(waiting), waiting > 0 ? 'warn' : 'plain'],
      ['reads waiting', formatWithCommas(status.queues.reads)],
    ]),
    labelled([
      [' fsync p50', status.sync.count === 0 ? '-' : formatDurationMs(status.sync.p50Ms)],
      ['p99', status.sync.count === 0 ? '-' : formatDurationMs(status.sync.p99Ms)],
      ['syncs', formatWithCommas(status.sync.count)],
    ]),
    ...(doesClusterReportLogEntries(state.status)
      ? wrapLabelled(width, [
          ['sessions', formatWithCommas(status.sessions)],
          ['snapshot', status.snapshotIndex === 0 ? 'none' : String(status.snapshotIndex)],
        ])
      : []),
  ];
}

function large(state: State, { width, height }: Area, glyphs: Glyphs): readonly Row[] {
  const count = state.status.nodes.length;
  const right = Math.min(64, Math.max(52, Math.floor(width * 0.3)));
  const left = width - right - 3;
  const bars = hasTraffic(state) ? 7 : 0;
  const [top = 0, strip = 0, traffic = 0, bottom = 0] = shareHeight(height, [
    { least: count + 3, most: count + 3 },
    { least: count * 2 + 2, most: count * 2 + 2 },
    { least: bars, most: bars },
    { least: 6, most: height },
  ]);
  const matrix = renderLogMatrix(state, { width: left, index: null, marks: true }, glyphs);
  const leftColumn = [
    ...fitRows(renderNodeTable(state, left, top, glyphs, true), top),
    ...fitRows([panelTitle('LOG', left, glyphs, renderLogLegend(glyphs, true)), ...matrix], strip),
    ...renderTrafficStrip(state, left, traffic, glyphs),
    ...keysBesideEvents(state, left, bottom, glyphs),
  ];
  const node = state.status.nodes.find(({ id }) => id === state.nodeCursor) ?? null;
  const rightColumn = [
    ...renderLinksPanel(state, right, glyphs),
    [],
    ...fitRows(vitalsPanel(state, right, glyphs), VITALS_ROWS),
    ...fitRows(renderFaultsPanel(state, right, FAULTS_ROWS, glyphs), FAULTS_ROWS + 1),
    ...(node === null ? [] : renderNodeDetails(state, node, right, glyphs)),
    [],
  ];
  const plots = renderPlotColumn(state, { width: right, height: height - rightColumn.length }, glyphs);
  return sideBySide(
    [
      { rows: fitRows(leftColumn, height), width: left },
      { rows: fitRows([...rightColumn, ...plots], height), width: right },
    ],
    glyphs,
  );
}

function renderLinksPanel(state: State, width: number, glyphs: Glyphs): readonly Row[] {
  return [
    panelTitle('LINKS', width, glyphs, [
      dim('RTT  press '),
      span(keyFor(state.keymap, 'view-links'), 'key'),
      dim(readOnlyReason(state) === null ? ' to edit' : ' for details'),
    ]),
    ...linkMatrix(state, width, glyphs),
  ];
}

type PanelState = Pick<State, 'events' | 'keymap'>;

/** Panel for the overview with the newest events, the last one at the bottom, without a cursor. */
const renderRecentEvents = memoize(['events', 'keymap'], drawPanel);

function drawPanel(state: PanelState, width: number, height: number, glyphs: Glyphs): readonly Row[] {
  if (height < 2) return [];
  const events = foldEvents(state.events.items).slice(-(height - 1));
  const title = panelTitle(`EVENTS ${formatWithCommas(foldEvents(state.events.items).length)}`, width, glyphs, [
    dim('press '),
    span(keyFor(state.keymap, 'view-events'), 'key'),
    dim(' for all'),
  ]);
  if (events.length === 0) return [title, [dim(NO_EVENTS)]];
  return [title, ...events.map((event) => renderEventRow(event, events, width, glyphs, false))];
}
