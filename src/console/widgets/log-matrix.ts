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
import { clickable, dim, highlight, type Row, rowWidth, type Span, span } from '../drawing/rows.ts';
import type { Glyphs } from '../drawing/theme.ts';
import { visibleNodes } from '../state/filter.ts';
import { logsOf } from '../state/logs.ts';
import type { State } from '../state/state.ts';
import { findAgreedIndex, type LogColumn, planLogColumns } from './matrix-columns.ts';
import { cursorAndMark, roleGlyph, roleStyle, termStyle } from './nodes.ts';

/** Column widths of the log matrix: a node label, `count` cells for one log entry each, and a remark at the right. */
interface MatrixLayout {
  readonly label: number;
  readonly cell: number;
  readonly count: number;
  readonly remark: number;
}

export function matrixLayout({ status: cluster }: Pick<State, 'status'>, width: number): MatrixLayout {
  const ids = Math.max(2, ...cluster.nodes.map(({ id }) => id.length));
  const label = 5 + Math.min(ids, 12);
  const cell = String(Math.max(1, ...cluster.nodes.map(({ status }) => status?.term ?? 1))).length + 2;
  const remark = width >= 100 ? 34 : width >= 76 ? 26 : 0;
  const count = Math.max(1, Math.floor((width - label - remark) / cell));
  return { label, cell, count, remark };
}

export interface LogMatrixOptions {
  readonly width: number;
  /** Index of the log entry under the cursor; null for a log matrix without a cursor. */
  readonly index: number | null;
  /** Adds a second row for each node that marks its commit index, match index and next index. */
  readonly marks: boolean;
}

interface Matrix extends LogMatrixOptions {
  readonly plan: MatrixLayout;
  readonly columns: readonly LogColumn[];
}

/** Draws the log matrix: a row of index labels, then one row for each node. */
export function renderLogMatrix(state: State, options: LogMatrixOptions, glyphs: Glyphs): readonly Row[] {
  const leader = findLeaderNode(state.status);
  const plan = matrixLayout(state, options.width);
  const matrix = { ...options, plan, columns: planLogColumns(logsOf(state), plan, options.index) };
  const rows = visibleNodes(state).flatMap((node) => {
    const line = clickable(nodeRow(state, node, matrix, glyphs), { type: 'node', node: node.id });
    const shown = node.id === state.nodeCursor && options.index !== null ? highlight(line, options.width, glyphs.ellipsis) : line;
    const commit = clampLogPositionsToLeader(node, state.status)?.commitIndex;
    return options.marks ? [shown, markRow(node, leader, commit, matrix, glyphs)] : [shown];
  });
  return [ruler(state, matrix, glyphs), ...rows];
}

/** Labels the cursor, the first entry after each fold, the folds, and every fifth entry, in this order as far as they fit. */
function ruler(state: State, { plan, columns, index, width }: Matrix, glyphs: Glyphs): Row {
  const indent = span(' '.repeat(plan.label));
  if (columns.length === 0) return [indent, dim(`${glyphs.dot} the logs are empty`)];
  const agreed = findAgreedIndex(logsOf(state));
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
      const gap = span(' '.repeat(Math.max(0, x - end)));
      end = x + text.length;
      return [gap, span(text, rank === 0 ? 'key' : 'dim')];
    });
  return [indent, ...labels];
}

function nodeRow(state: State, node: ObservedNode, { plan, columns, index }: Matrix, glyphs: Glyphs): Row {
  const label: Row = [
    ...cursorAndMark(index !== null && node.id === state.nodeCursor, index !== null && state.marked.includes(node.id), glyphs),
    span(roleGlyph(node, glyphs), roleStyle(node)),
    span(' '),
    span(
      padEndToWidth(truncateTextToWidth(node.id, plan.label - 5, glyphs.ellipsis), plan.label - 4),
      node.state === 'up' ? 'bold' : 'dim',
    ),
  ];
  const logs = logsOf(state);
  const cells = columns.map((column): Span => {
    const span = drawColumn(node, column, logs, plan.cell, glyphs);
    return index === null ? span : { ...span, inverse: column.first === index, target: { type: 'row', index: column.last } };
  });
  const rest = span(' '.repeat(Math.max(0, plan.count * plan.cell - rowWidth(cells))));
  return plan.remark === 0 ? [...label, ...cells] : [...label, ...cells, rest, ...remarkOf(node, logs, plan.remark, glyphs)];
}

const BRACKETS: Partial<Record<LogMatrixCellState, string>> = { committed: '[]', logged: '()', doomed: '!!' };

/** Draws an entry as `[7]`, and a fold as its first and last entry with a bar between them: `[5━━━7]`. */
function drawColumn(
  node: ObservedNode,
  { first, last, width }: LogColumn,
  logs: ClusterStatusWithLogEntries,
  cell: number,
  glyphs: Glyphs,
): Span {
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
    return span(padEndToWidth(` ${signOf(start)} `.padEnd(cell).repeat(Math.floor(width / cell)), width), 'dim');
  const style =
    start.state === 'doomed' || end.state === 'doomed'
      ? 'bad'
      : end.term + start.term === 0
        ? 'dim'
        : termStyle(end.term || start.term);
  if (first === last)
    return span(`${opening}${padStartToWidth(String(start.term), width - 2)}${closing}`, style, start.state === 'committed');
  // The first fold has no first term: it is known only at times.
  const left = opening === undefined ? signOf(start) : `${opening}${first === 1 ? '' : start.term || ''}`;
  const right = closing === undefined ? signOf(end) : `${end.term || ''}${closing}`;
  return span(`${left}${glyphs.fold.repeat(width - left.length - right.length)}${right}`, style);
}

/**
 * Draws the remark beside a node's row of the log matrix: the replication progress that the leader reports for the node, or a
 * problem with its log.
 */
function remarkOf(node: ObservedNode, { status, loaded }: ClusterStatusWithLogEntries, width: number, glyphs: Glyphs): Row {
  const gone = findLogDivergence(node, status, loaded);
  const cut = (text: string): string => truncateTextToWidth(`  ${text}`, width, glyphs.ellipsis);
  if (gone === null) return [span(cut(remarkText(node, status, width - 2, glyphs)), 'dim')];
  const whole = `${gone.count} of ${joinWithConjunction(gone.terms.map((term) => `T${term}`))} to be deleted`;
  return [span(cut(whole.length <= width - 2 ? whole : `${gone.count} to be deleted`), 'bad')];
}

function remarkText(node: ObservedNode, status: ClusterStatus, width: number, glyphs: Glyphs): string {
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
  glyphs: Glyphs,
): Row {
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
  return [span(' '.repeat(plan.label)), dim(cells.join('').trimEnd())];
}

export function renderLogLegend(glyphs: Glyphs, marks: boolean): Row {
  const pieces: Row = [
    span('[t]', 'plain', true),
    dim(' committed  '),
    span('(t)'),
    dim(' in log only  '),
    span('!t!', 'bad'),
    dim(' will be deleted  '),
    span(glyphs.absent),
    dim(' absent'),
  ];
  if (!marks) return pieces;
  return [
    ...pieces,
    span(`  ${glyphs.commit}`),
    dim(' commit '),
    span(glyphs.match),
    dim(' match '),
    span(glyphs.next),
    dim(' next'),
  ];
}
