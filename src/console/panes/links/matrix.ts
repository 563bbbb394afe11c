/** The matrix of links, from each node (row) to each other node (column). */

import type { NodeId } from '../../../base/brand.ts';
import { clamp } from '../../../base/numbers.ts';
import { padEndToWidth, padStartToWidth } from '../../../base/text/cell-width.ts';
import { formatCompactTime } from '../../../base/text/measured-time.ts';
import {
  clickable,
  dim,
  highlight,
  type Row,
  type Span,
  type Style,
  span,
} from '../../drawing/rows.ts';
import type { Glyphs } from '../../drawing/theme.ts';
import { visibleNodes } from '../../state/filter.ts';
import { type LinkSummary, linksOf } from '../../state/link-state.ts';
import type { State } from '../../state/state.ts';
import { cursorAndMark, nodeLabel, roleGlyph, roleStyle } from '../../widgets/nodes.ts';

const CELL_WIDTH = 7;

export function linkMatrix(
  state: State,
  width: number,
  glyphs: Glyphs,
  column: NodeId | null,
): readonly Row[] {
  const { nodes } = state.status;
  const links = linksOf(state);
  const room = Math.max(4, Math.floor((width - 6 - nodes.length) / (nodes.length + 1)));
  const ids = Math.min(8, room, Math.max(2, ...nodes.map(({ id }) => id.length)));
  const cellWidth = clamp(
    Math.floor((width - ids - 6) / Math.max(1, nodes.length)),
    ids + 1,
    CELL_WIDTH,
  );

  const label = (id: string): string => nodeLabel(state, id, glyphs, ids);
  const header: Row = [
    dim(padEndToWidth('  FROM', ids + 6)),
    ...nodes.map(({ id }) => {
      const text = cellWidth > ids + 3 ? `to ${label(id)}` : label(id);
      return span(padStartToWidth(text, cellWidth), id === column ? 'key' : 'dim');
    }),
  ];

  const rows = visibleNodes(state).map((from) => {
    const line: Row = [
      ...cursorAndMark(from.id === state.nodeCursor, false, glyphs),
      span(`${roleGlyph(from, glyphs)} `, roleStyle(from)),
      span(padEndToWidth(label(from.id), ids + 2), from.state === 'up' ? 'bold' : 'dim'),
      ...nodes.flatMap((to) => {
        const here = from.id === state.nodeCursor && to.id === column;
        const cell = linkCell(links.get(`${from.id}>${to.id}`), cellWidth, glyphs, here);
        return clickable(cell, { type: 'node', node: from.id, to: to.id });
      }),
    ];

    const shown = from.id === state.nodeCursor ? highlight(line, width, glyphs.ellipsis) : line;
    return clickable(shown, { type: 'node', node: from.id });
  });

  return [header, ...rows];
}

function linkCell(
  link: LinkSummary | undefined,
  width: number,
  glyphs: Glyphs,
  here: boolean,
): readonly Span[] {
  const [text, style] = linkText(link, glyphs, width - 1);
  const shown = span(text, style);
  return [
    span(' '.repeat(Math.max(1, width - text.length))),
    here ? { ...shown, inverse: true } : shown,
  ];
}

function linkText(
  link: LinkSummary | undefined,
  glyphs: Glyphs,
  width: number,
): readonly [string, Style] {
  const rtt = link?.rttMs == null ? '' : formatCompactTime(link.rttMs);
  const timed = (glyph: string): string =>
    rtt === '' || rtt.length + 1 > width ? glyph : `${rtt}${glyph}`;
  switch (link?.state) {
    case 'self':
      return [glyphs.self, 'dim'];
    case 'ok':
      return [rtt !== '' && rtt.length <= width ? rtt : glyphs.linkOk, 'good'];
    case 'impaired':
      return [timed(glyphs.linkSlow), 'warn'];
    case 'cut':
      return [width >= 4 ? `cut${glyphs.linkCut}` : glyphs.linkCut, 'bad'];
    case 'down':
      return [glyphs.linkDown, 'dim'];
    case 'lost':
      return [width >= 5 ? `lost${glyphs.linkLost}` : glyphs.linkLost, 'warn'];
    default:
      return [glyphs.absent, 'dim'];
  }
}
