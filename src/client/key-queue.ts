/**
 * A queue of claims on a name, for locks and elections as in etcd's `concurrency` package: each claim is a key `NAME/<lease id in
 * hex>` that ends with the lease of its process, and the oldest claim owns the name. Each claim watches only the one before it,
 * so the end of a claim wakes only one waiting process.
 */
import { RpcError } from '../base/errors.ts';
import type { KeyValue } from '../store/kv/commands.ts';
import { type KeptLease, LeaseLostError } from './kept-leases.ts';
import type { KvClient } from './kv-client.ts';
import { readRangePages } from './range-pages.ts';
import type { KvValueInput } from './values.ts';

export interface QueuedNameClaim {
  readonly key: string;
  /** Store revision that created the claim's key. It is greater than that of every earlier owner of the name. */
  readonly revision: number;
}

const claimPrefix = (name: string): string => `${name}/`;

/**
 * Claims `name` for a lock or election, and resolves once the claim owns it. Rejects with the abort reason of `signal`, or with
 * LeaseLostError. The caller must then end the lease, which deletes the claim.
 */
export async function claimLockOrElectionName(
  client: KvClient,
  name: string,
  value: KvValueInput,
  lease: KeptLease,
  signal: AbortSignal,
): Promise<QueuedNameClaim> {
  const key = claimPrefix(name) + lease.id.toString(16);
  const stopped = AbortSignal.any([signal, lease.signal]);
  try {
    const { results, revision, succeeded } = await client.transaction(
      { compare: [{ key, exists: false }], success: [{ put: key, value, lease }], failure: [{ get: key }] },
      { signal: stopped },
    );
    const claim = { key, revision: succeeded ? revision : (results[0]?.kv?.createRevision ?? revision) };
    await waitForOlderClaims(client, name, claim, stopped);
    return claim;
  } catch (error) {
    // An aborted claim rejects with the abort reason, which explains more than the error of the interrupted call.
    stopped.throwIfAborted();
    throw error;
  }
}

async function waitForOlderClaims(
  client: KvClient,
  name: string,
  { key, revision }: QueuedNameClaim,
  signal: AbortSignal,
): Promise<void> {
  for (;;) {
    const { claims, revision: readAt } = await listLockOrElectionClaims(client, name, signal);
    if (!claims.some((claim) => claim.key === key)) throw new LeaseLostError(`the claim ${key} has ended while it waited`);
    const older = claims.filter(({ createRevision }) => createRevision < revision);
    const previous = older.at(-1);
    if (previous === undefined) return;
    await waitForDeletion(client, previous.key, readAt + 1, signal);
  }
}

/** Lists all claims on the name of a lock or election, the owner's first. */
export async function listLockOrElectionClaims(
  client: Pick<KvClient, 'range'>,
  name: string,
  signal?: AbortSignal,
): Promise<{ readonly claims: readonly KeyValue[]; readonly revision: number }> {
  const claims: KeyValue[] = [];
  let revision = 0;
  const options = signal === undefined ? {} : { signal };
  for await (const page of readRangePages(client, { prefix: claimPrefix(name) }, options)) {
    claims.push(...page.kvs);
    revision = page.revision;
  }
  // Only keys that end with their own lease id are claims. Other keys may have the same prefix: user data, and claims on names
  // such as `jobs/5`.
  const own = claims.filter(({ key, lease }) => lease !== undefined && key === claimPrefix(name) + lease.toString(16));
  return { claims: own.sort((one, other) => one.createRevision - other.createRevision), revision };
}

async function waitForDeletion(client: KvClient, key: string, fromRevision: number, signal: AbortSignal): Promise<void> {
  try {
    for await (const event of client.watch({ key, fromRevision }, { signal })) if (event.type === 'delete') return;
  } catch (error) {
    // After COMPACTED or NO_QUORUM the watch may have missed the deletion of the older claim, so the caller reads all claims
    // again.
    if (!(error instanceof RpcError) || (error.kind !== 'COMPACTED' && error.kind !== 'NO_QUORUM')) throw error;
  }
  signal.throwIfAborted();
}
