/**
 * Decides from the members' answers whether a new cluster may begin. The planner for stopped nodes,
 * store/offline/recovery/plan.ts, chooses its log (docs/decisions/0013-recovery.md).
 */
import type { NodeId } from '../../base/brand.ts';
import { formatLine, type TypedFlags } from '../../base/text/advised-line.ts';
import { formatCountWithNoun, joinWithConjunction as list } from '../../base/text/wording.ts';
import type { RecoveryState } from '../../protocol/calls/recovery-methods.ts';
import { isVoter, listMemberIds } from '../../protocol/raft/quorum.ts';
import {
  describeGroups,
  hasIntactQuorum,
  idsOf,
  isQuorumFor,
  mayHaveKeys,
  Obstacle,
  originOf,
  planRecovery,
  type RecoveryPlan,
} from '../../store/offline/recovery/plan.ts';
import type { Survey } from './member-calls.ts';

export interface LivePlan extends RecoveryPlan<RecoveryState> {
  /** The members of the new cluster. */
  readonly members: readonly RecoveryState[];
  /** The members that have not answered, each with the reason. */
  readonly silent: ReadonlyMap<NodeId, string>;
}

export function planLive({ failures, states }: Survey, clusterFlags?: TypedFlags): LivePlan {
  const deployments = [...Map.groupBy(states, ({ configuredId }) => configuredId).values()];
  if (deployments.length > 1) {
    throw new Obstacle(
      `nodes of different clusters answer (${describeGroups(deployments)}). Stop those of the abandoned one.`,
    );
  }

  const copy = states.find(({ halt }) => halt === 'second-copy');
  if (copy !== undefined) throw new Obstacle(`two processes run as ${copy.id}. Stop one of them.`);

  const backup = formatLine('argv', 'backup FILE --from NODE', [], clusterFlags);
  const onConflict = `Save both with: ${backup}\nThen restart each wrong node with its own data folder, or an empty one.`;
  const { best, intact, longer } = planRecovery(states, onConflict);
  const named = new Set(states.flatMap(({ configuration }) => listMemberIds(configuration)));
  for (const id of best?.configuration.removed ?? []) named.delete(id);

  // A leader that has removed itself may have the best log.
  const members = states.filter((state) => named.has(state.id) || state === best);
  const silent = [...named].filter((id) => !idsOf(states).includes(id));
  return {
    members,
    silent: new Map(silent.map((id) => [id, failures.get(id) ?? 'it was added in the meantime'])),
    best,
    intact: intact.filter((state) => members.includes(state)),
    longer,
  };
}

/** Whether a member has left the cluster of `best`, or runs in a later one. */
export function awaitsNewCluster({ best, members }: LivePlan): boolean {
  const origin = best === null ? 0 : originOf(best);
  return members.some(
    (state) => Math.max(state.departure?.after ?? -1, originOf(state) - 1) >= origin,
  );
}

/** Whether the cluster can serve as it is. */
export const isWorking = (plan: LivePlan): boolean =>
  hasIntactQuorum(plan) && !awaitsNewCluster(plan);

/** Throws unless the silent members can neither continue the old cluster nor begin another. */
export function assertOnlyCluster(
  plan: LivePlan,
  destroyed: readonly string[],
  leftBefore: readonly NodeId[],
): void {
  const { intact, members, silent } = plan;
  const running = destroyed.filter((id) => members.some((member) => member.id === id));
  if (running.length > 0) {
    throw new Obstacle(`--destroyed names ${list(running)}, from which an answer came.`);
  }

  const unknown = [...silent].filter(([id]) => !destroyed.includes(id));
  const witnesses = idsOf(intact).filter((id) => !leftBefore.includes(id));
  const isNewest = (state: RecoveryState): boolean =>
    members.every((other) => originOf(other) <= originOf(state));
  const isMajority =
    intact.length > 0 && intact.every((state) => isNewest(state) && isQuorumFor(state, witnesses));
  if (unknown.length === 0 || isMajority) return;

  throw new Obstacle(
    [
      `there is no answer from ${list(unknown.map(([id]) => id))}, so a cluster may still be serving behind a partition.`,
      ...unknown.map(([id, reason]) => `  ${id}: ${reason}`),
      'Start every member, with an empty data folder if its disk is lost.',
      `Only if those disks will never run again, add --destroyed ${[...silent.keys()].join(',')}`,
    ].join('\n'),
  );
}

export function chooseSurvivor({ best }: LivePlan, clusterFlags?: TypedFlags): RecoveryState {
  if (best !== null) return best;
  const restore = formatLine('argv', 'restore FILE --live', [], clusterFlags);
  throw new Obstacle(
    `no member has any data left. Add --empty to begin without keys, or restore a backup: ${restore}`,
  );
}

/** Throws an Obstacle that ends with `advice` if a member has keys. */
export function assertEmpty(members: readonly RecoveryState[], advice: string): void {
  // A member that has left applies its whole log when it is asked to leave again, and is judged
  // then.
  const holder = members.find((state) =>
    state.departure === undefined ? mayHaveKeys(state) : state.keys > 0,
  );
  if (holder === undefined) return;
  const data = holder.keys > 0 ? formatCountWithNoun(holder.keys, 'key') : 'writes in its log';
  throw new Obstacle(`the deployment is not empty, since ${holder.id} has ${data}.\n${advice}`);
}

/** Returns the member that gets the backup. */
export function chooseReceiver({ best, members }: LivePlan): RecoveryState {
  const receiver =
    members.find(({ id }) => best === null || isVoter(best.configuration, id)) ?? best;
  if (receiver === null) throw new Obstacle('no member answers.');
  return receiver;
}
