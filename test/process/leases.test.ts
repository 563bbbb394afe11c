import { describe, expect, it } from 'vitest';
import { testCluster } from './in-home.ts';

describe('a cluster with leases', () => {
  it('reads by lease what was written last, before and after its leader is killed', async () => {
    const cluster = await testCluster({ leaseReads: true });
    const client = await cluster.client();
    for (let i = 0; i < 50; i += 1) {
      await client.put('k', String(i));
      expect((await client.get('k', { consistency: 'lease' })).kv?.value).toBe(String(i));
    }
    await cluster.fault('kill leader');
    await client.put('k', 'later', { deadlineMs: 20_000 });
    expect((await client.get('k', { consistency: 'lease' })).kv?.value).toBe('later');
  });
});
