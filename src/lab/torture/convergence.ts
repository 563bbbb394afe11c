/**
 * Checks that a cluster has converged after its faults were healed, and reads its keys for the
 * final check.
 */
import type { NodeId } from '../../base/brand.ts';
import type { ClusterDriver, ClusterStatus } from '../../cluster/driver.ts';

/**
 * The first node that is down, has different data or has not applied `index`. Null if all have
 * converged.
 */
export function findConvergenceObstacle(status: ClusterStatus, index: number): string | null {
  return findNodeBehind(status, index) ?? findOpenMemberChange(status);
}

export function findNodeBehind({ nodes, leader }: ClusterStatus, index: number): string | null {
  if (leader === null) return 'there is no leader';
  for (const { id, state, status } of nodes) {
    if (state !== 'up') return `${id} is ${state}`;
    if (status === null) return `${id} does not answer`;
    if (status.repairing) return `${id} repairs its log`;
    if (status.divergence) return `${id} has other data than ${status.divergence.from.join(', ')}`;
    if (status.leader !== leader) return `${id} does not follow ${leader}`;
    if (status.appliedIndex < index) return `${id} has applied ${status.appliedIndex} of ${index}`;
  }
  return null;
}

/**
 * The first node from which the leader has not heard in the last `withinMs`. After a short fault,
 * all nodes still name the leader, but their election timers keep running until the next heartbeat.
 */
export function findUnheardNode({ nodes, leader }: ClusterStatus, withinMs: number): string | null {
  const peers = nodes.find(({ id }) => id === leader)?.status?.peers ?? [];
  const members = peers.filter((peer) => nodes.some(({ id }) => id === peer.id));
  const unheard = members.find(({ heardAgoMs }) => heardAgoMs !== null && heardAgoMs > withinMs);
  return unheard === undefined ? null : `${leader} has not heard from ${unheard.id}`;
}

function findOpenMemberChange({ nodes, leader }: ClusterStatus): string | null {
  const members = nodes.find(({ id }) => id === leader)?.status?.configuration;
  if (members !== undefined && members.outgoing.length > 0) {
    return 'a change of the members is not complete';
  }
  const [learner] = members?.learners ?? [];
  return learner === undefined ? null : `${learner} has no vote yet`;
}

export function highestNodeCommitIndex({ nodes }: ClusterStatus): number {
  return Math.max(0, ...nodes.map(({ status }) => status?.commitIndex ?? 0));
}

/** Null while the nodes are not at the same log index, so it needs a cluster without load. */
export function findStateHashMismatches({ nodes }: ClusterStatus): readonly string[] | null {
  const [first, ...others] = nodes.map(({ id, status }) => {
    const applied = status?.appliedIndex ?? 0;
    return {
      id,
      applied,
      hash: status?.checkpoints.find(({ index }) => index === applied)?.hash ?? null,
    };
  });
  if (first === undefined || first.hash === null) return null;
  if (others.some(({ applied, hash }) => applied !== first.applied || hash === null)) return null;

  return others
    .filter(({ hash }) => hash !== first.hash)
    .map(
      ({ id, hash }) =>
        `at index ${first.applied} ${id} has state ${hash}, ${first.id} has ${first.hash}`,
    );
}

/**
 * The same for an engine that compares the data of its members on request. Null unless all members
 * took part.
 */
export async function findDataMismatches(
  driver: ClusterDriver,
  signal: AbortSignal,
): Promise<readonly string[] | null> {
  await driver.compareData?.(signal);
  const comparison = driver.status().databases?.comparison;
  if (comparison === undefined || comparison.skipped.length > 0) return null;
  const { groups } = comparison;
  return groups.length < 2
    ? []
    : [
        `the data differ: ${groups.map(({ nodes, data }) => `${nodes.join(', ')} with ${data}`).join('; ')}`,
      ];
}

const PAGE_KEYS = 500;

/**
 * Reads the own state of `node`, or linearizably if it is null. Rejects if the node does not
 * respond.
 */
export async function readKeysWithPrefixFromNode(
  driver: ClusterDriver,
  node: NodeId | null,
  prefix: string,
): Promise<ReadonlyMap<string, string>> {
  const found = new Map<string, string>();
  const options = node === null ? {} : { consistency: 'stale' as const, node };
  let start = '';
  for (;;) {
    const { kvs, more } = await driver.kv.range({ prefix, start, limit: PAGE_KEYS }, options);
    for (const { key, value } of kvs) found.set(key, value);
    const last = kvs.at(-1);
    if (!more || last === undefined) return found;
    start = `${last.key}\0`;
  }
}
