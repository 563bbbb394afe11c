/**
 * Draws the replication progress of each node, which replaces the log view for clusters that do not
 * report log entries.
 */

import { sanitizeUntrustedText, wrapTextByWord } from '../../../base/text/cell-width.ts';
import { formatCompactTime } from '../../../base/text/measured-time.ts';
import { formatWithCommas } from '../../../base/text/wording.ts';
import type { ObservedNode } from '../../../cluster/driver.ts';
import { findLeaderNode } from '../../../explain/log-cells.ts';
import { explainNodeState } from '../../../explain/why-node.ts';
import type { Area } from '../../drawing/layout.ts';
import { panelTitle } from '../../drawing/panel.ts';
import { dim, highlight, type Row, textRow } from '../../drawing/rows.ts';
import { type Columns, column, rightColumn, table } from '../../drawing/table.ts';
import type { Glyphs } from '../../drawing/theme.ts';
import type { State } from '../../state/state.ts';
import { nodeLabel } from '../../widgets/nodes.ts';

export function renderReplicationView(
  state: State,
  { height, width }: Area,
  glyphs: Glyphs,
): readonly Row[] {
  const { status } = state;
  const leader = findLeaderNode(status);
  if (leader?.status == null) {
    return [
      panelTitle('REPLICATION', width, glyphs),
      textRow(
        leader === null
          ? ' There is no leader, so nothing is replicated.'
          : ` The leader ${leader.id} cannot be asked.`,
        'warn',
      ),
    ];
  }

  const { commitIndex, lastIndex, peers, term } = leader.status;
  const columns: Columns<(typeof peers)[number]> = [
    column(
      '  FOLLOWER',
      100,
      ({ id }) =>
        `${id === state.nodeCursor ? glyphs.cursor : ' '} ${nodeLabel(state, id, glyphs)}`,
      {
        style: 'bold',
      },
    ),
    column('STATE', 80, (peer) =>
      textRow(peer.state, peer.state === 'replicate' ? 'plain' : 'warn'),
    ),
    rightColumn('MATCH', 95, ({ matchIndex }) => String(matchIndex)),
    rightColumn('NEXT', 90, ({ nextIndex }) => String(nextIndex)),
    rightColumn('LAG', 92, ({ matchIndex }) => lagCell(commitIndex - matchIndex)),
    rightColumn('IN FLIGHT', 60, ({ inflight }) => formatWithCommas(inflight)),
    rightColumn('ROUND TRIP', 70, ({ id }) => roundTripCell(leader, id)),
  ];

  const [header = [], ...rows] = table(peers, columns, width, glyphs);
  const lines = rows.map((line, i) =>
    peers[i]?.id === state.nodeCursor ? highlight(line, width, glyphs.ellipsis) : line,
  );

  const title = panelTitle(`REPLICATION from ${leader.id}, term ${term}`, width, glyphs, [
    dim(`commit ${commitIndex}  last ${lastIndex}`),
  ]);

  const isHidden = peers.length === 0 && status.nodes.length > 1;
  const body = isHidden
    ? [textRow(` ${leader.id} does not report its followers' progress on this port.`, 'dim')]
    : [header, ...lines];

  return [title, ...body, [], ...explanation(state, width, glyphs)].slice(0, height);
}

const lagCell = (lag: number): Row =>
  textRow(formatWithCommas(Math.max(0, lag)), lag > 0 ? 'warn' : 'plain');

function roundTripCell({ status }: ObservedNode, id: string): Row {
  const rttMs = status?.links.find(({ peer }) => peer === id)?.rttMs ?? null;
  return rttMs === null ? textRow('-', 'dim') : textRow(formatCompactTime(rttMs));
}

function explanation(
  { events, nodeCursor, status, wall }: State,
  width: number,
  glyphs: Glyphs,
): readonly Row[] {
  if (nodeCursor === null) return [];
  const lines = explainNodeState({ status, events: events.items, wall, failure: null }, nodeCursor);
  const wrapped = lines.flatMap((line) =>
    wrapTextByWord(sanitizeUntrustedText(line, 6 * width), width - 2, glyphs.ellipsis),
  );
  return [
    panelTitle(`WHY ${nodeCursor}`, width, glyphs),
    ...wrapped.map((line) => textRow(` ${line}`)),
  ];
}
