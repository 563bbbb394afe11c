import type { NodeId } from '../base/brand.ts';
import type { ClusterStatus, ObservedNode } from './driver.ts';

/**
 * Returns the nodes that can vote, according to the leader's configuration; without a leader, all
 * but the learners.
 */
export function listVoters({ leader, nodes }: ClusterStatus): readonly NodeId[] {
  const ids = nodes.map(({ id }) => id);
  const voters = nodes.find(({ id }) => id === leader)?.status?.configuration.voters;
  if (voters !== undefined) return ids.filter((id) => voters.includes(id));
  const statuses = nodes.flatMap(({ status }) => status ?? []);
  const [newest] = statuses.sort((a, b) => b.lastTerm - a.lastTerm || b.lastIndex - a.lastIndex);
  const isLearner = ({ id, status }: ObservedNode): boolean =>
    status === null
      ? newest?.configuration.learners.includes(id) === true
      : status.role === 'learner';
  return nodes.filter((node) => !isLearner(node)).map(({ id }) => id);
}
