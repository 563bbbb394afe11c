/** Draws the logs of the nodes beside their names. */

import { clamp } from '../../base/numbers.ts';
import { padEndToWidth } from '../../base/text/cell-width.ts';
import { clickable, plainText, type Row, span } from '../drawing/rows.ts';
import type { Glyphs } from '../drawing/theme.ts';
import { visibleNodes } from '../state/filter.ts';
import { logsOf } from '../state/logs.ts';
import { normalLagOf } from '../state/rate.ts';
import type { State } from '../state/state.ts';
import { blanks } from './box.ts';
import { drawLogBlocks } from './log-blocks.ts';
import { groupNodes } from './node-groups.ts';
import { nodeState } from './node-state.ts';
import { cursorAndMark, nodeLabel } from './nodes.ts';

/** If space is short, the ruler is hidden first. Then nodes with identical logs share a row. `cursor` is a log index. */
export function drawLogs(
  state: State,
  width: number,
  height: number,
  glyphs: Glyphs,
  cursor: number | null = null,
  isFollowing = true,
): readonly Row[] {
  const visible = visibleNodes(state);
  // Without a cursor the rows are in the order of the cards, so that the sides of a partition stay together.
  const nodes =
    cursor === null ? groupNodes(state.status).flatMap((group) => group.nodes.filter((node) => visible.includes(node))) : visible;
  const isShared = nodes.length > height - Number(cursor !== null);
  const names = nodes.map(({ id }) => nodeLabel(state, id, glyphs, 12));
  const nameCells = Math.max(0, ...names.map(({ length }) => length)) + (isShared ? 4 : 1);
  const indent = nameCells + (cursor === null ? 1 : 4);
  const normalLag = normalLagOf(state);
  // Under load the newest entry has no block of its own.
  const marked = normalLag > 0 && isFollowing ? null : cursor;
  const scene = { logs: logsOf(state), glyphs, width: width - indent, cursor: marked, normalLag };
  const { ruler, rows } = drawLogBlocks(scene, nodes);
  const keyOf = (row: Row): string => `${plainText(row)} ${row.map(({ style }) => style)}`;
  const groups = Map.groupBy(nodes.entries(), ([i]) => (isShared ? keyOf(rows[i] ?? []) : i));
  const lines = [...groups.values()].flatMap((group) => {
    const [i, node] = group.find(([, { id }]) => id === state.nodeCursor) ?? group[0] ?? [];
    if (i === undefined || node === undefined) return [];
    const { glyph, style } = nodeState(node, state.status);
    const marks = cursorAndMark(node.id === state.nodeCursor, state.marked.includes(node.id), glyphs);
    const shared = group.length === state.status.nodes.length ? 'all' : `${names[i]} +${group.length - 1}`;
    const name = padEndToWidth(` ${group.length > 1 ? shared : names[i]}`, nameCells + 1);
    const label = [
      ...(cursor === null ? [] : [...marks, span(glyphs[glyph], style)]),
      span(name, node.state === 'up' ? 'bold' : 'dim'),
    ];
    return [{ id: node.id, row: clickable([...label, ...(rows[i] ?? [])], { type: 'node', node: node.id }) }];
  });
  const hasRuler = cursor !== null || lines.length < height;
  const room = height - Number(hasRuler);
  const top = clamp(lines.findIndex(({ id }) => id === state.nodeCursor) - 1, 0, lines.length - room);
  return [...(hasRuler ? [[blanks(indent), ...ruler]] : []), ...lines.slice(top, top + room).map(({ row }) => row)];
}
