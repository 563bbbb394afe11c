/** Implements the store's calls with etcd's API. */
import { asLogIndex, asRevision, asTerm, type Revision } from '../../base/brand.ts';
import { textToBytes } from '../../base/byte-text.ts';
import { RpcError } from '../../base/errors.ts';
import { dispatch, type RouteOptions } from '../../client/call.ts';
import type { CallOptions } from '../../client/kv-client.ts';
import { KvClient } from '../../client/kv-client.ts';
import { convertRangeQueryToKeyBounds } from '../../client/range-pages.ts';
import type { RangeQuery } from '../../store/kv/commands.ts';
import { rangeQueryOf } from '../../store/kv/range.ts';
import type { RpcMethodName, RpcMethodParamsInput, RpcMethodResult } from '../../store/wire/methods.ts';
import { decodeBase64Text, decodeEtcdKeyValue, encodeBase64Text } from './byte-text.ts';
import type { EtcdGatewayCaller } from './gateway-caller.ts';
import { EtcdKeyHistoryReader } from './key-history.ts';
import { type EtcdKeyCountWithFirstKey, findStartOfLastEtcdKeys } from './last-keys.ts';
import type { EtcdRangeReply } from './replies.ts';
import { watchEtcdKeys } from './watch-keys.ts';

/** End of a range in etcd's API that has no upper bound: a single zero byte. */
const NO_END = Buffer.from([0]);

type Params<M extends RpcMethodName> = RpcMethodParamsInput<M>;
type Result<M extends RpcMethodName> = Promise<RpcMethodResult<M>>;
type Read = Omit<RouteOptions, 'deadlineMs'> & Pick<Params<'kv.get'>, 'deadlineMs' | 'consistency' | 'revision'>;

export function etcdClient(caller: EtcdGatewayCaller): KvClient {
  const kv: KvClient = new KvClient({
    call: dispatch(
      {
        'kv.put': (params, options) => put(caller, params, options),
        'kv.delete': (params, options) => remove(caller, params, options),
        'kv.cas': (params, options) => cas(caller, params, options),
        'kv.get': (params, options) => get(caller, params.key, { ...options, ...params }),
        'kv.range': (params, options) => range(caller, rangeQueryOf(params), { ...options, ...params }),
        // The cast: etcd does not know the origin of a deletion, which `KvClient.history` allows for.
        'kv.history': ({ key, limit = 0, before, consistency = 'linearizable' }, options) =>
          histories.read(
            key,
            { limit, ...(before !== undefined && { before }) },
            { ...options, consistency },
          ) as Result<'kv.history'>,
      },
      unsupported,
    ),
    watch: (query, options) => watchEtcdKeys(caller, query, options),
    hasTransactions: false,
  });
  const histories = new EtcdKeyHistoryReader(kv);
  return kv;
}

function unsupported(what: string): Promise<never> {
  return Promise.reject(new RpcError('METHOD_NOT_FOUND', { detail: `${what} is not available for etcd: use etcdctl.` }));
}

async function put(caller: EtcdGatewayCaller, params: Params<'kv.put'>, options: CallOptions): Result<'kv.put'> {
  if (params.lease !== undefined) return unsupported('A put with a lease');
  const body = { key: encodeBase64Text(params.key), value: params.base64 ?? encodeBase64Text(params.value ?? '') };
  const { header } = await caller.call({ path: 'kv/put', body, reply: 'header', changes: true, ...options });
  return { revision: asRevision(header.revision), index: asLogIndex(0), term: asTerm(header.raft_term) };
}

async function remove(caller: EtcdGatewayCaller, { key }: Params<'kv.delete'>, options: CallOptions): Result<'kv.delete'> {
  const body = { key: encodeBase64Text(key) };
  const reply = await caller.call({ path: 'kv/deleterange', body, reply: 'delete', changes: true, ...options });
  return { deleted: reply.deleted > 0, revision: asRevision(reply.header.revision) };
}

async function cas(caller: EtcdGatewayCaller, { key, expect, value }: Params<'kv.cas'>, options: CallOptions): Result<'kv.cas'> {
  const name = encodeBase64Text(key);
  const compare =
    expect === null
      ? { key: name, target: 'VERSION', result: 'EQUAL', version: '0' }
      : { key: name, target: 'VALUE', result: 'EQUAL', value: encodeBase64Text(expect) };
  const body = {
    compare: [compare],
    success: [{ request_put: { key: name, value: encodeBase64Text(value) } }],
    failure: [{ request_range: { key: name } }],
  };
  const reply = await caller.call({ path: 'kv/txn', body, reply: 'transaction', changes: true, ...options });
  const found = reply.responses[0]?.response_range?.kvs[0];
  const current = reply.succeeded ? value : found === undefined ? null : decodeBase64Text(found.value);
  return { swapped: reply.succeeded, current, revision: asRevision(reply.header.revision) };
}

async function get(caller: EtcdGatewayCaller, key: string, options: Read): Result<'kv.get'> {
  const { header, kvs } = await read(caller, { key: encodeBase64Text(key) }, options);
  return { kv: kvs[0] === undefined ? null : decodeEtcdKeyValue(kvs[0]), revision: revisionOf(options, header.revision) };
}

async function range(caller: EtcdGatewayCaller, query: RangeQuery, options: Read): Result<'kv.range'> {
  const bounds = convertRangeQueryToKeyBounds(query);
  const start = bounds.start === '' ? NO_END : textToBytes(bounds.start);
  const end = bounds.end === null ? NO_END : textToBytes(bounds.end);
  const { limit } = query;
  if (query.reverse && !query.countOnly) return lastKeys(caller, { start, end, limit }, query, options);
  const { count, header, kvs, more } = await read(
    caller,
    {
      ...boundsOf(start, end),
      limit: String(limit),
      keys_only: query.keysOnly,
      count_only: query.countOnly,
    },
    options,
  );
  return { kvs: kvs.map(decodeEtcdKeyValue), count, more, revision: revisionOf(options, header.revision) };
}

/**
 * Reads the last keys of a range from etcd. To sort in descending order, etcd would read the whole range with its values. So
 * the first key to read is found by counting.
 */
async function lastKeys(
  caller: EtcdGatewayCaller,
  { start, end, limit }: { readonly start: Buffer; readonly end: Buffer; readonly limit: number },
  query: RangeQuery,
  options: Read,
): Result<'kv.range'> {
  const first = await read(caller, { ...boundsOf(start, end), count_only: true }, options);
  const pinned = { ...options, revision: revisionOf(options, first.header.revision) };
  const keysFrom = async (from: Buffer): Promise<EtcdKeyCountWithFirstKey> => {
    const { count, kvs } = await read(caller, { ...boundsOf(from, end), limit: '1', keys_only: true }, pinned);
    return { count, first: kvs[0] === undefined ? null : Buffer.from(kvs[0].key, 'base64') };
  };
  const from = limit === 0 ? start : await findStartOfLastEtcdKeys({ start, wanted: limit, keysFrom });
  const { kvs } = await read(caller, { ...boundsOf(from, end), keys_only: query.keysOnly }, pinned);
  const last = kvs.slice(limit === 0 ? 0 : -limit).toReversed();
  return {
    kvs: last.map(decodeEtcdKeyValue),
    count: first.count,
    more: last.length < first.count,
    revision: pinned.revision,
  };
}

function read(caller: EtcdGatewayCaller, body: object, options: Read): Promise<EtcdRangeReply> {
  const { consistency, deadlineMs, node, revision, signal } = options;
  const asked = {
    ...body,
    ...(consistency === 'stale' ? { serializable: true } : {}),
    ...(revision === undefined ? {} : { revision: String(revision) }),
  };
  return caller.call({ path: 'kv/range', body: asked, reply: 'range', changes: false, node, deadlineMs, signal });
}

const boundsOf = (start: Buffer, end: Buffer): { readonly key: string; readonly range_end: string } => ({
  key: start.toString('base64'),
  range_end: end.toString('base64'),
});

const revisionOf = ({ revision }: Read, newest: number): Revision => asRevision(revision ?? newest);
