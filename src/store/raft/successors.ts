import type { NodeId } from '../../base/brand.ts';

/** Whether a peer is known to have applied nearly all committed entries. */
export type HasCaughtUp = (peer: NodeId) => boolean;

/**
 * Orders the voters to which a leader could hand over, the best first. A long log is not enough: a
 * restarted node has every entry long before it has applied them, and answers no call until then.
 */
export function rankSuccessors<Voter extends { readonly id: NodeId; readonly matchIndex: number }>(
  voters: readonly Voter[],
  hasCaughtUp: HasCaughtUp,
): readonly Voter[] {
  return voters.toSorted(
    (a, b) => Number(hasCaughtUp(b.id)) - Number(hasCaughtUp(a.id)) || b.matchIndex - a.matchIndex,
  );
}
