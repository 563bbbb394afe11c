import { RpcError } from '../../../base/errors.ts';
import type { RandomSource } from '../../../base/random.ts';
import type { ClusterClient } from '../../../client/cluster-client.ts';
import type { NodeConnection } from '../../../client/connection/connection.ts';
import type { CallOptions } from '../../../client/kv-client.ts';
import { onAbort } from '../../../client/waiting/deadline.ts';
import type { SessionRequestId } from '../../../protocol/calls/session-numbers.ts';
import type { SimCluster } from '../machine/cluster.ts';
import { drawMs, type MillisecondRange } from '../machine/disk.ts';
import { ClientMachine, type RequestTap } from './client-machine.ts';
import { answerFillers, writeBeyondWindow } from './last-write.ts';

export interface InjectedSimClientBugs {
  readonly request?: (request: SessionRequestId) => SessionRequestId | null;
}

/** What the caller of a write learns about its attempts. */
export interface AttemptObserver {
  readonly onSent: (request: SessionRequestId) => void;
  readonly onRefused: (request: SessionRequestId, error: RpcError) => void;
}

/**
 * The key of an `AttemptObserver` in the parameters of a write. The client passes it on, and JSON
 * leaves it out.
 */
export const OBSERVER = Symbol('observer');

export interface SharedClientOptions {
  readonly cluster: SimCluster;
  readonly random: RandomSource;
  readonly strayShare: number;
  readonly burstMs?: number | undefined;
  /** Is added to all sequence numbers. */
  readonly sequenceBase: number;
  readonly sessionWindow?: number;
  readonly maxRunningCalls?: number | undefined;
  readonly endsCallsBySignal: boolean;
  readonly plants: InjectedSimClientBugs;
}

const LAST_WRITE_MS = 4_000;
const LATE: MillisecondRange = [20, 1_500];

/**
 * The published client on its own machine, shared by one or more callers of the workload. Some of
 * its requests meet a fault of their link: the request or its response is held up, or the
 * connection breaks between the two. A request that was held up may arrive long after the client
 * has repeated it elsewhere.
 */
export class SharedClient {
  readonly machine: ClientMachine;
  readonly kv: ClusterClient;
  readonly #options: SharedClientOptions;
  readonly #burst: (() => void)[] = [];
  #isCalm = false;

  constructor(name: string, options: SharedClientOptions) {
    this.#options = options;
    this.machine = new ClientMachine(options.cluster, name, options.random.fork('client'));
    const tap: RequestTap = (node, send) => (method, params, timeoutMs) => {
      if (method.startsWith('kv.') || method.startsWith('lease.')) this.#disturb(node);
      return 'sequence' in params
        ? this.#sendWrite(send, method, params as SessionRequestId, timeoutMs)
        : send(method, params, timeoutMs);
    };

    this.kv = this.machine.connect((node, send) => answerFillers(node, tap(node, send)), {
      sessionWindow: options.sessionWindow,
      maxRunningCalls: options.maxRunningCalls,
    });
  }

  calm(): void {
    this.#isCalm = true;
  }

  get endsCallsBySignal(): boolean {
    return this.#options.endsCallsBySignal;
  }

  /** Returns the options of a call that ends after `ms`, or when `givenUp` aborts. */
  limit(ms: number, givenUp?: AbortSignal): CallOptions {
    if (!this.endsCallsBySignal) return { deadlineMs: ms, ...(givenUp && { signal: givenUp }) };
    const call = new AbortController();
    this.machine.runtime.clock.after(ms, () => call.abort());
    onAbort(givenUp, () => call.abort());
    return { signal: call.signal };
  }

  /** Resolves once the client has written beyond its window of sequence numbers. */
  async writeLast(): Promise<void> {
    const write = (): Promise<unknown> =>
      writeBeyondWindow(this.kv, this.machine.name, LAST_WRITE_MS);
    await write().catch((error: unknown) =>
      error instanceof RpcError ? this.writeLast() : Promise.reject(error),
    );
  }

  /**
   * Aborts a call once the client has seen the refusal that an observer has just got. Before that,
   * its outcome would be unknown.
   */
  giveUp(call: AbortController): void {
    this.#options.cluster.queue.after(0, () => call.abort());
  }

  /**
   * Calls `begin` at once, or with the next burst. A burst is one event, and so one turn of the
   * client's event loop.
   */
  whenDue(begin: () => void): void {
    const { burstMs, cluster } = this.#options;
    if (burstMs === undefined) {
      begin();
    } else if (this.#burst.push(begin) === 1) {
      cluster.queue.after(burstMs, () => {
        for (const each of this.#burst.splice(0)) each();
      });
    }
  }

  #disturb(node: string): void {
    const { cluster, random, strayShare } = this.#options;
    if (this.#isCalm || random.next() >= strayShare) return;

    const { network, queue } = cluster;
    const { name } = this.machine;
    const kind = random.next();
    if (kind < 0.3) {
      queue.after(2 * network.latency() * random.next(), () => network.reset(name, node));
    } else {
      queue.after(
        drawMs(random, LATE),
        kind < 0.65 ? network.sever(name, node) : network.sever(node, name),
      );
    }
  }

  async #sendWrite(
    send: NodeConnection['request'],
    method: string,
    params: SessionRequestId & { readonly [OBSERVER]?: AttemptObserver },
    timeoutMs: number,
  ): Promise<unknown> {
    const { plants, sequenceBase: base } = this.#options;
    const { session, sequence, acknowledged, after, [OBSERVER]: observer, ...rest } = params;
    const order = after && { after: after.map((earlier) => earlier + base) };
    const request = {
      session,
      sequence: sequence + base,
      acknowledged: acknowledged + base,
      ...order,
    };

    const logged = this.machine.asLogged(request);
    observer?.onSent(logged);
    try {
      return await send(
        method,
        { ...rest, ...(plants.request === undefined ? request : plants.request(request)) },
        timeoutMs,
      );
    } catch (error) {
      if (error instanceof RpcError) observer?.onRefused(logged, error);
      throw error;
    }
  }
}
