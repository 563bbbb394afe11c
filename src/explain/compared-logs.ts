/**
 * A voter compares the candidate's log with its own. Statuses are taken at different times, so
 * under traffic the log that was the newer one can seem to be the older one. This file adds the
 * entries that the answer proves to be there.
 */
import { asLogIndex, type NodeId } from '../base/brand.ts';
import type { ClusterEvent, ObservedNode } from '../cluster/driver.ts';
import type { MemberStatus } from '../protocol/status/status.ts';

/** Says whether a node's status is older than an event. */
export type IsNew = (event: ClusterEvent, status: MemberStatus) => boolean;

/** The log of `ahead` has at least `lead` entries more than that of `behind`. */
interface Comparison {
  readonly ahead: NodeId;
  readonly behind: NodeId;
  readonly lead: 0 | 1;
}

export function applyLogComparison(
  nodes: readonly ObservedNode[],
  event: ClusterEvent,
  isNew: IsNew,
): readonly ObservedNode[] {
  const comparison = findComparison(event);
  if (comparison === null) return nodes;

  const ahead = nodes.find(({ id }) => id === comparison.ahead)?.status;
  const behind = nodes.find(({ id }) => id === comparison.behind)?.status;
  if (ahead == null || behind == null) return nodes;
  if (!isNew(event, ahead) || !isNew(event, behind)) return nodes;

  // Only within one term does the length decide, and are the terms of the missing entries known.
  const missing = behind.lastIndex + comparison.lead - ahead.lastIndex;
  if (ahead.lastTerm !== behind.lastTerm || missing <= 0) return nodes;

  const status = withMoreEntries(ahead, missing);
  return nodes.map((node) => (node.id === comparison.ahead ? { ...node, status } : node));
}

/** A granted pre-vote proves nothing here, since the voter may have heard its leader again since. */
function findComparison({ node: candidate, raft }: ClusterEvent): Comparison | null {
  if (candidate === null || raft?.type !== 'vote-received') return null;
  if (raft.refusal === 'log-behind') return { ahead: raft.from, behind: candidate, lead: 1 };
  return raft.granted && !raft.preVote ? { ahead: candidate, behind: raft.from, lead: 0 } : null;
}

function withMoreEntries(own: MemberStatus, count: number): MemberStatus {
  const terms = [...own.tail.terms, ...Array.from({ length: count }, () => own.lastTerm)];
  return { ...own, lastIndex: asLogIndex(own.lastIndex + count), tail: { ...own.tail, terms } };
}
