/**
 * Draws the overview, the first view of the console: nodes, newest log entries and events, and further panels if there is space.
 */

import { formatDurationMs } from '../../base/text/duration.ts';
import { formatWithCommas } from '../../base/text/wording.ts';
import { doesClusterReportLogEntries, findLeaderNode, lacksMetrics } from '../../ops/explain/log-cells.ts';
import {
  allocatePanelHeights,
  type ConsoleViewArea,
  classifyTerminalSize,
  computeLogMatrixLayout,
  overviewRaftLogWindow,
} from '../drawing/layout.ts';
import { fitRowsToHeight, joinPanelsSideBySide, measureRowWidth, type TerminalRow } from '../drawing/rows.ts';
import type { TerminalGlyphs } from '../drawing/theme.ts';
import { hasUnexplainedProblem, renderFindingsPanel } from '../findings/findings-panel.ts';
import { memoizeRenderingByStateFields } from '../state/memoize.ts';
import type { ConsoleState } from '../state/state.ts';
import { renderEtcdDatabasesPanel } from './databases/database-panel.ts';
import { renderRecentEventsPanel } from './events-list.ts';
import { renderActiveFaultsPanel } from './faults-view.ts';
import { renderLinksPanel } from './links-view.ts';
import { renderLogMatrix, renderLogMatrixLegend } from './log-matrix.ts';
import { renderMetricsPlotColumn } from './metrics-view.ts';
import { renderNodeDetails } from './node-detail.ts';
import { renderNodeTable } from './node-table.ts';
import { createTableCell, renderLabelValuePairs, renderPanelTitle, wrapLabelValuePairs } from './parts.ts';

export function renderClusterOverview(
  state: ConsoleState,
  area: ConsoleViewArea,
  glyphs: TerminalGlyphs,
): readonly TerminalRow[] {
  if (!doesClusterReportLogEntries(state.status)) return withDatabases(state, area, glyphs);
  if (!hasUnexplainedProblem(state)) return withLogs(state, area, glyphs);
  const problems = renderFindingsPanel(state, area.width, Math.floor(area.height * 0.35), glyphs);
  const height = area.height - problems.length;
  return [...fitRowsToHeight(withLogs(state, { ...area, height }, glyphs), height), ...problems];
}

function withLogs(state: ConsoleState, area: ConsoleViewArea, glyphs: TerminalGlyphs): readonly TerminalRow[] {
  switch (classifyTerminalSize(state.size)) {
    case 'L':
      return large(state, area, glyphs);
    case 'M':
      return medium(state, area, glyphs);
    default:
      return small(state, area, glyphs);
  }
}

function small(state: ConsoleState, { width, height }: ConsoleViewArea, glyphs: TerminalGlyphs): readonly TerminalRow[] {
  const count = state.status.nodes.length;
  const [nodes = 0, strip = 0, events = 0] = allocatePanelHeights(height, [
    { least: Math.min(count + 2, height), most: count + 2 },
    { least: Math.min(count + 2, 8), most: count + 2 },
    { least: 3, most: height },
  ]);
  return [
    ...renderNodeTable(state, width, nodes, glyphs),
    ...(strip > 2 ? logStrip(state, width, strip, glyphs) : []),
    ...renderRecentEventsPanel(state, width, events, glyphs),
  ];
}

/** Terminal width in columns from which the overview has a side column with the links and the leader. */
const SIDE_COLUMN_FROM = 110;

/** Draws the overview for clusters that report database files, such as etcd: databases and problems replace the logs. */
function withDatabases(state: ConsoleState, { width, height }: ConsoleViewArea, glyphs: TerminalGlyphs): readonly TerminalRow[] {
  const count = state.status.nodes.length;
  const right = width < SIDE_COLUMN_FROM ? 0 : Math.min(50, Math.max(38, count * 7 + 12));
  const left = right === 0 ? width : width - right - 3;
  const databases = renderEtcdDatabasesPanel(state, left, glyphs);
  const [top = 0, middle = 0, problems = 0, events = 0] = allocatePanelHeights(height, [
    { least: Math.min(count + 2, height), most: count + 2 },
    { least: databases.length, most: databases.length },
    { least: 4, most: Math.max(6, Math.floor(height * 0.4)) },
    { least: 2, most: height },
  ]);
  const troubles = renderFindingsPanel(state, left, problems, glyphs);
  const column = [
    ...fitRowsToHeight(renderNodeTable(state, left, top, glyphs, right > 0), top),
    ...databases.slice(0, middle),
    ...troubles,
    ...renderRecentEventsPanel(state, left, events + problems - troubles.length, glyphs),
  ];
  if (right === 0) return column;
  const beside = [...renderLinksPanel(state, right, glyphs), [], ...sideColumn(state, right, height - count - 3, glyphs)];
  return joinPanelsSideBySide(
    [
      { rows: fitRowsToHeight(column, height), width: left },
      { rows: fitRowsToHeight(beside, height), width: right },
    ],
    glyphs,
  );
}

/** Draws the newest entries of every node's log for the overview. */
function logStrip(state: ConsoleState, width: number, height: number, glyphs: TerminalGlyphs): readonly TerminalRow[] {
  const plan = computeLogMatrixLayout(state, width);
  const window = overviewRaftLogWindow(state, width);
  const rows = renderLogMatrix(state, { plan, window, width, index: null, marks: false }, glyphs);
  return [stripTitle(state, width, glyphs), ...rows].slice(0, height);
}

const stripTitle = memoizeRenderingByStateFields([], (_, width: number, glyphs: TerminalGlyphs): TerminalRow => {
  const explained = renderLogMatrixLegend(glyphs, false);
  return renderPanelTitle('LOG', width, glyphs, measureRowWidth(explained) + 16 <= width ? explained : []);
});

function medium(state: ConsoleState, { width, height }: ConsoleViewArea, glyphs: TerminalGlyphs): readonly TerminalRow[] {
  const count = state.status.nodes.length;
  const right = Math.min(50, Math.max(38, count * 7 + 12));
  const left = width - right - 3;
  const [top = 0, strip = 0, bottom = 0] = allocatePanelHeights(height, [
    { least: count + 2, most: count + 3 },
    { least: count + 2, most: count + 3 },
    { least: 4, most: height },
  ]);
  const upper = joinPanelsSideBySide(
    [
      { rows: renderNodeTable(state, left, top, glyphs, true), width: left },
      { rows: renderLinksPanel(state, right, glyphs), width: right },
    ],
    glyphs,
  );
  const lower = joinPanelsSideBySide(
    [
      { rows: renderRecentEventsPanel(state, left, bottom, glyphs), width: left },
      { rows: sideColumn(state, right, bottom, glyphs), width: right },
    ],
    glyphs,
  );
  return [...fitRowsToHeight(upper, top), ...fitRowsToHeight(logStrip(state, width, strip, glyphs), strip), ...lower];
}

/** Draws the overview's side column with the injected faults and key figures of the leader. */
function sideColumn(state: ConsoleState, width: number, height: number, glyphs: TerminalGlyphs): readonly TerminalRow[] {
  const vitals = vitalsPanel(state, width, glyphs);
  const faults = Math.max(2, Math.min(state.status.faults.length + 1, height - vitals.length - 1));
  return [...fitRowsToHeight(renderActiveFaultsPanel(state, width, faults, glyphs), faults), [], ...vitals].slice(0, height);
}

function vitalsPanel(state: ConsoleState, width: number, glyphs: TerminalGlyphs): readonly TerminalRow[] {
  const leader = findLeaderNode(state.status);
  const title = renderPanelTitle(leader === null ? 'LEADER' : `LEADER ${leader.id}`, width, glyphs);
  if (leader?.status == null)
    return [title, createTableCell(leader === null ? ' There is no leader.' : ' It cannot be asked.', 'warn')];
  const { status } = leader;
  const waiting = status.lastIndex - status.commitIndex;
  return [
    title,
    ...wrapLabelValuePairs(width, [
      ['commits/s', state.moment === null ? formatWithCommas(state.rate.perSecond) : '-'],
      ['keys', lacksMetrics(leader) ? '-' : formatWithCommas(status.keys)],
      ['revision', formatWithCommas(status.revision)],
    ]),
    renderLabelValuePairs([
      [' not yet committed', formatWithCommas(waiting), waiting > 0 ? 'warn' : 'plain'],
      ['reads waiting', formatWithCommas(status.queues.reads)],
    ]),
    renderLabelValuePairs([
      [' fsync p50', status.sync.count === 0 ? '-' : formatDurationMs(status.sync.p50Ms)],
      ['p99', status.sync.count === 0 ? '-' : formatDurationMs(status.sync.p99Ms)],
      ['syncs', formatWithCommas(status.sync.count)],
    ]),
    ...(doesClusterReportLogEntries(state.status)
      ? wrapLabelValuePairs(width, [
          ['sessions', formatWithCommas(status.sessions)],
          ['snapshot', status.snapshotIndex === 0 ? 'none' : String(status.snapshotIndex)],
        ])
      : []),
  ];
}

function large(state: ConsoleState, { width, height }: ConsoleViewArea, glyphs: TerminalGlyphs): readonly TerminalRow[] {
  const count = state.status.nodes.length;
  const right = Math.min(64, Math.max(52, Math.floor(width * 0.3)));
  const left = width - right - 3;
  const [top = 0, strip = 0, bottom = 0] = allocatePanelHeights(height, [
    { least: count + 3, most: count + 3 },
    { least: count * 2 + 3, most: count * 2 + 3 },
    { least: 6, most: height },
  ]);
  const plan = computeLogMatrixLayout(state, left);
  const matrix = renderLogMatrix(
    state,
    { plan, window: overviewRaftLogWindow(state, left), width: left, index: null, marks: true },
    glyphs,
  );
  const leftColumn = [
    ...fitRowsToHeight(renderNodeTable(state, left, top, glyphs, true), top),
    ...fitRowsToHeight([renderPanelTitle('LOG', left, glyphs, renderLogMatrixLegend(glyphs, true)), ...matrix], strip),
    ...renderRecentEventsPanel(state, left, bottom, glyphs),
  ];
  const node = state.status.nodes.find(({ id }) => id === state.nodeCursor) ?? null;
  const rightColumn = [
    ...renderLinksPanel(state, right, glyphs),
    [],
    ...fitRowsToHeight(
      renderActiveFaultsPanel(state, right, Math.min(8, state.status.faults.length + 2), glyphs),
      Math.min(8, state.status.faults.length + 2),
    ),
    ...vitalsPanel(state, right, glyphs),
    [],
    ...(node === null ? [] : renderNodeDetails(state, node, right, glyphs)),
    [],
  ];
  const plots = renderMetricsPlotColumn(state, { width: right, height: height - rightColumn.length }, glyphs);
  return joinPanelsSideBySide(
    [
      { rows: fitRowsToHeight(leftColumn, height), width: left },
      { rows: fitRowsToHeight([...rightColumn, ...plots], height), width: right },
    ],
    glyphs,
  );
}
