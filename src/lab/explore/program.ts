import { AsyncLocalStorage, AsyncResource } from 'node:async_hooks';
import { DelayQueue } from '../../base/delay-queue.ts';
import { LIMITS } from '../../base/limits.ts';
import { propertiesOf } from '../../base/properties.ts';
import type { RandomSource } from '../../base/random.ts';
import type { ClientOptions, ClusterClient } from '../../client/cluster-client.ts';
import type { NodeDialer } from '../../client/connection/connection.ts';
import type { Mirror } from '../../client/recipes/mirror.ts';
import { ttlsOfRequest } from '../../protocol/connection/rpc/client-request.ts';
import { ClientMachine, type RequestTap, withTap } from '../sim/clients/client-machine.ts';
import type { SimCluster } from '../sim/machine/cluster.ts';
import { SIM_CLUSTER_ID, SIM_TOKENS } from '../sim/machine/host.ts';
import type { SimProcess } from '../sim/machine/sim-process.ts';
import { describeError, describeResult } from './call-text.ts';
import { currentProgram, type ProgramContext } from './globals.ts';
import type { Row } from './journal.ts';
import { type MirrorError, onMirrorError } from './mirror-errors.ts';
import { ProgramTimers } from './program-timers.ts';
import type { RunLeases } from './run-leases.ts';
import type { Site } from './source-line.ts';
import { type CallOrigin, type CallPlan, type CallTracer, trace } from './traced-client.ts';

export type CreateClient = (options: ClientOptions) => ClusterClient;

export interface NumberedCall extends CallPlan {
  readonly number: number;
}

export interface SentRequest {
  readonly node: string;
  readonly method: string;
  /** A fault may replace them before they are sent. */
  params: object;
  /** The calls that this request decides. Updates of one key can share a request. */
  readonly decides: readonly NumberedCall[];
  /** Absent if the client sends the request by itself, as it does a renewal. */
  readonly origin: CallOrigin | undefined;
}

export interface ProgramFaults {
  beforeCall(program: Program, call: NumberedCall): void;
  beforeRequest(program: Program, request: SentRequest): void;
  /** Returns how many milliseconds an update has to wait before it writes. */
  afterRead(program: Program, call: NumberedCall): number;
  afterResult(program: Program, number: number, origin: CallOrigin): void;
}

export interface ProgramHost {
  /** Null for the test itself. */
  readonly faults: ProgramFaults | null;
  readonly cluster: SimCluster;
  readonly leases: RunLeases;
  readonly random: RandomSource;
  readonly createClient: CreateClient;
  /** The wall-clock time at which the simulator's clock was at 0. */
  readonly epochMs: number;
  readonly defaultDeadlineMs?: number | undefined;
  readonly isService?: boolean;
  nextNumber(): number;
  record(row: Partial<Row> & Pick<Row, 'text'>): void;
  onError(error: unknown): void;
  onCrash(): void;
  onExit(code: number): void;
}

interface Wait {
  readonly text: string;
  readonly site: Site;
  readonly input?: string;
}

const currentCall = new AsyncLocalStorage<CallOrigin | NumberedCall>();

/**
 * One process of a user's application, from its start to its crash: a simulated machine, the
 * published client and virtual timers. The run gives `client` to the user's code, and calls that
 * code through `inContext`. Each call passes through `call` or `receive`, which let the host inject
 * faults before it and after its result, and hold it while the process is paused. Every request of
 * the client passes through the tap, whichever method has sent it.
 */
export class Program implements ProgramContext, CallTracer {
  readonly name: string;
  readonly machine: ClientMachine;
  readonly client: ClusterClient;
  readonly timers: ProgramTimers;
  readonly random: RandomSource;
  readonly idRandom: RandomSource;
  readonly deadlineMs: number;
  /** The calls that have no result yet. */
  readonly waits = new Set<Wait>();
  realIo: ProgramContext['realIo'] = null;
  isMainRunning = true;
  hasWatch = false;
  watchesAllKeys = false;
  readonly leaseTtlsMs = new Set<number>();
  readonly #mirrorErrors: MirrorError[] = [];
  readonly #host: ProgramHost;
  readonly #process: SimProcess;
  /** The calls whose deciding request has not been sent yet. */
  readonly #undecided = new Set<NumberedCall>();
  #watchesLagUntil = 0;
  #pauses = 0;
  /** The exception of `process.exit`, until it has left the program's code. */
  #exitException: Error | null = null;

  constructor(name: string, host: ProgramHost) {
    this.name = name;
    this.#host = host;
    this.random = host.random.fork('program');
    this.idRandom = host.random.fork('ids');
    this.deadlineMs = host.defaultDeadlineMs ?? LIMITS.requestDeadlineMs;
    this.machine = new ClientMachine(host.cluster, `program ${name}`, host.random.fork('client'));
    this.#process = this.machine.simProcess;
    this.timers = new ProgramTimers(this.#process, host.epochMs, (run) => this.inContext(run));
    this.client = trace(this.#connect(), this);
  }

  get isAlive(): boolean {
    return this.#process.isAlive;
  }

  /** Whether it has more to do, as far as the run can know. */
  get isBusy(): boolean {
    return this.isAlive && (this.isMainRunning || this.waits.size > 0 || this.timers.hasPending);
  }

  get hasCaughtExit(): boolean {
    return this.#exitException !== null;
  }

  get canCrash(): boolean {
    return this.isMainRunning || this.#host.isService === true;
  }

  /** A program that has ended or is paused may have had no chance to notice the error. */
  get unhandledMirrorError(): MirrorError | undefined {
    return this.isAlive && !this.#process.isPaused
      ? this.#mirrorErrors.find((each) => !each.isHandled())
      : undefined;
  }

  inContext(run: () => void): void {
    try {
      currentProgram.run(this, run);
    } catch (error) {
      this.fail(error);
    }
  }

  fail(error: unknown): void {
    if (error === this.#exitException) this.#exitException = null;
    if (this.isAlive) this.#host.onError(error);
  }

  /** Returns the function that ends this pause. Pauses may overlap. */
  pause(): () => void {
    this.#pauses += 1;
    this.#process.pause();
    return () => {
      this.#pauses -= 1;
      if (this.#pauses === 0) this.#process.resume();
    };
  }

  /**
   * No code of the program runs after this: its timers do not fire, and its calls do not return.
   */
  exit(): void {
    this.#process.end();
    this.#host.cluster.network.ports.abandon(this.#process, false);
  }

  exitWith(code: number, exception: Error): void {
    if (!this.isAlive) return;
    this.#exitException = exception;
    this.exit();
    this.#host.onExit(code);
  }

  crash(): void {
    this.exit();
    this.#host.onCrash();
  }

  /** The events of the next `ms` arrive only at the end of that time. */
  delayWatches(ms: number): void {
    this.#watchesLagUntil = this.#process.clock.now() + ms;
  }

  within<T>(origin: CallOrigin, run: () => T): T {
    return currentCall.run(origin, run);
  }

  noteWatch(coversAllKeys: boolean): void {
    this.hasWatch = true;
    this.watchesAllKeys ||= coversAllKeys;
  }

  noteKeptLease(ttlMs: number): void {
    this.#host.leases.noteKept(ttlMs);
  }

  noteMirror(mirror: Mirror, { site, text }: CallOrigin): void {
    onMirrorError(mirror, (ended) => {
      this.#mirrorErrors.push(ended);
      if (this.isAlive) {
        this.#host.record({ text: `its ${text} ends with ${describeError(ended.error)}`, site });
      }
    });
  }

  async call<T>(plan: CallPlan, run: () => Promise<T>): Promise<T> {
    const call = { ...plan, number: this.#host.nextNumber() };
    if (this.isAlive) this.#host.faults?.beforeCall(this, call);
    this.#undecided.add(call);
    const result = this.#whenRunning(() => this.within(call, run));
    try {
      return await this.#await(call, result, describeResult, () => call.number);
    } finally {
      this.#undecided.delete(call);
    }
  }

  receive<T>(
    text: string,
    site: Site,
    arrival: Promise<T>,
    describe: (value: T) => string,
  ): Promise<T> {
    return this.#await({ text, site }, arrival, describe, () => this.#host.nextNumber());
  }

  deliver(
    text: string,
    site: Site,
    results: readonly string[],
    callback: () => unknown,
  ): Promise<unknown> {
    for (const result of results) {
      this.#noteResult({ text, site }, result, () => this.#host.nextNumber());
    }
    return this.#whenRunning(async () => callback());
  }

  holdUpdate(next: unknown): unknown {
    const call = currentCall.getStore();
    if (!this.isAlive || call === undefined || !('number' in call)) return next;
    const ms = this.#host.faults?.afterRead(this, call) ?? 0;
    if (ms === 0) return next;

    const held = new Promise<void>((resolve) => this.#process.clock.after(ms, resolve));
    return Promise.all([next, held]).then(([value]) => value);
  }

  /** Calls `run` now, or after the pause. It keeps the caller's AsyncLocalStorage either way. */
  #whenRunning<T>(run: () => Promise<T>): Promise<T> {
    const scope = new AsyncResource('ProgramCall');
    return new Promise((resolve) =>
      this.#process.enter(() => scope.runInAsyncScope(() => this.inContext(() => resolve(run())))),
    );
  }

  #noteResult({ text, input, site }: Wait, result: string, numberOf: () => number): void {
    if (!this.isAlive) return;
    const number = numberOf();
    this.#host.record({ text, input, site, call: number, result });
    this.#host.faults?.afterResult(this, number, { text, site });
  }

  async #await<T>(
    wait: Wait,
    outcome: Promise<T>,
    describe: (value: T) => string,
    numberOf: () => number,
  ): Promise<T> {
    this.waits.add(wait);
    const result = await outcome.then(
      describe,
      (error: unknown) => `throws ${describeError(error)}`,
    );
    this.waits.delete(wait);
    this.#noteResult(wait, result, numberOf);
    await new Promise<void>((resolve) => this.#process.enter(resolve));
    return outcome;
  }

  /**
   * The client calls the user's callbacks from its timers and sockets, so those must run in the
   * program's context too.
   */
  #connect(): ClusterClient {
    const { endpoints, runtime } = this.machine;
    const bound =
      <Args extends unknown[]>(run: (...args: Args) => void) =>
      (...args: Args): void =>
        this.inContext(() => run(...args));

    const after = (ms: number, run: () => void): (() => void) =>
      runtime.clock.after(ms, bound(run));
    const tapped = withTap(this.machine.dial, this.#tap);
    const dial: NodeDialer = (options) => {
      const lagging = new DelayQueue(runtime.clock);
      const notify = bound(options.onNotification);
      const onNotification = (method: string, params: unknown): void => {
        const lagMs = this.#watchesLagUntil - runtime.clock.now();
        if (method === 'kv.event' && (lagMs > 0 || lagging.length > 0)) {
          lagging.add(lagMs, 0, () => notify(method, params));
        } else {
          notify(method, params);
        }
      };

      const onClose = bound(() => {
        lagging.clear();
        options.onClose();
      });

      return tapped({ ...options, onNotification, onClose });
    };

    const { defaultDeadlineMs } = this.#host;
    return this.#host.createClient({
      endpoints,
      token: SIM_TOKENS.client,
      clusterId: SIM_CLUSTER_ID,
      clientName: this.name,
      ...(defaultDeadlineMs !== undefined && { defaultDeadlineMs }),
      dial,
      runtime: { ...runtime, clock: { ...runtime.clock, after, inBackground: after } },
    });
  }

  readonly #tap: RequestTap = (node, send) => (method, params, timeoutMs) => {
    const { key } = propertiesOf(params);
    for (const ttlMs of ttlsOfRequest(params)) this.leaseTtlsMs.add(ttlMs);
    const decides = [...this.#undecided].filter(
      (call) => call.requests.includes(method) && (key ?? call.key) === (call.key ?? key),
    );
    for (const call of decides) this.#undecided.delete(call);
    const request = { node, method, params, decides, origin: currentCall.getStore() };
    if (this.isAlive) this.#host.faults?.beforeRequest(this, request);
    const response = send(method, request.params, timeoutMs);
    this.#host.leases.noteRequest(method, params, response);
    return response;
  };
}
