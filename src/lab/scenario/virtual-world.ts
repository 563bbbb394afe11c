/**
 * Runs the real node code on simulated machines in virtual time. Time advances only while a scenario waits, so a
 * simulated minute takes milliseconds.
 */
import { setImmediate as otherWork } from 'node:timers/promises';
import type { NodeId } from '../../base/brand.ts';
import { type ErrorKind, RpcError } from '../../base/errors.ts';
import { createSeededRandom } from '../../base/random.ts';
import { encodeKvCommand } from '../../store/kv/command-text.ts';
import { isTransactionLeaseOrCompactCommand, type SessionRequestId } from '../../store/kv/commands.ts';
import type { KvReplica } from '../../store/replica/replica.ts';
import { frequentSnapshotPolicy } from '../../store/replica/snapshotter.ts';
import type { ProposalOutcome } from '../../store/replica/waiting.ts';
import { SimCluster } from '../sim/machine/cluster.ts';
import { type SimNode, simDeadlineFromNow } from '../sim/machine/node.ts';
import { SimulatedClusterDriver } from './virtual-driver.ts';
import { ScenarioSimClusterKvClient } from './virtual-kv.ts';
import type { ScenarioClusterSpec, ScenarioEnvironment, ScenarioNodeRequest, ScenarioNodeResponse } from './world.ts';

const LATENCY_MS = [0.2, 1.5] as const;
const SYNC_MS = [0.5, 3] as const;
/** Size of a simulated node's log segment in bytes. It is small, so that scenarios can fill a disk with few writes. */
const SEGMENT_BYTES = 8_192;
const SEED = 1;
/** Interval in milliseconds of virtual time at which a scenario's conditions are checked. */
const LOOK_MS = 5;
/** Virtual milliseconds without a response after which the simulated client looks for another leader. */
const RIVAL_MS = 100;
const PAUSE_MS = 20;
const START_PATIENCE_MS = 15_000;
/**
 * Maximum virtual milliseconds for one operation of a scenario on the simulated cluster. It is longer than any request may take.
 */
const STANDSTILL_MS = 600_000;

export class SimulatedScenarioEnvironment implements ScenarioEnvironment {
  readonly driver: SimulatedClusterDriver;
  readonly #cluster: SimCluster;
  /**
   * Callbacks that end the open requests to each simulated node. They are called when the node stops, which closes its
   * connections.
   */
  readonly #open = new Map<NodeId, Set<() => void>>();
  /**
   * Number of events in the simulated cluster so far that a command may be waiting for. After each, virtual time pauses so that
   * the command can continue.
   */
  #news = 0;
  #session = 0;
  #sequence = 0;

  constructor({ nodes, snapshotEntries }: ScenarioClusterSpec, seed = SEED) {
    this.#cluster = new SimCluster({
      random: createSeededRandom(seed),
      nodes,
      latencyMs: LATENCY_MS,
      syncMs: SYNC_MS,
      segmentBytes: SEGMENT_BYTES,
      snapshotPolicy: snapshotEntries === null ? {} : frequentSnapshotPolicy(snapshotEntries),
      valuesRepeat: true,
      note: () => {},
      onEvent: (id, event) => this.driver.tell(id, event, this.now),
      onDown: ({ id }) => {
        for (const closed of this.#open.get(id) ?? []) closed();
      },
    });
    const send = (request: ScenarioNodeRequest, deadlineMs: number, node: NodeId | null): Promise<ScenarioNodeResponse> =>
      this.#send(request, deadlineMs, node);
    this.driver = new SimulatedClusterDriver(
      this.#cluster,
      new ScenarioSimClusterKvClient(send, () => this.#nextRequest()),
      () => {
        this.#news += 1;
      },
    );
  }

  /** Starts a simulated cluster. Resolves when it has a leader and its client has a session. */
  static async open(shape: ScenarioClusterSpec, seed = SEED): Promise<SimulatedScenarioEnvironment> {
    const world = new SimulatedScenarioEnvironment(shape, seed);
    world.#cluster.start();
    await world.until(() => Promise.resolve(world.driver.status().leader !== null), START_PATIENCE_MS);
    const opened = await world.run(world.#send({ type: 'write', command: { type: 'open-session' } }, START_PATIENCE_MS, null));
    if (opened.type === 'write' && opened.reply.type === 'session') world.#session = opened.reply.session;
    return world;
  }

  /** Virtual milliseconds since the simulated cluster was created. */
  get now(): number {
    return this.#cluster.queue.now;
  }

  wall(): number {
    return this.now;
  }

  ask(node: NodeId, request: ScenarioNodeRequest, deadlineMs: number): Promise<ScenarioNodeResponse> {
    return this.#ask(node, request, deadlineMs, () => false);
  }

  async run<T>(work: Promise<T>): Promise<T> {
    let ended = false;
    const end = (): void => {
      ended = true;
    };
    work.then(end, end);
    const limit = this.now + STANDSTILL_MS;
    for (;;) {
      await otherWork();
      if (ended) return work;
      const news = this.#news;
      while (this.#news === news && this.#cluster.step(limit));
      if (this.#news === news) throw new Error('a command waits for something that no time brings');
    }
  }

  async pass(ms: number): Promise<void> {
    const end = this.now + ms;
    this.#cluster.queue.after(ms, () => {});
    while (this.#cluster.step(end));
    await otherWork();
  }

  async until(isSo: () => Promise<boolean>, patienceMs: number): Promise<boolean> {
    const end = this.now + patienceMs;
    for (;;) {
      if (await isSo()) return true;
      if (this.now >= end) return false;
      await this.pass(LOOK_MS);
    }
  }

  poll(): Promise<void> {
    return Promise.resolve();
  }

  close(): Promise<void> {
    return Promise.resolve();
  }

  #nextRequest(): SessionRequestId {
    this.#sequence += 1;
    return { session: this.#session, sequence: this.#sequence, acknowledged: 0 };
  }

  /**
   * Sends a request to the leader of the simulated cluster and, without a response, to another node under the same sequence
   * number, as a real client does.
   */
  async #send(request: ScenarioNodeRequest, deadlineMs: number, node: NodeId | null): Promise<ScenarioNodeResponse> {
    const end = this.now + deadlineMs;
    let mayHaveHappened = false;
    while (this.now < end) {
      const target = node ?? this.#targetOf(request);
      if (target !== null) {
        try {
          return await this.#ask(target, request, end - this.now, () => node === null && this.#targetOf(request) !== target);
        } catch (error) {
          if (!(error instanceof RpcError)) throw error;
          if (error.outcome === 'unknown') mayHaveHappened = true;
        }
      }
      await this.#sleep(Math.min(PAUSE_MS, end - this.now));
    }
    throw new RpcError(mayHaveHappened && request.type === 'write' ? 'UNKNOWN_OUTCOME' : 'NO_QUORUM');
  }

  #targetOf(request: ScenarioNodeRequest): NodeId | null {
    const { leader, nodes } = this.driver.status();
    if (request.type === 'write' || !request.stale) return leader;
    return nodes.find(({ state }) => state === 'up')?.id ?? null;
  }

  #ask(id: NodeId, request: ScenarioNodeRequest, deadlineMs: number, isHopeless: () => boolean): Promise<ScenarioNodeResponse> {
    const { queue, network, nodes } = this.#cluster;
    const node = nodes.get(id);
    return new Promise((resolve, reject) => {
      let isOpen = true;
      const end = (settle: () => void): void => {
        if (!isOpen) return;
        isOpen = false;
        cancel();
        this.#open.get(id)?.delete(closed);
        this.#news += 1;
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
      this.#askRivals(() => isOpen && isHopeless(), closed);
      const { life } = node;
      const answer = (settle: () => void): void => void queue.after(network.latency(), () => end(settle));
      queue.after(network.latency(), () =>
        node.enter(life, () =>
          serve(node, request, deadlineMs, {
            answer: (found) => answer(() => resolve(found)),
            fail: (kind) => answer(() => reject(new RpcError(kind))),
          }),
        ),
      );
    });
  }

  #askRivals(isHopeless: () => boolean, giveUp: () => void): void {
    this.#cluster.queue.after(RIVAL_MS, () => (isHopeless() ? giveUp() : this.#askRivals(isHopeless, giveUp)));
  }

  #openAt(id: NodeId): Set<() => void> {
    const open = this.#open.get(id) ?? new Set();
    this.#open.set(id, open);
    return open;
  }

  #sleep(ms: number): Promise<void> {
    return new Promise((resolve) => {
      this.#cluster.queue.after(ms, () => {
        this.#news += 1;
        resolve();
      });
    });
  }
}

interface Answering {
  readonly answer: (found: ScenarioNodeResponse) => void;
  readonly fail: (kind: ErrorKind) => void;
}

function serve(node: SimNode, request: ScenarioNodeRequest, deadlineMs: number, { answer, fail }: Answering): void {
  const { replica } = node;
  if (replica === null) {
    fail('SHUTTING_DOWN');
    return;
  }
  const deadline = simDeadlineFromNow(node.clock, deadlineMs);
  if (request.type === 'write') {
    const { command } = request;
    const answered = (outcome: ProposalOutcome): void =>
      outcome.ok ? answer({ type: 'write', reply: outcome.reply }) : fail(outcome.error);
    replica.propose(encodeKvCommand(command), deadline, answered, {
      needsTransactionFeature: isTransactionLeaseOrCompactCommand(command),
    });
  } else if (request.stale) {
    answer(found(replica, request));
  } else {
    replica.read(deadline, (outcome) => (outcome.ok ? answer(found(replica, request)) : fail(outcome.error)));
  }
}

function found(replica: KvReplica, request: Exclude<ScenarioNodeRequest, { readonly type: 'write' }>): ScenarioNodeResponse {
  if (request.type === 'range') return { type: 'range', result: replica.machine.range(request.query) };
  return { type: 'get', kv: replica.machine.get(request.key), revision: replica.machine.revision };
}
