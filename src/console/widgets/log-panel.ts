/**
 * Draws the logs of the nodes beside their names. The first view, the Log view, the debugger and
 * lessons all use it.
 */

import { asLogIndex } from '../../base/brand.ts';
import { clamp } from '../../base/numbers.ts';
import { formatCountWithNoun } from '../../base/text/wording.ts';
import type { ObservedNode } from '../../cluster/driver.ts';
import type { Area } from '../drawing/layout.ts';
import { clickable, dim, fitRow, plainText, type Row, rowWidth, span } from '../drawing/rows.ts';
import type { Glyphs } from '../drawing/theme.ts';
import { visibleNodes } from '../state/filter.ts';
import { logsOf } from '../state/logs.ts';
import { groupNodes } from '../state/node-groups.ts';
import { normalLagOf } from '../state/rate.ts';
import type { State } from '../state/state.ts';
import { blanks } from './box.ts';
import { drawLogBlocks, type LogScene } from './log-blocks.ts';
import { countVotes, formatTally, nodeState } from './node-state.ts';
import { cursorAndMark, nodeLabel } from './nodes.ts';

export interface LogOptions {
  /** What stands between a node's name and its log. `role` includes the term and the vote. */
  readonly details?: 'vote' | 'role';
  /** A log index to mark. */
  readonly cursor?: number;
  readonly isFollowing?: boolean;
  /** The nodes to draw, instead of those that the filter shows. */
  readonly nodes?: readonly ObservedNode[];
}

const MAX_COLUMN_CELLS = 16;
/** Room for `+1,234 entries` after the folded log. */
const NEWER_CELLS = 14;
/** Room for `k1=#418 +2 writes`, so that the blocks keep their width as batches come and go. */
const BATCH_CELLS = 22;

/** If space is short, the ruler is hidden first. Then nodes with identical logs share a row. */
export function drawLogs(
  state: State,
  { width, height }: Area,
  glyphs: Glyphs,
  options: LogOptions = {},
): readonly Row[] {
  const needsRuler = options.cursor !== undefined;
  const { ruler, indent, rows } = layOutLogs(
    state,
    { width, height: height - Number(needsRuler) },
    glyphs,
    options,
  );
  return needsRuler || rows.length < height ? [[blanks(indent), ...ruler], ...rows] : rows;
}

/**
 * Returns at most `height` rows, among them the selected node's. The logs and their ruler begin
 * after `indent` cells.
 */
export function layOutLogs(
  state: State,
  { width, height }: Area,
  glyphs: Glyphs,
  options: LogOptions,
): { readonly ruler: Row; readonly indent: number; readonly rows: readonly Row[] } {
  const { details, cursor = null, isFollowing = true } = options;
  const nodes = listNodes(state, options);
  const isShared = nodes.length > height && details === undefined;
  const cells = nodes.map((node) => [
    drawName(state, node, glyphs, options),
    ...(details === undefined ? [] : drawDetails(state, node, details, width, glyphs)),
  ]);

  const widths = (cells[0] ?? []).map((_, x) =>
    Math.min(MAX_COLUMN_CELLS, Math.max(...cells.map((row) => rowWidth(row[x] ?? [])))),
  );

  const indent = widths.reduce((sum, each) => sum + each + 1, isShared ? 3 : 0);
  const normalLag = normalLagOf(state);

  // Under load the newest entry has no block of its own.
  const marked = normalLag > 0 && isFollowing ? null : cursor;
  const scene = {
    ...sceneOf(state, glyphs, cursor === null),
    width: width - indent,
    cursor: marked,
    normalLag,
  };

  const { ruler, rows } = drawLogBlocks(scene, nodes);
  const keyOf = (i: number, { state: process }: ObservedNode): string =>
    `${process} ${plainText(rows[i] ?? [])} ${rows[i]?.map(({ style }) => style)}`;
  const groups = Map.groupBy(nodes.entries(), ([i, node]) => (isShared ? keyOf(i, node) : i));
  const lines = [...groups.values()].flatMap((group) => {
    const [i, node] = group.find(([, { id }]) => id === state.nodeCursor) ?? group[0] ?? [];
    if (i === undefined || node === undefined) return [];
    const head = (cells[i] ?? []).flatMap((cell, x) => [
      ...fitRow(cell, widths[x] ?? 0, glyphs.ellipsis),
      blanks(1),
    ]);
    const label =
      group.length === 1 ? head : [...(cells[i]?.[0] ?? []), span(` +${group.length - 1}`, 'bold')];
    const row = [...fitRow(label, indent, glyphs.ellipsis), ...(rows[i] ?? [])];
    return [{ id: node.id, row: clickable(row, { type: 'node', node: node.id }) }];
  });

  const top = clamp(
    lines.findIndex(({ id }) => id === state.nodeCursor) - Math.min(1, height - 1),
    0,
    lines.length - height,
  );

  return { ruler, indent, rows: lines.slice(top, top + height).map(({ row }) => row) };
}

/** One row for all nodes, with the newest commands of `node`, below its ruler. */
export function drawFoldedLogs(
  state: State,
  node: ObservedNode,
  { width, height }: Area,
  glyphs: Glyphs,
): readonly Row[] {
  const label = span(` all ${state.status.nodes.length}  `, 'bold');
  const scene = sceneOf(state, glyphs, true);
  const normalLag = normalLagOf(state);
  const newest = node.status?.lastIndex ?? 0;

  // Under load the commands that were read are a moment older than the status. The row ends with
  // them, and counts the rest.
  const read = scene.logs.loaded.get(node.id)?.at(-1)?.index ?? 0;
  const end = read < newest && read >= newest - 2 * normalLag ? read : newest;
  const shown = {
    ...node,
    status: node.status && { ...node.status, lastIndex: asLogIndex(end), peers: [] },
  };

  const logs = { ...scene.logs, status: { ...state.status, nodes: [shown] } };
  const room = width - label.cells - (normalLag > 0 ? NEWER_CELLS : 0);
  const { ruler, rows } = drawLogBlocks(
    { ...scene, logs, width: room, isFolded: true, minEntryCells: normalLag > 0 ? BATCH_CELLS : 0 },
    [shown],
  );

  const newer =
    end < newest ? [dim(`+${formatCountWithNoun(newest - end, 'entry', 'entries')}`)] : [];
  return [
    [blanks(label.cells), ...ruler],
    [label, ...(rows[0] ?? []).filter(({ cells }) => cells > 0), ...newer],
  ].slice(-height);
}

function sceneOf(state: State, glyphs: Glyphs, hidesSetUp: boolean): Omit<LogScene, 'width'> {
  const logs =
    state.debug === null ? logsOf(state) : { status: state.status, loaded: state.debug.logs };
  const lesson = state.lesson?.shown.log;
  return {
    logs,
    glyphs,
    ...(lesson != null && { lesson: hidesSetUp ? lesson : { ...lesson, first: 1 } }),
  };
}

/**
 * Beside the cards, the rows are in their order, so that the sides of a partition stay together.
 */
function listNodes(state: State, options: LogOptions): readonly ObservedNode[] {
  const { cursor, details, nodes: visible = visibleNodes(state) } = options;
  if (details !== undefined) return state.status.nodes;
  if (cursor !== undefined) return visible;
  return groupNodes(state.status).flatMap(({ nodes }) =>
    nodes.filter((node) => visible.includes(node)),
  );
}

function drawName(
  state: State,
  node: ObservedNode,
  glyphs: Glyphs,
  { cursor, details }: LogOptions,
): Row {
  const name = nodeLabel(state, node.id, glyphs, 12);
  const isHere = node.id === state.nodeCursor;
  if (details !== undefined && isHere) return [span(glyphs.cursor + name, 'key')];

  const { glyph, style } = nodeState(node, state.status);
  const marks = [
    ...cursorAndMark(isHere, state.marked.includes(node.id), glyphs),
    span(glyphs[glyph], style),
  ];

  return [
    ...(cursor === undefined ? [] : marks),
    span(` ${name}`, node.state === 'up' ? 'bold' : 'dim'),
  ];
}

/** A lesson on a narrow screen gives the room of the votes to the commands. */
function drawDetails(
  { status, lesson }: State,
  node: ObservedNode,
  details: 'vote' | 'role',
  width: number,
  glyphs: Glyphs,
): readonly Row[] {
  const { word, style } = nodeState(node, status);
  const { term, votedFor } = node.status ?? {};
  const isNarrow = width < 98;
  const vote = [dim(votedFor === null ? 'no vote ' : `voted ${votedFor}`)].filter(
    () => votedFor !== undefined,
  );
  if (details === 'vote') return [vote];

  const votes = countVotes(node);
  const role =
    `${word === 'leader' ? 'LEADER' : word} ${votes === null ? '' : formatTally(...votes, glyphs)}`
      .trimEnd()
      .padEnd(13);

  const columns = [[span(role, style)], [span(`${isNarrow ? 'T' : 'term '}${term ?? '-'}`)]];
  return isNarrow && lesson !== null ? columns : [...columns, vote];
}
