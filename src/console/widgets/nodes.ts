/** How a node is named and marked. */

import { shortenName } from '../../base/text/short-names.ts';
import type { ObservedNode } from '../../ops/cluster/driver.ts';
import { type Row, type Style, span } from '../drawing/rows.ts';
import type { Glyphs } from '../drawing/theme.ts';
import type { State } from '../state/state.ts';

/** Returns the state of a node in one word: its Raft role if it is running normally. */
export function roleName({ silence, state, status, unknown }: ObservedNode): string {
  if (unknown !== undefined) return 'unknown';
  if (state === 'up' && silence !== undefined) return 'no answer';
  // For a cluster whose processes are not visible, a silent node is shown as `no answer`: it may be paused or unreachable.
  if (state !== 'up') return state === 'paused' && silence !== undefined ? 'no answer' : state;
  if (status === null) return 'starting';
  if (status.divergence?.stopped) return 'diverged';
  if (status.repairing) return 'repairing';
  return status.role === 'pre-candidate' ? 'pre-cand' : status.role;
}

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

export function roleStyle({ state, status, unknown }: ObservedNode): Style {
  if (unknown !== undefined) return 'warn';
  if (state === 'down') return 'bad';
  if (state === 'paused') return 'warn';
  if (status === null) return 'dim';
  if (status.divergence?.stopped) return 'bad';
  if (status.role === 'leader') return 'leader';
  return status.role === 'candidate' || status.role === 'pre-candidate' || status.repairing ? 'warn' : 'plain';
}

export function roleGlyph({ state, status, unknown }: ObservedNode, glyphs: Glyphs): string {
  if (unknown !== undefined) return glyphs.unknown;
  if (state === 'down') return glyphs.down;
  if (state === 'paused') return glyphs.paused;
  if (status === null) return glyphs.unknown;
  switch (status.role) {
    case 'leader':
      return glyphs.leader;
    case 'follower':
      return glyphs.follower;
    case 'learner':
      return glyphs.learner;
    default:
      return glyphs.candidate;
  }
}

/** Returns the style in which the console draws a Raft term. Six colours repeat, so the term's number is always shown as well. */
export function termStyle(term: number): Style {
  const styles = ['term0', 'term1', 'term2', 'term3', 'term4', 'term5'] as const;
  return styles[term % styles.length] ?? 'plain';
}

/** Draws two cells at the start of a node's row: the first marks the cursor, the second a node that the user has marked. */
export function cursorAndMark(here: boolean, marked: boolean, glyphs: Glyphs): Row {
  return [span(here ? glyphs.cursor : ' ', 'key'), span(marked ? glyphs.mark : ' ', 'key')];
}
