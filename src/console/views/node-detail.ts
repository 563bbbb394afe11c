/** The console's page with all details of one node. */

import { escapeForTerminal } from '../../base/safe.ts';
import { formatByteSize } from '../../base/text/byte-size.ts';
import { sanitizeUntrustedText } from '../../base/text/cell-width.ts';
import { formatAge, formatDurationMs } from '../../base/text/duration.ts';
import { formatWithCommas, joinWithConjunction } from '../../base/text/wording.ts';
import type { ObservedNode } from '../../ops/cluster/driver.ts';
import { clampLogPositionsToLeader, findLeaderNode, lacksMetrics } from '../../ops/explain/log-cells.ts';
import type { MemberStatus } from '../../store/replica/status.ts';
import { createTextSpan, type TerminalRow } from '../drawing/rows.ts';
import type { TerminalGlyphs } from '../drawing/theme.ts';
import { statusResponseLateAfterMs } from '../state/clock.ts';
import type { ConsoleState } from '../state/state.ts';
import {
  createTableCell,
  formatNodeStateOrRole,
  nodeRoleGlyph,
  nodeRoleStyle,
  renderLabelValuePairs,
  renderPanelTitle,
  renderTable,
  wrapLabelValuePairs,
} from './parts.ts';

export function renderNodeDetails(
  state: ConsoleState,
  node: ObservedNode,
  width: number,
  glyphs: TerminalGlyphs,
): readonly TerminalRow[] {
  const process = renderLabelValuePairs([
    [' pid', node.pid === null ? '-' : String(node.pid)],
    ['at', sanitizeUntrustedText(node.url, width)],
  ]);
  const head: TerminalRow = [
    createTextSpan(` ${nodeRoleGlyph(node, glyphs)} ${formatNodeStateOrRole(node)}`, nodeRoleStyle(node)),
    ...lastAnswer(state, node),
  ];
  const { status } = node;
  const name = node.names?.[0] ? sanitizeUntrustedText(node.names[0], width) : node.id;
  const title = renderPanelTitle(`NODE ${name}`, width, glyphs);
  const measured = (text: string): string => (lacksMetrics(node) ? '-' : text);
  const positions = clampLogPositionsToLeader(node, state.status);
  if (status === null || positions === null) return [title, head, process, createTableCell(' It has not answered yet.', 'dim')];
  return [
    title,
    head,
    process,
    renderLabelValuePairs([
      [' term', String(status.term)],
      ['voted for', status.votedFor ?? 'none'],
      ['leader', status.leader ?? 'unknown'],
    ]),
    ...wrapLabelValuePairs(width, [
      ['last', `${positions.lastIndex} (T${status.lastTerm})`],
      ['on disk', String(Math.min(status.durableIndex, positions.lastIndex))],
      ['commit', String(positions.commitIndex)],
      ['applied', String(positions.appliedIndex)],
    ]),
    ...wrapLabelValuePairs(width, [
      ['keys', measured(formatWithCommas(status.keys))],
      ['revision', formatWithCommas(positions.revision)],
      ['sessions', formatWithCommas(status.sessions)],
    ]),
    renderLabelValuePairs([
      [' fsync p50', measured(formatDurationMs(status.sync.p50Ms))],
      ['p99', measured(formatDurationMs(status.sync.p99Ms))],
      ['worst', measured(formatDurationMs(status.sync.maxMs))],
    ]),
    renderLabelValuePairs([
      [' memory', measured(formatByteSize(roundedTo(status.memoryBytes, 4_194_304)))],
      ['queued', `${status.queues.proposals} writes, ${status.queues.reads} reads`],
    ]),
    renderLabelValuePairs([[' members', joinWithConjunction(status.configuration.voters.map(String))]]),
    ...etcdApiRows(status, width),
    ...voteRows(status),
    ...peerRows(node, width, glyphs),
  ];
}

function etcdApiRows({ etcdApi }: MemberStatus, width: number): readonly TerminalRow[] {
  if (etcdApi === undefined) return [];
  return wrapLabelValuePairs(width, [
    ['etcd API', escapeForTerminal(etcdApi.url)],
    ['connections', formatWithCommas(etcdApi.connections)],
    ['watches', formatWithCommas(etcdApi.watches)],
  ]);
}

function voteRows({ votes }: MemberStatus): readonly TerminalRow[] {
  if (votes === null) return [];
  const granted = joinWithConjunction(votes.granted.map(String)) || 'none';
  const refused = joinWithConjunction(votes.refused.map(String)) || 'none';
  return [
    renderLabelValuePairs([
      [' votes from', granted],
      ['refused by', refused],
    ]),
  ];
}

/** Rounds a value to a multiple of `step`, so that small changes do not repaint an idle screen. */
const roundedTo = (value: number, step: number): number => Math.round(value / step) * step;

function lastAnswer(state: ConsoleState, node: ObservedNode): TerminalRow {
  if (node.seenAt === null) return [createTextSpan('   no answer yet', 'dim')];
  const age = state.now - node.seenAt;
  return age > statusResponseLateAfterMs(state.status)
    ? [createTextSpan(`   last answer ${formatAge(age)} ago`, node.state === 'up' ? 'warn' : 'dim')]
    : [];
}

/**
 * Draws a table with the replication progress that a node reports for its peers. Only a leader reports any; for other nodes there
 * is no table.
 */
function peerRows(node: ObservedNode, width: number, glyphs: TerminalGlyphs): readonly TerminalRow[] {
  const peers = node.status?.peers ?? [];
  if (peers.length === 0 || node.state !== 'up') return [];
  const { header, rows } = renderTable(
    [
      { title: ' PEER', align: 'left', keep: 100, cells: peers.map(({ id }) => [createTextSpan(` ${id}`, 'bold')]) },
      {
        title: 'MATCH',
        align: 'right',
        keep: 90,
        cells: peers.map(({ matchIndex }) => createTableCell(String(matchIndex))),
      },
      { title: 'NEXT', align: 'right', keep: 80, cells: peers.map(({ nextIndex }) => createTableCell(String(nextIndex))) },
      {
        title: 'IN FLIGHT',
        align: 'right',
        keep: 60,
        cells: peers.map(({ inflight }) => createTableCell(String(inflight))),
      },
      {
        title: 'STATE',
        align: 'left',
        keep: 70,
        cells: peers.map(({ state }) => createTableCell(state, state === 'probe' ? 'warn' : 'plain')),
      },
    ],
    width,
    glyphs,
  );
  return [[], header, ...rows];
}

/** Draws all details of one node, and below them the replication progress that the leader reports for it. */
export function renderNodeDetailView(
  state: ConsoleState,
  id: string,
  width: number,
  glyphs: TerminalGlyphs,
): readonly TerminalRow[] {
  const node = state.status.nodes.find((each) => each.id === id);
  if (node === undefined) return [createTableCell(' This node is no longer in the cluster.', 'warn')];
  const leader = findLeaderNode(state.status);
  const progress = leader?.status?.peers.find((peer) => peer.id === node.id);
  const rows = renderNodeDetails(state, node, width, glyphs);
  const links = (node.status?.links ?? []).map(
    (link): TerminalRow => [
      createTextSpan(` ${link.peer} `, 'bold'),
      createTextSpan(link.connected ? 'connected' : 'not connected', link.connected ? 'good' : 'warn'),
      createTextSpan(link.rttMs === null ? '' : `  round trip ${formatDurationMs(link.rttMs)}`, 'dim'),
      createTextSpan(link.queuedBytes === 0 ? '' : `  ${formatByteSize(link.queuedBytes)} queued`, 'warn'),
    ],
  );
  return [
    ...rows,
    ...(progress === undefined || leader === null
      ? []
      : [
          [],
          ...wrapLabelValuePairs(width, [
            [`on ${leader.id}: match`, String(progress.matchIndex)],
            ['next', String(progress.nextIndex)],
            ['in flight', String(progress.inflight)],
            ['state', progress.state],
          ]),
        ]),
    ...(links.length === 0 ? [] : [[], renderPanelTitle('LINKS', width, glyphs), ...links]),
  ];
}
