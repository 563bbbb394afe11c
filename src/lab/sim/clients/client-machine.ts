import { asNodeId } from '../../../base/brand.ts';
import { RpcError } from '../../../base/errors.ts';
import type { RandomSource } from '../../../base/random.ts';
import { type ClientOptions, ClusterClient } from '../../../client/cluster-client.ts';
import type { NodeConnection, NodeDialer } from '../../../client/connection.ts';
import { createNodeDialer } from '../../../client/dial.ts';
import type { Runtime } from '../../../client/runtime.ts';
import { unreachableNode } from '../../../store/net/connect.ts';
import { SimClock } from '../machine/clock.ts';
import type { SimCluster } from '../machine/cluster.ts';
import { SIM_CLUSTER_ID, SIM_TOKENS } from '../machine/host.ts';
import { simUrlOf } from '../machine/node-settings.ts';
import { SimProcess } from '../machine/sim-process.ts';

/** A call may end this long after its deadline, since timers have whole milliseconds. */
export const DEADLINE_TOLERANCE_MS = 5;

/** Stands between the client and its connection to `node`, where it can see and change each request. */
export type RequestTap = (node: string, send: NodeConnection['request']) => NodeConnection['request'];

/** A simulated machine with one process, which runs the published client over the simulated network. */
export class ClientMachine {
  readonly name: string;
  readonly simProcess: SimProcess;
  readonly runtime: Runtime;
  readonly dial: NodeDialer;
  /** A node to which a firewall rejects this machine's connections. */
  blockedNode: string | null = null;
  readonly #cluster: SimCluster;

  constructor(cluster: SimCluster, name: string, random: RandomSource) {
    this.name = name;
    this.#cluster = cluster;
    this.simProcess = new SimProcess(name, new SimClock(cluster.queue, 0), cluster.queue);
    this.runtime = { clock: this.simProcess.clock, random: () => random.next(), warn: () => {} };
    const dial = createNodeDialer(cluster.network.ports.dialHostOf(this.simProcess));
    this.dial = async (options) => {
      if (this.blockedNode !== null && options.url === simUrlOf(this.blockedNode))
        throw unreachableNode(options.url, 'a firewall rejects it');
      const connection = await dial(options);
      if (cluster.nodes.get(asNodeId(new URL(options.url).hostname))?.folder.isStranger !== true) return connection;
      // The reference model knows only one history, so it could not judge the answers of this node.
      connection.close();
      throw new RpcError('NO_QUORUM', { detail: `cannot reach ${options.url}: it runs on a foreign folder` });
    };
  }

  /** The address of every machine that is a member, or may become one. */
  get endpoints(): readonly { readonly id: string; readonly url: string }[] {
    return [...this.#cluster.nodes.keys()].map((id) => ({ id, url: simUrlOf(id) }));
  }

  connect(tap?: RequestTap, options: Partial<ClientOptions> = {}): ClusterClient {
    const { endpoints, name: clientName, runtime } = this;
    const dial = tap === undefined ? this.dial : withTap(this.dial, tap);
    return new ClusterClient({
      endpoints,
      token: SIM_TOKENS.client,
      clusterId: SIM_CLUSTER_ID,
      clientName,
      dial,
      runtime,
      ...options,
    });
  }
}

export function withTap(dial: NodeDialer, tap: RequestTap): NodeDialer {
  return async (options) => {
    const connection = await dial(options);
    return {
      get open() {
        return connection.open;
      },
      get stalledMs() {
        return connection.stalledMs;
      },
      clusterId: connection.clusterId,
      request: tap(new URL(options.url).hostname, (method, params, timeoutMs) => connection.request(method, params, timeoutMs)),
      close: () => connection.close(),
    };
  };
}
