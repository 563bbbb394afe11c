/** etcd's methods, apart from their transport: which node answers each, and what it waits for. */

import { randomUUID } from 'node:crypto';
import { realClock } from '../../../base/clock.ts';
import { RpcError } from '../../../base/errors.ts';
import { LIMITS } from '../../../base/limits.ts';
import { pause, poll, setLongTimeout } from '../../../base/wait.ts';
import type { KeyValue, RangeRequest, RangeResponse, ResponseHeader, TxnRequest } from '../../etcd-proto/generated/messages.ts';
import type { Init } from '../../etcd-proto/schema.ts';
import { grpcMethod, type MethodName, type RequestOf, type ResponseOf } from '../../etcd-proto/services.ts';
import { parseRpcResult } from '../../wire/check.ts';
import { LeaderCallRouter } from '../api/leader-call.ts';
import type { PaceRead } from '../api/read-pacer.ts';
import type { NodeKvService } from '../api/service.ts';
import type { WatchRegistry } from '../api/watch-registry.ts';
import type { NetworkLogger } from '../rpc/rpc-handler.ts';
import { type Call, checkWanted, type Stream, type StreamMethod, timeLeftMs, waitsForTurn } from './call.ts';
import { EtcdCluster, type EtcdClusterOptions } from './cluster.ts';
import type { EtcdConnection } from './connection.ts';
import { cancelledError, deadlineError, EtcdError, etcdError, ownError, toEtcdError } from './errors.ts';
import { type LeaderMethod, prepareLeaderCall } from './leader-calls.ts';
import { LockService } from './lock-service.ts';
import { Reading } from './reading.ts';
import { allRequests, rangeOf, transactionOf } from './requests.ts';
import { RetryQueue } from './retry-queue.ts';
import { mapSlices, type PaceStep } from './slices.ts';
import { WatchStream } from './watch-stream.ts';
import { hasChangedKeys } from './writes.ts';

export interface EtcdApiOptions extends EtcdClusterOptions {
  readonly service: NodeKvService;
  readonly watches: Pick<WatchRegistry, 'follow'>;
  /** The most streams and waiters for locks. A stream costs memory also without a watch. */
  readonly maxStreams: number;
  readonly pace: PaceRead;
  readonly term: () => number;
  /** Times a call and counts its error, for the node's metrics. */
  readonly measure: (method: string, call: Promise<unknown>) => void;
  readonly log: NetworkLogger;
  readonly onBug: (error: unknown) => void;
}

type Response = { readonly header?: Init<ResponseHeader> | undefined };

const NO_WRITE: TxnRequest = { compare: [], success: [], failure: [] };
const NO_KEYS = { end: '', countOnly: true, forward: true };
const TICK_MS = 50;
/** etcd's default is ten minutes, which Kubernetes' installers shorten to this. */
const PROGRESS_MS = 5_000;
const LEADERLESS_MS = 3_000;
/** A follower of etcd believes in a dead leader for this long, so its clients do not expect "no leader" any sooner. */
const ELECTION_WAIT_MS = 1_000;
const KEEP_ALIVES_AT_ONCE = 256;
/** Streams that are ended in one tick, so that the election is not held up. */
const ENDED_AT_ONCE = 256;

const INSTEAD: readonly (readonly [RegExp, string])[] = [
  [/^Member/, 'change members with: raftkv-tui member add|remove|promote|update'],
  [/^Snapshot/, 'save the keys with: raftkv-tui backup FILE'],
  [/^Hash/, 'nodes compare their data by themselves; see: raftkv-tui doctor'],
  [/^Downgrade/, 'neighbouring releases run together; see: raftkv-tui status'],
  [/^/, 'there are no users and roles; log in with a token, or make a certificate with: raftkv-tui certificate NAME'],
];

function unimplemented(method: string): EtcdError {
  return ownError('unimplemented', `${method} is not supported; ${INSTEAD.find(([pattern]) => pattern.test(method))?.[1]}`);
}

export class EtcdApi {
  readonly #options: EtcdApiOptions;
  readonly #service: NodeKvService;
  readonly #cluster: EtcdCluster;
  readonly #router: LeaderCallRouter;
  readonly #locks: LockService;
  readonly #retries = { read: new RetryQueue(), write: new RetryQueue() };
  readonly #streams = new Set<WatchStream>();
  /** Ends each stream that needs a leader. */
  readonly #needLeader = new Set<(error: EtcdError) => void>();
  /** Ends each stream and each wait for a lock. */
  readonly #open = new Set<(error: EtcdError) => void>();
  #isStopping = false;
  #firstRevision: Promise<unknown> | null = null;
  /** Whether this process has once applied all that a leader had committed. */
  #hasCaughtUp = false;
  #leaderSeenAt = Number.NEGATIVE_INFINITY;
  /** All calls share one wait for a new leader. */
  #election: Promise<unknown> | null = null;
  /** Calls and messages of streams since the start, by method. */
  readonly calls: Record<string, number> = {};

  constructor(options: EtcdApiOptions) {
    this.#options = options;
    this.#service = options.service;
    this.#cluster = new EtcdCluster(options);
    this.#locks = new LockService({
      watches: options.watches,
      leases: () => this.#service.store().leaseIds,
      run: async (method, request, call) =>
        this.#note(method, await this.#respond(method, request as never, call), call) as never,
    });
    // A request is encoded only if it is forwarded.
    this.#router = new LeaderCallRouter(
      options.self,
      options.service,
      {
        call: (leader, name, params, deadlineMs) => {
          if (name !== 'etcd.call') return options.forwarder.call(leader, name, params, deadlineMs);
          const { method, request } = params as { method: LeaderMethod; request: RequestOf<LeaderMethod> };
          const encoded = grpcMethod(method).requestSerialize(request).toString('base64');
          return options.forwarder.call(leader, name, { ...params, request: encoded }, deadlineMs);
        },
      },
      realClock,
    );
  }

  /** Catches up with a leader and learns the URLs of the members, until `signal` aborts. */
  async start(signal: AbortSignal): Promise<void> {
    void this.#cluster.learn(signal);
    void this.#endLeaderlessStreams(signal);
    const canRead = () => this.#service.leader() !== null && this.isHealthy(LIMITS.requestDeadlineMs);
    this.#hasCaughtUp = (await poll(canRead, { timeoutMs: Number.POSITIVE_INFINITY, signal })) !== null;
  }

  async #endLeaderlessStreams(signal: AbortSignal): Promise<void> {
    for (; !signal.aborted; await pause(TICK_MS, signal)) {
      if (this.#seesLeader() || performance.now() - this.#leaderSeenAt <= LEADERLESS_MS) continue;
      const error = etcdError('noLeader');
      for (const end of [...this.#needLeader].slice(0, ENDED_AT_ONCE)) end(error);
    }
  }

  /** Also notes the time if it does. */
  #seesLeader(): boolean {
    if (this.#service.leader() === null) return false;
    this.#leaderSeenAt = performance.now();
    return true;
  }

  /** Resolves when there is a leader, or when there has been none for ELECTION_WAIT_MS. */
  async #waitForElection(): Promise<void> {
    const timeoutMs = this.#leaderSeenAt + ELECTION_WAIT_MS - performance.now();
    if (timeoutMs <= 0) return;
    this.#election ??= poll(() => this.#seesLeader() || this.#isStopping, { timeoutMs });
    await this.#election;
    this.#election = null;
  }

  /** Resolves with false if the node is still starting, or has stopped serving, after `timeoutMs`. */
  async #waitUntilReady(timeoutMs: number): Promise<boolean> {
    const isReady = (): boolean => this.#hasCaughtUp && this.#service.servingError() === null;
    await poll(() => isReady() || this.#isStopping, { timeoutMs });
    return isReady();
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
    if (call.needsLeader && !this.#hasCaughtUp) await this.#waitUntilReady(timeLeftMs(call));
    if (call.needsLeader && !this.#seesLeader()) await this.#waitForElection();
    this.#count(method, call);
    const answered = this.#respond(method, request as never, call);
    // The wait for a lock says nothing about the speed of the node.
    if (!waitsForTurn(method)) this.#options.measure(`etcd.${method}`, answered);
    const response = this.#note(method, await answered, call);
    return { ...response, header: this.header(response.header?.revision) } as Init<ResponseOf<M>>;
  }

  /** Tells the table of clients who has written a revision or uses a lease. */
  #note(method: MethodName, response: Response, { link }: Call): Response {
    if (hasChangedKeys(method, response)) link.noteWrite(Number(response.header?.revision));
    else if (method === 'LeaseGrant' || method === 'LeaseKeepAlive')
      link.noteLease(String((response as ResponseOf<'LeaseGrant'>).ID));
    return response;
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
        if ((request as RequestOf<'MemberList'>).linearizable) await this.#catchUp(timeLeftMs(call));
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
        await this.#cluster.moveLeader(request, timeLeftMs(call));
        return {};
      case 'Lock':
        return this.#whileOpen(call, false, (ended) => this.#locks.lock(request, call, ended));
      case 'Campaign':
        return this.#whileOpen(call, false, (ended) => this.#locks.campaign(request, call, ended));
      case 'Unlock':
        return this.#locks.unlock(request, call);
      case 'Proclaim':
        return this.#locks.proclaim(request, call);
      case 'Resign':
        return this.#locks.resign(request, call);
      case 'Leader':
        return this.#locks.leader(request, call);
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

  async #reading(isSerializable: boolean, call: Call): Promise<Reading> {
    if (this.#service.servingError() !== null) throw etcdError('corrupt');
    await this.#begin();
    if (!isSerializable) await this.#queued(call, 'read', (deadlineMs) => this.#catchUp(deadlineMs));
    return new Reading(
      () => this.#service.store(),
      (step) => this.#options.pace(call.connection, step),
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
    return this.#queued(call, effect, (deadlineMs) => this.#route(method, request, effect, deadlineMs, work));
  }

  /** Repeats an attempt that the leader refuses for lack of room, and so has not proposed. Gives up after 5 s without progress. */
  async #queued<Result>(call: Call, effect: 'read' | 'write', attempt: (deadlineMs: number) => Promise<Result>): Promise<Result> {
    const retries = this.#retries[effect];
    for (const startedAt = performance.now(); ; await retries.wait()) {
      checkWanted(call);
      try {
        const result = await attempt(timeLeftMs(call));
        retries.noteSuccess();
        return result;
      } catch (error) {
        const isOverloaded = error instanceof RpcError && error.kind === 'OVERLOADED';
        const stalledMs = performance.now() - Math.max(startedAt, retries.succeededAt);
        if (!isOverloaded || stalledMs > LIMITS.requestDeadlineMs) throw error;
      }
    }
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
    if (call.needsLeader && !this.#seesLeader()) await this.#waitForElection();
    if (call.needsLeader && this.#service.leader() === null) throw etcdError('noLeader');
    // The deadline ends the stream as a whole, and does not apply to each of its messages.
    const each = { ...call, needsLeader: false, expiresAt: Number.POSITIVE_INFINITY, isCancelled: () => false };
    await this.#whileOpen(call, call.needsLeader, async (ended) => {
      if (method === 'Observe') return this.#observe(stream as Stream<'Observe'>, each, ended);
      const { promise, resolve, reject } = Promise.withResolvers<void>();
      const cleanups: (() => void)[] = [];
      const life = { cleanups, reject, ended };
      ended.addEventListener('abort', () => reject(ended.reason));
      if (method === 'LeaseKeepAlive') this.#keepAlive(stream as Stream<'LeaseKeepAlive'>, each, life).then(resolve, reject);
      else this.#watch(stream as Stream<'Watch'>, each, life).catch(reject);
      await promise.finally(() => {
        for (const cleanup of cleanups.splice(0)) cleanup();
      });
    });
  }

  /**
   * Runs a call that may last for hours. Its signal aborts, with the error for the client as its reason, when the client cancels,
   * at the deadline, when the node stops, and with `needsLeader` when the leader is lost.
   */
  async #whileOpen<Result>(call: Call, needsLeader: boolean, run: (ended: AbortSignal) => Promise<Result>): Promise<Result> {
    if (this.#isStopping) throw etcdError('stopped');
    if (call.isCancelled()) throw cancelledError();
    if (this.#open.size >= this.#options.maxStreams) {
      const detail = `the node has reached its limit of ${this.#options.maxStreams} streams (the sum of maxWatches and maxConnections)`;
      this.#options.log('warn', `${detail}: new streams are refused`);
      throw ownError('exhausted', detail);
    }
    const ended = new AbortController();
    const end = (error: EtcdError): void => ended.abort(error);
    this.#open.add(end);
    if (needsLeader) this.#needLeader.add(end);
    call.onClose(() => end(cancelledError()));
    const leftMs = call.expiresAt - performance.now();
    const cancelTimer = Number.isFinite(leftMs) ? setLongTimeout(() => end(deadlineError()), leftMs) : null;
    try {
      return await run(ended.signal);
    } finally {
      cancelTimer?.();
      this.#open.delete(end);
      this.#needLeader.delete(end);
      ended.abort(null);
    }
  }

  /** Ends all streams and waits for locks, with an error after which clients try another node. Waiters keep their keys. */
  endStreams(): void {
    this.#isStopping = true;
    const error = etcdError('stopped');
    for (const end of this.#open) end(error);
  }

  async #observe(stream: Stream<'Observe'>, call: Call, ended: AbortSignal): Promise<void> {
    for await (const request of stream.requests) {
      await call.connection.receive(call.link, 0, () => call.connection.admitMessage(async () => this.#count('Observe', call)));
      const send = (revision: number, kv: KeyValue): void => stream.send({ header: this.header(revision), kv });
      return this.#locks.observe(request, call, ended, stream, send);
    }
    throw ownError('unimplemented', 'this method takes exactly one request');
  }

  /** Renewals run together, and are answered in the order of their requests. */
  async #keepAlive(stream: Stream<'LeaseKeepAlive'>, call: Call, { reject, ended }: StreamLife): Promise<void> {
    const { connection, link } = call;
    const unanswered: Promise<void>[] = [];
    for await (const request of stream.requests) {
      const renew = () => connection.admitMessage(() => this.unary('LeaseKeepAlive', request, call));
      const renewed = link.isFaulty ? connection.receive(link, 0, renew) : renew();
      const answered = Promise.all([renewed, unanswered.at(-1)]).then(([response]) => {
        void unanswered.shift();
        stream.send(response);
      });
      answered.catch(reject);
      if (unanswered.push(answered) >= KEEP_ALIVES_AT_ONCE) await unanswered[0];
      await hasRoom(stream, ended);
    }
    await unanswered.at(-1);
  }

  /** As in etcd, the watches continue after the client has sent its last request. */
  async #watch(stream: Stream<'Watch'>, call: Call, { cleanups, reject, ended }: StreamLife): Promise<void> {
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
      for (await pause(PROGRESS_MS, ended); !ended.aborted; await pause(PROGRESS_MS, ended)) watches.notifyProgress();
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
      await hasRoom(stream, ended);
    }
  }
}

interface StreamLife {
  readonly cleanups: (() => void)[];
  readonly reject: (error: unknown) => void;
  readonly ended: AbortSignal;
}

/** No more requests are read from a client that does not read the responses. */
async function hasRoom(stream: Pick<Stream<StreamMethod>, 'bufferedBytes'>, ended: AbortSignal): Promise<void> {
  while (stream.bufferedBytes > LIMITS.fullConnectionBytes && !ended.aborted) await pause(TICK_MS);
}
