/**
 * A program that uses the client with its real limits, against the real handlers and state machine,
 * in the simulator's virtual time. A round trip takes 100 ms, give or take a tenth.
 */
import { asNodeId } from '../../../src/base/brand.ts';
import { RpcError } from '../../../src/base/errors.ts';
import { createSeededRandom } from '../../../src/base/random.ts';
import { ClusterClient } from '../../../src/client/cluster-client.ts';
import type { CallOptions } from '../../../src/client/kv-client.ts';
import { REAL_RUNTIME } from '../../../src/client/runtime.ts';
import { SimClock } from '../../../src/lab/sim/machine/clock.ts';
import { EventQueue } from '../../../src/lab/sim/machine/event-queue.ts';
import { SimProcess } from '../../../src/lab/sim/machine/sim-process.ts';
import type { RpcCallContext } from '../../../src/protocol/connection/rpc/rpc-handler.ts';
import type { KvCommand } from '../../../src/store/kv/commands.ts';
import { createPublicRpcHandlers } from '../../../src/store/net/api/client-api.ts';
import type { AppliedCommandReply } from '../../../src/store/net/api/service.ts';
import { increment } from '../../support/many-calls.ts';
import { OrderedStore } from '../../support/one-node-client.ts';

/** The calls that the client completes in a second. The updates are those of one key. */
export const CAPACITY = { put: 2_560, get: 4_960, update: 5 };

const ROUND_TRIP_MS = 100;
/** Long enough for a write in doubt to arrive. */
const SETTLE_MS = 10_000;
const MAX_RUN_MS = 900_000;
const NODE = asNodeId('n1');
const TIMEOUT = new DOMException('', 'TimeoutError');

export type Method = 'put' | 'get' | 'update' | 'lock';
export type Group = 'main' | 'patient' | 'probe';

/** Its times count from the start of the program. */
export interface CallRecord {
  readonly id: number;
  readonly method: Method;
  readonly key: string;
  readonly group: Group;
  readonly calledAt: number;
  readonly endedAt: number;
  readonly outcome: 'ok' | 'definite' | 'unknown';
}

/** Records how often each value `#N` is applied, and whether each key gets them in order. */
class CountingStore extends OrderedStore {
  readonly timesApplied = new Map<number, number>();
  readonly reordered: number[] = [];
  readonly #latest = new Map<string, number>();

  override async propose(command: KvCommand): Promise<AppliedCommandReply> {
    this.refuseIfEarly(command);
    const before = this.machine.revision;
    const reply = super.propose(command);
    this.proposed.length = 0;

    if (this.machine.revision > before && command.type === 'put') {
      this.#count(command.key, Number(/#(\d+)/.exec(JSON.stringify(command.value))?.[1]));
    }
    return reply;
  }

  #count(key: string, id: number): void {
    this.timesApplied.set(id, (this.timesApplied.get(id) ?? 0) + 1);
    if (id < (this.#latest.get(key) ?? -1)) this.reordered.push(id);
    this.#latest.set(key, id);
  }
}

export class VirtualServer {
  readonly #queue = new EventQueue();
  readonly #clock = new SimProcess('server', new SimClock(this.#queue, 0), this.#queue).clock;
  readonly #store = new CountingStore(NODE);
  readonly #calls: Promise<CallRecord>[] = [];
  readonly #random = createSeededRandom(1);
  #begunAt = 0;
  #silentUntil = 0;
  #answeredAt = 0;
  readonly #kv = this.#connect();

  /** Resolves with each call, and with the ids of the writes that were lost, repeated or reordered. */
  static async run(
    program: (server: VirtualServer) => unknown,
  ): Promise<{ readonly calls: readonly CallRecord[]; readonly broken: readonly number[] }> {
    const server = new VirtualServer();
    const queue = server.#queue;
    let isDone = false;
    const finished = server.#play(program).finally(() => {
      isDone = true;
    });

    const hasEnded = await queue.advance(MAX_RUN_MS, () => isDone);
    server.#kv.close();
    if (!hasEnded) throw new Error('A call has never ended.');

    const calls = await finished;
    const miscounted = calls.filter((call) => !server.#agreesWithStore(call)).map(({ id }) => id);
    return { calls, broken: [...miscounted, ...server.#store.reordered] };
  }

  sleep(ms: number): Promise<void> {
    return new Promise((resolve) => this.#queue.after(ms, resolve));
  }

  /** The cluster answers no call for `ms`, beginning `fromMs` from now. */
  hang(fromMs: number, ms: number): void {
    this.#queue.after(fromMs, () => {
      this.#silentUntil = this.#queue.now + ms;
    });
  }

  /** Like `AbortSignal.timeout`. */
  timeout(ms: number): AbortSignal {
    const stop = new AbortController();
    this.#queue.after(ms, () => stop.abort(TIMEOUT));
    return stop.signal;
  }

  call(method: Method, key: string, options: CallOptions, group: Group = 'main'): void {
    const id = this.#calls.length;
    const calledAt = this.#queue.now - this.#begunAt;
    const record = (outcome: CallRecord['outcome']): CallRecord => {
      const endedAt = this.#queue.now - this.#begunAt;
      return { id, method, key, group, calledAt, endedAt, outcome };
    };

    const call = this.#start(method, key, `#${id}`, options).then(
      () => record('ok'),
      (error: unknown) =>
        error instanceof RpcError ? record(error.outcome) : Promise.reject(error),
    );
    this.#calls.push(call);
  }

  /** Each request has its own turn of the event loop, as in an HTTP server. */
  async serve(perSecond: number, seconds: number, handle: (id: number) => void): Promise<void> {
    for (let id = 0; id < perSecond * seconds; id += 1) {
      handle(id);
      await this.sleep(1_000 / perSecond);
    }
  }

  #start(method: Method, key: string, value: string, options: CallOptions): Promise<unknown> {
    if (method === 'put') return this.#kv.put(key, value, options);
    if (method === 'get') return this.#kv.get(key, options);
    if (method === 'update') return this.#kv.update(key, increment, options);
    return this.#kv.tryLock(key, options).then((held) => held?.release() ?? Promise.reject(key));
  }

  async #play(program: (server: VirtualServer) => unknown): Promise<CallRecord[]> {
    await this.#kv.put('connected', '');
    this.#begunAt = this.#queue.now;
    await program(this);

    const calls = await Promise.all(this.#calls);
    await this.sleep(SETTLE_MS);
    await this.#checkCounters(calls.filter(({ method }) => method === 'update'));
    return calls;
  }

  /** Each update adds one to its key. */
  async #checkCounters(updates: readonly CallRecord[]): Promise<void> {
    for (const [key, calls] of Map.groupBy(updates, (call) => call.key)) {
      const count = Number((await this.#kv.get(key)).kv?.value ?? 0);
      const least = calls.filter(({ outcome }) => outcome === 'ok').length;
      const most = calls.filter(({ outcome }) => outcome !== 'definite').length;
      if (count < least || count > most) {
        throw new Error(`${key} is ${count}, and not between ${least} and ${most}.`);
      }
    }
  }

  #agreesWithStore({ id, method, outcome }: CallRecord): boolean {
    if (method !== 'put') return true;

    const count = this.#store.timesApplied.get(id) ?? 0;
    return { ok: count === 1, definite: count === 0, unknown: count <= 1 }[outcome];
  }

  #connect(): ClusterClient {
    const clock = this.#clock;
    const store = this.#store;
    const node = { self: NODE, clusterId: 'c', service: store, admin: store, forwarder: null };
    const handlers = createPublicRpcHandlers({ ...node, clock });
    const context = {
      role: 'client',
      connection: { callerName: null },
    } as unknown as RpcCallContext;

    const request = async (method: string, params: object): Promise<unknown> => {
      if (method === 'node.role') return { id: NODE, role: 'leader', term: 1, leader: NODE };
      await this.#roundTrip();
      return handlers.get(method)?.({ ...params }, context);
    };

    return new ClusterClient({
      endpoints: [{ id: NODE, url: 'ws://127.0.0.1/n1' }],
      token: 'secret',
      dial: async () => ({ open: true, request, close: () => {} }),
      runtime: { ...REAL_RUNTIME, clock, random: () => this.#random.next() },
    });
  }

  /** A connection keeps the order of its requests. */
  #roundTrip(): Promise<void> {
    const { now } = this.#queue;
    const dueAt =
      Math.max(now, this.#silentUntil) + ROUND_TRIP_MS * (0.9 + this.#random.next() / 5);
    this.#answeredAt = Math.max(this.#answeredAt + 1e-6, dueAt);
    return this.sleep(this.#answeredAt - now);
  }
}
