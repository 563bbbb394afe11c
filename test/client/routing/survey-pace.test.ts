import { expect, it } from 'vitest';
import { clientMachine, simCluster } from '../../support/sim-cluster.ts';

/**
 * Three simulated nodes, and a client whose put waits while the leader and one follower are down
 * for `outageMs`.
 */
async function waitOutOutage(outageMs: number) {
  const cluster = simCluster({ valuesRepeat: true });
  let questions = 0;
  const kv = clientMachine(cluster).connect((_node, send) => (method, ...rest) => {
    if (method === 'node.role') questions += 1;
    return send(method, ...rest);
  });
  let writes = 0;
  const put = () =>
    void kv.put('key', 'value', { deadlineMs: 60_000 }).then(() => {
      writes += 1;
    });
  cluster.start();
  put();
  await cluster.until(() => writes === 1, 5_000);

  const leader = cluster.leader() ?? expect.fail('there is no leader');
  const down = [leader, cluster.voters.find((node) => node !== leader) ?? leader];
  for (const node of down) node.crash();
  await cluster.pass(1_000);
  questions = 0;
  put();
  await cluster.pass(outageMs);
  const questionsInOutage = questions;
  for (const node of down) node.start();
  await cluster.until(() => cluster.hasLeader(), 5_000);
  const electedAt = cluster.queue.now;
  expect(await cluster.until(() => writes === 2, 5_000)).toBe(true);
  return { questionsInOutage, delayMs: cluster.queue.now - electedAt };
}

it('asks a node that has promised news only twice a second', async () => {
  expect((await waitOutOutage(2_000)).questionsInOutage).toBeLessThanOrEqual(5);
});

it.each([10_000, 10_150, 10_300])(
  'writes at once when a leader is elected after an outage of %i ms',
  async (outageMs) => {
    expect((await waitOutOutage(outageMs)).delayMs).toBeLessThan(50);
  },
);
