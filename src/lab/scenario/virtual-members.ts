/**
 * Changes the members of a simulated cluster. Simulated machines are added and removed with them, as processes are in a
 * local cluster.
 */
import { asMillis, type NodeId } from '../../base/brand.ts';
import type { ClusterActionResult, MembershipChangeAction } from '../../ops/cluster/driver.ts';
import type { MembershipChange } from '../../store/raft/members/change.ts';
import type { MembershipChangeOutcome } from '../../store/replica/membership.ts';
import type { SimCluster } from '../sim/machine/cluster.ts';

const PATIENCE_MS = 5_000;
const LOOK_MS = 5;

/**
 * Adds, removes or moves a member of the simulated cluster. `onNews` is called when an event occurs that the change may be
 * waiting for.
 */
export async function changeSimulatedMembers(
  cluster: SimCluster,
  action: MembershipChangeAction,
  onNews: () => void,
): Promise<ClusterActionResult> {
  const change = (next: MembershipChange, isForced: boolean): Promise<void> => requestChange(cluster, next, isForced, onNews);
  const result = (text: string): ClusterActionResult => ({ text, fault: null });
  switch (action.type) {
    case 'add-member': {
      const id = action.node ?? cluster.unusedNodeId;
      const { force, staysLearner } = action;
      cluster.addNode(id).start();
      await change({ type: 'add', id, url: `ws://${id}`, staysLearner }, force);
      if (staysLearner) return result(`${id} runs; it is a learner without a vote`);
      await new Promise<void>((resolve) =>
        waitForVote(cluster, id, () => {
          onNews();
          resolve();
        }),
      );
      return result(`${id} runs; it has caught up and has a vote`);
    }
    case 'remove-member':
      await change({ type: 'remove', id: action.node }, action.force);
      cluster.removeNode(action.node);
      return result(`${action.node} is no member and has stopped`);
    case 'promote-member':
      await change({ type: 'promote', id: action.node }, action.force);
      return result(`${action.node} has a vote`);
    case 'update-member':
      throw new Error('Simulated nodes have no addresses.');
  }
}

/**
 * Requests a membership change from the leader of the simulated cluster. While another change is in progress, the request is
 * repeated.
 */
function requestChange(cluster: SimCluster, change: MembershipChange, isForced: boolean, onNews: () => void): Promise<void> {
  const giveUpAt = cluster.queue.now + PATIENCE_MS;
  return new Promise((resolve, reject) => {
    const request = (): void => {
      const leader = cluster.leader();
      if (leader === null || leader.replica === null) {
        reject(new Error('There is no leader now.'));
        return;
      }
      const done = (outcome: MembershipChangeOutcome): void => {
        if (!outcome.ok && outcome.refusal?.reason === 'change-under-way' && cluster.queue.now < giveUpAt) {
          cluster.queue.after(LOOK_MS, request);
          return;
        }
        onNews();
        if (outcome.ok) resolve();
        else reject(new Error(outcome.refusal?.detail ?? `The change of the members failed: ${outcome.error}.`));
      };
      leader.replica.members.change({ change, isForced, deadline: asMillis(leader.clock.now() + PATIENCE_MS), done });
    };
    request();
  });
}

function waitForVote(cluster: SimCluster, id: NodeId, done: () => void): void {
  const { outgoing = [], voters = [] } = cluster.leader()?.replica?.coreStatus().configuration ?? {};
  if (voters.includes(id) && outgoing.length === 0) done();
  else cluster.queue.after(LOOK_MS, () => waitForVote(cluster, id, done));
}
