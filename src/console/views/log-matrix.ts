/** Draws the log matrix: one row for each node, one cell for each log index, with the term of the entry inside. */

import { padEndToWidth, padStartToWidth, truncateTextToWidth } from '../../base/text/cell-width.ts';
import { formatCountWithNoun, joinWithConjunction } from '../../base/text/wording.ts';
import type { ClusterStatus, ObservedNode } from '../../ops/cluster/driver.ts';
import {
  clampLogPositionsToLeader,
  findLeaderNode,
  findLogDivergence,
  type LogMatrixCell,
  lacksSnapshot,
  logMatrixCellAt,
  newestVisibleLogIndex,
} from '../../ops/explain/log-cells.ts';
import type { LogMatrixLayout } from '../drawing/layout.ts';
import { createTextSpan, highlightSelectedRow, type StyledTextSpan, type TerminalRow } from '../drawing/rows.ts';
import type { TerminalGlyphs } from '../drawing/theme.ts';
import { filterConsoleNodes } from '../state/list-filter.ts';
import { type LogIndexWindow, selectLoadedRaftLogEntries } from '../state/log-window.ts';
import type { ConsoleState } from '../state/state.ts';
import { nodeRoleGlyph, nodeRoleStyle, raftTermStyle, renderRowCursorAndMark } from './parts.ts';

export interface LogMatrixOptions {
  readonly plan: LogMatrixLayout;
  readonly window: LogIndexWindow;
  readonly width: number;
  /** Index of the log entry under the cursor; null for a log matrix without a cursor. */
  readonly index: number | null;
  /** Adds a second row for each node that marks its commit index, match index and next index. */
  readonly marks: boolean;
}

/** Draws the log matrix: a row of index labels, then one row for each node. */
export function renderLogMatrix(state: ConsoleState, options: LogMatrixOptions, glyphs: TerminalGlyphs): readonly TerminalRow[] {
  const leader = findLeaderNode(state.status);
  const rows = filterConsoleNodes(state).flatMap((node) => {
    const line = nodeRow(state, node, options, glyphs);
    const shown =
      node.id === state.nodeCursor && options.index !== null ? highlightSelectedRow(line, options.width, glyphs.ellipsis) : line;
    const commit = clampLogPositionsToLeader(node, state.status)?.commitIndex;
    return options.marks ? [shown, markRow(node, leader, commit, options, glyphs)] : [shown];
  });
  return [ruler(state, options, glyphs), ...rows];
}

/** Draws the top row of the log matrix with labels: one for every fifth log index, and one for the index under the cursor. */
function ruler(state: ConsoleState, { plan, window, index }: LogMatrixOptions, glyphs: TerminalGlyphs): TerminalRow {
  const cells: StyledTextSpan[] = [createTextSpan(' '.repeat(plan.label))];
  const last = Math.min(window.first + window.count - 1, Math.max(1, newestVisibleLogIndex(state.status)));
  // The labels of the last entries move left, so that they do not extend beyond the edge.
  const startOf = (at: number): number =>
    Math.min((at - window.first) * plan.cell, Math.max(0, (last - window.first + 1) * plan.cell - String(at).length));
  let x = 0;
  for (let at = window.first; at <= last; at += 1) {
    const label = String(at);
    const start = startOf(at);
    const isDisplaced = (at - window.first) * plan.cell - start >= plan.cell;
    const wanted = at === index || ((at === window.first || at % 5 === 0) && !isDisplaced);
    const collides = index !== null && at !== index && Math.abs(start - startOf(index)) <= label.length;
    if (!wanted || collides || (x > 0 && start <= x)) continue;
    cells.push(createTextSpan(' '.repeat(start - x)), createTextSpan(label, at === index ? 'key' : 'dim'));
    x = start + label.length;
  }
  return x === 0 ? [...cells, createTextSpan(`${glyphs.dot} the logs are empty`, 'dim')] : cells;
}

function nodeRow(state: ConsoleState, node: ObservedNode, options: LogMatrixOptions, glyphs: TerminalGlyphs): TerminalRow {
  const { plan, window, index } = options;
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
  const last = newestVisibleLogIndex(state.status);
  const logs = selectLoadedRaftLogEntries(state);
  const cells: StyledTextSpan[] = [];
  let run: { readonly cell: LogMatrixCell; count: number } | null = null;
  const end = (): void => {
    if (run !== null) cells.push(drawCells(run.cell, run.count, plan.cell, glyphs));
    run = null;
  };
  for (let at = window.first; at < window.first + window.count && at <= last; at += 1) {
    const here = logMatrixCellAt(node, at, logs);
    if (at === index) {
      end();
      cells.push({ ...drawCells(here, 1, plan.cell, glyphs), inverse: true });
    } else if (run !== null && run.cell.state === here.state && run.cell.term === here.term) run.count += 1;
    else {
      end();
      run = { cell: here, count: 1 };
    }
  }
  end();
  const beyond = Math.min(window.count, window.first + window.count - 1 - last);
  if (beyond > 0) cells.push(createTextSpan(' '.repeat(beyond * plan.cell)));
  return plan.remark === 0 ? [...label, ...cells] : [...label, ...cells, ...remarkOf(node, state.status, plan.remark, glyphs)];
}

/**
 * Draws `count` neighbouring cells of the log matrix with the same content as one span, which is faster than one span for each.
 */
function drawCells({ state, term }: LogMatrixCell, count: number, width: number, glyphs: TerminalGlyphs): StyledTextSpan {
  const inner = padStartToWidth(String(term), width - 2);
  switch (state) {
    case 'committed':
      return createTextSpan(`[${inner}]`.repeat(count), raftTermStyle(term), true);
    case 'logged':
      return createTextSpan(`(${inner})`.repeat(count), raftTermStyle(term));
    case 'doomed':
      return createTextSpan(`!${inner}!`.repeat(count), 'bad');
    case 'compacted':
      return createTextSpan(padEndToWidth(' ~', width).repeat(count), 'dim');
    case 'unknown':
      return createTextSpan(padEndToWidth(' ?', width).repeat(count), 'dim');
    case 'absent':
      return createTextSpan(padEndToWidth(` ${glyphs.absent}`, width).repeat(count), 'dim');
  }
}

/**
 * Draws the remark beside a node's row of the log matrix: the replication progress that the leader reports for the node, or a
 * problem with its log.
 */
function remarkOf(node: ObservedNode, status: ClusterStatus, width: number, glyphs: TerminalGlyphs): TerminalRow {
  const text = truncateTextToWidth(`  ${remarkText(node, status, width - 2, glyphs)}`, width, glyphs.ellipsis);
  return [createTextSpan(text, findLogDivergence(node, status) === null ? 'dim' : 'bad')];
}

function remarkText(node: ObservedNode, status: ClusterStatus, width: number, glyphs: TerminalGlyphs): string {
  const leader = findLeaderNode(status);
  const gone = findLogDivergence(node, status);
  if (gone !== null) {
    const whole = `${gone.count} of ${joinWithConjunction(gone.terms.map((term) => `T${term}`))} to be deleted`;
    return whole.length <= width ? whole : `${gone.count} to be deleted`;
  }
  if (node.status === null) return 'no data yet';
  if (lacksSnapshot(node, status)) return 'needs the snapshot';
  const lag = Math.max(0, (leader?.status?.commitIndex ?? 0) - node.status.lastIndex);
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
  { plan, window }: LogMatrixOptions,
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
  const cells = Array.from({ length: window.count }, (_, i) => {
    const mark = marks.get(window.first + i) ?? '';
    return createTextSpan(padEndToWidth(mark === '' ? '' : ` ${mark}`, plan.cell).slice(0, plan.cell), 'dim');
  });
  return [createTextSpan(' '.repeat(plan.label)), ...cells];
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
