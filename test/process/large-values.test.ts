import { describe, expect, it } from 'vitest';
import { estimateJsonUnits } from '../../src/base/json-size.ts';
import { findCluster } from '../../src/hosting/local/processes/find-cluster.ts';
import { RawCluster } from '../support/raw-cluster.ts';
import { searchSample } from '../support/search-size.ts';
import { embeddedCluster, sharedEmbeddedCluster } from './embedded-cluster.ts';
import { ids, until } from './in-home.ts';

describe('a value of almost 1 MiB', () => {
  it('is stored and replicated although its JSON takes far more', async () => {
    const cluster = await embeddedCluster();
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
      message: expect.stringContaining('in total'),
    });

    expect((await client.put('after', 'y')).revision).toBe(revision + 1);
  });
});

const pair = sharedEmbeddedCluster({ nodes: 2 });

const READS = [
  ['kv.cas', () => ({ key: 'a', expect: '', value: '' })],
  ['kv.txn', () => ({ success: [{ type: 'range' }, { type: 'delete', key: 'b' }] })],
  ['view.read', (revision: number) => ({ revision, start: '' })],
] as const;

it.each(searchSample(READS, 3))(
  'large responses to %s wait for a client that is slow to read',
  async (method, paramsAt) => {
    const { dir, file } = await findCluster({ home: (await pair()).home });
    using cluster = await RawCluster.open(dir, file.nodes);
    await cluster.call('kv.put', { key: 'a', value: 'x'.repeat(1_000_000) });
    const follower = 1 - cluster.leader;
    const params = paramsAt((await cluster.call('view.open', {}, follower)).revision);
    const responses = Promise.all(
      Array.from({ length: 30 }, () => cluster.call(method, params, follower)),
    );

    await cluster.pauseReading(follower, 1_000);
    for (const response of await responses) {
      expect(estimateJsonUnits(response)).toBeGreaterThan(1_000_000);
    }
  },
);
