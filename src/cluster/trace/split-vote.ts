import { majority } from '../../base/majority.ts';
import { formatCountWithNoun, joinWithConjunction } from '../../base/text/wording.ts';
import { tallyVotes } from '../../protocol/raft/quorum.ts';
import type { ClusterStatus } from '../driver.ts';

/**
 * Describes a split vote in the newest term: several candidates have votes, and the running nodes
 * that have not voted cannot give one of them a majority. Null if there is none.
 */
export function describeSplitVote({ nodes, term }: ClusterStatus): string | null {
  const running = nodes.flatMap(({ state, status }) =>
    state === 'up' && status !== null ? status : [],
  );

  const current = running.filter((node) => node.term === term);
  const candidates = current.filter(({ id, votedFor }) => votedFor === id);
  if (candidates.length < 2 || current.some(({ leader }) => leader !== null)) return null;

  const free = running
    .filter((node) => node.term < term || node.votedFor === null)
    .map(({ id }) => id);

  const counts: string[] = [];
  for (const { id, configuration, votes } of candidates) {
    const voters = new Set([
      ...current.filter(({ votedFor }) => votedFor === id).map((node) => node.id),
      ...(votes?.granted ?? []),
    ]);
    if (tallyVotes(configuration, new Set([...voters, ...free]), new Set()) === 'won') return null;
    counts.push(`${id} has ${formatCountWithNoun(voters.size, 'vote')}`);
  }

  const needed = majority(candidates[0]?.configuration.voters.length ?? 0);
  return `Split vote in term ${term}: ${joinWithConjunction(counts)}, but ${needed} are needed.`;
}
