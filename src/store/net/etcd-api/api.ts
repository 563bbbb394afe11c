/** etcd's methods, apart from their transport: which node answers each, and what it waits for. */

import { randomUUID } from 'node:crypto';
import { LIMITS } from '../../../base/limits.ts';
import { pause, poll } from '../../../base/wait.ts';
import type { RangeRequest, RangeResponse, ResponseHeader, TxnRequest } from '../../etcd-proto/generated/messages.ts';
import type { Init } from '../../etcd-proto/schema.ts';
import { grpcMethod, type MethodName, type RequestOf, type ResponseOf } from '../../etcd-proto/services.ts';
import { parseRpcResult } from '../../wire/check.ts';
import { LeaderCallRouter } from '../api/leader-call.ts';
import type { PaceRead } from '../api/read-pacer.ts';
import type { NodeKvService } from '../api/service.ts';
import type { KeyWatchRegistry } from '../api/watches.ts';
import type { ClientLink } from '../clients/client-link.ts';
import type { NetworkLogger } from '../rpc/rpc-handler.ts';
import { EtcdCluster, type EtcdClusterOptions } from './cluster.ts';
import type { Caller, EtcdConnection } from './connection.ts';
import { EtcdError, etcdError, ownError, toEtcdError } from './errors.ts';
import { type LeaderMethod, prepareLeaderCall } from './leader-calls.ts';
import { Reading } from './reads.ts';
import { allRequests, rangeOf, transactionOf } from './requests.ts';
import { mapSlices, type PaceStep } from './slices.ts';
import { WatchStream } from './watch-stream.ts';
import { hasChangedKeys } from './writes.ts';

export interface EtcdApiOptions extends EtcdClusterOptions {
  readonly service: NodeKvService;
  readonly watches: Pick<KeyWatchRegistry, 'follow'>;
  /** The most streams of watches and renewals. A stream costs memory also without a watch. */
  readonly maxStreams: number;
  readonly pace: PaceRead;
  readonly term: () => number;
  /** Times a call and counts its error, for the node's metrics. */
  readonly measure: (method: string, call: Promise<unknown>) => void;
  readonly log: NetworkLogger;
  readonly onBug: (error: unknown) => void;
}

export interface Call {
  readonly connection: EtcdConnection;
  readonly caller: Caller;
  readonly link: ClientLink;
  readonly deadlineMs: number;
  /** etcd's `hasleader`: fail immediately without a leader, and end a stream when it is lost. */
  readonly needsLeader: boolean;
}

export type StreamMethod = 'Watch' | 'LeaseKeepAlive';

export interface Stream<M extends StreamMethod> {
  readonly requests: AsyncIterable<RequestOf<M>>;
  /** Bytes that the client has not taken yet. */
  readonly bufferedBytes: number;
  readonly closed: AbortSignal;
  send(response: Init<ResponseOf<M>>): void;
}

type Response = { readonly header?: Init<ResponseHeader> | undefined };

const NO_WRITE: TxnRequest = { compare: [], success: [], failure: [] };
const NO_KEYS = { end: '', countOnly: true, forward: true };
const TICK_MS = 50;
/** etcd's default is ten minutes, which Kubernetes' installers shorten to this. */
const PROGRESS_MS = 5_000;
const LEADERLESS_MS = 3_000;
const KEEP_ALIVES_AT_ONCE = 256;
/** Streams that are ended in one tick, so that the election is not held up. */
const ENDED_AT_ONCE = 256;

const INSTEAD: readonly (readonly [RegExp, string])[] = [
  [/^Member/, 'change members with: raftkv-tui member add|remove|promote|update'],
  [/^Snapshot/, 'save the keys with: raftkv-tui backup FILE'],
  [/^Hash/, 'nodes compare their data by themselves; see: raftkv-tui doctor'],
  [/^Downgrade/, 'neighbouring releases run together; see: raftkv-tui status'],
  [/^(?:Lock|Unlock)/, 'use the locks of your client library, or: raftkv-tui lock NAME -- COMMAND'],
  [/^(?:Campaign|Proclaim|Leader|Observe|Resign)/, 'use the elections of your client library, or: raftkv-tui claim NAME VALUE'],
  [/^/, 'there are no users and roles; log in with a token, or make a certificate with: raftkv-tui certificate NAME'],
];

export function unimplemented(method: string): EtcdError {
  return ownError('unimplemented', `${method} is not supported; ${INSTEAD.find(([pattern]) => pattern.test(method))?.[1]}`);
}

export class EtcdApi {
  readonly #options: EtcdApiOptions;
  readonly #service: NodeKvService;
  readonly #cluster: EtcdCluster;
  readonly #router: LeaderCallRouter;
  readonly #streams = new Set<WatchStream>();
  /** Ends each stream that needs a leader. */
  readonly #needLeader = new Set<(error: unknown) => void>();
  #openStreams = 0;
  #firstRevision: Promise<unknown> | null = null;
  /** Whether this process has once applied all that a leader had committed. */
  #hasCaughtUp = false;
  /** Calls and messages of streams since the start, by method. */
  readonly calls: Record<string, number> = {};

  constructor(options: EtcdApiOptions) {
    this.#options = options;
    this.#service = options.service;
    this.#cluster = new EtcdCluster(options);
    // A request is encoded only if it is forwarded.
    this.#router = new LeaderCallRouter(options.self, options.service, {
      call: (leader, name, params, deadlineMs) => {
        if (name !== 'etcd.call') return options.forwarder.call(leader, name, params, deadlineMs);
        const { method, request } = params as { method: LeaderMethod; request: RequestOf<LeaderMethod> };
        const encoded = grpcMethod(method).requestSerialize(request).toString('base64');
        return options.forwarder.call(leader, name, { ...params, request: encoded }, deadlineMs);
      },
    });
  }

  /** Catches up with a leader and learns the URLs of the members, until `signal` aborts. */
  async start(signal: AbortSignal): Promise<void> {
    void this.#cluster.learn(signal);
    void this.#endLeaderlessStreams(signal);
    const canRead = () => this.#service.leader() !== null && this.isHealthy(LIMITS.requestDeadlineMs);
    this.#hasCaughtUp = (await poll(canRead, { timeoutMs: Number.POSITIVE_INFINITY, signal })) !== null;
  }

  async #endLeaderlessStreams(signal: AbortSignal): Promise<void> {
    let leaderSeenAt = performance.now();
    for (; !signal.aborted; await pause(TICK_MS, signal)) {
      if (this.#needLeader.size === 0 || this.#service.leader() !== null) leaderSeenAt = performance.now();
      if (performance.now() - leaderSeenAt <= LEADERLESS_MS) continue;
      const error = etcdError('noLeader');
      for (const end of [...this.#needLeader].slice(0, ENDED_AT_ONCE)) end(error);
    }
  }

  /** Resolves with false if the node is still starting, or has stopped serving, after `timeoutMs`. */
  async #waitUntilReady(timeoutMs: number): Promise<boolean> {
    return (await poll(() => this.#hasCaughtUp && this.#service.servingError() === null, { timeoutMs })) !== null;
  }

  get watches(): number {
    return [...this.#streams].reduce((sum, { size }) => sum + size, 0);
  }

  /** Whether a linearizable read succeeds. */
  async isHealthy(deadlineMs = 1_000): Promise<boolean> {
    return this.#catchUp(deadlineMs).then(
      () => true,
      () => false,
    );
  }

  /** Converts an error for the client. A bug is logged, and the client gets only the id of the incident. */
  explain(error: unknown): EtcdError {
    const known = toEtcdError(error);
    if (known !== null) return known;
    const incident = randomUUID();
    this.#options.log('error', 'a handler failed', { incident, detail: error instanceof Error ? error.stack : String(error) });
    this.#options.onBug(error);
    return ownError('internal', `internal error; see incident ${incident} in the node's log`);
  }

  async unary<M extends MethodName>(method: M, request: RequestOf<M>, call: Call): Promise<Init<ResponseOf<M>>> {
    if (call.needsLeader && !this.#hasCaughtUp) await this.#waitUntilReady(call.deadlineMs);
    this.#count(method, call);
    const answered = this.#respond(method, request as never, call);
    this.#options.measure(`etcd.${method}`, answered);
    const response = await answered;
    if (hasChangedKeys(method, response)) call.link.noteWrite(Number(response.header?.revision));
    else if (method === 'LeaseGrant' || method === 'LeaseKeepAlive')
      call.link.noteLease(String((response as ResponseOf<'LeaseGrant'>).ID));
    return { ...response, header: this.header(response.header?.revision) } as Init<ResponseOf<M>>;
  }

  /** Encodes a response as one part, or a range of several keys as its head and then slices of its rows. */
  async encode<Part>(response: object, connection: EtcdConnection, encode: (part: object) => Part): Promise<readonly Part[]> {
    const { kvs = [] } = response as Init<RangeResponse>;
    if (kvs.length <= 1) return [encode(response)];
    const pace: PaceStep = (step) => this.#options.pace(connection, step);
    const slices = await mapSlices(
      kvs,
      ({ value }) => value?.length ?? 0,
      pace,
      (rows) => encode({ kvs: rows }),
    );
    return [encode({ ...response, kvs: [] }), ...slices];
  }

  header(revision: ResponseHeader['revision'] = this.#service.changes().newest): ResponseHeader {
    const { cluster_id, member_id } = this.#cluster.ids;
    return { cluster_id, member_id, revision, raft_term: this.#options.term() };
  }

  #count(method: MethodName, { link, needsLeader }: Call): void {
    link.counters.calls += 1;
    this.calls[method] = (this.calls[method] ?? 0) + 1;
    if (needsLeader && this.#service.leader() === null) throw etcdError('noLeader');
  }

  async #respond(method: MethodName, request: never, call: Call): Promise<Response> {
    switch (method) {
      case 'Range':
        return this.#range(request, call);
      case 'Txn':
        return this.#transaction(request, call);
      case 'Put':
      case 'DeleteRange':
      case 'Compact':
      case 'LeaseGrant':
      case 'LeaseRevoke':
        return this.#atLeader(method, request, 'write', call);
      case 'LeaseKeepAlive':
      case 'LeaseTimeToLive':
      case 'LeaseLeases':
        return this.#atLeader(method, request, 'read', call);
      case 'MemberList':
        if ((request as RequestOf<'MemberList'>).linearizable) await this.#catchUp(call.deadlineMs);
        return this.#cluster.members(call.connection.isPlain);
      case 'Status':
        // Also without a leader, and among members of an older release.
        if (this.#service.leader() !== null) await this.#begin()?.catch(() => {});
        return this.#cluster.status();
      case 'Alarm':
        return this.#cluster.alarms(request);
      case 'Defragment':
        return {};
      case 'MoveLeader':
        if (call.caller.role !== 'admin') throw etcdError('denied');
        await this.#cluster.moveLeader(request, call.deadlineMs);
        return {};
      default:
        throw unimplemented(method);
    }
  }

  async #range(request: RangeRequest, call: Call): Promise<Response> {
    const operation = rangeOf(request);
    return (await this.#reading(request.serializable, call)).range(request, operation);
  }

  async #transaction(request: TxnRequest, call: Call): Promise<Response> {
    const ops = allRequests(request);
    if (ops.some((op) => op.request_range === undefined)) return this.#atLeader('Txn', request, 'write', call);
    const transaction = transactionOf(request);
    const isSerializable = ops.length > 0 && ops.every((op) => op.request_range?.serializable);
    return (await this.#reading(isSerializable, call)).transaction(request, transaction);
  }

  async #reading(isSerializable: boolean, { connection, deadlineMs }: Call): Promise<Reading> {
    if (this.#service.servingError() !== null) throw etcdError('corrupt');
    await this.#begin();
    if (!isSerializable) await this.#catchUp(deadlineMs);
    return new Reading(
      () => this.#service.store(),
      (step) => this.#options.pace(connection, step),
    );
  }

  /** etcd's first revision is 1, and Kubernetes refuses a 0. An empty transaction creates that revision. */
  #begin(): Promise<unknown> | null {
    if (this.#service.changes().newest > 0) return null;
    this.#firstRevision ??= this.#route(
      'Txn',
      NO_WRITE,
      'write',
      LIMITS.requestDeadlineMs,
      prepareLeaderCall('Txn', NO_WRITE),
    ).finally(() => {
      this.#firstRevision = null;
    });
    return this.#firstRevision;
  }

  /** Resolves once this node has applied all that was committed before the call. */
  async #catchUp(deadlineMs: number): Promise<void> {
    const until = performance.now() + deadlineMs;
    const params = { ...NO_KEYS, deadlineMs };
    const forwarded = await this.#router.run('kv.range', params, 'read', (leftMs) => this.#service.read(leftMs, 'here'));
    if (forwarded === undefined) return;
    const { revision } = parseRpcResult('kv.range', forwarded);
    while (this.#service.store().revision < revision) {
      if (performance.now() > until) throw etcdError('timedOut');
      await pause(LIMITS.sendDelayMs);
    }
  }

  async #atLeader<M extends LeaderMethod>(
    method: M,
    request: RequestOf<M>,
    effect: 'read' | 'write',
    call: Call,
  ): Promise<Response> {
    const work = prepareLeaderCall(method, request);
    await this.#begin();
    return this.#route(method, request, effect, call.deadlineMs, work);
  }

  async #route<M extends LeaderMethod>(
    method: M,
    request: RequestOf<M>,
    effect: 'read' | 'write',
    deadlineMs: number,
    work: (service: NodeKvService, deadlineMs: number) => Promise<Response>,
  ): Promise<Response> {
    let local: Response | null = null;
    const params = { method, request, deadlineMs, forward: true };
    const result = await this.#router.run('etcd.call', params, effect, async (leftMs) => {
      local = await work(this.#service, leftMs);
    });
    if (local !== null) return local;
    const { code, response } = parseRpcResult('etcd.call', result);
    if (code !== 0) throw new EtcdError(code, response);
    const decoded = grpcMethod(method).responseDeserialize(Buffer.from(response, 'base64'));
    // As in etcd, this node's next serializable read sees the write. If the node is cut off meanwhile, the write still happened.
    const isApplied = method !== 'Compact' && this.#service.changes().newest >= (decoded.header?.revision ?? 0);
    if (effect === 'write' && !isApplied) await this.#catchUp(deadlineMs).catch(() => {});
    return decoded;
  }

  /**
   * Resolves when the stream is to end without an error. etcd serves nothing until it has caught up, so a client that reconnects
   * never gets "no leader", which ends its watches, and a new watch gets no old events. Here the stream waits for a while,
   * and then fails with an error after which clients try again, also on other nodes.
   */
  async stream(method: StreamMethod, stream: Stream<StreamMethod>, call: Call): Promise<void> {
    if (!(await this.#waitUntilReady(LEADERLESS_MS)))
      throw ownError(
        'unavailable',
        this.#service.servingError()?.message ?? 'this node is starting, and has not caught up with a leader',
      );
    if (call.needsLeader && this.#service.leader() === null) throw etcdError('noLeader');
    if (this.#openStreams >= this.#options.maxStreams) {
      const detail = `the node has reached its limit of ${this.#options.maxStreams} streams (the sum of maxWatches and maxConnections)`;
      this.#options.log('warn', `${detail}: new streams are refused`);
      throw ownError('exhausted', detail);
    }
    this.#openStreams += 1;
    const { promise, resolve, reject } = Promise.withResolvers<void>();
    const cleanups: (() => void)[] = [];
    if (call.needsLeader) this.#needLeader.add(reject);
    stream.closed.addEventListener('abort', () => resolve());
    if (stream.closed.aborted) resolve();
    const quiet = { ...call, needsLeader: false };
    if (method === 'LeaseKeepAlive') this.#keepAlive(stream as Stream<'LeaseKeepAlive'>, quiet, reject).then(resolve, reject);
    else this.#watch(stream as Stream<'Watch'>, quiet, { cleanups, reject }).catch(reject);
    await promise.finally(() => {
      this.#openStreams -= 1;
      this.#needLeader.delete(reject);
      for (const cleanup of cleanups.splice(0)) cleanup();
    });
  }

  async #keepAlive(stream: Stream<'LeaseKeepAlive'>, call: Call, reject: (error: unknown) => void): Promise<void> {
    const running = new Set<Promise<unknown>>();
    for await (const request of stream.requests) {
      const renew = () => call.connection.admitMessage(() => this.unary('LeaseKeepAlive', request, call));
      const done: Promise<unknown> = (call.link.isFaulty ? call.link.arrival(0).then(renew) : renew())
        .then((response) => stream.send(response), reject)
        .finally(() => running.delete(done));
      running.add(done);
      if (running.size >= KEEP_ALIVES_AT_ONCE) await Promise.race(running);
      await hasRoom(stream);
    }
    await Promise.all(running);
  }

  /** As in etcd, the watches continue after the client has sent its last request. */
  async #watch(stream: Stream<'Watch'>, call: Call, { cleanups, reject }: StreamLife): Promise<void> {
    const watches = new WatchStream(this.#service, this.#options.watches, {
      get bufferedBytes() {
        return stream.bufferedBytes;
      },
      link: call.link,
      whenClosed: (run) => cleanups.push(run),
      send: (revision, response) => stream.send({ ...response, header: this.header(revision) }),
      fail: reject,
    });
    this.#streams.add(watches);
    cleanups.push(() => this.#streams.delete(watches));
    const isOpen = (): boolean => this.#streams.has(watches);
    // Timers run only for the streams that ask for progress, so that idle ones cost nothing.
    let [isAnswering, isNotifying] = [false, false];
    const answerProgress = async (): Promise<void> => {
      isAnswering = true;
      for (; watches.owesProgress && isOpen(); await pause(TICK_MS)) watches.answerProgress();
      isAnswering = false;
    };
    const notifyProgress = async (): Promise<void> => {
      isNotifying = true;
      for (await pause(PROGRESS_MS, stream.closed); isOpen() && !stream.closed.aborted; await pause(PROGRESS_MS, stream.closed))
        watches.notifyProgress();
    };
    const receive = async (request: RequestOf<'Watch'>): Promise<void> => {
      await call.connection.admitMessage(async () => {
        this.#count('Watch', call);
        await this.#begin();
        if (isOpen()) watches.receive(request);
      });
      if (watches.owesProgress && !isAnswering) answerProgress().catch(reject);
      if (request.create_request?.progress_notify === true && !isNotifying) notifyProgress().catch(reject);
    };
    for await (const request of stream.requests) {
      const { key, range_end } = request.create_request ?? {};
      // Later requests are read meanwhile, so that their delays overlap.
      if (call.link.isFaulty)
        call.link.pass('requests', (key?.length ?? 0) + (range_end?.length ?? 0), () => void receive(request).catch(reject));
      else await receive(request);
      await hasRoom(stream);
    }
  }
}

interface StreamLife {
  readonly cleanups: (() => void)[];
  readonly reject: (error: unknown) => void;
}

/** No more requests are read from a client that does not read the responses. */
async function hasRoom(stream: Pick<Stream<StreamMethod>, 'bufferedBytes' | 'closed'>): Promise<void> {
  while (stream.bufferedBytes > LIMITS.fullConnectionBytes && !stream.closed.aborted) await pause(TICK_MS);
}
