/**
 * Finds the data that only one node has and that would be lost if the node were refilled from the
 * leader.
 */
import type { NodeId } from '../../base/brand.ts';
import { RpcError } from '../../base/errors.ts';
import type { KvClient, ReadOptions } from '../../client/kv-client.ts';
import { readRangePages } from '../../client/reading/range-reader.ts';
import type { ClusterDriver } from '../../cluster/driver.ts';
import { compareKeys } from '../../protocol/keys/key-order.ts';
import type { KeyValue } from '../../protocol/keys/key-value.ts';
import { hasWithdrawn } from '../../protocol/status/status.ts';

/**
 * A key whose value differs from the leader's. `leader` is null if the leader does not have the
 * key.
 */
export interface DivergentKey {
  readonly key: string;
  readonly value: string;
  readonly revision: number;
  readonly leader: { readonly value: string; readonly revision: number } | null;
}

export interface NodeDataDifference {
  readonly keys: readonly DivergentKey[];
  readonly missing: number;
  readonly revision: number;
}

/**
 * Compares a node's keys with the leader's at the same revision, so that writes not yet replicated
 * do not count as differences. If the leader does not have that revision, or has compacted it, its
 * newest revision is used.
 */
export async function compareDataWithLeader(
  driver: ClusterDriver,
  node: NodeId,
  options: Pick<ReadOptions, 'signal'> = {},
): Promise<NodeDataDifference> {
  const { kv } = driver;
  const status = driver.status().nodes.find(({ id }) => id === node)?.status ?? null;
  const there: ReadOptions = {
    node,
    consistency: 'stale',
    ...options,
    ...(hasWithdrawn(status) ? { diverged: true } : {}),
  };

  const { revision } = await kv.range({ countOnly: true }, there);
  const onLeader = await leaderAt(kv, revision);
  const own = rows(kv, { ...there, revision });
  const others = rows(kv, { revision: onLeader, ...options });
  const keys: DivergentKey[] = [];
  let missing = 0;
  let mine = await own.next();
  let theirs = await others.next();
  while (mine.done !== true || theirs.done !== true) {
    let order: number;
    if (mine.done === true) order = 1;
    else if (theirs.done === true) order = -1;
    else order = compareKeys(mine.value.key, theirs.value.key);
    if (mine.done !== true && order <= 0) {
      const { key, value, modRevision } = mine.value;
      const leader = theirs.done !== true && order === 0 ? theirs.value : null;
      if (leader?.value !== value) {
        const has = leader === null ? null : { value: leader.value, revision: leader.modRevision };
        keys.push({ key, value, revision: modRevision, leader: has });
      }
    }
    if (order > 0) missing += 1;
    if (order >= 0) theirs = await others.next();
    if (order <= 0) mine = await own.next();
  }

  return { keys, missing, revision };
}

/**
 * Returns `wanted`, or the leader's newest revision if `wanted` is compacted or does not exist yet.
 */
async function leaderAt(kv: KvClient, wanted: number): Promise<number> {
  const { revision: newest } = await kv.range({ countOnly: true });
  if (wanted >= newest) return newest;
  try {
    await kv.range({ countOnly: true }, { revision: wanted });
    return wanted;
  } catch (error) {
    if (error instanceof RpcError && error.kind === 'COMPACTED') return newest;
    throw error;
  }
}

async function* rows(kv: KvClient, options: ReadOptions): AsyncGenerator<KeyValue, undefined> {
  for await (const { kvs } of readRangePages(kv, {}, options)) yield* kvs;
}
