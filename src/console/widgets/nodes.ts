/** How a node is named and marked. */

import { shortenName } from '../../base/text/short-names.ts';
import type { ObservedNode } from '../../cluster/driver.ts';
import { type Row, type Style, span } from '../drawing/rows.ts';
import type { Glyphs } from '../drawing/theme.ts';
import type { State } from '../state/state.ts';
import { nodeState } from './node-state.ts';

export const roleName = (node: ObservedNode): string => nodeState(node).word;
export const roleStyle = (node: ObservedNode): Style => nodeState(node).style;
export const roleGlyph = (node: ObservedNode, glyphs: Glyphs): string =>
  glyphs[nodeState(node).glyph];

/** A node's name for a table, shortened so that the nodes stay distinct. */
export function nodeLabel(
  { size, status }: Pick<State, 'size' | 'status'>,
  id: string,
  glyphs: Glyphs,
  maxCells = Math.max(14, Math.floor(size.columns / 8)),
): string {
  return shortenName(
    id,
    status.nodes.map((node) => node.id),
    maxCells,
    glyphs.ellipsis,
  );
}

/**
 * Draws two cells at the start of a node's row: the first marks the cursor, the second a node that
 * the user has marked.
 */
export function cursorAndMark(here: boolean, marked: boolean, glyphs: Glyphs): Row {
  return [span(here ? glyphs.cursor : ' ', 'key'), span(marked ? glyphs.mark : ' ', 'key')];
}
