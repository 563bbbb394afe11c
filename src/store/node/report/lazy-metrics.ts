import type { RpcMethodParams, RpcMethodResult } from '../../../protocol/calls/methods.ts';
import type { RpcHandler } from '../../../protocol/connection/rpc/rpc-handler.ts';
import { rpcErrorFromResponse } from '../../../protocol/connection/rpc/wire-errors.ts';
import type { MemberStatus } from '../../../protocol/status/status.ts';
import type { NodeMetrics } from './metrics.ts';

/**
 * Loads the metrics library only after the node has started, so that it does not delay the start.
 */
export class LazyMetrics {
  loaded: NodeMetrics | null = null;
  readonly #readStatus: () => MemberStatus;
  #loading: Promise<NodeMetrics> | null = null;

  constructor(readStatus: () => MemberStatus) {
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
  measure(handlers: ReadonlyMap<string, RpcHandler>): ReadonlyMap<string, RpcHandler> {
    const measured = (method: string, handler: RpcHandler): RpcHandler =>
      method === 'kv.batch'
        ? (params, context) => this.#timeBatch(params, () => handler(params, context))
        : (params, context) => this.time(method, () => handler(params, context));
    return new Map([...handlers].map(([method, handler]) => [method, measured(method, handler)]));
  }

  /**
   * Each write of a batch counts under its own method. Only a batch that fails as a whole counts as
   * `kv.batch`.
   */
  async #timeBatch(params: unknown, call: () => unknown): Promise<unknown> {
    const startedAt = performance.now();
    try {
      const result = (await call()) as RpcMethodResult<'kv.batch'>;
      const elapsedMs = performance.now() - startedAt;
      for (const [at, { method }] of (params as RpcMethodParams<'kv.batch'>).writes.entries()) {
        const error = result.responses[at]?.error;
        this.loaded?.observeRequest(method, elapsedMs);
        if (error !== undefined) {
          this.loaded?.countRequestError(method, rpcErrorFromResponse(error));
        }
      }
      return result;
    } catch (error) {
      this.loaded?.observeRequest('kv.batch', performance.now() - startedAt);
      this.loaded?.countRequestError('kv.batch', error);
      throw error;
    }
  }

  /** The same for one call that has just begun. */
  readonly measureCall = (method: string, call: Promise<unknown>): void =>
    void this.time(method, () => call);

  /** Counts and times a call. Its result or error passes through without delay. */
  readonly time = <Result>(method: string, call: () => Result): Result => {
    const startedAt = performance.now();
    const ended = (): void => this.loaded?.observeRequest(method, performance.now() - startedAt);
    const failed = (error: unknown): void => {
      ended();
      this.loaded?.countRequestError(
        method,
        error instanceof Error ? (error.cause ?? error) : error,
      );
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
