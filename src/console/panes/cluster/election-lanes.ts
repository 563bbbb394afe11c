/**
 * Draws the rows of a played election. A lane hangs from each node's card, and shows the role that
 * the card had at the step of that row. So it ends when the node is killed.
 */

import type { NodeId } from '../../../base/brand.ts';
import { truncateTextToWidth } from '../../../base/text/cell-width.ts';
import type { ClusterStatus } from '../../../cluster/driver.ts';
import { type Row, type Style, span } from '../../drawing/rows.ts';
import type { Glyphs } from '../../drawing/theme.ts';
import { groupNodes } from '../../state/node-groups.ts';
import { firstFitting, shapesOf } from '../../widgets/box.ts';
import { type NodeState, nodeState } from '../../widgets/node-state.ts';
import type { Figure } from './election-figures.ts';

interface Wall {
  readonly x: number;
  /** The nodes on its two sides. */
  readonly between: readonly [NodeId, NodeId];
}

export interface LaneLayout {
  readonly width: number;
  readonly glyphs: Glyphs;
  /** The column of each node's lane. */
  readonly lanes: ReadonlyMap<NodeId, number>;
  readonly walls: readonly Wall[];
}

interface Cell {
  readonly char: string;
  readonly style: Style;
}

/** The cursor and a space come before the first lane. */
const MARGIN = 2;

/**
 * Reads the columns from a row of the cards or names, as a click does. Each lane is `indent` cells
 * from the left edge of its node.
 */
export function layOutLanes(head: Row, indent: number, width: number, glyphs: Glyphs): LaneLayout {
  const lanes = new Map<NodeId, number>();
  const wallColumns: number[] = [];
  let x = 0;
  for (const { cells, target, text } of head) {
    if (target?.type === 'node') {
      lanes.set(target.node, lanes.get(target.node) ?? x + indent);
    } else if (text.includes(shapesOf(glyphs).wall)) {
      wallColumns.push(x + Math.floor((cells - 1) / 2));
    }
    x += cells;
  }

  const walls = wallColumns.flatMap((column): readonly Wall[] => {
    const left = [...lanes].findLast(([, lane]) => lane < column);
    const right = [...lanes].find(([, lane]) => lane > column);
    return left && right ? [{ x: column, between: [left[0], right[0]] }] : [];
  });
  return { width, glyphs, lanes, walls };
}

/** Without figures, the row has only the lanes and the walls. */
export function drawLaneRow(
  layout: LaneLayout,
  status: ClusterStatus,
  figures: readonly Figure[] = [],
  isCurrent = false,
): Row {
  const { glyphs, lanes } = layout;
  const cells = Array<Cell>(layout.width).fill({ char: ' ', style: 'plain' });
  const walls = listStandingWalls(layout, status);
  for (const x of walls) write(cells, x, shapesOf(glyphs).wall, 'bad');

  for (const node of status.nodes) {
    const x = lanes.get(node.id);
    if (x === undefined) continue;
    const role = nodeState(node, status);
    if (figures.some((figure) => figure.node === node.id)) {
      write(cells, x, glyphs[role.glyph], role.style);
    } else {
      write(cells, x, lineOf(role, glyphs), role.style === 'plain' ? 'dim' : role.style);
    }
  }

  const [first = MARGIN] = lanes.values();
  if (isCurrent) write(cells, first - MARGIN, glyphs.cursor, 'key');

  for (const figure of figures) {
    if (figure.node === null) writeOverLanes(cells, first - 1, figure, glyphs);
    const x = figure.node === null ? undefined : lanes.get(figure.node);
    if (x === undefined) continue;

    const hasArrows = drawArrows(cells, x, figure, layout, walls);
    const isWritten =
      writeOnArrow(cells, x, figure, glyphs.horizontal) || writeBeside(cells, x, figure);
    if (!isWritten && !hasArrows && figures.length === 1) writeOverLanes(cells, x, figure, glyphs);
  }

  return joinCells(cells);
}

/** The cards show the walls of the current step, and an earlier step may not have had them. */
function listStandingWalls({ walls }: LaneLayout, status: ClusterStatus): readonly number[] {
  const groupOf = (node: NodeId): number =>
    groupNodes(status).findIndex(({ nodes }) => nodes.some(({ id }) => id === node));
  return walls.flatMap(({ x, between: [left, right] }) =>
    groupOf(left) === groupOf(right) ? [] : x,
  );
}

function lineOf({ glyph }: NodeState, glyphs: Glyphs): string {
  const { heavy, paused } = shapesOf(glyphs);
  if (glyph === 'down') return ' ';
  if (glyph === 'paused') return paused;
  return glyph === 'leader' ? heavy.slice(-1) : glyphs.vertical;
}

/** Returns whether the figure has an arrow. A lost message ends at the first wall on its way. */
function drawArrows(
  cells: Cell[],
  from: number,
  { deliveries, style }: Figure,
  { lanes, glyphs }: LaneLayout,
  walls: readonly number[],
): boolean {
  const distanceTo = (x: number): number => Math.abs(x - from);
  const arrows = deliveries.flatMap(({ to, isLost }) => {
    const lane = lanes.get(to) ?? from;
    const onTheWay = isLost ? walls.filter((x) => (x - from) * (lane - x) > 0) : [];
    const [end = lane] = onTheWay.sort((a, b) => distanceTo(a) - distanceTo(b));
    return end === from ? [] : [{ end, isLost }];
  });

  // The longest arrow comes first, so that the heads of the others stay visible.
  for (const { end, isLost } of arrows.sort((a, b) => distanceTo(b.end) - distanceTo(a.end))) {
    const head = end > from ? '>' : '<';
    write(cells, Math.min(from, end) + 1, glyphs.horizontal.repeat(distanceTo(end) - 1), style);
    write(cells, end - Math.sign(end - from), isLost ? glyphs.down : head, isLost ? 'bad' : style);
  }
  return arrows.length > 0;
}

/** Writes the longest caption that fits before the first arrowhead. Returns whether any does. */
function writeOnArrow(
  cells: Cell[],
  x: number,
  { captions, style }: Figure,
  line: string,
): boolean {
  const right = measureRoom(cells, x, 1, line);
  const left = measureRoom(cells, x, -1, line);
  const caption = firstFitting(captions, Math.max(right, left));
  if (caption === '') return false;

  const text = firstFitting([` ${caption} `, caption], Math.max(right, left));
  write(cells, text.length <= right ? x + 1 : x - text.length, text, style);
  return true;
}

/** Writes a caption between two lanes, on the right of `x` if one fits. Returns whether any does. */
function writeBeside(cells: Cell[], x: number, { captions, style }: Figure): boolean {
  const padded = captions.map((caption) => ` ${caption} `);
  const right = firstFitting(padded, measureRoom(cells, x, 1, ' '));
  const text = right || firstFitting(padded, measureRoom(cells, x, -1, ' '));
  write(cells, right === '' ? x - text.length : x + 1, text, style);
  return text !== '';
}

/** Counts the cells beside `x` that show `char`. */
function measureRoom(cells: readonly Cell[], x: number, direction: 1 | -1, char: string): number {
  let end = x + direction;
  while (end >= MARGIN && cells[end]?.char === char) end += direction;
  return Math.abs(end - x) - 1;
}

/** Writes the shortest caption on the side of `x` where it fits, or else where more of it does. */
function writeOverLanes(
  cells: Cell[],
  x: number,
  { captions, style }: Figure,
  { ellipsis }: Glyphs,
): void {
  const caption = ` ${captions.at(-1) ?? ''}`;
  const cutTo = (room: number): string =>
    `${truncateTextToWidth(caption, room, ellipsis)} `.slice(0, Math.max(0, room));

  const roomOnRight = cells.length - x - 1;
  if (caption.length < roomOnRight || roomOnRight >= x - MARGIN) {
    write(cells, x + 1, cutTo(roomOnRight), style);
  } else {
    const text = cutTo(x - MARGIN);
    write(cells, x - text.length, text, style);
  }
}

function write(cells: Cell[], x: number, text: string, style: Style): void {
  for (const [i, char] of [...text].entries()) {
    if (x + i < cells.length) cells[x + i] = { char, style };
  }
}

function joinCells(cells: readonly Cell[]): Row {
  const runs: { text: string; readonly style: Style }[] = [];
  for (const { char, style } of cells) {
    const last = runs.at(-1);
    if (last?.style === style) last.text += char;
    else runs.push({ text: char, style });
  }
  return runs.map(({ text, style }) => span(text, style));
}
