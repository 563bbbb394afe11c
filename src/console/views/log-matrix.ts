/** Draws the log matrix: one row for each node, one cell for each log index, with the term of the entry inside. */

import { padEndToWidth, padStartToWidth, truncateTextToWidth } from '../../base/text/cell-width.ts';
import { formatCountWithNoun, formatWithCommas, joinWithConjunction } from '../../base/text/wording.ts';
import type { ClusterStatus, ObservedNode } from '../../ops/cluster/driver.ts';
import {
  type ClusterStatusWithLogEntries,
  clampLogPositionsToLeader,
  countLaggingEntries,
  findLeaderNode,
  findLogDivergence,
  type LogMatrixCell,
  type LogMatrixCellState,
  lacksSnapshot,
  logMatrixCellAt,
} from '../../ops/explain/log-cells.ts';
import { computeLogMatrixLayout, type LogMatrixLayout } from '../drawing/layout.ts';
import {
  createTextSpan,
  highlightSelectedRow,
  measureRowWidth,
  type StyledTextSpan,
  type TerminalRow,
  withClickTarget,
} from '../drawing/rows.ts';
import type { TerminalGlyphs } from '../drawing/theme.ts';
import { findAgreedIndex, type LogColumn, planLogColumns } from '../log/log-columns.ts';
import { filterConsoleNodes } from '../state/list-filter.ts';
import { selectLoadedRaftLogEntries } from '../state/log-window.ts';
import type { ConsoleState } from '../state/state.ts';
import { nodeRoleGlyph, nodeRoleStyle, raftTermStyle, renderRowCursorAndMark } from './parts.ts';

export interface LogMatrixOptions {
  readonly width: number;
  /** Index of the log entry under the cursor; null for a log matrix without a cursor. */
  readonly index: number | null;
  /** Adds a second row for each node that marks its commit index, match index and next index. */
  readonly marks: boolean;
}

interface Matrix extends LogMatrixOptions {
  readonly plan: LogMatrixLayout;
  readonly columns: readonly LogColumn[];
}

/** Draws the log matrix: a row of index labels, then one row for each node. */
export function renderLogMatrix(state: ConsoleState, options: LogMatrixOptions, glyphs: TerminalGlyphs): readonly TerminalRow[] {
  const leader = findLeaderNode(state.status);
  const plan = computeLogMatrixLayout(state, options.width);
  const matrix = { ...options, plan, columns: planLogColumns(selectLoadedRaftLogEntries(state), plan, options.index) };
  const rows = filterConsoleNodes(state).flatMap((node) => {
    const line = withClickTarget(nodeRow(state, node, matrix, glyphs), { type: 'node', node: node.id });
    const shown =
      node.id === state.nodeCursor && options.index !== null ? highlightSelectedRow(line, options.width, glyphs.ellipsis) : line;
    const commit = clampLogPositionsToLeader(node, state.status)?.commitIndex;
    return options.marks ? [shown, markRow(node, leader, commit, matrix, glyphs)] : [shown];
  });
  return [ruler(state, matrix, glyphs), ...rows];
}

/** Labels the cursor, the first entry after each fold, the folds, and every fifth entry, in this order as far as they fit. */
function ruler(state: ConsoleState, { plan, columns, index, width }: Matrix, glyphs: TerminalGlyphs): TerminalRow {
  const indent = createTextSpan(' '.repeat(plan.label));
  if (columns.length === 0) return [indent, createTextSpan(`${glyphs.dot} the logs are empty`, 'dim')];
  const agreed = findAgreedIndex(selectLoadedRaftLogEntries(state));
  let end = 0;
  const wanted = columns.flatMap((column, i) => {
    const { first, last } = column;
    const x = end;
    end += column.width;
    if (first < last) {
      const count = `+${formatWithCommas(last - first + 1)}`;
      const texts =
        first > 1 ? [`${count} entries`, count] : last <= agreed ? [`all nodes agree up to ${last}`, 'all agree', 'agree'] : [];
      const text = texts.find(({ length }) => length < column.width);
      return text === undefined ? [] : [{ x: x + Math.floor((column.width - text.length) / 2), text, rank: 2 }];
    }
    const before = columns[i - 1];
    const rank = first === index ? 0 : before === undefined || before.first < before.last ? 1 : first % 5 === 0 ? 3 : null;
    const room = width - plan.label - String(first).length;
    return rank === null || (rank > 0 && x > room) ? [] : [{ x: Math.min(x, room), text: String(first), rank }];
  });
  const placed: typeof wanted = [];
  for (const label of wanted.toSorted((a, b) => a.rank - b.rank))
    if (placed.every(({ x, text }) => label.x > x + text.length || x > label.x + label.text.length)) placed.push(label);
  end = 0;
  const labels = placed
    .sort((a, b) => a.x - b.x)
    .flatMap(({ x, text, rank }) => {
      const gap = createTextSpan(' '.repeat(Math.max(0, x - end)));
      end = x + text.length;
      return [gap, createTextSpan(text, rank === 0 ? 'key' : 'dim')];
    });
  return [indent, ...labels];
}

function nodeRow(state: ConsoleState, node: ObservedNode, { plan, columns, index }: Matrix, glyphs: TerminalGlyphs): TerminalRow {
  const label: TerminalRow = [
    ...renderRowCursorAndMark(
      index !== null && node.id === state.nodeCursor,
      index !== null && state.marked.includes(node.id),
      glyphs,
    ),
    createTextSpan(nodeRoleGlyph(node, glyphs), nodeRoleStyle(node)),
    createTextSpan(' '),
    createTextSpan(
      padEndToWidth(truncateTextToWidth(node.id, plan.label - 5, glyphs.ellipsis), plan.label - 4),
      node.state === 'up' ? 'bold' : 'dim',
    ),
  ];
  const logs = selectLoadedRaftLogEntries(state);
  const cells = columns.map((column): StyledTextSpan => {
    const span = drawColumn(node, column, logs, plan.cell, glyphs);
    return index === null ? span : { ...span, inverse: column.first === index, target: { type: 'row', index: column.last } };
  });
  const rest = createTextSpan(' '.repeat(Math.max(0, plan.count * plan.cell - measureRowWidth(cells))));
  return plan.remark === 0 ? [...label, ...cells] : [...label, ...cells, rest, ...remarkOf(node, logs, plan.remark, glyphs)];
}

const BRACKETS: Partial<Record<LogMatrixCellState, string>> = { committed: '[]', logged: '()', doomed: '!!' };

/** Draws an entry as `[7]`, and a fold as its first and last entry with a bar between them: `[5━━━7]`. */
function drawColumn(
  node: ObservedNode,
  { first, last, width }: LogColumn,
  logs: ClusterStatusWithLogEntries,
  cell: number,
  glyphs: TerminalGlyphs,
): StyledTextSpan {
  const at = (index: number): LogMatrixCell => {
    const found = logMatrixCellAt(node, index, logs);
    const isCommitted = first < last && found.state === 'unknown' && index <= (node.status?.commitIndex ?? 0);
    return isCommitted ? { state: 'committed', term: 0 } : found;
  };
  const signOf = ({ state }: LogMatrixCell): string => (state === 'absent' ? glyphs.absent : state === 'compacted' ? '~' : '?');
  const start = at(first);
  const end = first === last ? start : at(last);
  const [opening, closing] = [BRACKETS[start.state]?.[0], BRACKETS[end.state]?.[1]];
  if (opening === undefined && closing === undefined && (first === last || start.state === end.state))
    return createTextSpan(padEndToWidth(` ${signOf(start)} `.padEnd(cell).repeat(Math.floor(width / cell)), width), 'dim');
  const style =
    start.state === 'doomed' || end.state === 'doomed'
      ? 'bad'
      : end.term + start.term === 0
        ? 'dim'
        : raftTermStyle(end.term || start.term);
  if (first === last)
    return createTextSpan(
      `${opening}${padStartToWidth(String(start.term), width - 2)}${closing}`,
      style,
      start.state === 'committed',
    );
  // The first fold has no first term: it is known only at times.
  const left = opening === undefined ? signOf(start) : `${opening}${first === 1 ? '' : start.term || ''}`;
  const right = closing === undefined ? signOf(end) : `${end.term || ''}${closing}`;
  return createTextSpan(`${left}${glyphs.fold.repeat(width - left.length - right.length)}${right}`, style);
}

/**
 * Draws the remark beside a node's row of the log matrix: the replication progress that the leader reports for the node, or a
 * problem with its log.
 */
function remarkOf(
  node: ObservedNode,
  { status, loaded }: ClusterStatusWithLogEntries,
  width: number,
  glyphs: TerminalGlyphs,
): TerminalRow {
  const gone = findLogDivergence(node, status, loaded);
  const cut = (text: string): string => truncateTextToWidth(`  ${text}`, width, glyphs.ellipsis);
  if (gone === null) return [createTextSpan(cut(remarkText(node, status, width - 2, glyphs)), 'dim')];
  const whole = `${gone.count} of ${joinWithConjunction(gone.terms.map((term) => `T${term}`))} to be deleted`;
  return [createTextSpan(cut(whole.length <= width - 2 ? whole : `${gone.count} to be deleted`), 'bad')];
}

function remarkText(node: ObservedNode, status: ClusterStatus, width: number, glyphs: TerminalGlyphs): string {
  const leader = findLeaderNode(status);
  if (node.status === null) return node.seenAt === null ? 'no data yet' : 'no answer';
  if (lacksSnapshot(node, status)) return 'needs the snapshot';
  const lag = countLaggingEntries(node, status);
  const behind = lag > 0 ? formatCountWithNoun(lag, 'entry', 'entries') : '';
  if (node.unknown !== undefined) return 'unknown';
  if (node.state !== 'up') return behind === '' ? node.state : `${node.state}, ${behind} behind`;
  if (leader === null || node.id === leader.id) return '';
  const progress = leader.status?.peers.find(({ id }) => id === node.id);
  if (progress === undefined) return behind === '' ? '' : `${behind} behind`;
  const { matchIndex, nextIndex } = progress;
  const probes = progress.state === 'probe';
  const whole = `match ${matchIndex} next ${nextIndex}${probes ? ' probe' : ''}`;
  if (whole.length <= width) return whole;
  // A short form of `match 12 next 13` for a narrow column. The text is never truncated within a number, which would read as
  // another number.
  const [match, next] = [`${glyphs.match} ${matchIndex}`, `${glyphs.next} ${nextIndex}`];
  const forms = probes ? [`${next} probe`, 'probe'] : [`${match} ${next}`, match];
  return forms.find((form) => form.length <= width) ?? '';
}

/** Draws the row of marks below a node's log entries: `▲` at the commit index, `m` at the match index, `›` at the next index. */
function markRow(
  node: ObservedNode,
  leader: ObservedNode | null,
  commit: number | undefined,
  { plan, columns }: Matrix,
  glyphs: TerminalGlyphs,
): TerminalRow {
  if (node.status === null) return [];
  const progress = node.id === leader?.id ? undefined : leader?.status?.peers.find(({ id }) => id === node.id);
  const marks = new Map<number, string>();
  const add = (index: number | undefined, glyph: string): void => {
    if (index !== undefined && index > 0) marks.set(index, (marks.get(index) ?? '') + glyph);
  };
  add(commit, glyphs.commit);
  add(progress?.matchIndex, glyphs.match);
  add(progress?.nextIndex, glyphs.next);
  // The next index may lie after the last entry.
  const after = (columns.at(-1)?.last ?? 0) + 1;
  const cells = [...columns, { first: after, last: after, width: plan.cell }].map(({ first, last, width }) => {
    const mark = first === last ? (marks.get(first) ?? '') : '';
    return padEndToWidth(mark.length < width ? ` ${mark}` : mark, width);
  });
  return [createTextSpan(' '.repeat(plan.label)), createTextSpan(cells.join('').trimEnd(), 'dim')];
}

export function renderLogMatrixLegend(glyphs: TerminalGlyphs, marks: boolean): TerminalRow {
  const pieces: TerminalRow = [
    createTextSpan('[t]', 'plain', true),
    createTextSpan(' committed  ', 'dim'),
    createTextSpan('(t)'),
    createTextSpan(' in log only  ', 'dim'),
    createTextSpan('!t!', 'bad'),
    createTextSpan(' will be deleted  ', 'dim'),
    createTextSpan(glyphs.absent),
    createTextSpan(' absent', 'dim'),
  ];
  if (!marks) return pieces;
  return [
    ...pieces,
    createTextSpan(`  ${glyphs.commit}`),
    createTextSpan(' commit ', 'dim'),
    createTextSpan(glyphs.match),
    createTextSpan(' match ', 'dim'),
    createTextSpan(glyphs.next),
    createTextSpan(' next', 'dim'),
  ];
}
