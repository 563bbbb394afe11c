import type { Clock } from '../../../base/clock.ts';
import { RpcError } from '../../../base/errors.ts';
import type { RpcMethodParams, RpcMethodResult } from '../../../protocol/calls/methods.ts';
import type { RpcCallContext, RpcHandler } from '../../../protocol/connection/rpc/rpc-handler.ts';
import { rpcErrorFromResponse } from '../../../protocol/connection/rpc/wire-errors.ts';
import type { MemberStatus } from '../../../protocol/status/status.ts';
import type { NodeMetrics } from './metrics.ts';
import { ReadMeter } from './read-meter.ts';

/** Whether a call is a read that the node's status counts. */
type ReadFilter = (method: string, params: unknown, context: RpcCallContext) => boolean;

/**
 * Times the calls of a node, for its metrics and for the figures of reads in its status. It loads
 * the metrics library only after the node has started, so that it does not delay the start.
 */
export class LazyMetrics {
  loaded: NodeMetrics | null = null;
  readonly reads: ReadMeter;
  readonly #readStatus: () => MemberStatus;
  readonly #clock: Pick<Clock, 'now'>;
  #loading: Promise<NodeMetrics> | null = null;

  constructor(readStatus: () => MemberStatus, clock: Pick<Clock, 'now'>) {
    this.reads = new ReadMeter(clock);
    this.#clock = clock;
    this.#readStatus = readStatus;
  }

  load(): Promise<NodeMetrics> {
    this.#loading ??= import('./metrics.ts').then(({ NodeMetrics }) => {
      this.loaded = new NodeMetrics(this.#readStatus);
      return this.loaded;
    });
    return this.#loading;
  }

  /** Wraps handlers so that their calls are counted and timed. */
  measure(
    handlers: ReadonlyMap<string, RpcHandler>,
    isRead: ReadFilter,
  ): ReadonlyMap<string, RpcHandler> {
    const measured = (method: string, handler: RpcHandler): RpcHandler =>
      method === 'kv.batch'
        ? (params, context) => this.#timeBatch(params, () => handler(params, context))
        : (params, context) =>
            this.time(method, () => handler(params, context), isRead(method, params, context));
    return new Map([...handlers].map(([method, handler]) => [method, measured(method, handler)]));
  }

  /**
   * Each write of a batch counts under its own method. Only a batch that fails as a whole counts as
   * `kv.batch`.
   */
  async #timeBatch(params: unknown, call: () => unknown): Promise<unknown> {
    const startedAt = this.#clock.now();
    try {
      const result = (await call()) as RpcMethodResult<'kv.batch'>;
      const elapsedMs = this.#clock.now() - startedAt;
      for (const [at, { method }] of (params as RpcMethodParams<'kv.batch'>).writes.entries()) {
        const error = result.responses[at]?.error;
        this.loaded?.observeRequest(method, elapsedMs);
        if (error !== undefined) {
          this.loaded?.countRequestError(method, rpcErrorFromResponse(error));
        }
      }
      return result;
    } catch (error) {
      this.loaded?.observeRequest('kv.batch', this.#clock.now() - startedAt);
      this.loaded?.countRequestError('kv.batch', error);
      throw error;
    }
  }

  /** The same for one call that has just begun. */
  readonly measureCall = (method: string, call: Promise<unknown>, isRead: boolean): void =>
    void this.time(method, () => call, isRead);

  /** Counts and times a call. Its result or error passes through without delay. */
  readonly time = <Result>(method: string, call: () => Result, isRead: boolean): Result => {
    const startedAt = this.#clock.now();
    const ended = (): void => {
      const now = this.#clock.now();
      this.loaded?.observeRequest(method, now - startedAt);
      if (isRead) this.reads.noteSuccess(now, now - startedAt);
    };
    const failed = (error: unknown): void => {
      const now = this.#clock.now();
      const cause = error instanceof Error ? (error.cause ?? error) : error;
      this.loaded?.observeRequest(method, now - startedAt);
      this.loaded?.countRequestError(method, cause);

      // The client takes a redirected read to the leader, which counts it.
      const isRedirected = error instanceof RpcError && error.kind === 'NOT_LEADER';
      if (isRead && !isRedirected) this.reads.noteFailure(now);
    };

    try {
      const result = call();
      if (result instanceof Promise) result.then(ended, failed);
      else ended();
      return result;
    } catch (error) {
      failed(error);
      throw error;
    }
  };
}
