/** The figures of all nodes in one table, which a large screen shows beside their logs. */

import { formatByteSize } from '../../../base/text/byte-size.ts';
import { formatAge, formatCompactTime } from '../../../base/text/measured-time.ts';
import { formatWithCommas } from '../../../base/text/wording.ts';
import type { ObservedNode } from '../../../cluster/driver.ts';
import { isDiskStalled, isReporting } from '../../../explain/diagnosis/reports.ts';
import { countLaggingEntries, findLeaderNode, lacksMetrics } from '../../../explain/log-cells.ts';
import type { MemberStatus } from '../../../protocol/status/status.ts';
import type { Area } from '../../drawing/layout.ts';
import { panelTitle } from '../../drawing/panel.ts';
import { clickable, type Row, span, textRow } from '../../drawing/rows.ts';
import { type Column, type Columns, column, rightColumn, table } from '../../drawing/table.ts';
import type { Glyphs } from '../../drawing/theme.ts';
import { visibleNodes } from '../../state/filter.ts';
import { groupNodes } from '../../state/node-groups.ts';
import { MIB } from '../../state/node-readings.ts';
import { normalLagOf } from '../../state/rate.ts';
import { SLOW_SYNC_MS } from '../../state/slow-disks.ts';
import type { State } from '../../state/state.ts';
import { framePanel } from '../../widgets/box.ts';
import { nodeState } from '../../widgets/node-state.ts';
import { cursorAndMark, nodeLabel } from '../../widgets/nodes.ts';

export const NODE_TABLE_CELLS = 92;
const NAME_CELLS = 12;
/** Every role fits, so that the columns stay in place. */
const ROLE_CELLS = 12;
/** Smaller changes of the memory would repaint an idle screen. */
const MEMORY_STEP_BYTES = 4 * MIB;
const NO_FIGURE = textRow('-', 'dim');

export function drawNodeTable(
  state: State,
  { width, height }: Area,
  glyphs: Glyphs,
): readonly Row[] {
  const shown = visibleNodes(state);
  const nodes = groupNodes(state.status).flatMap((group) =>
    group.nodes.filter((node) => shown.includes(node)),
  );
  const [heading = [], ...rows] = table(nodes, listColumns(state, glyphs), width - 3, glyphs);
  const linked = nodes.map(({ id }, y) => clickable(rows[y] ?? [], { type: 'node', node: id }));
  return framePanel(
    [panelTitle('NODES', width - 2, glyphs), heading, ...linked],
    width,
    height,
    glyphs,
  );
}

function listColumns(state: State, glyphs: Glyphs): Columns<ObservedNode> {
  const drawName = ({ id }: ObservedNode): Row => [
    ...cursorAndMark(id === state.nodeCursor, state.marked.includes(id), glyphs),
    span(nodeLabel(state, id, glyphs, NAME_CELLS), 'bold'),
  ];
  const drawRole = (node: ObservedNode): Row => {
    const { glyph, word, style } = nodeState(node, state.status);
    return textRow(`${glyphs[glyph]} ${word}`, style);
  };

  return [
    column('  NODE', 100, drawName),
    column('ROLE', 90, drawRole, { minWidth: ROLE_CELLS }),
    counterColumn('TERM', 80, ({ term }) => term),
    counterColumn('LAST', 50, ({ lastIndex }) => lastIndex),
    counterColumn('COMMIT', 70, ({ commitIndex }) => commitIndex),
    counterColumn('APPLIED', 20, ({ appliedIndex }) => appliedIndex),
    rightColumn('LAG', 60, (node) => drawLag(state, node), { minWidth: 5 }),
    rightColumn('KEYS', 30, drawKeys, { minWidth: 6 }),
    rightColumn('SYNC', 40, drawSyncTime, { minWidth: 7 }),
    rightColumn('MEMORY', 10, drawMemory, { minWidth: 8 }),
  ];
}

/** The last figure of a node that does not answer is dim. */
const drawFigure = (node: ObservedNode, text: string): Row =>
  textRow(text, isReporting(node) ? 'plain' : 'dim');

function counterColumn(
  title: string,
  keep: number,
  read: (status: MemberStatus) => number,
): Column<ObservedNode> {
  const draw = (node: ObservedNode): Row =>
    node.status === null ? NO_FIGURE : drawFigure(node, String(read(node.status)));
  return rightColumn(title, keep, draw, { minWidth: 6 });
}

function drawLag(state: State, node: ObservedNode): Row {
  if (findLeaderNode(state.status)?.status == null) return NO_FIGURE;
  const lag = countLaggingEntries(node, state.status);
  return textRow(formatWithCommas(lag), lag > normalLagOf(state) ? 'warn' : 'plain');
}

function drawKeys(node: ObservedNode): Row {
  const { status } = node;
  return status === null || lacksMetrics(node)
    ? NO_FIGURE
    : drawFigure(node, formatWithCommas(status.keys));
}

/** The longest recent sync, as in the plots. An idle node has the median of its earlier syncs. */
function drawSyncTime(node: ObservedNode): Row {
  if (!isReporting(node)) return NO_FIGURE;
  const { diskWaitMs = 0, sync } = node.status;
  if (isDiskStalled(node)) return textRow(`waits ${formatAge(diskWaitMs)}`, 'bad');
  if (sync.count === 0) return NO_FIGURE;

  const ms = sync.recentMaxMs ?? sync.p50Ms;
  const isRecent = sync.recentMaxMs !== null;
  const style = ms >= SLOW_SYNC_MS ? 'warn' : 'plain';
  return textRow(formatCompactTime(ms), isRecent ? style : 'dim');
}

/** Simulated nodes, and members of etcd without metrics, report 0. */
function drawMemory(node: ObservedNode): Row {
  const bytes = isReporting(node) ? node.status.memoryBytes : 0;
  if (bytes === 0) return NO_FIGURE;
  return textRow(formatByteSize(Math.ceil(bytes / MEMORY_STEP_BYTES) * MEMORY_STEP_BYTES));
}
