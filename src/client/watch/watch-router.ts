/**
 * Opens watches on nodes and passes each its notifications. A node gets as many connections as its
 * watches need.
 */
import type { Clock } from '../../base/clock.ts';
import { errorMessageOf } from '../../base/cluster-error.ts';
import { RpcError } from '../../base/errors.ts';
import { parseRpcResult } from '../../protocol/calls/check.ts';
import type { RpcMethodParams, RpcMethodParamsInput } from '../../protocol/calls/methods.ts';
import type { NodeConnection } from '../connection/connection.ts';
import type { ConnectionPool, NodeEndpoint } from '../connection/connection-pool.ts';

export type WatchParams = RpcMethodParamsInput<'kv.watch'>;
export type WatchNotice = RpcMethodParams<'kv.event'>;

export interface WatchListener {
  readonly onAccept: (revision: number) => void;
  readonly onNotice: (notice: WatchNotice) => void;
  /** The last call. `error` is null after a cancellation. */
  readonly onEnd: (error: RpcError | null) => void;
}

export const WATCHES_PER_CONNECTION = 64;
export const ACCEPT_MS = 2_000;

/**
 * One connection to `node`. The pool holds one for each endpoint object, so further lanes use
 * copies of it.
 */
interface NodeWatches {
  readonly node: NodeEndpoint;
  readonly endpoint: NodeEndpoint;
  readonly listeners: Map<number, WatchListener>;
}

export const nameOf = (node: NodeEndpoint): string => node.id ?? node.url;

export class WatchRouter {
  readonly #pool: ConnectionPool;
  readonly #lanes = new Map<NodeEndpoint, NodeWatches>();
  #lastId = 0;

  constructor(pool: ConnectionPool) {
    this.#pool = pool;
  }

  get nodes(): ReadonlySet<NodeEndpoint> {
    return new Set([...this.#lanes.values()].map(({ node }) => node));
  }

  /** Returns the function that cancels the watch. */
  open(
    node: NodeEndpoint,
    params: WatchParams,
    listener: WatchListener,
    acceptMs: number = ACCEPT_MS,
  ): () => void {
    this.#lastId += 1;
    const id = this.#lastId;
    const lane = this.#watchesOn(node);
    lane.listeners.set(id, listener);
    this.#request(lane, id, params, acceptMs).catch((error: unknown) =>
      this.#end(
        lane,
        id,
        error instanceof RpcError ? error : lostError(node, errorMessageOf(error)),
      ),
    );

    return () => this.#end(lane, id, null);
  }

  notice(endpoint: NodeEndpoint, notice: WatchNotice): void {
    const lane = this.#lanes.get(endpoint);
    lane?.listeners.get(notice.watch)?.onNotice(notice);
    for (const id of notice.also ?? []) lane?.listeners.get(id)?.onNotice(notice);
    if (lane === undefined || notice.ended === undefined) return;
    const { kind, detail, compactedBelow = 0 } = notice.ended;
    this.#end(lane, notice.watch, new RpcError(kind, { detail, compactedBelow }));
  }

  closed(endpoint: NodeEndpoint): void {
    const lane = this.#lanes.get(endpoint);
    if (lane !== undefined) this.#endAll(lane, 'the connection was closed');
  }

  leave(node: NodeEndpoint, reason: string): void {
    for (const lane of [...this.#lanes.values()]) {
      if (lane.node === node) this.#endAll(lane, reason);
    }
  }

  #watchesOn(node: NodeEndpoint): NodeWatches {
    for (const lane of this.#lanes.values()) {
      if (lane.node === node && lane.listeners.size < WATCHES_PER_CONNECTION) return lane;
    }
    const lane: NodeWatches = {
      node,
      endpoint: this.#lanes.has(node) ? { ...node } : node,
      listeners: new Map(),
    };
    this.#lanes.set(lane.endpoint, lane);
    return lane;
  }

  async #request(
    lane: NodeWatches,
    id: number,
    params: WatchParams,
    acceptMs: number,
  ): Promise<void> {
    const connection = await this.#pool.connect(lane.endpoint);
    if (!lane.listeners.has(id)) return this.#closeIfSpare(lane);
    const response = await connection.request(
      'kv.watch',
      { ...params, watch: id },
      this.#pool.stretch(acceptMs),
    );
    const { revision } = parseRpcResult('kv.watch', response);
    lane.listeners.get(id)?.onAccept(revision);
  }

  #endAll(lane: NodeWatches, reason: string): void {
    for (const id of [...lane.listeners.keys()]) this.#end(lane, id, lostError(lane.node, reason));
  }

  #end(lane: NodeWatches, id: number, error: RpcError | null): void {
    const listener = lane.listeners.get(id);
    if (listener === undefined) return;
    lane.listeners.delete(id);
    if (lane.listeners.size === 0) this.#lanes.delete(lane.endpoint);
    // Also after a timeout: the node may have started the watch.
    unwatch(this.#pool.runtime.clock, this.#pool.current(lane.endpoint), id);
    this.#closeIfSpare(lane);
    listener.onEnd(error);
  }

  #closeIfSpare({ endpoint, listeners, node }: NodeWatches): void {
    if (listeners.size === 0 && endpoint !== node) this.#pool.current(endpoint)?.close();
  }
}

function unwatch(clock: Clock, connection: NodeConnection | null, watch: number): void {
  connection?.request('kv.unwatch', { watch }, ACCEPT_MS).catch((error: unknown) => {
    // The watch would keep its place on the connection.
    if (error instanceof RpcError && error.kind === 'OVERLOADED') {
      clock.inBackground(ACCEPT_MS, () => unwatch(clock, connection, watch));
    }
  });
}

function lostError(node: NodeEndpoint, reason: string): RpcError {
  return new RpcError('NO_QUORUM', { detail: `${nameOf(node)}: ${reason}` });
}
