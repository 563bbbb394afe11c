/** Draws the table of nodes, one row each: role, log position, last heartbeat. */

import { formatAge, formatDurationMs } from '../../base/text/duration.ts';
import { formatWithCommas } from '../../base/text/wording.ts';
import type { ClusterStatus, ObservedNode } from '../../ops/cluster/driver.ts';
import { isOutdated, isServing } from '../../ops/explain/connectivity.ts';
import {
  clampLogPositionsToLeader,
  countLaggingEntries,
  doesClusterReportLogEntries,
  findLeaderNode,
  lacksMetrics,
  lacksSnapshot,
} from '../../ops/explain/log-cells.ts';
import type { MemberStatus } from '../../store/replica/status.ts';
import { classifyTerminalSize } from '../drawing/layout.ts';
import {
  createTextSpan,
  highlightSelectedRow,
  type StyledTextSpan,
  type TerminalRow,
  type TerminalTextStyle,
  withClickTarget,
} from '../drawing/rows.ts';
import type { TerminalGlyphs } from '../drawing/theme.ts';
import { statusResponseLateAfterMs } from '../state/clock.ts';
import { type NodeLinkSummary, summarizeNodeLinks } from '../state/link-state.ts';
import { filterConsoleNodes } from '../state/list-filter.ts';
import type { ConsoleState } from '../state/state.ts';
import {
  type ConsoleTableColumn,
  createTableCell,
  formatNodeStateOrRole,
  nodeLabel,
  nodeRoleGlyph,
  nodeRoleStyle,
  renderFilterRemark,
  renderPanelTitle,
  renderRowCursorAndMark,
  renderTable,
} from './parts.ts';
import { computeElectionTimerProgress, formatLeaderOrVotes } from './timer.ts';

/**
 * Draws the table of nodes with title, header and one row for each node: at most `height` rows, scrolled so that the cursor stays
 * visible.
 */
export function renderNodeTable(
  state: ConsoleState,
  width: number,
  height: number,
  glyphs: TerminalGlyphs,
  hasLinkPanel = false,
): readonly TerminalRow[] {
  const nodes = filterConsoleNodes(state);
  const all = state.status.nodes;
  const up = all.filter(isServing).length;
  const { header, rows } = renderTable(columnsOf(state, nodes, glyphs, hasLinkPanel), width, glyphs);
  const lines = rows
    .map((line, i) =>
      nodes[i]?.id === state.nodeCursor && state.view !== 'links' ? highlightSelectedRow(line, width, glyphs.ellipsis) : line,
    )
    .map((line, i) => (nodes[i] === undefined ? line : withClickTarget(line, { type: 'node', node: nodes[i].id })));
  const marked = state.marked.length === 0 ? [] : [createTextSpan(`${state.marked.length} selected`, 'key')];
  const remark = [...renderFilterRemark(state.filters.nodes), ...marked];
  if (nodes.length === 0 && all.length > 0) lines.push(createTableCell('  No node matches. Esc clears the filter.', 'dim'));
  const room = Math.max(1, height - 2);
  const at = nodes.findIndex(({ id }) => id === state.nodeCursor);
  const top = Math.max(0, Math.min(at - Math.floor(room / 2), lines.length - room));
  return [renderPanelTitle(`NODES ${up}/${all.length}`, width, glyphs, remark), header, ...lines.slice(top, top + room)].slice(
    0,
    height,
  );
}

type CellOf = (node: ObservedNode) => TerminalRow;

interface ColumnSpec extends Omit<ConsoleTableColumn, 'cells'> {
  readonly cellOf: CellOf;
}

const left = (title: string, keep: number, cellOf: CellOf): ColumnSpec => ({ title, align: 'left', keep, cellOf });
const right = (title: string, keep: number, cellOf: CellOf): ColumnSpec => ({ title, align: 'right', keep, cellOf });

function columnsOf(
  state: ConsoleState,
  nodes: readonly ObservedNode[],
  glyphs: TerminalGlyphs,
  hasLinkPanel: boolean,
): readonly ConsoleTableColumn[] {
  const links = summarizeNodeLinks(state);
  if (!doesClusterReportLogEntries(state.status)) return fill(progressColumns(state, glyphs, links, hasLinkPanel), nodes);
  const specs = [
    left('  NODE', 100, (node) => nameCell(node, state, glyphs)),
    left('ROLE', 90, (node) =>
      createTableCell(`${nodeRoleGlyph(node, glyphs)} ${formatNodeStateOrRole(node)}`, nodeRoleStyle(node)),
    ),
    right('TERM', 80, (node) => number(node, node.status?.term)),
    right('COMMIT', 75, (node) => number(node, clampLogPositionsToLeader(node, state.status)?.commitIndex)),
    right('APPLY', 40, (node) => number(node, clampLogPositionsToLeader(node, state.status)?.appliedIndex)),
    right('LAST', 60, (node) => number(node, clampLogPositionsToLeader(node, state.status)?.lastIndex)),
    right('LAG', 65, (node) => lagOf(node, state.status)),
    left('LEADER', 70, (node) => timerCell(node, state, glyphs)),
    left('LINKS', hasLinkPanel ? 5 : 50, (node) => linkCell(node, state, links, glyphs)),
    right('RTT', 20, (node) => rttCell(node, state, links)),
    right('KEYS', 15, (node) => number(node, node.status?.keys, formatWithCommas)),
    right('FSYNC', 10, (node) => number(node, node.status?.sync.p99Ms, formatDurationMs)),
    { ...left('FAULTS', 45, (node) => faultCell(node, state)), shrinkTo: 9 },
  ];
  return fill(specs, nodes);
}

/** Room for what a fault brings, such as `no answer` or an election timer. */
const RESERVED_WIDTHS: Readonly<Record<string, number>> = { ROLE: 11, LAST: 5, LAG: 4, LEADER: 12, RTT: 5, FSYNC: 5, FAULTS: 9 };
const TIMER_CELLS = 3;

const fill = (specs: readonly ColumnSpec[], nodes: readonly ObservedNode[]): readonly ConsoleTableColumn[] =>
  specs.map(({ cellOf, ...spec }) => ({ minWidth: RESERVED_WIDTHS[spec.title] ?? 0, ...spec, cells: nodes.map(cellOf) }));

/** Columns of the node table for clusters that do not report log entries: replication progress replaces the last log index. */
function progressColumns(
  state: ConsoleState,
  glyphs: TerminalGlyphs,
  links: ReadonlyMap<string, NodeLinkSummary>,
  hasLinkPanel: boolean,
): readonly ColumnSpec[] {
  const leader = findLeaderNode(state.status);
  const peer = ({ id }: ObservedNode): MemberStatus['peers'][number] | undefined =>
    leader?.status?.peers.find((each) => each.id === id);
  return [
    left('  NODE', 100, (node) => nameCell(node, state, glyphs)),
    left('ROLE', 90, (node) =>
      createTableCell(`${nodeRoleGlyph(node, glyphs)} ${formatNodeStateOrRole(node)}`, nodeRoleStyle(node)),
    ),
    right('TERM', 80, (node) => number(node, node.status?.term)),
    right('COMMIT', 78, (node) => number(node, node.status?.commitIndex)),
    right('APPLIED', 60, (node) => number(node, node.status?.appliedIndex)),
    right('MATCH', 75, (node) => number(node, node === leader ? node.status?.durableIndex : peer(node)?.matchIndex)),
    right('NEXT', 70, (node) => number(node, peer(node)?.nextIndex)),
    right('LAG', 85, (node) => lagOf(node, state.status)),
    right('FSYNC', 50, (node) => number(node, lacksMetrics(node) ? undefined : node.status?.sync.p99Ms, formatDurationMs)),
    left('LINKS', hasLinkPanel ? 5 : 30, (node) => linkCell(node, state, links, glyphs)),
    right('KEYS', 15, (node) => number(node, lacksMetrics(node) ? undefined : node.status?.keys, formatWithCommas)),
    { ...left('FAULTS', 45, (node) => faultCell(node, state)), shrinkTo: 9 },
  ];
}

/** Draws a number in the node table. Numbers of a node that is not running are outdated, so they are dimmed. */
function number({ state }: ObservedNode, value: number | undefined, shown: (value: number) => string = String): TerminalRow {
  return value === undefined ? createTableCell('-', 'dim') : createTableCell(shown(value), state === 'up' ? 'plain' : 'dim');
}

function nameCell(node: ObservedNode, state: ConsoleState, glyphs: TerminalGlyphs): TerminalRow {
  const marks = renderRowCursorAndMark(node.id === state.nodeCursor, state.marked.includes(node.id), glyphs);
  return [...marks, createTextSpan(nodeLabel(state, node.id, glyphs), node.state === 'up' ? 'bold' : 'dim')];
}

/** Draws the number of committed log entries that the node does not have on disk. */
function lagOf(node: ObservedNode, status: ClusterStatus): TerminalRow {
  const leader = findLeaderNode(status);
  if (leader === null || leader.status === null || node.id === leader.id) return createTableCell('-', 'dim');
  const match = node.state === 'up' ? 0 : (leader.status.peers.find(({ id }) => id === node.id)?.matchIndex ?? 0);
  if ((node.status === null && match === 0) || isOutdated(node)) return createTableCell('-', 'dim');
  if (match === 0 && lacksSnapshot(node, status)) return createTableCell('all', 'warn');
  const lag = countLaggingEntries(node, status);
  const text = doesClusterReportLogEntries(status) ? formatLag(lag) : formatWithCommas(lag);
  return createTableCell(text, lag === 0 ? 'plain' : 'warn');
}

/** At most four cells wide. */
function formatLag(entries: number): string {
  if (entries < 10_000) return String(entries);
  return entries < 1e6 ? `${Math.floor(entries / 1e3)}k` : `${Math.floor(entries / 1e6)}M`;
}

function timerCell(node: ObservedNode, state: ConsoleState, glyphs: TerminalGlyphs): TerminalRow {
  const timer = computeElectionTimerProgress(node, state.now);
  if (timer === null) return createTableCell(formatLeaderOrVotes(node), node.state === 'up' ? 'plain' : 'dim');
  const full = Math.round(timer.part * TIMER_CELLS);
  return [
    createTextSpan(glyphs.full.repeat(full), 'warn'),
    createTextSpan(glyphs.empty.repeat(TIMER_CELLS - full), 'dim'),
    createTextSpan(` ${formatLeaderOrVotes(node)}`, 'warn'),
  ];
}

function linkCell(
  node: ObservedNode,
  { status }: ConsoleState,
  links: ReadonlyMap<string, NodeLinkSummary>,
  glyphs: TerminalGlyphs,
): TerminalRow {
  return status.nodes.map((peer) => linkSpan(links.get(`${node.id}>${peer.id}`), glyphs));
}

function linkSpan(link: NodeLinkSummary | undefined, glyphs: TerminalGlyphs): StyledTextSpan {
  const [glyph, style] = linkGlyph(link, glyphs);
  return createTextSpan(glyph, style);
}

function linkGlyph(link: NodeLinkSummary | undefined, glyphs: TerminalGlyphs): readonly [string, TerminalTextStyle] {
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

function rttCell(node: ObservedNode, { status }: ConsoleState, links: ReadonlyMap<string, NodeLinkSummary>): TerminalRow {
  if (status.leader === null || status.leader === node.id) return createTableCell('-', 'dim');
  const rtt = links.get(`${status.leader}>${node.id}`)?.rttMs ?? null;
  return rtt === null || node.state !== 'up'
    ? createTableCell('-', 'dim')
    : createTableCell(formatDurationMs(rtt), rtt >= 50 ? 'warn' : 'plain');
}

/** Draws how long a node has not answered, followed by the faults that affect it. */
function faultCell(node: ObservedNode, state: ConsoleState): TerminalRow {
  const age = node.seenAt === null ? 0 : state.now - node.seenAt;
  const isWide = classifyTerminalSize(state.size) === 'L';
  const old =
    node.state === 'up' && age > statusResponseLateAfterMs(state.status)
      ? [createTextSpan(isWide ? `no answer ${formatAge(age)}` : 'no answer', 'warn')]
      : [];
  const commands = state.status.faults
    .filter(({ nodes }) => nodes.includes(node.id))
    .map(({ command, kind }) => (isWide ? command.slice(0, 60) : kind));
  return commands.length === 0 ? old : [...old, createTextSpan(`${old.length > 0 ? '  ' : ''}${commands.join('; ')}`, 'warn')];
}
