/** The key-value client for etcd clusters. Callers use it like the client of raftkv-tui's own store. */
import { asLogIndex, asRevision, asTerm, type Revision } from '../../base/brand.ts';
import { textToBytes } from '../../base/byte-text.ts';
import type {
  CallOptions,
  HistoryPage,
  KeyHistoryWithOptionalOrigins,
  KvClient,
  ReadOptions,
  RetriedWrite,
  WatchEvent,
  WatchOptions,
  WatchQuery,
  Written,
} from '../../client/kv-client.ts';
import { convertRangeQueryToKeyBounds } from '../../client/range-pages.ts';
import type { KeyValue, RangeQuery, RangeResult } from '../../store/kv/commands.ts';
import { decodeBase64Text, decodeEtcdKeyValue, encodeBase64Text } from './byte-text.ts';
import type { EtcdGatewayCaller } from './gateway-caller.ts';
import { EtcdKeyHistoryReader } from './key-history.ts';
import { type EtcdKeyCountWithFirstKey, findStartOfLastEtcdKeys } from './last-keys.ts';
import type { EtcdRangeReply } from './replies.ts';
import { watchEtcdKeys } from './watch-keys.ts';

/** End of a range in etcd's API that has no upper bound: a single zero byte. */
const NO_END = Buffer.from([0]);

export class EtcdKvClient implements KvClient {
  readonly #caller: EtcdGatewayCaller;
  readonly #histories: EtcdKeyHistoryReader;

  constructor(caller: EtcdGatewayCaller) {
    this.#caller = caller;
    this.#histories = new EtcdKeyHistoryReader({
      get: (key, options) => this.get(key, options),
      watch: (query, options) => this.watch(query, options),
    });
  }

  async put(key: string, value: string, options: CallOptions = {}): Promise<Written> {
    const body = { key: encodeBase64Text(key), value: encodeBase64Text(value) };
    const { header } = await this.#caller.call({ path: 'kv/put', body, reply: 'header', changes: true, ...options });
    return { revision: header.revision, index: asLogIndex(0), term: asTerm(header.raft_term) };
  }

  async delete(key: string, options: CallOptions = {}): Promise<{ readonly deleted: boolean; readonly revision: number }> {
    const body = { key: encodeBase64Text(key) };
    const reply = await this.#caller.call({ path: 'kv/deleterange', body, reply: 'delete', changes: true, ...options });
    return { deleted: reply.deleted > 0, revision: reply.header.revision };
  }

  async cas(
    key: string,
    expect: string | null,
    value: string,
    options: CallOptions = {},
  ): Promise<{ readonly swapped: boolean; readonly current: string | null; readonly revision: number }> {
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
    const reply = await this.#caller.call({ path: 'kv/txn', body, reply: 'transaction', changes: true, ...options });
    const found = reply.responses[0]?.response_range?.kvs[0];
    const current = reply.succeeded ? value : found === undefined ? null : decodeBase64Text(found.value);
    return { swapped: reply.succeeded, current, revision: reply.header.revision };
  }

  async get(key: string, options: ReadOptions = {}): Promise<{ readonly kv: KeyValue | null; readonly revision: number }> {
    const { header, kvs } = await this.#range({ key: encodeBase64Text(key) }, options);
    return { kv: kvs[0] === undefined ? null : decodeEtcdKeyValue(kvs[0]), revision: options.revision ?? header.revision };
  }

  async range(query: Partial<RangeQuery>, options: ReadOptions = {}): Promise<RangeResult> {
    const bounds = convertRangeQueryToKeyBounds(query);
    const start = bounds.start === '' ? NO_END : textToBytes(bounds.start);
    const end = bounds.end === null ? NO_END : textToBytes(bounds.end);
    const limit = query.limit ?? 0;
    if (query.reverse === true && query.countOnly !== true) return this.#lastKeys({ start, end, limit }, query, options);
    const { count, header, kvs, more } = await this.#range(
      {
        ...boundsOf(start, end),
        limit: String(limit),
        keys_only: query.keysOnly === true,
        count_only: query.countOnly === true,
      },
      options,
    );
    return { kvs: kvs.map(decodeEtcdKeyValue), count, more, revision: revisionOf(options, header.revision) };
  }

  /**
   * Reads the last keys of a range from etcd. To sort in descending order, etcd would read the whole range with its values. So
   * the first key to read is found by counting.
   */
  async #lastKeys(
    { start, end, limit }: { readonly start: Buffer; readonly end: Buffer; readonly limit: number },
    query: Partial<RangeQuery>,
    options: ReadOptions,
  ): Promise<RangeResult> {
    const first = await this.#range({ ...boundsOf(start, end), count_only: true }, options);
    const pinned = { ...options, revision: options.revision ?? first.header.revision };
    const keysFrom = async (from: Buffer): Promise<EtcdKeyCountWithFirstKey> => {
      const { count, kvs } = await this.#range({ ...boundsOf(from, end), limit: '1', keys_only: true }, pinned);
      return { count, first: kvs[0] === undefined ? null : Buffer.from(kvs[0].key, 'base64') };
    };
    const from = limit === 0 ? start : await findStartOfLastEtcdKeys({ start, wanted: limit, keysFrom });
    const { kvs } = await this.#range({ ...boundsOf(from, end), keys_only: query.keysOnly === true }, pinned);
    const last = kvs.slice(limit === 0 ? 0 : -limit).toReversed();
    return {
      kvs: last.map(decodeEtcdKeyValue),
      count: first.count,
      more: last.length < first.count,
      revision: asRevision(pinned.revision),
    };
  }

  history(key: string, page: HistoryPage = {}, options: ReadOptions = {}): Promise<KeyHistoryWithOptionalOrigins> {
    return this.#histories.read(key, page, options);
  }

  watch(query: WatchQuery, options: WatchOptions = {}): AsyncIterable<WatchEvent> {
    return watchEtcdKeys(this.#caller, query, options);
  }

  /**
   * Returns null, since no write can be retried: etcd has no sessions, so the outcome of an earlier write cannot be requested.
   */
  async retryUnknown(): Promise<RetriedWrite | null> {
    return null;
  }

  #range(body: object, options: ReadOptions): Promise<EtcdRangeReply> {
    const { consistency, deadlineMs, node, revision, signal } = options;
    const asked = {
      ...body,
      ...(consistency === 'stale' ? { serializable: true } : {}),
      ...(revision === undefined ? {} : { revision: String(revision) }),
    };
    return this.#caller.call({ path: 'kv/range', body: asked, reply: 'range', changes: false, node, deadlineMs, signal });
  }
}

const boundsOf = (start: Buffer, end: Buffer): { readonly key: string; readonly range_end: string } => ({
  key: start.toString('base64'),
  range_end: end.toString('base64'),
});

const revisionOf = ({ revision }: ReadOptions, newest: number): Revision => asRevision(revision ?? newest);
