/**
 * Runs the real node code on simulated machines in virtual time. Time advances only while a scenario waits, so a
 * simulated minute takes milliseconds.
 */

import { setImmediate as otherWork } from 'node:timers/promises';
import { assert } from '../../base/assert.ts';
import type { NodeId } from '../../base/brand.ts';
import { type ErrorKind, RpcError } from '../../base/errors.ts';
import { LIMITS } from '../../base/limits.ts';
import { createSeededRandom } from '../../base/random.ts';
import { UsageError } from '../../base/usage-error.ts';
import { type Backend, type Call, isReadOnly, isStale, type RouteOptions, routeOf } from '../../client/call.ts';
import { isFinal } from '../../client/caller.ts';
import { KvClient, type PutOrDeleteEvent, type WatchOptions, type WatchQuery } from '../../client/kv-client.ts';
import { toWatchEvent } from '../../client/watch/event-buffer.ts';
import { describeRetry, isRetryableWriteMethod } from '../../client/write/exactly-once-writer.ts';
import { type FlightVerb, isAuxiliary } from '../../ops/cluster/trace/debugger.ts';
import { StateHasher } from '../../store/kv/state-hash.ts';
import type { KvReplica } from '../../store/replica/replica.ts';
import { frequentSnapshotPolicy } from '../../store/replica/snapshotter.ts';
import type { TraceRecord } from '../../store/replica/trace.ts';
import { parseRpcResult } from '../../store/wire/check.ts';
import type { RpcMethodName, RpcMethodResult } from '../../store/wire/methods.ts';
import { SIM_IMMEDIATE_FIRST_START } from '../sim/faults/first-start.ts';
import type { SimInvariantMonitor } from '../sim/invariant-monitor.ts';
import { SimCluster } from '../sim/machine/cluster.ts';
import type { FlightGate, SimFlights } from '../sim/machine/flights.ts';
import { type SimNode, TURN_MS } from '../sim/machine/node.ts';
import { SimTrace } from '../sim/trace.ts';
import type { ScenarioClusterSpec, ScenarioEnvironment, VirtualControls } from './environment.ts';
import { directParams } from './environment.ts';
import { SimulatedClusterDriver } from './virtual-driver.ts';
import { VirtualConnection, VirtualServer } from './virtual-server.ts';

const LATENCY_MS = [0.2, 1.5] as const;
export const MEAN_ROUND_TRIP_MS = LATENCY_MS[0] + LATENCY_MS[1];
const SYNC_MS = [0.5, 3] as const;
/** Size of a simulated node's log segment in bytes. It is small, so that scenarios can fill a disk with few writes. */
const SEGMENT_BYTES = 8_192;
const SEED = 1;
const POLL_MS = 5;
/** Virtual milliseconds without a response after which the simulated client looks for another leader. */
const RIVAL_MS = 100;
const PAUSE_MS = 20;
const START_TIMEOUT_MS = 15_000;
/** Virtual time for one operation. It is longer than any request may take. */
const STALL_MS = 600_000;

/** Longer than a healthy disk and the network need for one hop, so this much silence means that nothing more will happen. */
const QUIET_MS = 8;
/** Ends the wait for a disk that hangs. */
const MAX_QUIET_ROUNDS = 100;

/** A step in which nothing happens ends after this time. */
export const LONGEST_STEP_MS = 1_000;

export class VirtualEnvironment implements ScenarioEnvironment, VirtualControls {
  readonly virtual = this;
  readonly hasSessions: boolean;
  onRecord: (record: TraceRecord) => void = () => {};
  readonly #history = new SimTrace(() => this.now, null);
  #answers = 0;
  readonly driver: SimulatedClusterDriver;
  readonly #cluster: SimCluster;
  /** Callbacks that end the open requests to each node when it stops. */
  readonly #open = new Map<NodeId, Set<() => void>>();
  /** Counts the events that a command may be waiting for. After each, virtual time pauses so that it can continue. */
  #changes = 0;
  #session = 0;
  #sequence = 0;
  /** Repeats the newest write of unknown outcome. */
  #retry: Backend['retryUnknown'];
  readonly #watches = new Set<VirtualConnection>();
  readonly #servers = new WeakMap<KvReplica, VirtualServer>();
  /** The nodes of the calls that a handler is working on. Handlers await promises, which must settle before time advances. */
  readonly #serving = new Map<object, NodeId>();

  constructor({ nodes, snapshotEntries, isBare = false }: ScenarioClusterSpec, seed = SEED) {
    this.hasSessions = !isBare;
    this.#cluster = new SimCluster({
      random: createSeededRandom(seed),
      nodes,
      latencyMs: LATENCY_MS,
      syncMs: SYNC_MS,
      segmentBytes: SEGMENT_BYTES,
      snapshotPolicy: snapshotEntries === null ? {} : frequentSnapshotPolicy(snapshotEntries),
      valuesRepeat: true,
      note: (who, what) => this.#history.note(who, what),
      onRecord: (record) => this.onRecord(record),
      onEvent: (id, event) => this.driver.emit(id, event, this.now),
      onTurn: (node, status) => this.driver.observe(node, status),
      onDown: ({ id }) => {
        for (const closed of this.#open.get(id) ?? []) closed();
        for (const [call, node] of this.#serving) if (node === id) this.#serving.delete(call);
      },
    });
    const kv = new KvClient({
      call: (method, params, options) => this.#call(method, params as object, options),
      watch: (query, options) => this.#watch(query, options),
      retryUnknown: async (options) => this.#retry?.(options) ?? null,
      hasTransactions: true,
    });
    this.driver = new SimulatedClusterDriver(
      this.#cluster,
      kv,
      () => {
        this.#changes += 1;
      },
      isBare,
    );
  }

  static async open(shape: ScenarioClusterSpec, seed = SEED): Promise<VirtualEnvironment> {
    const env = new VirtualEnvironment(shape, seed);
    await env.start();
    return env;
  }

  async start(): Promise<void> {
    this.#cluster.start({ ...SIM_IMMEDIATE_FIRST_START, campaigns: !this.hasSessions });
    await this.until(() => Promise.resolve(this.driver.status().leader !== null), START_TIMEOUT_MS);
    if (!this.hasSessions) return;
    this.#session = (await this.run(this.#call('session.open', {}, { deadlineMs: START_TIMEOUT_MS }))).session;
  }

  get flights(): SimFlights {
    const { flights } = this.#cluster.network;
    assert(flights !== null, 'a virtual cluster traces its messages');
    return flights;
  }

  get invariants(): SimInvariantMonitor {
    return this.#cluster.referee;
  }

  /** Runs until something is traced or a client gets an answer. If that is not by the time `end`, stops there and returns false. */
  async step(end: number): Promise<boolean> {
    const { flights } = this;
    flights.admit(null);
    const before = flights.records + this.#answers;
    if (await this.#advance(end, () => flights.records + this.#answers !== before, true)) return true;
    this.#cluster.queue.idleUntil(end);
    return false;
  }

  async steps(count: number): Promise<void> {
    for (let i = 0; i < count; i += 1) await this.step(this.now + LONGEST_STEP_MS);
  }

  async control(verb: FlightVerb, id: number): Promise<void> {
    this.flights.control(verb, id);
    if (verb === 'deliver') await this.#advanceTime(TURN_MS, true);
  }

  /** A leader has no election timer: for it, a whole timeout passes without an answer of its followers. */
  async timeOut(id: NodeId): Promise<void> {
    const node = this.#cluster.nodes.get(id);
    if (node?.state !== 'up' || node.replica === null) throw new UsageError(`${id} is not running, so it has no timer.`);
    // A node that has just started is still opening its connections, and its requests or the replies would be dropped.
    const { network, nodes, queue } = this.#cluster;
    const isConnected = ({ parts }: SimNode): boolean =>
      parts?.status().links.every(({ connected, peer }) => connected || nodes.get(peer)?.state !== 'up') ?? true;
    await queue.advance(this.now + QUIET_MS, () => network.framesInTransit === 0 || [...nodes.values()].every(isConnected));
    // The timer starts again when a new term has reached the disk.
    await queue.advance(this.now + QUIET_MS, () => node.replica?.disk.durable.term === node.replica?.term);
    const { elapsedMs = 0, timeoutMs = LIMITS.electionMs } = node.replica?.coreStatus().election ?? {};
    node.clock.skip(Math.max(0, timeoutMs - elapsedMs) + 1);
    await this.#advanceTime(TURN_MS, true);
  }

  countVoters(id: NodeId): number | null {
    return this.#cluster.nodes.get(id)?.replica?.coreStatus().configuration.voters.length ?? null;
  }

  skip(id: NodeId, ms: number): void {
    this.#cluster.nodes.get(id)?.clock.skip(ms);
  }

  async runOnly(gate: FlightGate): Promise<void> {
    const { flights } = this;
    const nodes = [...this.#cluster.nodes.values()];
    const restarts = nodes.map(({ clock }) => clock.stop());
    const isBusy = ({ state, replica }: SimNode): boolean => {
      const status = state === 'up' ? replica?.coreStatus() : undefined;
      return state === 'opening' || (status !== undefined && status.durableIndex < status.lastIndex);
    };
    const isConnecting = (): boolean => this.#cluster.network.framesInTransit > 0;
    // A message to a stopped node is lost immediately. Otherwise it would wait for the node's next start.
    const admits: FlightGate = (message) =>
      gate(message) || isAuxiliary(message) || this.#cluster.nodes.get(message.to)?.isRunning !== true;
    for (
      let round = 0, seen = -1;
      round < MAX_QUIET_ROUNDS && (seen < flights.records || isConnecting() || nodes.some(isBusy));
      round += 1
    ) {
      seen = flights.records;
      flights.admit(admits);
      await this.#advanceTime(QUIET_MS, true);
    }
    flights.admit(() => false);
    for (const restart of restarts) restart();
  }

  hash(): string {
    return hashOfCluster(this.#cluster, this.#history.hash());
  }

  /** Reads a node's own state at once, without a message or a random draw. Null: the leader, or for a stale read any node. */
  peek(id: NodeId | null): Call {
    return async (method, params) => {
      const route = routeOf(method);
      if (!isReadOnly(method) || route === 'leader')
        throw new RpcError('FORBIDDEN', {
          detail: 'This needs a request to the cluster. In virtual time, only typed commands send requests.',
        });
      const target = id ?? this.#target(route === 'node' || isStale(params));
      const node = target === null ? undefined : this.#cluster.nodes.get(target);
      if (node?.replica == null) throw new RpcError('NO_QUORUM');
      const direct = route === 'read' ? { ...params, consistency: 'stale' } : params;
      return parseRpcResult(method, await this.#serverOf(node, node.replica).serve(method, direct, new VirtualConnection()));
    };
  }

  /** A read-only view of this environment: no time passes, and its calls only peek. */
  untouched(): ScenarioEnvironment {
    const nothing = (): Promise<void> => Promise.resolve();
    return {
      driver: this.driver,
      at: (node) => this.peek(node),
      run: (work) => work,
      until: (condition) => condition(),
      wall: () => this.now,
      pass: nothing,
      poll: nothing,
      close: nothing,
    };
  }

  get now(): number {
    return this.#cluster.queue.now;
  }

  wall(): number {
    return this.now;
  }

  at(node: NodeId): Call {
    return (method, params, { deadlineMs = LIMITS.requestDeadlineMs }) => this.#request(node, method, params, deadlineMs);
  }

  async run<T>(work: Promise<T>): Promise<T> {
    let ended = false;
    const end = (): void => {
      ended = true;
    };
    work.then(end, end);
    if (await this.#advance(this.now + STALL_MS, () => ended)) return work;
    throw new Error(`a command has not ended after ${STALL_MS / 1_000} s of virtual time`);
  }

  pass(ms: number): Promise<void> {
    return this.#advanceTime(ms, false);
  }

  /** `keepsGate`: the messages that `runOnly` has postponed continue to wait. */
  async #advanceTime(ms: number, keepsGate: boolean): Promise<void> {
    this.#cluster.queue.after(ms, () => {});
    await this.#advance(this.now + ms, () => false, keepsGate);
  }

  /** Runs the simulation until `isDone`, or returns false at `end`. Promises settle before time advances. */
  async #advance(end: number, isDone: () => boolean, keepsGate = false): Promise<boolean> {
    for (await otherWork(); !isDone(); await otherWork()) {
      if (!keepsGate) this.flights.admit(null);
      const changes = this.#changes;
      if (!(await this.#cluster.queue.advance(end, () => this.#changes !== changes || isDone()))) return false;
    }
    return true;
  }

  async until(condition: () => Promise<boolean>, timeoutMs: number): Promise<boolean> {
    const end = this.now + timeoutMs;
    for (;;) {
      if (await condition()) return true;
      if (this.now >= end) return false;
      await this.pass(POLL_MS);
    }
  }

  poll(): Promise<void> {
    return Promise.resolve();
  }

  async close(): Promise<void> {
    for (const connection of this.#watches) connection.terminate();
  }

  async #call<M extends RpcMethodName>(
    method: M,
    params: { readonly key?: string },
    options: RouteOptions,
  ): Promise<RpcMethodResult<M>> {
    const route = routeOf(method);
    if (route === 'read') return this.#send(method, { ...params, forward: options.node !== undefined }, options);
    if (route !== 'write' || !this.hasSessions) return this.#send(method, params, options);
    const numbered = { ...params, session: this.#session, sequence: ++this.#sequence };
    try {
      return await this.#send(method, numbered, options);
    } catch (error) {
      const name: string = method;
      if (error instanceof RpcError && error.kind === 'UNKNOWN_OUTCOME' && isRetryableWriteMethod(name)) {
        this.#retry = async (again) => {
          const result = await this.#send(name, numbered, again, true);
          this.#retry = undefined;
          return describeRetry(name, params.key ?? '', result);
        };
      }
      throw error;
    }
  }

  /** Repeats a call until a node answers it, as the real client does. */
  async #send<M extends RpcMethodName>(
    method: M,
    params: object,
    options: RouteOptions,
    isRetry = false,
  ): Promise<RpcMethodResult<M>> {
    const route = routeOf(method);
    const end = this.now + (options.deadlineMs ?? LIMITS.requestDeadlineMs);
    const choose = (): NodeId | null => options.node ?? this.#target(route === 'node' || isStale(params));
    let mayHaveHappened = isRetry;
    while (this.now < end) {
      const target = choose();
      try {
        if (target !== null) return await this.#request(target, method, params, end - this.now, () => choose() !== target);
      } catch (error) {
        if (!(error instanceof RpcError) || (isFinal(error) && !mayHaveHappened)) throw error;
        if (error.outcome === 'unknown' && !isReadOnly(method)) mayHaveHappened = true;
        // Without a session, a second attempt could apply the write twice.
        if (mayHaveHappened && !this.hasSessions) break;
      }
      await this.#sleep(Math.min(PAUSE_MS, end - this.now));
    }
    throw new RpcError(mayHaveHappened ? 'UNKNOWN_OUTCOME' : 'NO_QUORUM');
  }

  #target(isAnyNode: boolean): NodeId | null {
    const { leader, nodes } = this.driver.status();
    return leader ?? (isAnyNode ? (nodes.find(({ state }) => state === 'up')?.id ?? null) : null);
  }

  /** Watches at the leader, and continues at the next one after the last complete revision. */
  async *#watch({ previous = false, ...query }: WatchQuery, options: WatchOptions): AsyncGenerator<PutOrDeleteEvent> {
    let fromRevision = query.fromRevision ?? (await this.#send('kv.range', { countOnly: true }, options)).revision + 1;
    const isWanted = (): boolean => options.signal?.aborted !== true;
    for (; isWanted(); await this.#sleep(PAUSE_MS)) {
      const node = this.#cluster.leader();
      if (node === null || node.replica === null) continue;
      const { life } = node;
      const server = this.#serverOf(node, node.replica);
      const connection = new VirtualConnection();
      this.#watches.add(connection);
      try {
        const opened = await server.serve('kv.watch', { ...query, prevKv: previous, fromRevision }, connection);
        options.onStart?.(node.id, parseRpcResult('kv.watch', opened).revision);
        for (let isOpen = true; isOpen && isWanted() && node === this.#cluster.leader() && node.life === life; ) {
          for (const { events, ended } of server.drain(connection)) {
            yield* events.map(toWatchEvent);
            fromRevision = (events.at(-1)?.revision ?? fromRevision - 1) + 1;
            isOpen &&= ended === undefined;
          }
          await this.#sleep(PAUSE_MS);
        }
      } finally {
        this.#watches.delete(connection);
        connection.terminate();
      }
    }
  }

  #request<M extends RpcMethodName>(
    id: NodeId,
    method: M,
    params: unknown,
    deadlineMs: number,
    shouldGiveUp = (): boolean => false,
  ): Promise<RpcMethodResult<M>> {
    const { queue, network, nodes } = this.#cluster;
    const node = nodes.get(id);
    return new Promise((resolve, reject) => {
      let isOpen = true;
      const end = (settle: () => void): void => {
        if (!isOpen) return;
        isOpen = false;
        cancel();
        this.#open.get(id)?.delete(closed);
        this.#changes += 1;
        this.#answers += 1;
        settle();
      };
      const fail = (kind: ErrorKind): void => end(() => reject(new RpcError(kind)));
      const isThere = node !== undefined && node.state === 'up';
      // If the simulated node is not up, no connection is established, so the request was certainly not executed.
      const closed = (): void => fail(isThere ? 'UNKNOWN_OUTCOME' : 'NO_QUORUM');
      const cancel = queue.after(deadlineMs, closed);
      if (!isThere) {
        if (node?.state !== 'paused') queue.after(network.latency(), closed);
        return;
      }
      this.#openAt(id).add(closed);
      const pollRivals = (): void => {
        if (shouldGiveUp()) closed();
        else if (isOpen) queue.after(RIVAL_MS, pollRivals);
      };
      queue.after(RIVAL_MS, pollRivals);
      const { life } = node;
      const answer = (settle: () => void): void => {
        this.#serving.delete(closed);
        queue.after(network.latency(), () => end(settle));
      };
      queue.after(network.latency(), () =>
        node.enter(life, () => {
          if (node.replica === null) return;
          this.#serving.set(closed, id);
          this.#serverOf(node, node.replica)
            .serve(method, directParams(method, params, deadlineMs), new VirtualConnection())
            .then(
              (result) =>
                answer(() => {
                  if (method === 'kv.put') this.invariants.acknowledgedEntry(parseRpcResult('kv.put', result));
                  resolve(parseRpcResult(method, result));
                }),
              (error: unknown) => answer(() => reject(error)),
            );
        }),
      );
    });
  }

  #serverOf(node: SimNode, replica: KvReplica): VirtualServer {
    const server = this.#servers.get(replica) ?? new VirtualServer(node, replica);
    this.#servers.set(replica, server);
    return server;
  }

  #openAt(id: NodeId): Set<() => void> {
    const open = this.#open.get(id) ?? new Set();
    this.#open.set(id, open);
    return open;
  }

  #sleep(ms: number): Promise<void> {
    return new Promise((resolve) => {
      this.#cluster.queue.after(ms, () => {
        this.#changes += 1;
        resolve();
      });
    });
  }
}

/** Covers the time, the state of each node and the messages in flight. `history` represents all that was delivered before. */
function hashOfCluster({ network, nodes, queue }: SimCluster, history: string): string {
  const states = [...nodes.values()].map(({ id, state, replica }) => [id, state, replica?.coreStatus(), replica?.machine.hash()]);
  const hasher = new StateHasher();
  hasher.text(JSON.stringify([history, queue.now, states, network.flights?.list()]));
  return hasher.value().toString(16).padStart(14, '0');
}
