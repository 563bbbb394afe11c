import { expect, it } from 'vitest';
import { clientMachine, simCluster } from '../../support/sim-cluster.ts';

it('finds a node soon after a power failure in which its answer about its role was lost', async () => {
  const cluster = simCluster({ nodes: 1, valuesRepeat: true });
  cluster.start();
  await cluster.until(() => cluster.hasLeader(), 5_000);
  const node = cluster.leader() ?? expect.fail('there is no leader');

  let heal: (() => void) | undefined;
  const kv = clientMachine(cluster).connect((_node, send) => (method, ...rest) => {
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
