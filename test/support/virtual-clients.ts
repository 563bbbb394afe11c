import { expect } from 'vitest';
import { sleep } from '../../src/base/clock.ts';
import { createSeededRandom } from '../../src/base/random.ts';
import type { ClusterClient } from '../../src/client/cluster-client.ts';
import type { ClientMachine, RequestTap } from '../../src/lab/sim/clients/client-machine.ts';
import type { SimCluster, SimClusterOptions } from '../../src/lab/sim/machine/cluster.ts';
import { clientMachine, runTest, simCluster } from './sim-cluster.ts';

type ReplicaSettings = NonNullable<SimClusterOptions['replicaSettings']>;

/** A simulated node and its clients. Their calls make progress only inside `VirtualClients.run`. */
export class VirtualClients {
  readonly #cluster: SimCluster;
  readonly #machine: ClientMachine;

  constructor(replicaSettings: ReplicaSettings) {
    this.#cluster = simCluster({
      replicaSettings,
      random: createSeededRandom(1).fork('cluster'),
      nodes: 1,
      valuesRepeat: true,
    });
    this.#machine = clientMachine(this.#cluster);
  }

  /** Lets virtual time pass until `test` has ended. */
  static async run(
    test: (kv: ClusterClient, world: VirtualClients) => Promise<void>,
    settings: ReplicaSettings = {},
  ): Promise<void> {
    const world = new VirtualClients(settings);
    const kv = world.connect();
    await runTest(world.#cluster, () => kv.openSession({}).then(() => test(kv, world)));
  }

  connect(tap?: RequestTap): ClusterClient {
    return this.#machine.connect(tap);
  }

  sleep(ms: number, signal?: AbortSignal): Promise<void> {
    return sleep(this.#machine.runtime.clock, ms, signal);
  }

  /** Holds up all responses until the returned function is called. */
  cut(): () => void {
    return this.#cluster.network.sever('n1', this.#machine.name);
  }

  delay(ms: number): void {
    this.#cluster.network.delay(this.#machine.name, 'n1', ms);
  }

  /**
   * The error of a call that has just begun, and the time until it failed, to the nearest 10 ms.
   */
  async failureOf(
    call: Promise<unknown>,
  ): Promise<{ readonly error: unknown; readonly afterMs: number }> {
    const { queue } = this.#cluster;
    const calledAt = queue.now;
    const error = await call.then(
      () => expect.fail('the call has succeeded'),
      (thrown: unknown) => thrown,
    );
    return { error, afterMs: Math.round((queue.now - calledAt) / 10) * 10 };
  }
}
