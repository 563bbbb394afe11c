/**
 * Keeps a client with one cluster. After `recover`, two may accept the same token
 * (docs/decisions/0015-identity.md).
 */
import type { Clock } from '../../base/clock.ts';
import { RpcError } from '../../base/errors.ts';
import { unreachableNode } from '../../protocol/connection/connect.ts';
import { describeReplacedNode } from '../../protocol/connection/connect-problem.ts';
import type { NodeConnection } from './connection.ts';

/**
 * How long the first connection waits for the other endpoints. Later answers count when they
 * arrive.
 */
const PROBE_WAIT_MS = 500;

export interface ClusterPinOptions {
  /** The cluster that the program has named; null for the one that answers first. */
  readonly clusterId: string | null;
  readonly urls: readonly string[];
  readonly clock: Clock;
  readonly probe: (url: string) => Promise<NodeConnection>;
}

export class ClusterPin {
  readonly #options: ClusterPinOptions;
  #id: string | null;
  #probing: Promise<void> | null = null;
  /**
   * Connections to another cluster, by URL. They carry no calls, and stay open to show when that
   * node stops.
   */
  readonly #foreign = new Map<string, NodeConnection>();
  #isClosed = false;

  constructor(options: ClusterPinOptions) {
    this.#options = options;
    this.#id = options.clusterId;
  }

  /** Why the client must not call any node at present; null if it may. */
  get refusal(): RpcError | null {
    if (this.#foreign.size === 0) return null;
    for (const [url, connection] of this.#foreign) {
      if (connection.open) return this.#mismatch(url, connection);
      this.#foreign.delete(url);
    }
    return null;
  }

  /**
   * Resolves if the client may use a new connection. Otherwise takes the connection over and
   * rejects.
   */
  async admit(url: string, connection: NodeConnection): Promise<void> {
    const { clusterId } = connection;
    if (clusterId === undefined) return;
    if (this.#passesOver(connection)) {
      connection.close();
      throw unreachableNode(url, describeReplacedNode(clusterId), 'replaced');
    }

    if (this.#id === null) {
      this.#probing ??= this.#choose(url, clusterId).finally(() => {
        this.#probing = null;
      });
      await this.#probing.catch((error: unknown) => {
        connection.close();
        throw error;
      });
    }

    if (clusterId === this.#id) return;
    this.#setAside(url, connection);
    throw this.#mismatch(url, connection);
  }

  close(): void {
    this.#isClosed = true;
    for (const connection of this.#foreign.values()) connection.close();
  }

  /**
   * A halted node of a replaced cluster is used only by a program that has named that cluster, or
   * no other endpoint.
   */
  #passesOver({ clusterId, isReplaced }: NodeConnection): boolean {
    if (isReplaced !== true) return false;
    return this.#id === null ? this.#options.urls.length > 1 : clusterId !== this.#id;
  }

  /** Takes the cluster of the first connection, unless another endpoint contradicts. */
  async #choose(first: string, clusterId: string): Promise<void> {
    const responses = [{ url: first, clusterId }];
    const checkUrl = async (url: string): Promise<void> => {
      const connection = await this.#options.probe(url);
      if (connection.isReplaced === true) return connection.close();
      if (connection.clusterId !== undefined) {
        responses.push({ url, clusterId: connection.clusterId });
      }
      this.#setAside(url, connection);
    };

    await new Promise<void>((resolve) => {
      const cancelTimer = this.#options.clock.after(PROBE_WAIT_MS, resolve);
      void Promise.allSettled(this.#options.urls.filter((url) => url !== first).map(checkUrl)).then(
        () => {
          cancelTimer();
          resolve();
        },
      );
    });

    const mix = describeClusterMix(responses);
    if (mix !== null) {
      throw refuse(
        `${mix} Stop the nodes of the old one, or give only the endpoints of the right one.`,
      );
    }

    this.#id = clusterId;
  }

  #setAside(url: string, connection: NodeConnection): void {
    const isForeign = this.#id !== null && (connection.clusterId ?? this.#id) !== this.#id;
    const isSuspect = isForeign && this.#options.clusterId === null && !this.#isClosed;
    if (isSuspect && this.#foreign.get(url)?.open !== true) this.#foreign.set(url, connection);
    else connection.close();
  }

  #mismatch(url: string, { clusterId }: NodeConnection): RpcError {
    const next = 'If the cluster was recovered since, open a new client; otherwise stop that node.';
    return refuse(
      `${url} belongs to cluster ${clusterId}, this client to cluster ${this.#id}. ${next}`,
    );
  }
}

const refuse = (detail: string): RpcError =>
  new RpcError('FORBIDDEN', { detail, reason: 'other-cluster' });

/** The `reason` with which a dialer reports that the cluster does not exist any longer. */
export const CLUSTER_GONE = 'cluster-gone';

/**
 * Turns a failure to connect that no retry can fix into a refusal. Other errors are returned
 * unchanged.
 */
export function refuseIfGone(error: RpcError): RpcError {
  if (error.data.reason === CLUSTER_GONE) return refuse(error.message);
  if (error.kind !== 'NO_QUORUM' || error.data.failureCause !== 'untrusted') {
    return error;
  }
  return new RpcError('FORBIDDEN', {
    detail: `${error.message}. If the cluster was restored, open a new client with its ca.crt and token.`,
    reason: 'other-cluster',
    failureCause: 'untrusted',
  });
}

export const isOtherCluster = (error: unknown): error is RpcError =>
  error instanceof RpcError && error.data.reason === 'other-cluster';

/** Says which endpoints belong to which cluster; null if all that report an id agree. */
export function describeClusterMix(
  nodes: readonly { readonly url: string; readonly clusterId: string | undefined }[],
): string | null {
  const ids = [...new Set(nodes.flatMap(({ clusterId }) => clusterId ?? []))];
  if (ids.length < 2) return null;
  const urlsOf = (id: string): string =>
    nodes.flatMap(({ clusterId, url }) => (clusterId === id ? url : [])).join(', ');
  return `${ids.length} clusters answer: ${ids.map((id) => `${id} at ${urlsOf(id)}`).join('; ')}.`;
}
