import { assert } from '../../src/base/assert.ts';
import { sleep } from '../../src/base/clock.ts';
import { createSeededRandom } from '../../src/base/random.ts';
import type { ClusterClient } from '../../src/client/cluster-client.ts';
import type { ClientMachine } from '../../src/lab/sim/clients/client-machine.ts';
import { SimEtcdClient } from '../../src/lab/sim/etcd/sim-etcd-client.ts';
import { SimEtcdPorts } from '../../src/lab/sim/etcd/sim-etcd-ports.ts';
import type { SimCluster, SimClusterOptions } from '../../src/lab/sim/machine/cluster.ts';
import type { SimNode } from '../../src/lab/sim/machine/node.ts';
import { describeNodeUnreadiness } from '../../src/protocol/status/readiness.ts';
import { clientMachine, runTest, simCluster } from './sim-cluster.ts';

/** The key that `keepWriting` changes. */
export const BUSY_KEY = 'busy';

/** What `/readyz` answers. */
export const isReady = ({ parts }: SimNode): boolean =>
  parts !== null && describeNodeUnreadiness(parts.status()) === null;

/**
 * Three simulated nodes that serve both ports, and their clients. Calls make progress only inside
 * `ServedCluster.run`.
 */
export class ServedCluster {
  readonly cluster: SimCluster;
  readonly machine: ClientMachine;
  readonly kv: ClusterClient;
  readonly #ports = new SimEtcdPorts();

  constructor(options: Partial<SimClusterOptions>) {
    this.cluster = simCluster({
      valuesRepeat: true,
      etcdApiOf: (owner) => this.#ports.hostOf(owner),
      ...options,
    });
    this.machine = clientMachine(this.cluster);
    this.kv = this.machine.connect(undefined, { defaultDeadlineMs: 10_000 });
  }

  static async run(
    test: (world: ServedCluster) => Promise<void>,
    options: Partial<SimClusterOptions> = {},
  ): Promise<void> {
    const world = new ServedCluster(options);
    const start = async (): Promise<void> => {
      await world.kv.put(BUSY_KEY, '');
      await world.sleep(500);
    };
    await runTest(world.cluster, () => start().then(() => test(world)), 300_000);
  }

  get nodes(): readonly SimNode[] {
    return [...this.cluster.nodes.values()];
  }

  find(role: 'leader' | 'follower' | 'learner'): SimNode {
    const node = this.nodes.find(({ replica }) => replica?.coreStatus().role === role);
    assert(node !== undefined, 'a node has the role', () => role);
    return node;
  }

  /** A client of etcd's API that knows only this node. */
  etcd({ id }: SimNode, needsLeader = false): SimEtcdClient {
    const client = new SimEtcdClient(
      this.cluster,
      this.#ports,
      this.machine,
      createSeededRandom(1),
    );
    client.pinned = { node: id, needsLeader };
    return client;
  }

  sleep(ms: number): Promise<void> {
    return sleep(this.machine.runtime.clock, ms);
  }

  /**
   * Writes one value after the other, and returns the last revision. A leader sends a follower 64
   * of them unacknowledged.
   */
  async keepWriting(forMs: number, pauseMs = 20): Promise<number> {
    const { queue } = this.cluster;
    let revision = 0;
    for (const until = queue.now + forMs; queue.now < until; await this.sleep(pauseMs)) {
      ({ revision } = await this.kv.put(BUSY_KEY, ''));
    }
    return revision;
  }
}
