/** Reads the leases of a cluster with their keys. Works with every engine that has leases. */
import type { ClusterTime } from '../../base/brand.ts';
import { RpcError } from '../../base/errors.ts';
import { LIMITS } from '../../base/limits.ts';
import type { CallOptions, KvClient, LeaseTimeToLive } from '../../client/kv-client.ts';

/** A screen gets the keys of only the first leases, since each lease needs a call. */
export const SHOWN_LEASES_WITH_KEYS = 50;
/** The number of such calls that are in flight at once. */
const PARALLEL_CALLS = 32;

export interface LeaseQuery {
  readonly limit: number;
  /** The number of leases whose keys are read too. */
  readonly withKeys: number;
}

export interface ListedLease {
  /** Id of a listed lease: a number, or hexadecimal text with etcd. */
  readonly id: number | string;
  readonly ttlMs: number;
  readonly remainingMs: number;
  readonly keyCount: number;
  /** The keys attached to the lease; absent if they were not read. */
  readonly keys?: readonly string[] | undefined;
}

export interface LeaseList {
  readonly leases: readonly ListedLease[];
  /** Total number of leases in the cluster. `leases` may contain only the first of them. */
  readonly count: number;
  /** The clock by which keys expire, if the store has one. */
  readonly clockMs?: ClusterTime | undefined;
}

export async function fetchClusterLeases(
  store: KvClient,
  query: LeaseQuery,
  options: CallOptions,
): Promise<LeaseList> {
  const pages = await Array.fromAsync(readLeasePages(store, query, options));
  return { count: 0, ...pages.at(-1), leases: pages.flatMap(({ leases }) => leases) };
}

/** Like `fetchClusterLeases`, page by page. */
export async function* readLeasePages(
  store: KvClient,
  { limit, withKeys }: LeaseQuery,
  options: CallOptions,
): AsyncGenerator<LeaseList> {
  for (let read = 0, after = 0; read < limit;) {
    const { leases, more, ...totals } = await store.listLeases({
      ...options,
      limit: Math.min(limit - read, LIMITS.leasesPerCall),
      after,
    });

    const detailed = leases.slice(0, Math.max(0, withKeys - read));
    const keys = await callForEach(detailed, (lease) => keysOfLease(store, lease, options));
    const listed = leases.map((lease, at): ListedLease => {
      const own = keys[at];
      return {
        ...lease,
        remainingMs: Math.floor(lease.remainingMs),
        ...(own === undefined ? {} : { keys: own }),
      };
    });
    yield { leases: listed, ...totals };

    const last = leases.at(-1);
    if (!more || last === undefined) return;
    read += leases.length;
    after = last.id;
  }
}

async function keysOfLease(
  store: KvClient,
  { id, keyCount }: LeaseTimeToLive,
  options: CallOptions,
): Promise<readonly string[]> {
  if (keyCount === 0) return [];
  try {
    return (await store.leaseTimeToLive(id, { ...options, keys: true })).keys ?? [];
  } catch (error) {
    // The lease has expired since it was listed.
    if (error instanceof RpcError && error.kind === 'LEASE_NOT_FOUND') return [];
    throw error;
  }
}

export async function callForEach<Item, Result>(
  items: readonly Item[],
  call: (item: Item) => Promise<Result>,
): Promise<Result[]> {
  const results: Result[] = [];
  for (let at = 0; at < items.length; at += PARALLEL_CALLS) {
    results.push(...(await Promise.all(items.slice(at, at + PARALLEL_CALLS).map(call))));
  }
  return results;
}
