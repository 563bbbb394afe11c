/**
 * RPC handlers for leases. Only the leader knows the remaining time of a lease, so only it answers
 * calls about that.
 */

import { asMillis } from '../../../base/brand.ts';
import { RpcError } from '../../../base/errors.ts';
import { LIMITS } from '../../../base/limits.ts';
import type {
  RpcMethodName,
  RpcMethodParams,
  RpcMethodResult,
} from '../../../protocol/calls/methods.ts';
import type { RpcSocket } from '../../../protocol/connection/rpc/rpc-socket.ts';
import { sortKeys } from '../../../protocol/keys/key-order.ts';
import type { ReadonlyLeaseTable } from '../../kv/lease-table.ts';
import { maxJsonKeyBytes, responseBytes } from '../../kv/range.ts';
import { encodeResponseKeyValue } from './byte-values.ts';
import type { PaceRead } from './read-pacer.ts';
import {
  expectStoreReplyType,
  extractSessionRequestId,
  type ReplicatedCalls,
} from './replicated-calls.ts';
import type { GrantedLeaseStatus, NodeKvService, ReadableStore } from './service.ts';

/** A page of claims begins no further lease after this many keys, so that the turn stays short. */
const EXAMINED_KEYS = 5_000;

type LeaseMethods = {
  readonly [M in Extract<RpcMethodName, `lease.${string}`>]: (
    params: RpcMethodParams<M>,
    connection: RpcSocket,
  ) => Promise<RpcMethodResult<M>>;
};

export function createLeaseRpcHandlers(
  service: Pick<
    NodeKvService,
    'clock' | 'keepAlive' | 'lease' | 'leases' | 'peek' | 'read' | 'store'
  >,
  calls: ReplicatedCalls,
  pace: PaceRead,
): LeaseMethods {
  return {
    'lease.grant': async (params, connection) => {
      const granted = await calls.write(
        'lease.grant',
        params,
        {
          type: 'grant-lease',
          ttlMs: params.ttlMs,
          ...(params.alias !== undefined && { alias: params.alias }),
          request: extractSessionRequestId(params),
        },
        connection,
        (reply) => {
          const { lease, ttlMs } = expectStoreReplyType(reply, 'lease');
          const alias = service.peek().leaseIds.all.get(lease)?.alias;
          return { lease, ttlMs: asMillis(ttlMs), ...(alias !== undefined && { alias }) };
        },
      );

      connection.link?.noteLease(granted.alias ?? String(granted.lease));
      return granted;
    },
    'lease.revoke': (params, connection) =>
      calls.write(
        'lease.revoke',
        params,
        { type: 'revoke-lease', lease: params.lease, request: extractSessionRequestId(params) },
        connection,
        (reply) => {
          const { deleted, revision, revoked } = expectStoreReplyType(reply, 'revoked');
          return { revoked, deleted, revision };
        },
      ),
    'lease.keepAlive': (params, { link }) => {
      for (const lease of params.leases) link?.noteLease(service.peek().leaseIds.publicIdOf(lease));
      return calls.read('lease.keepAlive', params, async (deadlineMs) => ({
        leases: [...(await service.keepAlive(params.leases, deadlineMs))],
      }));
    },
    'lease.timeToLive': (params, connection) =>
      calls.read('lease.timeToLive', params, async (deadlineMs) => {
        const status = await service.lease(params.lease, deadlineMs);
        if (status === null) throw new RpcError('LEASE_NOT_FOUND');
        if (params.keys !== true) return rowOf(status);
        return pace(connection, () => {
          // `status` has the live set of keys, from which a large delete may have taken only some
          // by now.
          service.store().finishRevision();
          return { ...rowOf(status), keys: keysOf(status) };
        });
      }),
    'lease.list': (params, connection) =>
      calls.read('lease.list', params, async (deadlineMs) => {
        const { after = 0, limit = LIMITS.leasesPerCall } = params;
        const { count, leases, more } = await service.leases(after, limit, deadlineMs);
        const page = { leases: leases.map(rowOf), more, count, clockMs: service.clock() };
        return pace(connection, () => page);
      }),
    'lease.claims': async (
      { deadlineMs = LIMITS.requestDeadlineMs, forward, from },
      connection,
    ) => {
      await service.read(deadlineMs, forward ? 'here' : 'leader');
      return pace(connection, () => readClaimPage(service.store(), from));
    },
  };
}

/** A page goes through the leases by their ids, and through the claims of each by their age. */
function readClaimPage(
  store: ReadableStore,
  from: RpcMethodParams<'lease.claims'>['from'] = { lease: 0, createRevision: 0 },
): RpcMethodResult<'lease.claims'> {
  const claims: RpcMethodResult<'lease.claims'>['claims'] = [];
  let examined = 0;
  let bytes = 0;
  for (const { id, keys } of store.leases.values()) {
    if (id < from.lease || keys.size === 0) continue;
    if (examined >= EXAMINED_KEYS) return { claims, next: { lease: id, createRevision: 0 } };
    examined += keys.size;

    for (const claim of store.claimsOf(id)) {
      const { createRevision } = claim;
      if (id === from.lease && createRevision < from.createRevision) continue;

      bytes += responseBytes(claim);
      const isFull = bytes > LIMITS.rangeBytes || claims.length >= LIMITS.rangeRows;
      const last = claims.at(-1);
      // `next` cannot point between two claims of one transaction.
      if (isFull && last !== undefined && last.createRevision !== createRevision) {
        return { claims, next: { lease: id, createRevision } };
      }
      claims.push(encodeResponseKeyValue(claim));
    }
  }

  return { claims, next: null };
}

function rowOf({ lease, ttlMs, remainingMs, keys }: GrantedLeaseStatus) {
  return { lease, ttlMs, remainingMs, keyCount: keys.size };
}

/** Returns the sorted keys of a lease, at most as many as fit into one response. */
function keysOf({ keys }: GrantedLeaseStatus): string[] {
  let bytes = 0;
  const sorted = sortKeys(keys);
  const tooMany = sorted.findIndex((key) => {
    bytes += maxJsonKeyBytes(key);
    return bytes > LIMITS.rangeBytes;
  });
  return tooMany < 0 ? sorted : sorted.slice(0, tooMany);
}

/**
 * etcd's clients name the key of a lock after their own id of its lease. Our client needs that id
 * to recognize such a key.
 */
export function listLeaseAliases(
  kvs: readonly { readonly lease?: number | undefined }[],
  leases: ReadonlyLeaseTable,
): Pick<RpcMethodResult<'kv.range'>, 'leaseAliases'> {
  const aliases: [number, string][] = [];
  for (const { lease } of kvs) {
    if (lease !== undefined && leases.publicIdOf(lease) !== String(lease)) {
      aliases.push([lease, leases.publicIdOf(lease)]);
    }
  }
  return aliases.length === 0 ? {} : { leaseAliases: Object.fromEntries(aliases) };
}
