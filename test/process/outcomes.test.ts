/** The outcomes of calls when nodes stop. node-faults.test.ts has those with paused nodes. */

import { beforeEach, describe, expect, it } from 'vitest';
import { asNodeId } from '../../src/base/brand.ts';
import { RUNS_FULL_SEARCHES } from '../support/search-size.ts';
import { type EmbeddedCluster, sharedEmbeddedCluster } from './embedded-cluster.ts';
import { ids, leaderOf, until } from './in-home.ts';

const healedCluster = sharedEmbeddedCluster();
let cluster: EmbeddedCluster;
beforeEach(async () => {
  cluster = await healedCluster();
});

describe('a client of real nodes', () => {
  it.runIf(RUNS_FULL_SEARCHES)('applies no write twice while leaders fail', async () => {
    const client = await cluster.client();
    const results: boolean[] = [];
    let isFailing = true;
    let next = 0;
    const worker = async (): Promise<void> => {
      while (isFailing) {
        const key = `swapped ${next}`;
        next += 1;
        // A second application would find the key and report that nothing was swapped.
        results.push((await client.cas(key, null, 'v', { deadlineMs: 30_000 })).swapped);
      }
    };

    const work = Promise.all(Array.from({ length: 8 }, worker));
    // A failover of embedded nodes is so quick that hardly any write might fit between two of them.
    const waitForWrites = (): Promise<unknown> => {
      const goal = results.length + 50;
      return Promise.race([work, until(() => results.length >= goal)]);
    };

    await waitForWrites();
    for (let round = 0; round < 2; round += 1) {
      const leader = await leaderOf(client, ids(3));
      await cluster.stopNode(leader);
      await leaderOf(
        client,
        ids(3).filter((id) => id !== leader),
      );
      await cluster.startNode(leader);
      await leaderOf(client, ids(3));
      await waitForWrites();
    }

    isFailing = false;
    await work;
    expect(results.length).toBeGreaterThan(100);
    expect(results.every(Boolean)).toBe(true);
    expect((await client.range({ prefix: 'swapped ', countOnly: true })).count).toBe(
      results.length,
    );
  });

  it('reads stale data from any node, and reports a definite failure when no node can be reached', async () => {
    const client = await cluster.client();
    await client.put('a', '1');
    const { kv } = await client.get('a', {
      consistency: 'stale',
      node: asNodeId('n1'),
      deadlineMs: 2_000,
    });

    expect(kv === null || kv.value === '1').toBe(true);
    await cluster.stop();
    await expect(client.get('a', { deadlineMs: 300 })).rejects.toMatchObject({
      outcome: 'definite',
    });

    await expect(client.put('a', '2', { deadlineMs: 300 })).rejects.toMatchObject({
      outcome: 'definite',
    });
  });
});
