/** The store's calls for leases on etcd, which counts their time in whole seconds. */
import { asMillis } from '../../../base/brand.ts';
import { bytesToText } from '../../../base/byte-text.ts';
import { RpcError } from '../../../base/errors.ts';
import { LIMITS } from '../../../base/limits.ts';
import type { CallTable } from '../../../client/call.ts';
import type { CallOptions } from '../../../client/kv-types.ts';
import type { RpcMethodResult } from '../../../protocol/calls/methods.ts';
import type { Int64 } from '../../../protocol/etcd/generated/messages.ts';
import type { EtcdCaller } from '../caller.ts';
import { decodeLease, encodeLease, revisionOf } from './key-codec.ts';

type Lease = Required<RpcMethodResult<'lease.timeToLive'>>;

/** etcd needs a call for each lease. At most this many are in flight. */
const PARALLEL_CALLS = 16;

const toMs = (seconds: Int64): Lease['ttlMs'] => asMillis(1_000 * Number(seconds));

export function leaseCalls(caller: EtcdCaller): CallTable {
  return {
    'lease.grant': async ({ ttlMs }, options) => {
      const request = { TTL: Math.ceil(ttlMs / 1_000) };
      const { ID, TTL } = await caller.call('LeaseGrant', request, {
        ...options,
        changes: true,
        needsLeader: true,
      });
      return { lease: decodeLease(ID), ttlMs: toMs(TTL) };
    },
    'lease.revoke': async ({ lease }, options) => {
      const ID = encodeLease(lease);
      // etcd does not report how many keys a revocation deletes.
      const before = await caller.call(
        'LeaseTimeToLive',
        { ID, keys: true },
        { ...options, needsLeader: true },
      );

      try {
        const response = await caller.call(
          'LeaseRevoke',
          { ID },
          { ...options, changes: true, needsLeader: true },
        );
        return { revoked: true, deleted: before.keys.length, revision: revisionOf(response) };
      } catch (error) {
        if (!(error instanceof RpcError) || error.kind !== 'LEASE_NOT_FOUND') throw error;
        return { revoked: false, deleted: 0, revision: revisionOf(before) };
      }
    },
    'lease.keepAlive': async ({ leases }, options) => ({
      leases: await mapInBatches(leases, async (lease) => {
        const { TTL } = await caller.call(
          'LeaseKeepAlive',
          { ID: encodeLease(lease) },
          { ...options, needsLeader: true },
        );
        return { lease, ttlMs: TTL > 0 ? toMs(TTL) : null };
      }),
    }),
    'lease.timeToLive': async ({ lease, keys: wantsKeys }, options) => {
      const found = await readLease(caller, encodeLease(lease), options);
      if (found === null) throw new RpcError('LEASE_NOT_FOUND');
      const { keys, ...row } = found;
      return wantsKeys === true ? found : row;
    },
    'lease.list': async ({ after, limit = LIMITS.leasesPerCall }, options) => {
      const { leases } = await caller.call('LeaseLeases', {}, options);
      const unsigned = (id: Int64): bigint => BigInt.asUintN(64, BigInt(id));
      const ids = leases
        .map(({ ID }) => ID)
        .filter((id) => unsigned(id) > unsigned(encodeLease(after)))
        .sort((one, other) => Number(unsigned(one) - unsigned(other)));

      const page = await mapInBatches(ids.slice(0, limit), (id) => readLease(caller, id, options));
      const rows = page.filter((lease) => lease !== null).map(({ keys, ...row }) => row);
      return {
        leases: rows,
        more: ids.length > limit,
        count: leases.length - (page.length - rows.length),
      };
    },
  };
}

/**
 * Null if the lease has expired. A lease with keys that the user may not read is shown without
 * keys.
 */
async function readLease(
  caller: EtcdCaller,
  ID: Int64,
  options: CallOptions,
): Promise<Lease | null> {
  const read = (keys: boolean) =>
    caller.call('LeaseTimeToLive', { ID, keys }, { ...options, needsLeader: true });
  const { TTL, grantedTTL, keys } = await read(true).catch((error: unknown) => {
    if (error instanceof RpcError && error.kind === 'FORBIDDEN') return read(false);
    throw error;
  });
  if (TTL < 0) return null;

  const names = keys.toSorted(Buffer.compare).map(bytesToText);
  return {
    lease: decodeLease(ID),
    ttlMs: toMs(grantedTTL),
    remainingMs: toMs(TTL),
    keyCount: keys.length,
    keys: names,
  };
}

async function mapInBatches<T, R>(items: readonly T[], map: (item: T) => Promise<R>): Promise<R[]> {
  const results: R[] = [];
  for (let at = 0; at < items.length; at += PARALLEL_CALLS) {
    results.push(...(await Promise.all(items.slice(at, at + PARALLEL_CALLS).map(map))));
  }
  return results;
}
