/** One row of a sequence diagram, with a lane for each node. It has one span for each cell. */

import { dim, type Span, type Style, span } from '../drawing/rows.ts';
import type { Glyphs } from '../drawing/theme.ts';

export interface Lanes {
  /** The node of each lane. */
  readonly ids: readonly string[];
  /** Cells from one lane to the next. */
  readonly pitch: number;
  readonly glyphs: Glyphs;
}

export interface Arrow {
  readonly from: string;
  readonly to: string;
  readonly style: Style;
  readonly fate: 'received' | 'dropped' | 'in flight';
}

export const drawEmptyLanes = (
  { ids, pitch, glyphs }: Lanes,
  line: string = glyphs.vertical,
): Span[] =>
  Array.from({ length: pitch * ids.length }, (_, x) => dim(x % pitch === 0 ? line : ' '));

export function drawMark(cells: Span[], node: string, mark: Span, { ids, pitch }: Lanes): void {
  if (ids.includes(node)) cells[ids.indexOf(node) * pitch] = mark;
}

export const hasArrow = ({ from, to }: Pick<Arrow, 'from' | 'to'>, { ids }: Lanes): boolean =>
  from !== to && ids.includes(from) && ids.includes(to);

export function drawArrow(cells: Span[], arrow: Arrow, lanes: Lanes): void {
  if (!hasArrow(arrow, lanes)) return;
  const { ids, pitch, glyphs } = lanes;
  const { style, fate } = arrow;
  const from = ids.indexOf(arrow.from) * pitch;
  const to = ids.indexOf(arrow.to) * pitch;
  const direction = Math.sign(to - from);
  cells.fill(
    span(fate === 'in flight' ? glyphs.absent : glyphs.horizontal, style),
    Math.min(from, to) + 1,
    Math.max(from, to),
  );

  cells[from] = span(glyphs.linkOk, style);
  cells[to - direction] =
    fate === 'dropped' ? span(glyphs.down, 'bad') : span(direction > 0 ? '>' : '<', style);
}
