/** The rig for tests in virtual time. Every simulated cluster of a test is created here. */
import { expect } from 'vitest';
import { createSeededRandom } from '../../src/base/random.ts';
import { ClientMachine } from '../../src/lab/sim/clients/client-machine.ts';
import { SimCluster, type SimClusterOptions } from '../../src/lab/sim/machine/cluster.ts';

/** By default, three nodes with fast links and disks. The caller starts them. */
export function simCluster(options: Partial<SimClusterOptions> = {}): SimCluster {
  return new SimCluster({
    random: createSeededRandom(1),
    nodes: 3,
    latencyMs: [0.2, 1],
    syncMs: [0.2, 1],
    segmentBytes: 262_144,
    note: () => {},
    ...options,
  });
}

export function clientMachine(cluster: SimCluster): ClientMachine {
  return new ClientMachine(cluster, 'client', createSeededRandom(1).fork('client'));
}

/** Lets virtual time pass, and stops at the first event after which `isDone` holds. */
export async function runUntil(
  { queue }: SimCluster,
  what: string,
  isDone: () => boolean,
  limitMs: number,
): Promise<void> {
  if (!(await queue.advance(queue.now + limitMs, isDone))) {
    expect.fail(`not within ${limitMs} virtual ms: ${what}`);
  }
}

/** Starts the nodes, and lets virtual time pass until `test` has ended. */
export async function runTest(
  cluster: SimCluster,
  test: () => Promise<void>,
  limitMs = 120_000,
): Promise<void> {
  let hasEnded = false;
  cluster.start();
  const ended = test();
  void Promise.allSettled([ended]).then(() => {
    hasEnded = true;
  });
  await runUntil(cluster, 'the end of the test', () => hasEnded, limitMs);
  await ended;
}
