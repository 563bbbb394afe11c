import { describe, expect, it } from 'vitest';
import { embeddedCluster } from './embedded-cluster.ts';

describe('a cluster with lease reads', () => {
  it('returns the latest write, before and after its leader fails', async () => {
    const cluster = await embeddedCluster({ leaseReads: true });
    const client = await cluster.client();
    for (let i = 0; i < 50; i += 1) {
      await client.put('k', String(i));
      expect((await client.get('k', { consistency: 'lease' })).kv?.value).toBe(String(i));
    }
    await cluster.stopNode(await cluster.leader());
    await client.put('k', 'later', { deadlineMs: 20_000 });
    expect((await client.get('k', { consistency: 'lease' })).kv?.value).toBe('later');
  });
});
