import { expect } from 'vitest';
import { sleep } from '../../src/base/clock.ts';
import { createSeededRandom } from '../../src/base/random.ts';
import type { ClusterClient } from '../../src/client/cluster-client.ts';
import type { SimCluster, SimClusterOptions } from '../../src/lab/sim/machine/cluster.ts';
import { SIM_TOKENS } from '../../src/lab/sim/machine/host.ts';
import type { SimNode } from '../../src/lab/sim/machine/node.ts';
import { simUrlOf } from '../../src/lab/sim/machine/node-settings.ts';
import { clientMachine, runTest, simCluster } from './sim-cluster.ts';

interface World {
  readonly kv: ClusterClient;
  readonly cluster: SimCluster;
  readonly leader: SimNode;
  readonly follower: SimNode;
  readonly pause: (ms: number) => Promise<void>;
  /** Sends one call to a node, without retries. */
  readonly callAt: (node: SimNode, method: string, params: object) => Promise<unknown>;
}

/** Runs `test` in virtual time, on three nodes whose client has its session. */
export async function inCluster(
  test: (world: World) => Promise<void>,
  options: Partial<SimClusterOptions> = {},
): Promise<void> {
  const random = createSeededRandom(1).fork('cluster');
  const cluster = simCluster({
    random,
    segmentBytes: 1_048_576,
    valuesRepeat: true,
    differences: { timeouts: 'none', wrongList: null },
    ...options,
  });

  const machine = clientMachine(cluster);
  const kv = machine.connect();
  const pause = (ms: number): Promise<void> => sleep(machine.runtime.clock, ms);

  const callAt: World['callAt'] = async ({ id }, method, params) => {
    const listeners = { onNotification: () => {}, onClose: () => {} };
    const connection = await machine.dial({
      url: simUrlOf(id),
      token: SIM_TOKENS.client,
      ca: null,
      timeoutMs: 1_000,
      ...listeners,
    });
    return connection.request(method, params, 1_000);
  };

  await runTest(cluster, async () => {
    await kv.openSession({});
    await pause(200);
    const leader = cluster.leader() ?? expect.fail('there is no leader');
    const follower = [...cluster.nodes.values()].find((node) => node !== leader) ?? leader;
    await test({ kv, cluster, leader, follower, pause, callAt });
  });
}
