import { describe, expect, it } from 'vitest';
import { ids, testCluster, until } from './in-home.ts';

describe('a value of almost 1 MiB', () => {
  it('is stored and replicated although its JSON takes far more', async () => {
    const cluster = await testCluster();
    const client = await cluster.client();
    const value = '\x1b[32mok\x1b[0m test\n'.repeat(20_000) + '\x01'.repeat(590_000);
    expect(JSON.stringify(value).length).toBeGreaterThan(1_572_864);
    await client.put('log', value);
    const { revision } = await client.put('after', 'x');
    for (const id of ids(3)) {
      const stored = await until(async () => {
        const { kv, revision: at } = await client.get('log', { consistency: 'stale', node: id });
        return at >= revision ? kv : null;
      });
      expect(stored?.value === value).toBe(true);
    }
    // Two such values in one entry are more than the log takes.
    const large = 'x'.repeat(1_048_576);
    await expect(client.cas('log', large, large)).rejects.toMatchObject({
      kind: 'TOO_LARGE',
      message: expect.stringContaining('together'),
    });
    expect((await client.put('after', 'y')).revision).toBe(revision + 1);
  });
});
