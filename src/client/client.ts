/**
 * The client of raftkv-tui clusters, exported to other programs by `cli/client-library.ts`. It finds the leader, follows
 * leadership changes and retries safely. Every call ends within its deadline with a result or with an RpcError whose `outcome`
 * is `definite` (nothing was or will be changed) or `unknown` (the write may have been applied, or may still be).
 */
import type { LogIndex, NodeId } from '../base/brand.ts';
import { isNonUtf8ByteText, textToBytes } from '../base/byte-text.ts';
import { LIMITS } from '../base/limits.ts';
import type { KeyValue, RangeQuery, RangeResult } from '../store/kv/commands.ts';
import type { HistoryResult } from '../store/kv/key-history.ts';
import type { PrefixUsageAnswer } from '../store/net/api/service.ts';
import type { LogRow, MemberStatus, NodeEvent, NodeEventTopic } from '../store/replica/status.ts';
import { parseNotificationParams, parseRpcParams, parseRpcResult } from '../store/wire/check.ts';
import type { RpcMethodName, RpcMethodResult } from '../store/wire/methods.ts';
import type { AdminRpcMethodResults, ListedMember } from './admin-results.ts';
import { RetryingCallExecutor } from './caller.ts';
import type { NodeDialer } from './connection.ts';
import { NodeConnectionPool, type NodeEndpoint } from './connection-pool.ts';
import { ClientCallDeadline } from './deadline.ts';
import { dialNode } from './dial.ts';
import { ExactlyOnceWriter } from './exactly-once-writer.ts';
import type {
  CallOptions,
  HistoryPage,
  LeaderOrAnyNodeReadRouting,
  ReadOptions,
  RetriedWrite,
  WatchEvent,
  WatchOptions,
  WatchQuery,
  Written,
} from './kv-client.ts';
import { LeaderFinder } from './leader-finder.ts';
import { acquireLockOrElectionName, type LockOptions, NameElection, type OwnedName } from './lock.ts';
import { createCompareAndSwapTransaction } from './transaction-codec.ts';
import { AbstractTransactionalKvClient, type TtlLeaseRpcMethod } from './transactional-calls.ts';
import type { DeleteOptions, PutOptions, TransactionalKvClient } from './transactional-client.ts';
import type { KvWriteMethod } from './unknown-write.ts';
import { convertKvValueToText, decodeWireKeyValue, decodeWireKeyValues, encodeWireValue, type KvValueInput } from './values.ts';
import { type ClientKeyWatchDependencies, watchKeys } from './watch.ts';
import { WatchNotificationRouter } from './watch-router.ts';

export interface ClientOptions {
  /** URLs of one or more nodes, `ws://` or `wss://`, with the node's id if known. Other members are discovered. */
  readonly endpoints: readonly (string | { readonly url: string; readonly id: string })[];
  /** The bearer token: the contents of `client.token`, or of `admin.token` for the administration methods. */
  readonly token: string;
  /** Default deadline of calls, in milliseconds. Default 5,000. */
  readonly defaultDeadlineMs?: number;
  /** Default node for reads; see `ReadOptions.readFrom`. Default `leader`. */
  readonly readFrom?: LeaderOrAnyNodeReadRouting;
  /** Trusted certificate authorities for `wss://`, as PEM text. Default: those of the system. */
  readonly tls?: { readonly ca: string };
  /** Opens a connection to a node. Default: over WebSocket; tests pass their own function. */
  readonly dial?: NodeDialer;
}

/**
 * Options of a call to one node. `retry: false` fails at once when the node cannot be reached; the default tries until the
 * deadline.
 */
export interface NodeCallOptions extends CallOptions {
  readonly retry?: boolean;
}

interface Subscription {
  readonly onEvent: (event: NodeEvent) => void;
  readonly onEnd: () => void;
}

/** Timeout of a client for opening a connection to a node, in milliseconds. */
const DIAL_TIMEOUT_MS = 2_000;

/**
 * Client of a cluster, with one connection per node for any number of concurrent calls. Writes carry a session and a sequence
 * number, so a retried write is applied at most once.
 */
export class ClusterClient extends AbstractTransactionalKvClient implements TransactionalKvClient {
  readonly #pool: NodeConnectionPool;
  readonly #finder: LeaderFinder;
  readonly #caller: RetryingCallExecutor;
  readonly #writer: ExactlyOnceWriter;
  readonly #defaultDeadlineMs: number;
  readonly #watches = new WatchNotificationRouter();
  readonly #readFrom: LeaderOrAnyNodeReadRouting;
  readonly #subscriptions = new Map<NodeEndpoint, Subscription>();

  /**
   * Creates a client without opening a connection. Throws a TypeError if `endpoints` is empty or contains a URL that is not ws://
   * or wss://.
   */
  constructor(options: ClientOptions) {
    super();
    if (options.endpoints.length === 0) throw new TypeError('a client needs the url of at least one node');
    this.#pool = new NodeConnectionPool({
      dial: options.dial ?? dialNode,
      token: options.token,
      ca: options.tls?.ca ?? null,
      dialTimeoutMs: DIAL_TIMEOUT_MS,
      onNotification: (endpoint, method, params) => this.#onNotification(endpoint, method, params),
      onOpen: (endpoint, connection) => void this.#finder.learnMembers(endpoint, connection),
      onClose: (endpoint) => {
        this.#endSubscription(endpoint);
        this.#watches.closed(endpoint);
      },
    });
    this.#finder = new LeaderFinder(this.#pool, options.endpoints.map(toEndpoint));
    this.#caller = new RetryingCallExecutor(this.#pool, this.#finder);
    this.#writer = new ExactlyOnceWriter(this.#caller, () => this.#finder.troubles);
    this.#defaultDeadlineMs = options.defaultDeadlineMs ?? LIMITS.requestDeadlineMs;
    this.#readFrom = options.readFrom ?? 'leader';
  }

  /**
   * Sets a key. Resolves once a majority has it on disk.
   * @param key well-formed Unicode, 1 to 1,024 bytes of UTF-8
   * @param value well-formed Unicode, at most 1 MiB of UTF-8
   * @throws RpcError; with `outcome` `unknown` the value may have been written, or may still be
   */
  put(key: string, value: KvValueInput, { lease, ...options }: PutOptions = {}): Promise<Written> {
    const id = typeof lease === 'object' ? lease.id : lease;
    const params = { key, ...encodeWireValue(value), ...(id === undefined ? {} : { lease: id }) };
    return this.#write('kv.put', params, options);
  }

  /** Removes a key. `deleted` is false when there was none, or when it did not meet the condition `if`. */
  async delete(
    key: string,
    { if: condition, ...options }: DeleteOptions = {},
  ): Promise<{ readonly deleted: boolean; readonly revision: number }> {
    if (condition === undefined) return this.#write('kv.delete', { key }, options);
    const request = { compare: [{ ...condition, key }], success: [{ delete: key }] };
    const { results, revision } = await this.transaction(request, options);
    return { deleted: results[0]?.deleted === 1, revision };
  }

  /**
   * Compare-and-swap: sets a key only if its value is `expect`; null expects that there is no such key. `current` is the value
   * afterwards.
   */
  async cas(
    key: string,
    expect: KvValueInput | null,
    value: KvValueInput,
    options: CallOptions = {},
  ): Promise<{ readonly swapped: boolean; readonly current: string | null; readonly revision: number }> {
    const texts = { expect: expect === null ? null : convertKvValueToText(expect), value: convertKvValueToText(value) };
    const isText = !isNonUtf8ByteText(texts.value) && (texts.expect === null || !isNonUtf8ByteText(texts.expect));
    if (isText) return this.#write('kv.cas', { key, ...texts }, options);
    const { results, revision, succeeded } = await this.transaction(createCompareAndSwapTransaction(key, expect, value), options);
    return { swapped: succeeded, current: succeeded ? texts.value : (results[0]?.kv?.value ?? null), revision };
  }

  /**
   * Reads a key; `kv` is null if it does not exist. The read is linearizable by default. With `consistency: 'stale'`,
   * any node, or the one given as `node`, answers from its own state. `revision` reads the key as of that revision.
   */
  async get(key: string, options: ReadOptions = {}): Promise<{ readonly kv: KeyValue | null; readonly revision: number }> {
    const { kv, revision } = await this.#read('kv.get', { key }, options);
    return { kv: decodeWireKeyValue(kv), revision };
  }

  /** The value of a key as bytes; null when there is no such key. */
  async getBytes(key: string, options: ReadOptions = {}): Promise<Uint8Array | null> {
    const { kv } = await this.get(key, options);
    return kv === null ? null : textToBytes(kv.value);
  }

  /**
   * Reads keys in UTF-8 byte order, at most 1,000 or about 1 MiB per response. `more`: continue with `start` just after the last
   * key.
   */
  async range(query: Partial<RangeQuery>, options: ReadOptions = {}): Promise<RangeResult> {
    const given = Object.entries(query).filter(([, value]) => value !== null && value !== undefined);
    const diverged = options.diverged === true ? { diverged: true } : {};
    const { kvs, ...rest } = await this.#read('kv.range', { ...Object.fromEntries(given), ...diverged }, options);
    return { kvs: decodeWireKeyValues(kvs), ...rest };
  }

  /**
   * Lists the versions and deletions of a key, newest first. `more`: older ones exist; continue with `before` set to the last
   * revision. Versions replaced before `compactedBelow` are compacted.
   */
  async history(key: string, page: HistoryPage = {}, options: ReadOptions = {}): Promise<HistoryResult> {
    const { revision: _, ...rest } = options;
    const { versions, ...found } = await this.#read('kv.history', { key, ...page }, rest);
    const decoded = versions.map((version) =>
      version.type === 'put' ? { ...version, kv: decodeWireKeyValue(version.kv) } : version,
    );
    return { versions: decoded, ...found };
  }

  /** Acquires the distributed lock `name`. Resolves once this process holds it; see `OwnedName.token` before you rely on it. */
  lock(name: string, { owner = '', ...options }: LockOptions = {}): Promise<OwnedName> {
    return acquireLockOrElectionName(this, (wanted) => this.lease(wanted), name, owner, options);
  }

  /** A leader election among all processes that campaign for `name` through the store. It is unrelated to Raft elections. */
  election(name: string): NameElection {
    return new NameElection(this, (wanted) => this.lease(wanted), name);
  }

  /**
   * Iterates over all committed changes of the selected keys, exactly once and in revision order, across failures of nodes and
   * connections. Leaving the iteration ends the watch. Throws at once for an invalid query. The iteration throws COMPACTED if no
   * reachable node has the next revisions, and NO_QUORUM if none accepts the watch within the deadline.
   */
  watch({ previous, ...query }: WatchQuery, options: WatchOptions = {}): AsyncIterable<WatchEvent> {
    const params = { ...query, ...(previous === undefined ? {} : { prevKv: previous }) };
    parseRpcParams('kv.watch', params);
    const parts: ClientKeyWatchDependencies = {
      pool: this.#pool,
      router: this.#watches,
      endpoints: () => this.#finder.endpoints,
      newest: (deadline) => this.#newest(deadline),
      deadlineMs: this.#defaultDeadlineMs,
    };
    return watchKeys(parts, params, options);
  }

  /**
   * Retries the newest write of unknown outcome with its original session and sequence number, so that it is applied at
   * most once. Resolves to null if there is none.
   * @throws RpcError with `outcome` `unknown` while the outcome cannot be determined; SESSION_EXPIRED when it never can
   */
  async retryUnknown(options: CallOptions = {}): Promise<RetriedWrite | null> {
    return this.#writer.retryUnknown(this.#deadline(options));
  }

  /**
   * Returns the status of one node: role, term, log indexes and more. Rejects with NO_QUORUM when the node cannot be reached in
   * time.
   */
  async status(node: NodeId, options: NodeCallOptions = {}): Promise<MemberStatus> {
    return this.#direct('node.status', {}, node, options);
  }

  /** The members of the cluster's current Raft configuration, as one node knows them. */
  async members(node: NodeId, options: NodeCallOptions = {}): Promise<readonly ListedMember[]> {
    return (await this.#direct('cluster.members', {}, node, options)).members;
  }

  /** Replaces the members that the client knows, after nodes joined, left or moved. Later calls use only the given nodes. */
  replaceMembers(members: readonly { readonly id: string; readonly url: string }[]): void {
    this.#finder.replaceMembers(members);
  }

  /** Rows of one node's Raft log from index `from` on, at most 256, including uncommitted entries. */
  async logRows(node: NodeId, from: LogIndex, limit: number, options: NodeCallOptions = {}): Promise<readonly LogRow[]> {
    const { rows } = await this.#direct('node.log', { from, limit: Math.min(limit, 256) }, node, options);
    return rows;
  }

  /** Storage and write usage of the key prefixes below `prefix`, as counted by one node. */
  usage(node: NodeId, prefix: string, options: NodeCallOptions = {}): Promise<PrefixUsageAnswer> {
    return this.#direct('kv.usage', { prefix }, node, options);
  }

  /**
   * Subscribes to the events of one node; replaces an earlier subscription to it. `onEnd` is called once when the connection
   * ends; the client does not reopen it. Resolves once the node has accepted.
   */
  async subscribe(
    node: NodeId,
    topics: readonly NodeEventTopic[],
    listener: { readonly onEvent: (event: NodeEvent) => void; readonly onEnd: () => void },
    options: NodeCallOptions = {},
  ): Promise<void> {
    const deadline = this.#deadline(options);
    const endpoint = await this.#finder.byId(node, deadline);
    // The event listener is registered before the request, since the first event may arrive with the response.
    if (endpoint !== null) this.#subscriptions.set(endpoint, listener);
    try {
      await this.#direct('node.subscribe', { topics }, node, options);
    } catch (error) {
      if (endpoint !== null && this.#subscriptions.get(endpoint) === listener) this.#subscriptions.delete(endpoint);
      throw error;
    }
  }

  /** Calls an administration method on one node; needs the admin token. */
  async admin<M extends keyof AdminRpcMethodResults>(
    node: NodeId,
    method: M,
    params: object,
    options: NodeCallOptions = {},
  ): Promise<AdminRpcMethodResults[M]> {
    return (await this.#direct(method, params, node, options)) as AdminRpcMethodResults[M];
  }

  /** Closes all connections of the client. Calls in flight reject with an error that tells what is known of their outcome. */
  close(): void {
    this.stopRenewing();
    this.#pool.close();
  }

  #write<M extends KvWriteMethod>(method: M, params: object, options: CallOptions): Promise<RpcMethodResult<M>> {
    return this.#writer.write(method, params, this.#deadline(options));
  }

  protected sendWrite(method: KvWriteMethod, params: object, options: CallOptions): Promise<unknown> {
    return this.#write(method, params, options);
  }

  protected async askLeader(method: TtlLeaseRpcMethod, params: object, options: CallOptions): Promise<unknown> {
    parseRpcParams(method, params);
    const call = { method, params, deadline: this.#deadline(options), changes: false, to: 'leader' } as const;
    return parseRpcResult(method, await this.#caller.run(call));
  }

  async #read<M extends 'kv.get' | 'kv.range' | 'kv.history'>(
    method: M,
    params: object,
    options: ReadOptions,
  ): Promise<RpcMethodResult<M>> {
    const { consistency = 'linearizable', node, readFrom = this.#readFrom, revision } = options;
    const whole = { ...params, consistency, ...(revision === undefined ? {} : { revision }) };
    parseRpcParams(method, whole);
    const somewhere = readFrom === 'any' ? 'each-in-turn' : consistency === 'stale' ? 'anyone' : 'leader';
    const to = node === undefined ? somewhere : { node };
    // The read may go to a follower, which must then ask the leader before a linearizable read.
    const forward = consistency !== 'stale' && to !== 'leader';
    const call = { method, params: whole, deadline: this.#deadline(options), changes: false, to, forward } as const;
    return parseRpcResult(method, await this.#caller.run(call));
  }

  /** Calls a method of one node. The node never forwards the call, so `forward` and the deadline are not sent. */
  async #direct<M extends RpcMethodName>(
    method: M,
    params: object,
    node: NodeId,
    options: NodeCallOptions,
  ): Promise<RpcMethodResult<M>> {
    return parseRpcResult(method, await this.#ask(method, params, node, options));
  }

  #ask(method: RpcMethodName, params: object, node: NodeId, options: NodeCallOptions): Promise<unknown> {
    const deadline = this.#deadline(options);
    return this.#caller.run({
      method,
      params,
      deadline,
      changes: false,
      to: { node },
      bare: true,
      once: options.retry === false,
    });
  }

  async #newest(deadline: ClientCallDeadline): Promise<number> {
    const params = { countOnly: true, consistency: 'linearizable' };
    const call = { method: 'kv.range', params, deadline, changes: false, to: 'leader' } as const;
    return parseRpcResult('kv.range', await this.#caller.run(call)).revision;
  }

  #deadline(options: CallOptions): ClientCallDeadline {
    return new ClientCallDeadline(options.deadlineMs ?? this.#defaultDeadlineMs, options.signal ?? null);
  }

  #onNotification(endpoint: NodeEndpoint, method: string, params: unknown): void {
    if (method === 'kv.event') this.#watches.notice(endpoint, parseNotificationParams('kv.event', params));
    const subscription = this.#subscriptions.get(endpoint);
    if (subscription === undefined || method !== 'node.event') return;
    subscription.onEvent(parseNotificationParams('node.event', params));
  }

  #endSubscription(endpoint: NodeEndpoint): void {
    const subscription = this.#subscriptions.get(endpoint);
    if (subscription === undefined) return;
    this.#subscriptions.delete(endpoint);
    subscription.onEnd();
  }
}

function toEndpoint(given: string | { readonly url: string; readonly id: string }): NodeEndpoint {
  const { url, id } = typeof given === 'string' ? { url: given, id: null } : given;
  const { protocol } = new URL(url);
  if (protocol !== 'ws:' && protocol !== 'wss:') throw new TypeError(`'${url}' is no ws:// or wss:// url`);
  return { url, id };
}
