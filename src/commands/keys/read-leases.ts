/**
 * Reads the leases of a cluster with their keys, and the locks and elections based on them. Works
 * with every engine that has leases.
 */
import { LIMITS } from '../../base/limits.ts';
import type { CallOptions, KvClient, LeaseTimeToLive } from '../../client/kv-client.ts';
import { claimedName, listClaims } from '../../client/lock/claim.ts';
import type { KeyValue } from '../../protocol/keys/key-value.ts';

/**
 * Maximum number of leases in a cluster for which their keys are also read, since each lease needs
 * a call.
 */
const LEASES_WITH_KEYS = 50;

export interface ListedLease {
  /** Id of a listed lease: a number, or hexadecimal text with etcd. */
  readonly id: number | string;
  readonly ttlMs: number;
  readonly remainingMs: number;
  readonly keyCount: number;
  /**
   * The keys attached to the lease; absent if not read. With very many leases, only the keys of the
   * first ones are read.
   */
  readonly keys?: readonly string[] | undefined;
}

export interface LeaseList {
  readonly leases: readonly ListedLease[];
  /** Total number of leases in the cluster. `leases` may contain only the first of them. */
  readonly count: number;
}

/** Reads at most `limit` leases. */
export async function fetchClusterLeases(
  store: KvClient,
  limit: number,
  options: CallOptions,
): Promise<LeaseList> {
  const pages = await Array.fromAsync(readLeasePages(store, limit, options));
  return { leases: pages.flatMap(({ leases }) => leases), count: pages.at(-1)?.count ?? 0 };
}

/** Like `fetchClusterLeases`, page by page. */
export async function* readLeasePages(
  store: KvClient,
  limit: number,
  options: CallOptions,
): AsyncGenerator<LeaseList> {
  for (let read = 0, after = 0; read < limit;) {
    const { leases, count, more } = await store.listLeases({
      ...options,
      limit: Math.min(limit - read, LIMITS.leasesPerCall),
      after,
    });

    const withKeys = leases.slice(0, Math.max(0, LEASES_WITH_KEYS - read));
    const keys = await Promise.all(withKeys.map((lease) => keysOfLease(store, lease, options)));
    const listed = leases.map((lease, at): ListedLease => {
      const own = keys[at];
      return {
        ...lease,
        remainingMs: Math.floor(lease.remainingMs),
        ...(own === undefined ? {} : { keys: own }),
      };
    });
    yield { leases: listed, count };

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
  // A lease may have ended since it was listed; it then has no keys.
  const lease = await store.leaseTimeToLive(id, { ...options, keys: true }).catch(() => null);
  return lease?.keys ?? [];
}

export interface LockOrElectionClaims {
  readonly name: string;
  /**
   * Claims on the name of a lock or election in queue order: first the owner's, then those of
   * waiting clients.
   */
  readonly claims: readonly KeyValue[];
}

/**
 * The locks and elections that have an owner. A claim is a key
 * `NAME/<id of its lease in hexadecimal>`.
 */
export async function readHeldLocksAndElections(
  store: KvClient,
  { leases }: LeaseList,
  options: CallOptions = {},
): Promise<readonly LockOrElectionClaims[]> {
  const keys = leases.flatMap(({ id, keys = [] }) =>
    keys.map((key) => ({ key, hasOwnId: key.endsWith(`/${id.toString(16)}`) })),
  );

  const namesOf = (hasOwnId: boolean): string[] => [
    ...new Set(
      keys.flatMap((each) => (each.hasOwnId === hasOwnId ? (claimedName(each.key) ?? []) : [])),
    ),
  ];

  // Another id may be one that a client of etcd has chosen. Most such keys are plain data, and each
  // name costs a call.
  const names = new Set([...namesOf(true), ...namesOf(false).slice(0, LEASES_WITH_KEYS)]);
  const found = await Promise.all(
    [...names]
      .sort()
      .map(async (name) => ({ name, claims: (await listClaims(store, name, options)).claims })),
  );

  return found.filter(({ claims }) => claims.length > 0);
}
