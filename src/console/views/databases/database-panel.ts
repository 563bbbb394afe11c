/** Draws the database size of each node as a bar: space in use, free space in the file, and the rest of the quota. */

import { formatByteSize } from '../../../base/text/byte-size.ts';
import type { EtcdDatabaseSize, ObservedNode, StatusPollingLoad } from '../../../ops/cluster/driver.ts';
import { createTextSpan, type StyledTextSpan, type TerminalRow, type TerminalTextStyle } from '../../drawing/rows.ts';
import type { TerminalGlyphs } from '../../drawing/theme.ts';
import type { ConsoleState } from '../../state/state.ts';
import { createTableCell, nodeLabel, renderPanelTitle, renderTable } from '../parts.ts';

const BAR_CELLS = 20;
/** Share of its quota from which an etcd database is drawn as a warning; from `FULL` on, it is drawn as an error. */
const NEAR = 0.8;
const FULL = 0.95;

export function renderEtcdDatabasesPanel(state: ConsoleState, width: number, glyphs: TerminalGlyphs): readonly TerminalRow[] {
  const { nodes, polling } = state.status;
  const title = renderPanelTitle('DATABASES', width, glyphs, requestsRemark(polling));
  const column = (cellOf: (node: ObservedNode) => TerminalRow): readonly TerminalRow[] => nodes.map(cellOf);
  const size = (read: (database: EtcdDatabaseSize) => number | null): readonly TerminalRow[] =>
    column(({ database, state }) => {
      const bytes = database === undefined ? null : read(database);
      return createTableCell(bytes === null ? '-' : formatByteSize(bytes), state === 'up' ? 'plain' : 'dim');
    });
  const { header, rows } = renderTable(
    [
      {
        title: '  NODE',
        align: 'left',
        keep: 100,
        cells: column(({ id }) => [createTextSpan(`  ${nodeLabel(state, id, glyphs)}`, 'bold')]),
      },
      { title: 'OF QUOTA', align: 'left', keep: 90, cells: column((node) => quotaCell(node, glyphs)) },
      { title: 'IN USE', align: 'right', keep: 80, cells: size(({ usedBytes }) => usedBytes) },
      { title: 'FILE', align: 'right', keep: 85, cells: size(({ allocatedBytes }) => allocatedBytes) },
      { title: 'QUOTA', align: 'right', keep: 70, cells: size(({ quotaBytes }) => quotaBytes) },
      { title: 'ALARM', align: 'left', keep: 95, cells: column(alarmCell) },
      {
        title: 'VERSION',
        align: 'left',
        keep: 60,
        cells: column(({ status }) => createTableCell(status?.version ?? '-', 'dim')),
      },
    ],
    width,
    glyphs,
  );
  return [title, header, ...rows];
}

/** Draws how many requests this console sends to each node, because polling adds load. */
function requestsRemark(polling: StatusPollingLoad | undefined): TerminalRow {
  if (polling === undefined) return [];
  const slowed = polling.isSlowedDown ? ', slowed down' : '';
  return [createTextSpan(`this console: ${polling.requestsPerSecond.toFixed(1)} requests/s to a node${slowed}`, 'dim')];
}

function quotaCell({ database }: ObservedNode, glyphs: TerminalGlyphs): TerminalRow {
  if (database?.quotaBytes == null) return createTableCell('-', 'dim');
  const { allocatedBytes, quotaBytes, usedBytes } = database;
  const cells = (bytes: number): number => Math.min(BAR_CELLS, Math.round((BAR_CELLS * bytes) / quotaBytes));
  const share = allocatedBytes / quotaBytes;
  const style: TerminalTextStyle = share >= FULL ? 'bad' : share >= NEAR ? 'warn' : 'good';
  const used = Math.max(cells(usedBytes), usedBytes > 0 ? 1 : 0);
  const free = Math.max(0, cells(allocatedBytes) - used);
  const bar: readonly StyledTextSpan[] = [
    createTextSpan(glyphs.full.repeat(used), style),
    createTextSpan(glyphs.empty.repeat(free), style),
    createTextSpan(glyphs.dot.repeat(BAR_CELLS - used - free), 'dim'),
  ];
  return [...bar, createTextSpan(` ${String(Math.floor(100 * share)).padStart(3)} %`, style)];
}

function alarmCell({ alarms = [] }: ObservedNode): TerminalRow {
  if (alarms.length === 0) return createTableCell('none', 'dim');
  return createTableCell(alarms.map((alarm) => (alarm === 'no-space' ? 'NOSPACE' : 'CORRUPT')).join(' '), 'bad');
}
