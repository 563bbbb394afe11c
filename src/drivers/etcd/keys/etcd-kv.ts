/** Implements the store's calls with etcd's API. */

import { asLogIndex, asRevision, asTerm } from '../../../base/brand.ts';
import { bytesToText, textToBytes } from '../../../base/byte-text.ts';
import { RpcError } from '../../../base/errors.ts';
import { LIMITS } from '../../../base/limits.ts';
import { UsageError } from '../../../base/usage-error.ts';
import { type CallTable, dispatch, type RouteOptions } from '../../../client/call.ts';
import { closingAtOnce } from '../../../client/close-at-once.ts';
import { type CallOptions, KvClient } from '../../../client/kv-client.ts';
import type {
  RpcMethodName,
  RpcMethodParamsInput,
  RpcMethodResult,
} from '../../../protocol/calls/methods.ts';
import type { RangeResponse } from '../../../protocol/etcd/generated/messages.ts';
import { rangeQueryOf } from '../../../protocol/keys/key-range.ts';
import type { RangeQuery } from '../../../protocol/keys/key-value.ts';
import type { EtcdCaller, EtcdCallOptions } from '../caller.ts';
import type { Request } from '../transport/channel.ts';
import { decodeKeyValue, encodeLease, encodeRange, encodeValue, revisionOf } from './key-codec.ts';
import { EtcdKeyHistory } from './key-history.ts';
import { type EtcdKeyCountWithFirstKey, findStartOfLastEtcdKeys } from './last-keys.ts';
import { leaseCalls } from './leases.ts';
import { replayEtcdChanges } from './replay.ts';
import { withLeasesForTtls } from './time-to-live.ts';
import { decodeTransaction, encodeTransaction } from './transaction.ts';
import { watchEtcdKeys } from './watch-keys.ts';

type Result<M extends RpcMethodName> = Promise<RpcMethodResult<M>>;
type ReadOptions = Omit<RouteOptions, 'deadlineMs'> &
  Pick<RpcMethodParamsInput<'kv.get'>, 'deadlineMs' | 'consistency' | 'revision'>;

export function etcdClient(caller: EtcdCaller): KvClient {
  const kv: KvClient = new KvClient({
    call: dispatch(
      {
        ...writeCalls(caller),
        ...leaseCalls(caller),
        'kv.get': (params, options) => get(caller, params.key, { ...options, ...params }),
        'kv.range': (params, options) =>
          range(caller, rangeQueryOf(params), { ...options, ...params }),
        // The cast: etcd does not know the origin of a deletion, which `KvClient.history` allows
        // for.
        'kv.history': ({ key, limit = 0, before, consistency = 'linearizable' }, options) =>
          histories.read(
            key,
            { limit, ...(before !== undefined && { before }) },
            { ...options, consistency },
          ) as Result<'kv.history'>,
        'kv.revisionAt': () =>
          Promise.reject(
            new UsageError('etcd does not record when its keys change, so it takes no time', {
              next: 'give a revision, which history shows for each change',
            }),
          ),
      },
      (method) =>
        Promise.reject(
          new RpcError('METHOD_NOT_FOUND', { detail: `${method} is not available for etcd.` }),
        ),
    ),
    watch: (query, options) =>
      closingAtOnce(options.signal, (signal) =>
        watchEtcdKeys(caller, query, { ...options, signal }),
      ),
    hasTransactions: true,
  }).wrap(withLeasesForTtls);

  const histories = new EtcdKeyHistory({
    get: (key, options) => kv.get(key, options),
    replay: (query, options, onChange) =>
      replayEtcdChanges(caller, query, { ...options, needsLeader: false }, onChange),
  });

  return kv;
}

function writeCalls(caller: EtcdCaller): CallTable {
  const forWrite = ({ deadlineMs, signal }: CallOptions): EtcdCallOptions => ({
    deadlineMs,
    signal,
    changes: true,
    needsLeader: true,
  });

  return {
    'kv.put': async (params, options) => {
      const request = {
        key: textToBytes(params.key),
        value: encodeValue(params),
        lease: encodeLease(params.lease),
      };
      const response = await caller.call('Put', request, forWrite(options));
      return {
        revision: revisionOf(response),
        index: asLogIndex(0),
        term: asTerm(Number(response.header?.raft_term ?? 0)),
      };
    },
    'kv.delete': async ({ key }, options) => {
      const response = await caller.call('DeleteRange', encodeRange({ key }), forWrite(options));
      return { deleted: response.deleted > 0, revision: revisionOf(response) };
    },
    'kv.cas': async ({ key, expect, value }, options) => {
      const request = encodeTransaction({
        compare: [
          expect === null
            ? { key, target: 'version', operand: 0 }
            : { key, target: 'value', value: expect },
        ],
        success: [{ type: 'put', key, value }],
        failure: [{ type: 'range', key }],
      });

      const response = await caller.call('Txn', request, forWrite(options));
      const found = response.responses[0]?.response_range?.kvs[0];
      const stored = found === undefined ? null : bytesToText(found.value);
      const current = response.succeeded ? value : stored;
      return { swapped: response.succeeded, current, revision: revisionOf(response) };
    },
    'kv.txn': async (params, options) =>
      decodeTransaction(await caller.call('Txn', encodeTransaction(params), forWrite(options))),
    'kv.compact': async ({ revision }, options) => {
      const response = await caller.call('Compact', { revision }, forWrite(options));
      return { compactedBelow: asRevision(revision), revision: revisionOf(response) };
    },
  };
}

async function get(caller: EtcdCaller, key: string, options: ReadOptions): Result<'kv.get'> {
  const response = await read(caller, encodeRange({ key }), options);
  const [found] = response.kvs;
  return {
    kv: found === undefined ? null : decodeKeyValue(found),
    revision: options.revision ?? revisionOf(response),
  };
}

async function range(
  caller: EtcdCaller,
  query: RangeQuery,
  options: ReadOptions,
): Result<'kv.range'> {
  const limit = query.limit || LIMITS.rangeRows;
  try {
    if (query.reverse && !query.countOnly) {
      return await lastKeys(caller, { ...query, limit }, options);
    }
    const request = {
      ...encodeRange(query),
      limit,
      keys_only: query.keysOnly,
      count_only: query.countOnly,
    };
    const response = await read(caller, request, options);
    const { count, kvs, more } = response;
    // Members may run different releases, so only the response itself can show that it has leases.
    if (
      query.keysOnly &&
      options.needsLeases === true &&
      kvs.length > 0 &&
      kvs.every(({ lease }) => lease === 0)
    ) {
      return await range(caller, { ...query, keysOnly: false }, options);
    }
    return {
      kvs: kvs.map(decodeKeyValue),
      count: Number(count),
      more,
      revision: options.revision ?? revisionOf(response),
    };
  } catch (error) {
    // etcd limits a page by its keys only, not by its bytes.
    if (limit === 1 || !(error instanceof RpcError) || error.kind !== 'TOO_LARGE') throw error;
    return range(caller, { ...query, limit: Math.ceil(limit / 10) }, options);
  }
}

/**
 * To sort in descending order, etcd would read the whole range with its values. So the first key to
 * read is found by counting.
 */
async function lastKeys(
  caller: EtcdCaller,
  query: RangeQuery,
  options: ReadOptions,
): Result<'kv.range'> {
  const bounds = encodeRange(query);
  const first = await read(caller, { ...bounds, count_only: true }, options);
  const pinned = { ...options, revision: options.revision ?? revisionOf(first) };
  const keysFrom = async (key: Buffer): Promise<EtcdKeyCountWithFirstKey> => {
    const isPastEnd =
      bounds.range_end?.equals(Buffer.of(0)) === false && key.compare(bounds.range_end) >= 0;
    if (isPastEnd) return { count: 0, first: null };
    const { count, kvs } = await read(
      caller,
      { ...bounds, key, limit: 1, keys_only: true },
      pinned,
    );
    return { count: Number(count), first: kvs[0]?.key ?? null };
  };

  const key = await findStartOfLastEtcdKeys({ start: bounds.key, wanted: query.limit, keysFrom });
  const { kvs } = await read(caller, { ...bounds, key, keys_only: query.keysOnly }, pinned);
  const last = kvs.slice(-query.limit).toReversed();
  return {
    kvs: last.map(decodeKeyValue),
    count: Number(first.count),
    more: last.length < first.count,
    revision: pinned.revision,
  };
}

function read(
  caller: EtcdCaller,
  request: Request<'Range'>,
  options: ReadOptions,
): Promise<RangeResponse> {
  const { consistency, deadlineMs, node, revision, signal } = options;
  const serializable = consistency === 'stale';
  return caller.call(
    'Range',
    { ...request, revision, serializable },
    { node, deadlineMs, signal, needsLeader: !serializable },
  );
}
