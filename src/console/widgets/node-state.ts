import { majority } from '../../base/majority.ts';
import type { ActiveFault, ClusterStatus, ObservedNode } from '../../cluster/driver.ts';
import { cutCommandOf } from '../../cluster/faults/fault-label.ts';
import { verbOf } from '../../explain/recent-faults.ts';
import { hasWithdrawn, whyNotServing } from '../../protocol/status/status.ts';
import type { Style } from '../drawing/rows.ts';
import type { Glyphs } from '../drawing/theme.ts';
import { shapesOf } from './box.ts';

export interface NodeState {
  readonly word: string;
  readonly glyph: 'leader' | 'follower' | 'candidate' | 'learner' | 'down' | 'paused' | 'unknown';
  readonly style: Style;
}

const state = (word: string, glyph: NodeState['glyph'], style: Style): NodeState => ({
  word,
  glyph,
  style,
});

export function nodeState(
  node: ObservedNode,
  { leader }: Pick<ClusterStatus, 'leader'> = { leader: node.id },
): NodeState {
  const { silence, status, unknown } = node;
  if (unknown !== undefined) return state('unknown', 'unknown', 'warn');
  if (node.state === 'down') return state('down', 'down', 'bad');

  // If the processes are not visible, a silent node may be paused or unreachable.
  if (silence !== undefined) return state('no answer', 'paused', 'warn');
  if (node.state === 'paused') return state('paused', 'paused', 'warn');
  if (status === null) return state('starting', 'unknown', 'dim');

  const reason = whyNotServing(status);
  if (reason !== null) {
    return hasWithdrawn(status) ? state(reason, 'down', 'bad') : state(reason, 'follower', 'warn');
  }
  if (status.role === 'leader') {
    return node.id === leader
      ? state('leader', 'leader', 'leader')
      : state('old leader', 'leader', 'warn');
  }
  if (status.role === 'follower' || status.role === 'learner') {
    return state(status.role, status.role, 'plain');
  }

  return state(status.role === 'candidate' ? 'candidate' : 'pre-vote', 'candidate', 'warn');
}

/** `●●○` */
export function formatTally(count: number, of: number, glyphs: Glyphs): string {
  const { yes, no } = shapesOf(glyphs);
  return `${yes.repeat(Math.min(count, of))}${no.repeat(Math.max(0, of - count))}`;
}

/** The votes that a candidate has, and those that it needs; null for other nodes. */
export function countVotes({
  id,
  state,
  status,
}: ObservedNode): readonly [has: number, needs: number] | null {
  if (
    state !== 'up' ||
    status === null ||
    !status.role.endsWith('candidate') ||
    status.votes === null
  ) {
    return null;
  }

  return [
    new Set([...status.votes.granted, id]).size,
    majority(status.configuration.voters.length),
  ];
}

/** One word for a fault. It is more exact than the kind, which is `link` for a cut. */
export function faultWord(fault: ActiveFault): string {
  if (fault.kind === 'client-link') return 'client';
  return verbOf(fault) ?? (cutCommandOf(fault.action) === null ? fault.kind : 'cut');
}

/** Five is a prime, so the colours also differ if the terms advance by two, three or four. */
const TERM_STYLES = ['term0', 'term1', 'term2', 'term3', 'term4'] as const;

/** The colours repeat, so the number of a term is always shown as well. 0 is an unknown term. */
export const termStyle = (term: number): Style =>
  term === 0 ? 'dim' : (TERM_STYLES[term % TERM_STYLES.length] ?? 'dim');
