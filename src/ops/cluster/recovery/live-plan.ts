/** Decides from the members' answers whether a new cluster may begin, and from which log (docs/decisions/0013-recovery.md). */
import { asLogIndex, type NodeId } from '../../../base/brand.ts';
import { ClusterError } from '../../../base/cluster-error.ts';
import { formatCountWithNoun, joinWithConjunction as list } from '../../../base/text/wording.ts';
import { containsVoterMajority, isVoter, listMemberIds, tallyVotes } from '../../../store/raft/quorum.ts';
import { clusterIdOf, type RecoveryState } from '../../../store/wire/recovery-methods.ts';
import type { Survey } from './member-calls.ts';
import { type ComparedLog, describeConflict, hasMore } from './survivors.ts';

/** A reason not to continue. Its message can follow "Nothing was changed: ". */
export class Obstacle extends ClusterError {}

export interface LivePlan {
  /** The members of the new cluster. */
  readonly members: readonly RecoveryState[];
  /** The members that have not answered, each with the reason. */
  readonly silent: ReadonlyMap<NodeId, string>;
  /** The member with the most complete log; null if none has a log. */
  readonly best: RecoveryState | null;
  /** The members with an intact disk of the same history as `best`. */
  readonly intact: readonly RecoveryState[];
}

export const originOf = ({ successor }: RecoveryState): number => successor?.origin ?? 0;
export const idsOf = (states: readonly RecoveryState[]): readonly NodeId[] => states.map(({ id }) => id);

/** A node without a leader has not applied its last entries, which may be acknowledged writes. */
const mayHaveKeys = ({ hasUnappliedWrites, keys, leader }: RecoveryState): boolean =>
  keys > 0 || (hasUnappliedWrites && leader === null);

export function planLive({ failures, states }: Survey): LivePlan {
  const deployments = [...Map.groupBy(states, ({ configuredId }) => configuredId).values()];
  if (deployments.length > 1)
    throw new Obstacle(`nodes of different clusters answer (${describeGroups(deployments)}). Stop those of the abandoned one.`);
  const copy = states.find(({ halt }) => halt === 'second-copy');
  if (copy !== undefined) throw new Obstacle(`two processes run as ${copy.id}. Stop one of them.`);
  const history = chooseHistory(states);
  const conflict = history.some(mayHaveKeys) ? describeConflict(history) : null;
  if (conflict !== null)
    throw new Obstacle(
      `${conflict} Save both with raftkv-tui backup FILE --from NODE. Then restart the wrong one with its own data folder, or an empty one.`,
    );
  const best = history.reduce<RecoveryState | null>((a, b) => (a === null || hasMore(logOf(b), logOf(a)) ? b : a), null);
  const named = new Set(states.flatMap(({ configuration }) => listMemberIds(configuration)));
  for (const id of best?.configuration.removed ?? []) named.delete(id);
  // A leader that has removed itself may have the best log.
  const members = states.filter((state) => named.has(state.id) || state === best);
  const silent = [...named].filter((id) => !idsOf(states).includes(id));
  return {
    members,
    silent: new Map(silent.map((id) => [id, failures.get(id) ?? 'it was added in the meantime'])),
    best,
    intact: history.filter((state) => state.disk === 'whole' && members.includes(state)),
  };
}

/** Logs can be compared only within one cluster and one life. A life without keys gives way to one with keys. */
function chooseHistory(states: readonly RecoveryState[]): readonly RecoveryState[] {
  const usable = states.filter(({ disk }) => disk === 'whole' || disk === 'damaged');
  const newest = usable.filter((state) => originOf(state) === Math.max(...usable.map(originOf)));
  const lives = [...Map.groupBy(newest, (state) => `${clusterIdOf(state)} ${state.life}`).values()];
  const known = lives.filter(([first]) => first?.life !== undefined);
  if (known.length < 2) return newest;
  const withKeys = known.filter((life) => life.some(mayHaveKeys));
  if (withKeys.length > 1)
    throw new Obstacle(
      `the members hold different stores (${describeGroups(withKeys)}). Restart those of the wrong one with empty data folders.`,
    );
  return withKeys[0] ?? known[0] ?? [];
}

const describeGroups = (groups: readonly (readonly RecoveryState[])[]): string =>
  groups.map((group) => idsOf(group).join(', ')).join(' | ');

const logOf = ({ commitIndex, last, terms }: RecoveryState): ComparedLog => ({
  last,
  commitIndex,
  compactedIndex: asLogIndex(Math.max(0, (terms[0]?.index ?? 0) - 1)),
  termAt: (index) => terms.findLast((first) => first.index <= index)?.term ?? null,
});

const isQuorumFor = ({ configuration }: RecoveryState, ids: readonly NodeId[]): boolean =>
  tallyVotes(configuration, new Set(ids), new Set()) === 'won';

/** Whether the cluster can serve as it is, and no member waits for a newer one. */
export function isWorking({ best, intact, members }: LivePlan): boolean {
  if (best === null || !isQuorumFor(best, idsOf(intact))) return false;
  return members.every((state) => Math.max(state.departure?.after ?? -1, originOf(state) - 1) < originOf(best));
}

/** Throws unless the silent members can neither continue the old cluster nor begin another. */
export function assertOnlyCluster(plan: LivePlan, destroyed: readonly string[], leftBefore: readonly NodeId[]): void {
  const { intact, members, silent } = plan;
  const running = destroyed.filter((id) => members.some((member) => member.id === id));
  if (running.length > 0) throw new Obstacle(`--destroyed names ${list(running)}, from which an answer came.`);
  const unknown = [...silent].filter(([id]) => !destroyed.includes(id));
  const witnesses = idsOf(intact).filter((id) => !leftBefore.includes(id));
  const isNewest = (state: RecoveryState): boolean => members.every((other) => originOf(other) <= originOf(state));
  const isMajority = intact.length > 0 && intact.every((state) => isNewest(state) && isQuorumFor(state, witnesses));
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

export function chooseSurvivor({ best }: LivePlan): RecoveryState {
  if (best === null)
    throw new Obstacle(
      'no member has any data left. Add --empty to begin without keys, or restore a backup: raftkv-tui restore FILE --live',
    );
  return best;
}

/** Returns the member that gets the backup. Throws unless the deployment is empty. */
export function chooseReceiver({ best, members }: LivePlan): RecoveryState {
  // A member that has left applies its whole log when it is asked to leave again, and is judged then.
  const holder = members.find((state) => (state.departure === undefined ? mayHaveKeys(state) : state.keys > 0));
  if (holder !== undefined) {
    const data = holder.keys > 0 ? formatCountWithNoun(holder.keys, 'key') : 'writes in its log';
    throw new Obstacle(
      `the deployment is not empty, since ${holder.id} has ${data}. To replace the data, delete all keys, or restart the nodes ` +
        'with empty data folders. To keep them in a cluster that does not serve, run raftkv-tui recover --live',
    );
  }
  const receiver = members.find(({ id }) => best === null || isVoter(best.configuration, id)) ?? best;
  if (receiver === null) throw new Obstacle('no member answers.');
  return receiver;
}

/** Whether every acknowledged write is on an intact disk. */
export function losesNothing({ best, intact }: LivePlan): boolean {
  if (best === null) return false;
  const others = listMemberIds(best.configuration).filter((id) => !idsOf(intact).includes(id));
  return !containsVoterMajority(best.configuration, new Set(others));
}
