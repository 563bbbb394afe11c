/** Draws the replication progress of each node, which replaces the log view for clusters that do not report log entries. */

import { sanitizeUntrustedText, wrapTextByWord } from '../../../base/text/cell-width.ts';
import { formatDurationMs } from '../../../base/text/duration.ts';
import { formatWithCommas } from '../../../base/text/wording.ts';
import type { ObservedNode } from '../../../ops/cluster/driver.ts';
import { findLeaderNode } from '../../../ops/explain/log-cells.ts';
import { explainNodeState } from '../../../ops/explain/why-node.ts';
import type { ConsoleViewArea } from '../../drawing/layout.ts';
import { createTextSpan, highlightSelectedRow, type TerminalRow } from '../../drawing/rows.ts';
import type { TerminalGlyphs } from '../../drawing/theme.ts';
import type { ConsoleState } from '../../state/state.ts';
import { createTableCell, nodeLabel, renderPanelTitle, renderTable } from '../parts.ts';

export function renderReplicationView(
  state: ConsoleState,
  { height, width }: ConsoleViewArea,
  glyphs: TerminalGlyphs,
): readonly TerminalRow[] {
  const { status } = state;
  const leader = findLeaderNode(status);
  if (leader?.status == null)
    return [
      renderPanelTitle('REPLICATION', width, glyphs),
      createTableCell(
        leader === null ? ' There is no leader, so nothing is replicated.' : ` The leader ${leader.id} cannot be asked.`,
        'warn',
      ),
    ];
  const { commitIndex, lastIndex, peers, term } = leader.status;
  const cells = (cellOf: (peer: (typeof peers)[number]) => TerminalRow): readonly TerminalRow[] => peers.map(cellOf);
  const { header, rows } = renderTable(
    [
      {
        title: '  FOLLOWER',
        align: 'left',
        keep: 100,
        cells: cells(({ id }) => [
          createTextSpan(`${id === state.nodeCursor ? glyphs.cursor : ' '} ${nodeLabel(state, id, glyphs)}`, 'bold'),
        ]),
      },
      {
        title: 'STATE',
        align: 'left',
        keep: 80,
        cells: cells((peer) => createTableCell(peer.state, peer.state === 'replicate' ? 'plain' : 'warn')),
      },
      { title: 'MATCH', align: 'right', keep: 95, cells: cells(({ matchIndex }) => createTableCell(String(matchIndex))) },
      { title: 'NEXT', align: 'right', keep: 90, cells: cells(({ nextIndex }) => createTableCell(String(nextIndex))) },
      { title: 'LAG', align: 'right', keep: 92, cells: cells(({ matchIndex }) => lagCell(commitIndex - matchIndex)) },
      {
        title: 'IN FLIGHT',
        align: 'right',
        keep: 60,
        cells: cells(({ inflight }) => createTableCell(formatWithCommas(inflight))),
      },
      { title: 'ROUND TRIP', align: 'right', keep: 70, cells: cells(({ id }) => roundTripCell(leader, id)) },
    ],
    width,
    glyphs,
  );
  const lines = rows.map((line, i) =>
    peers[i]?.id === state.nodeCursor ? highlightSelectedRow(line, width, glyphs.ellipsis) : line,
  );
  const title = renderPanelTitle(`REPLICATION from ${leader.id}, term ${term}`, width, glyphs, [
    createTextSpan(`commit ${commitIndex}  last ${lastIndex}`, 'dim'),
  ]);
  const isHidden = peers.length === 0 && status.nodes.length > 1;
  const table = isHidden
    ? [createTableCell(` ${leader.id} does not tell the progress of its followers on this port.`, 'dim')]
    : [header, ...lines];
  return [title, ...table, [], ...explanation(state, width, glyphs)].slice(0, height);
}

const lagCell = (lag: number): TerminalRow => createTableCell(formatWithCommas(Math.max(0, lag)), lag > 0 ? 'warn' : 'plain');

function roundTripCell({ status }: ObservedNode, id: string): TerminalRow {
  const rttMs = status?.links.find(({ peer }) => peer === id)?.rttMs ?? null;
  return rttMs === null ? createTableCell('-', 'dim') : createTableCell(formatDurationMs(rttMs));
}

function explanation(
  { events, nodeCursor, status, wall }: ConsoleState,
  width: number,
  glyphs: TerminalGlyphs,
): readonly TerminalRow[] {
  if (nodeCursor === null) return [];
  const lines = explainNodeState({ status, events: events.items, wall, failure: null }, nodeCursor);
  const wrapped = lines.flatMap((line) => wrapTextByWord(sanitizeUntrustedText(line, 6 * width), width - 2, glyphs.ellipsis));
  return [renderPanelTitle(`WHY ${nodeCursor}`, width, glyphs), ...wrapped.map((line) => createTableCell(` ${line}`))];
}
