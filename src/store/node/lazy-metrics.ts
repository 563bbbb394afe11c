import type { RpcHandler } from '../net/rpc/rpc-handler.ts';
import type { MemberStatus } from '../replica/status.ts';
import type { NodeMetrics } from './metrics.ts';

/** Loads the metrics library only after the node has started, so that it does not delay the start. */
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
    return new Map(
      [...handlers].map(([method, handler]) => [method, (params, context) => this.time(method, () => handler(params, context))]),
    );
  }

  /** The same for one call that has just begun. */
  readonly measureCall = (method: string, call: Promise<unknown>): void => void this.time(method, () => call);

  /** Counts and times a call. Its result or error passes through without delay. */
  readonly time = <Result>(method: string, call: () => Result): Result => {
    const startedAt = performance.now();
    const ended = (): void => this.loaded?.observeRequest(method, performance.now() - startedAt);
    const failed = (error: unknown): void => {
      ended();
      this.loaded?.countRequestError(method, error instanceof Error ? (error.cause ?? error) : error);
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
