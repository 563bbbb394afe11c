/** Draws the table of nodes, one row each: role, log position, last heartbeat. */

import { formatAge, formatDurationMs } from '../../../base/text/duration.ts';
import { formatWithCommas } from '../../../base/text/wording.ts';
import type { ClusterStatus, ObservedNode } from '../../../ops/cluster/driver.ts';
import { isOutdated, isServing } from '../../../ops/explain/connectivity.ts';
import {
  clampLogPositionsToLeader,
  countLaggingEntries,
  doesClusterReportLogEntries,
  findLeaderNode,
  lacksMetrics,
  lacksSnapshot,
} from '../../../ops/explain/log-cells.ts';
import type { MemberStatus } from '../../../store/replica/status.ts';
import { sizeClass } from '../../drawing/layout.ts';
import { filterRemark, panelTitle } from '../../drawing/panel.ts';
import { clickable, dim, highlight, type Row, type Span, type Style, span, textRow } from '../../drawing/rows.ts';
import { type Column, type Columns, column, rightColumn, table } from '../../drawing/table.ts';
import type { Glyphs } from '../../drawing/theme.ts';
import { filterOf, visibleNodes } from '../../state/filter.ts';
import { type LinkSummary, linksOf } from '../../state/link-state.ts';
import { electionTimer, formatLeaderOrVotes, lateAfterMs } from '../../state/liveness.ts';
import type { State } from '../../state/state.ts';
import { cursorAndMark, nodeLabel, roleGlyph, roleName, roleStyle } from '../../widgets/nodes.ts';

/**
 * Draws the table of nodes with title, header and one row for each node: at most `height` rows, scrolled so that the cursor stays
 * visible.
 */
export function renderNodeTable(
  state: State,
  width: number,
  height: number,
  glyphs: Glyphs,
  hasLinkPanel = false,
): readonly Row[] {
  const nodes = visibleNodes(state);
  const all = state.status.nodes;
  const up = all.filter(isServing).length;
  const [header = [], ...rows] = table(nodes, columnsOf(state, glyphs, hasLinkPanel), width, glyphs);
  const lines = rows
    .map((line, i) => (nodes[i]?.id === state.nodeCursor ? highlight(line, width, glyphs.ellipsis) : line))
    .map((line, i) => (nodes[i] === undefined ? line : clickable(line, { type: 'node', node: nodes[i].id })));
  const marked = state.marked.length === 0 ? [] : [span(`${state.marked.length} selected`, 'key')];
  const remark = [...filterRemark(filterOf(state, 'nodes')), ...marked];
  if (nodes.length === 0 && all.length > 0) lines.push(textRow('  No node matches. Esc clears the filter.', 'dim'));
  const room = Math.max(1, height - 2);
  const at = nodes.findIndex(({ id }) => id === state.nodeCursor);
  const top = Math.max(0, Math.min(at - Math.floor(room / 2), lines.length - room));
  return [panelTitle(`NODES ${up}/${all.length}`, width, glyphs, remark), header, ...lines.slice(top, top + room)].slice(
    0,
    height,
  );
}

function columnsOf(state: State, glyphs: Glyphs, hasLinkPanel: boolean): Columns<ObservedNode> {
  const links = linksOf(state);
  if (!doesClusterReportLogEntries(state.status)) return reserve(progressColumns(state, glyphs, links, hasLinkPanel));
  return reserve([
    column('  NODE', 100, (node) => nameCell(node, state, glyphs)),
    column('ROLE', 90, (node) => textRow(`${roleGlyph(node, glyphs)} ${roleName(node)}`, roleStyle(node))),
    rightColumn('TERM', 80, (node) => number(node, node.status?.term)),
    rightColumn('COMMIT', 75, (node) => number(node, clampLogPositionsToLeader(node, state.status)?.commitIndex)),
    rightColumn('APPLY', 40, (node) => number(node, clampLogPositionsToLeader(node, state.status)?.appliedIndex)),
    rightColumn('LAST', 60, (node) => number(node, clampLogPositionsToLeader(node, state.status)?.lastIndex)),
    rightColumn('LAG', 65, (node) => lagOf(node, state.status)),
    column('LEADER', 70, (node) => timerCell(node, state, glyphs)),
    column('LINKS', hasLinkPanel ? 5 : 50, (node) => linkCell(node, state, links, glyphs)),
    rightColumn('RTT', 20, (node) => rttCell(node, state, links)),
    rightColumn('KEYS', 15, (node) => number(node, node.status?.keys, formatWithCommas)),
    rightColumn('FSYNC', 10, (node) => number(node, node.status?.sync.p99Ms, formatDurationMs)),
    column('FAULTS', 45, (node) => faultCell(node, state), { shrinkTo: 9 }),
  ]);
}

/** Room for what a fault brings, such as `no answer` or an election timer. */
const RESERVED_WIDTHS: Readonly<Record<string, number>> = { ROLE: 11, LAST: 5, LAG: 4, LEADER: 12, RTT: 5, FSYNC: 5, FAULTS: 9 };
const TIMER_CELLS = 3;

/** Columns of the node table for clusters that do not report log entries: replication progress replaces the last log index. */
function progressColumns(
  state: State,
  glyphs: Glyphs,
  links: ReadonlyMap<string, LinkSummary>,
  hasLinkPanel: boolean,
): readonly Column<ObservedNode>[] {
  const leader = findLeaderNode(state.status);
  const peer = ({ id }: ObservedNode): MemberStatus['peers'][number] | undefined =>
    leader?.status?.peers.find((each) => each.id === id);
  return [
    column('  NODE', 100, (node) => nameCell(node, state, glyphs)),
    column('ROLE', 90, (node) => textRow(`${roleGlyph(node, glyphs)} ${roleName(node)}`, roleStyle(node))),
    rightColumn('TERM', 80, (node) => number(node, node.status?.term)),
    rightColumn('COMMIT', 78, (node) => number(node, node.status?.commitIndex)),
    rightColumn('APPLIED', 60, (node) => number(node, node.status?.appliedIndex)),
    rightColumn('MATCH', 75, (node) => number(node, node === leader ? node.status?.durableIndex : peer(node)?.matchIndex)),
    rightColumn('NEXT', 70, (node) => number(node, peer(node)?.nextIndex)),
    rightColumn('LAG', 85, (node) => lagOf(node, state.status)),
    rightColumn('FSYNC', 50, (node) => number(node, lacksMetrics(node) ? undefined : node.status?.sync.p99Ms, formatDurationMs)),
    column('LINKS', hasLinkPanel ? 5 : 30, (node) => linkCell(node, state, links, glyphs)),
    rightColumn('KEYS', 15, (node) => number(node, lacksMetrics(node) ? undefined : node.status?.keys, formatWithCommas)),
    column('FAULTS', 45, (node) => faultCell(node, state), { shrinkTo: 9 }),
  ];
}

/** Draws a number in the node table. Numbers of a node that is not running are outdated, so they are dimmed. */
function number({ state }: ObservedNode, value: number | undefined, shown: (value: number) => string = String): Row {
  return value === undefined ? textRow('-', 'dim') : textRow(shown(value), state === 'up' ? 'plain' : 'dim');
}

function nameCell(node: ObservedNode, state: State, glyphs: Glyphs): Row {
  const marks = cursorAndMark(node.id === state.nodeCursor, state.marked.includes(node.id), glyphs);
  return [...marks, span(nodeLabel(state, node.id, glyphs), node.state === 'up' ? 'bold' : 'dim')];
}

/** Draws the number of committed log entries that the node does not have on disk. */
function lagOf(node: ObservedNode, status: ClusterStatus): Row {
  const leader = findLeaderNode(status);
  if (leader === null || leader.status === null || node.id === leader.id) return textRow('-', 'dim');
  const match = node.state === 'up' ? 0 : (leader.status.peers.find(({ id }) => id === node.id)?.matchIndex ?? 0);
  if ((node.status === null && match === 0) || isOutdated(node)) return textRow('-', 'dim');
  if (match === 0 && lacksSnapshot(node, status)) return textRow('all', 'warn');
  const lag = countLaggingEntries(node, status);
  const text = doesClusterReportLogEntries(status) ? formatLag(lag) : formatWithCommas(lag);
  return textRow(text, lag === 0 ? 'plain' : 'warn');
}

/** At most four cells wide. */
function formatLag(entries: number): string {
  if (entries < 10_000) return String(entries);
  return entries < 1e6 ? `${Math.floor(entries / 1e3)}k` : `${Math.floor(entries / 1e6)}M`;
}

function timerCell(node: ObservedNode, state: State, glyphs: Glyphs): Row {
  const timer = electionTimer(node, state.now);
  if (timer === null) return textRow(formatLeaderOrVotes(node), node.state === 'up' ? 'plain' : 'dim');
  const full = Math.round(timer.part * TIMER_CELLS);
  return [
    span(glyphs.full.repeat(full), 'warn'),
    dim(glyphs.empty.repeat(TIMER_CELLS - full)),
    span(` ${formatLeaderOrVotes(node)}`, 'warn'),
  ];
}

function linkCell(node: ObservedNode, { status }: State, links: ReadonlyMap<string, LinkSummary>, glyphs: Glyphs): Row {
  return status.nodes.map((peer) => linkSpan(links.get(`${node.id}>${peer.id}`), glyphs));
}

function linkSpan(link: LinkSummary | undefined, glyphs: Glyphs): Span {
  const [glyph, style] = linkGlyph(link, glyphs);
  return span(glyph, style);
}

function linkGlyph(link: LinkSummary | undefined, glyphs: Glyphs): readonly [string, Style] {
  switch (link?.state) {
    case 'self':
      return [glyphs.self, 'dim'];
    case 'ok':
      return [glyphs.linkOk, 'good'];
    case 'impaired':
      return [glyphs.linkSlow, 'warn'];
    case 'cut':
      return [glyphs.linkCut, 'bad'];
    case 'down':
      return [glyphs.linkDown, 'dim'];
    case 'lost':
      return [glyphs.linkLost, 'warn'];
    default:
      return [' ', 'plain'];
  }
}

function rttCell(node: ObservedNode, { status }: State, links: ReadonlyMap<string, LinkSummary>): Row {
  if (status.leader === null || status.leader === node.id) return textRow('-', 'dim');
  const rtt = links.get(`${status.leader}>${node.id}`)?.rttMs ?? null;
  return rtt === null || node.state !== 'up' ? textRow('-', 'dim') : textRow(formatDurationMs(rtt), rtt >= 50 ? 'warn' : 'plain');
}

/** Draws how long a node has not answered, followed by the faults that affect it. */
function faultCell(node: ObservedNode, state: State): Row {
  const age = node.seenAt === null ? 0 : state.now - node.seenAt;
  const isWide = sizeClass(state.size) === 'L';
  const old =
    node.state === 'up' && age > lateAfterMs(state.status)
      ? [span(isWide ? `no answer ${formatAge(age)}` : 'no answer', 'warn')]
      : [];
  const commands = state.status.faults
    .filter(({ nodes }) => nodes.includes(node.id))
    .map(({ command, kind }) => (isWide ? command.slice(0, 60) : kind));
  return commands.length === 0 ? old : [...old, span(`${old.length > 0 ? '  ' : ''}${commands.join('; ')}`, 'warn')];
}
const reserve = (columns: readonly Column<ObservedNode>[]): Columns<ObservedNode> =>
  columns.map((each) => ({ ...each, minWidth: RESERVED_WIDTHS[each.title] ?? 0 }));
