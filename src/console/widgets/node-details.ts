/** The console's page with all details of one node. */

import { escapeForTerminal } from '../../base/safe.ts';
import { formatByteSize } from '../../base/text/byte-size.ts';
import { sanitizeUntrustedText } from '../../base/text/cell-width.ts';
import { formatAge, formatCompactTime } from '../../base/text/measured-time.ts';
import { formatWithCommas, joinWithConjunction } from '../../base/text/wording.ts';
import type { ObservedNode } from '../../cluster/driver.ts';
import { isDiskStalled, isReporting } from '../../explain/diagnosis/reports.ts';
import { lacksMetrics } from '../../explain/log-cells.ts';
import type { MemberStatus } from '../../protocol/status/status.ts';
import { labelled, panelTitle, wrapLabelled } from '../drawing/panel.ts';
import { dim, type Row, span, textRow } from '../drawing/rows.ts';
import { type Columns, column, rightColumn, table } from '../drawing/table.ts';
import type { Glyphs } from '../drawing/theme.ts';
import { lateAfterMs } from '../state/liveness.ts';
import type { State } from '../state/state.ts';
import { roleGlyph, roleName, roleStyle } from './nodes.ts';

export function renderNodeDetails(
  state: State,
  node: ObservedNode,
  width: number,
  glyphs: Glyphs,
): readonly Row[] {
  const process = labelled([
    [' pid', node.pid === null ? '-' : String(node.pid)],
    ['at', sanitizeUntrustedText(node.url, width)],
  ]);

  const head: Row = [
    span(` ${roleGlyph(node, glyphs)} ${roleName(node)}`, roleStyle(node)),
    ...lastAnswer(state, node),
  ];

  const { status } = node;
  const name = node.names?.[0] ? sanitizeUntrustedText(node.names[0], width) : node.id;
  const title = panelTitle(`NODE ${name}`, width, glyphs);
  const measured = (text: string): string => (lacksMetrics(node) ? '-' : text);
  if (status === null) return [title, head, process, textRow(' It has not answered yet.', 'dim')];

  return [
    title,
    head,
    process,
    labelled([
      [' term', String(status.term)],
      ['voted for', status.votedFor ?? 'none'],
      ['leader', status.leader ?? 'unknown'],
    ]),
    ...wrapLabelled(width, [
      ['last', `${status.lastIndex} (T${status.lastTerm})`],
      ['on disk', String(status.durableIndex)],
      ['commit', String(status.commitIndex)],
      ['applied', String(status.appliedIndex)],
    ]),
    ...wrapLabelled(width, [
      ['keys', measured(formatWithCommas(status.keys))],
      ['revision', formatWithCommas(status.revision)],
      ['sessions', formatWithCommas(status.sessions)],
    ]),
    labelled([
      [' fsync p50', measured(formatCompactTime(status.sync.p50Ms))],
      ['p99', measured(formatCompactTime(status.sync.p99Ms))],
      isReporting(node) && isDiskStalled(node)
        ? ['a write has waited', formatAge(status.diskWaitMs ?? 0)]
        : ['worst', measured(formatCompactTime(status.sync.maxMs))],
    ]),
    labelled([
      [' memory', measured(formatByteSize(roundedTo(status.memoryBytes, 4_194_304)))],
      ['queued', `${status.queues.proposals} writes, ${status.queues.reads} reads`],
    ]),
    labelled([
      [
        ' members',
        joinWithConjunction([
          ...status.configuration.voters,
          ...status.configuration.learners.map((id) => `${id} (learner)`),
        ]),
      ],
    ]),
    ...etcdApiRows(status, width),
    ...voteRows(status),
    ...peerRows(node, width, glyphs),
  ];
}

function etcdApiRows({ etcdApi }: MemberStatus, width: number): readonly Row[] {
  if (etcdApi === undefined) return [];
  return wrapLabelled(width, [
    ['etcd API', escapeForTerminal(etcdApi.url)],
    ['connections', formatWithCommas(etcdApi.connections)],
    ['watches', formatWithCommas(etcdApi.watches)],
  ]);
}

function voteRows({ role, term, votes }: MemberStatus): readonly Row[] {
  if (votes === null) return [];
  const granted = joinWithConjunction(votes.granted.map(String)) || 'none';
  const refused = joinWithConjunction(votes.refused.map(String)) || 'none';
  return [
    labelled([
      [role === 'pre-candidate' ? ` pre-votes for term ${term + 1} from` : ' votes from', granted],
      ['refused by', refused],
    ]),
  ];
}

/** Rounds a value to a multiple of `step`, so that small changes do not repaint an idle screen. */
const roundedTo = (value: number, step: number): number => Math.round(value / step) * step;

function lastAnswer(state: State, node: ObservedNode): Row {
  if (node.seenAt === null) return [dim('   no answer yet')];
  const age = state.now - node.seenAt;
  return age > lateAfterMs(state.status)
    ? [span(`   last answer ${formatAge(age)} ago`, node.state === 'up' ? 'warn' : 'dim')]
    : [];
}

function peerRows(node: ObservedNode, width: number, glyphs: Glyphs): readonly Row[] {
  const peers = node.status?.peers ?? [];
  if (peers.length === 0 || node.state !== 'up') return [];
  const columns: Columns<(typeof peers)[number]> = [
    column(' PEER', 100, ({ id }) => ` ${id}`, { style: 'bold' }),
    rightColumn('MATCH', 90, ({ matchIndex }) => String(matchIndex)),
    rightColumn('NEXT', 80, ({ nextIndex }) => String(nextIndex)),
    rightColumn('IN FLIGHT', 60, ({ inflight }) => String(inflight)),
    column('STATE', 70, ({ state }) => textRow(state, state === 'probe' ? 'warn' : 'plain')),
  ];
  return [[], ...table(peers, columns, width, glyphs)];
}
