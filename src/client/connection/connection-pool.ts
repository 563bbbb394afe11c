/** Holds one connection per node for a client, opened on first use and reopened after it closed. */

import { LIMITS } from '../../base/limits.ts';
import { closedError } from '../call-errors.ts';
import { REAL_RUNTIME, type Runtime } from '../runtime.ts';
import { ClusterPin } from './cluster-pin.ts';
import type { NodeConnection, NodeDialer } from './connection.ts';

export interface NodeEndpoint {
  readonly url: string;
  id: string | null;
}

export interface NodeConnectionPoolOptions {
  readonly dial: NodeDialer;
  readonly runtime?: Runtime;
  readonly clusterId?: string | undefined;
  /** The endpoints that the program gave. Without `clusterId`, they must agree on the cluster. */
  readonly urls?: readonly string[];
  readonly token: string;
  readonly ca: string | null;
  readonly dialTimeoutMs: number;
  readonly onNotification: (endpoint: NodeEndpoint, method: string, params: unknown) => void;
  readonly onOpen: (endpoint: NodeEndpoint, connection: NodeConnection) => void;
  readonly onClose: (endpoint: NodeEndpoint) => void;
}

/** Half a millisecond for each connection of the node. */
const CROWD_SHARE = 1 / 20;
const CROWD_CONNECTIONS = 500;

/**
 * A handshake takes three round trips, so a node that did not finish one in time gets this many
 * times as long for the next.
 */
const SLOW_DIAL_FACTOR = 3;

export class ConnectionPool {
  readonly runtime: Runtime;
  readonly #options: NodeConnectionPoolOptions;
  readonly #open = new Map<NodeEndpoint, NodeConnection>();
  readonly #dialling = new Map<NodeEndpoint, Promise<NodeConnection>>();
  /**
   * Connections that were reported as closed when their successor opened. Their sockets may close
   * much later.
   */
  readonly #replaced = new WeakSet<NodeConnection>();
  readonly #slowToDial = new WeakSet<NodeEndpoint>();
  readonly #pin: ClusterPin;
  #closed = false;
  /** The least time between background calls. A node with many connections asks for more. */
  pollMs = 0;

  constructor(options: NodeConnectionPoolOptions) {
    this.#options = options;
    this.runtime = options.runtime ?? REAL_RUNTIME;
    const { ca, clusterId = null, dial, dialTimeoutMs: timeoutMs, token, urls = [] } = options;
    const probe = (url: string): Promise<NodeConnection> =>
      dial({ url, token, ca, timeoutMs, onNotification: () => {}, onClose: () => {} });
    this.#pin = new ClusterPin({ clusterId, urls, probe, clock: this.runtime.clock });
  }

  /** Returns the client's open connection to a node, or null; never opens one. */
  current(endpoint: NodeEndpoint): NodeConnection | null {
    const connection = this.#open.get(endpoint);
    return connection?.open && this.#pin.refusal === null ? connection : null;
  }

  /**
   * Concurrent callers share one attempt. Rejects with an RpcError of definite outcome, since
   * nothing was sent.
   */
  connect(endpoint: NodeEndpoint): Promise<NodeConnection> {
    if (this.#closed) return Promise.reject(closedError());
    const { refusal } = this.#pin;
    if (refusal !== null) return Promise.reject(refusal);
    const current = this.current(endpoint);
    if (current !== null) return Promise.resolve(current);
    const underway = this.#dialling.get(endpoint);
    if (underway !== undefined) return underway;
    const attempt = this.#dial(endpoint).finally(() => this.#dialling.delete(endpoint));
    this.#dialling.set(endpoint, attempt);
    return attempt;
  }

  /**
   * Stretches a timeout, or the longest pause between retries, for a crowded node. Thousands of
   * clients that gave up and retried at the usual pace would keep it too busy to answer any of
   * them.
   */
  stretch(ms: number): number {
    return Math.max(ms, Math.round(this.pollMs * CROWD_SHARE));
  }

  /**
   * Whether the node has so many clients that they should not all react to an event at the same
   * moment.
   */
  get isCrowded(): boolean {
    return this.pollMs > CROWD_CONNECTIONS * LIMITS.pollPerConnectionMs;
  }

  /** Hands an open connection over to the caller, which must close it. */
  take(endpoint: NodeEndpoint): NodeConnection | null {
    const connection = this.current(endpoint);
    if (connection !== null) this.#open.delete(endpoint);
    return connection;
  }

  get closed(): boolean {
    return this.#closed;
  }

  close(): void {
    this.#closed = true;
    this.#pin.close();
    for (const connection of [...this.#open.values()]) connection.close();
    this.#open.clear();
  }

  async #dial(endpoint: NodeEndpoint): Promise<NodeConnection> {
    const { dial, token, ca, dialTimeoutMs, onNotification, onOpen, onClose } = this.#options;
    let isAdmitted = false;
    const isInUse = (): boolean => isAdmitted && !this.#replaced.has(connection);
    const timeoutMs = this.stretch(
      dialTimeoutMs * (this.#slowToDial.has(endpoint) ? SLOW_DIAL_FACTOR : 1),
    );

    const startedAt = this.runtime.clock.now();
    const connection = await dial({
      url: endpoint.url,
      token,
      ca,
      timeoutMs,
      pollMs: () => this.pollMs,
      onNotification: (method, params) => {
        if (isInUse()) onNotification(endpoint, method, params);
      },
      onClose: () => {
        if (!isInUse()) return;
        this.#open.delete(endpoint);
        onClose(endpoint);
      },
    }).finally(() => {
      if (this.runtime.clock.now() - startedAt > dialTimeoutMs / 2) this.#slowToDial.add(endpoint);
      else this.#slowToDial.delete(endpoint);
    });

    if (!this.#closed) await this.#pin.admit(endpoint.url, connection);
    const previous = this.#open.get(endpoint);
    if (previous !== undefined) {
      this.#replaced.add(previous);
      this.#open.delete(endpoint);
      onClose(endpoint);
    }

    if (this.#closed) {
      connection.close();
      throw closedError();
    }
    if (!connection.open) return connection;

    isAdmitted = true;
    this.#open.set(endpoint, connection);
    onOpen(endpoint, connection);
    return connection;
  }
}
