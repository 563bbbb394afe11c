import { expect, it, onTestFinished } from 'vitest';
import type { ClusterClient } from '../../../src/client/cluster-client.ts';
import type { WatchOptions, WatchQuery } from '../../../src/client/kv-types.ts';
import { LongLivedClients } from '../../../src/lab/torture/long-lived-clients.ts';
import { startStore } from '../../support/start-store.ts';

async function start(
  flaw: (client: ClusterClient) => Partial<ClusterClient>,
  checkMs?: number,
): Promise<LongLivedClients> {
  const { connect } = await startStore();
  const clients = new LongLivedClients(() => Object.assign(connect(), flaw(connect())), checkMs);
  onTestFinished(() => clients.stop());
  return clients;
}

/** Delivers each event `times` times. */
const repeating = (times: number) => (client: ClusterClient) => ({
  async *watch(query: WatchQuery, options?: WatchOptions) {
    for await (const event of client.watch(query, options)) yield* Array(times).fill(event);
  },
});

it('finds nothing wrong with the real client', async () => {
  const clients = await start(() => ({}));
  expect([...(await clients.check()), ...(await clients.check())]).toEqual([]);
  expect(clients.counts.handovers).toBeGreaterThanOrEqual(2);
  expect(clients.counts.compactions).toBe(2);
});

it('reports a repeated event', async () => {
  expect(await (await start(repeating(2))).check()).toContainEqual(
    expect.stringContaining('version 1 after 1'),
  );
});

it('reports silent watches, and locks that are not handed on', async () => {
  const taken = new Set<string>();
  const flaw = (client: ClusterClient): Partial<ClusterClient> => ({
    ...repeating(0)(client),
    async lock(name, options) {
      if (taken.has(name)) throw new Error('The lock is never handed on.');
      taken.add(name);
      return client.lock(name, options);
    },
  });

  const clients = await start(flaw, 200);
  await expect
    .poll(async () => (await clients.check()).join())
    .toMatch(/watches have not delivered.*did not pass to the next client/);
});
