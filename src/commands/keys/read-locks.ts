/** Lists all locks and elections. A claim is a key `NAME/<id of its lease in hexadecimal>`. */
import { RpcError } from '../../base/errors.ts';
import type { CallOptions, KvClient } from '../../client/kv-client.ts';
import { claimedName, listClaims } from '../../client/lock/claim.ts';
import { decodeWireKeyValues } from '../../client/values.ts';
import type { RpcMethodResult } from '../../protocol/calls/methods.ts';
import type { KeyValue } from '../../protocol/keys/key-value.ts';
import { callForEach, readLeasePages } from './read-leases.ts';

type ClaimPage = RpcMethodResult<'lease.claims'>;

export interface LockOrElectionClaims {
  readonly name: string;
  /** In the order of the queue: first the owner's claim, then those of waiting clients. */
  readonly claims: readonly KeyValue[];
}

/** The locks and elections that have an owner, by their names. */
export async function readHeldLocksAndElections(
  store: KvClient,
  options: CallOptions = {},
): Promise<readonly LockOrElectionClaims[]> {
  const claims = await readClaims(store, options).catch((error: unknown) => {
    // etcd and nodes of 0.15.0 cannot list their claims.
    if (!(error instanceof RpcError) || error.kind !== 'METHOD_NOT_FOUND') throw error;
    return readClaimsOfEachLease(store, options);
  });

  claims.sort((one, other) => one.createRevision - other.createRevision);
  const byName = Map.groupBy(claims, ({ key }) => claimedName(key) ?? key);
  return [...byName.keys()].sort().map((name) => ({ name, claims: byName.get(name) ?? [] }));
}

async function readClaims(store: KvClient, options: CallOptions): Promise<KeyValue[]> {
  const claims: KeyValue[] = [];
  let from: ClaimPage['next'] = null;
  do {
    const page: ClaimPage = await store.call(
      'lease.claims',
      from === null ? {} : { from },
      options,
    );
    claims.push(...decodeWireKeyValues(page.claims));
    from = page.next;
  } while (from !== null);
  return claims;
}

async function readClaimsOfEachLease(store: KvClient, options: CallOptions): Promise<KeyValue[]> {
  const all = { limit: Number.POSITIVE_INFINITY, withKeys: Number.POSITIVE_INFINITY };
  const names = new Set<string>();
  for await (const { leases } of readLeasePages(store, all, options)) {
    // A client of etcd may know a lease by another id, so only `listClaims` can tell a claim.
    for (const key of leases.flatMap(({ keys = [] }) => keys)) {
      const name = claimedName(key);
      if (name !== undefined) names.add(name);
    }
  }

  const found = await callForEach([...names], (name) => listClaims(store, name, options));
  return found.flatMap(({ claims }) => claims);
}
