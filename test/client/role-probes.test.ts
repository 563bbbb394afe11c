import { expect, it } from 'vitest';
import { createSeededRandom } from '../../src/base/random.ts';
import { ClientMachine } from '../../src/lab/sim/clients/client-machine.ts';
import { SimCluster } from '../../src/lab/sim/machine/cluster.ts';

it('finds a node soon after a power failure in which its answer about its role was lost', async () => {
  const random = createSeededRandom(1);
  const timing = { latencyMs: [0.2, 1], syncMs: [0.2, 1] } as const;
  const cluster = new SimCluster({ random, ...timing, nodes: 1, segmentBytes: 262_144, valuesRepeat: true, note: () => {} });
  cluster.start();
  await cluster.until(() => cluster.hasLeader(), 5_000);
  const node = cluster.leader() ?? expect.fail('there is no leader');

  let heal: (() => void) | undefined;
  const kv = new ClientMachine(cluster, 'client', random.fork('client')).connect((_node, send) => (method, ...rest) => {
    if (method === 'node.role') heal ??= cluster.network.sever(node.id, 'client');
    return send(method, ...rest);
  });
  // The client searches for the leader only after a call has failed.
  node.crash();
  let isWritten = false;
  void kv.put('key', 'value', { deadlineMs: 60_000 }).then(() => {
    isWritten = true;
  });
  await cluster.pass(100);
  node.start();
  await cluster.until(() => heal !== undefined, 5_000);
  await cluster.pass(100);
  node.losePower();
  heal?.();
  node.start();

  expect(isWritten).toBe(false);
  expect(await cluster.until(() => isWritten, 2_500)).toBe(true);
});
