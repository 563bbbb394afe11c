/**
 * Draws the database size of each node as a bar: space in use, free space in the file, and the rest
 * of the quota.
 */

import { formatByteSize } from '../../../base/text/byte-size.ts';
import type { DatabaseSize, ObservedNode, StatusPollingLoad } from '../../../cluster/driver.ts';
import { panelTitle } from '../../drawing/panel.ts';
import { dim, type Row, type Span, type Style, span, textRow } from '../../drawing/rows.ts';
import { type Column, type Columns, column, DIM, rightColumn, table } from '../../drawing/table.ts';
import type { Glyphs } from '../../drawing/theme.ts';
import type { State } from '../../state/state.ts';
import { nodeLabel } from '../../widgets/nodes.ts';

const BAR_CELLS = 20;
/**
 * Share of its quota from which a database is drawn as a warning; from `FULL` on, it is drawn as an
 * error.
 */
const NEAR = 0.8;
const FULL = 0.95;

export function renderDatabases(state: State, width: number, glyphs: Glyphs): readonly Row[] {
  const { nodes, polling } = state.status;
  const title = panelTitle('DATABASES', width, glyphs, requestsRemark(polling));
  const size = (name: string, keep: number, field: keyof DatabaseSize): Column<ObservedNode> =>
    rightColumn(name, keep, ({ database, state }) =>
      textRow(
        database?.[field] == null ? '-' : formatByteSize(database[field]),
        state === 'up' ? 'plain' : 'dim',
      ),
    );

  const columns: Columns<ObservedNode> = [
    column('  NODE', 100, ({ id }) => `  ${nodeLabel(state, id, glyphs)}`, { style: 'bold' }),
    column('OF QUOTA', 90, (node) => quotaCell(node, glyphs)),
    size('IN USE', 80, 'usedBytes'),
    size('FILE', 85, 'allocatedBytes'),
    size('QUOTA', 70, 'quotaBytes'),
    column('ALARM', 95, alarmCell),
    column('VERSION', 60, ({ status }) => status?.version ?? '-', DIM),
  ];

  return [title, ...table(nodes, columns, width, glyphs)];
}

/** Draws how many requests this console sends to each node, because polling adds load. */
function requestsRemark(polling: StatusPollingLoad | undefined): Row {
  if (polling === undefined) return [];
  const slowed = polling.isSlowedDown ? ', slowed down' : '';
  return [
    dim(`this console: ${polling.requestsPerSecond.toFixed(1)} requests/s to a node${slowed}`),
  ];
}

function quotaCell({ database }: ObservedNode, glyphs: Glyphs): Row {
  if (database?.quotaBytes == null) return textRow('-', 'dim');
  const { allocatedBytes, quotaBytes, usedBytes } = database;
  const cells = (bytes: number): number =>
    Math.min(BAR_CELLS, Math.round((BAR_CELLS * bytes) / quotaBytes));
  const share = allocatedBytes / quotaBytes;
  let style: Style = 'good';
  if (share >= FULL) style = 'bad';
  else if (share >= NEAR) style = 'warn';
  const used = Math.max(cells(usedBytes), usedBytes > 0 ? 1 : 0);
  const free = Math.max(0, cells(allocatedBytes) - used);
  const bar: readonly Span[] = [
    span(glyphs.full.repeat(used), style),
    span(glyphs.empty.repeat(free), style),
    dim(glyphs.dot.repeat(BAR_CELLS - used - free)),
  ];

  return [...bar, span(` ${String(Math.floor(100 * share)).padStart(3)} %`, style)];
}

function alarmCell({ alarms = [] }: ObservedNode): Row {
  if (alarms.length === 0) return textRow('none', 'dim');
  return textRow(
    alarms.map((alarm) => (alarm === 'no-space' ? 'NOSPACE' : 'CORRUPT')).join(' '),
    'bad',
  );
}
