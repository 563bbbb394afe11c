import fc from 'fast-check';
import { expect, it } from 'vitest';
import { readEtcdKeyTreeLevel } from '../../../src/ops/etcd/key-tree.ts';
import { prefixFinder } from '../../../src/store/kv/prefix-usage.ts';
import { FakeKv } from '../../support/fake-kv.ts';

function storeOf(keys: readonly string[]): FakeKv {
  const kv = new FakeKv();
  for (const key of keys) kv.set(key, '');
  return kv;
}

const countsOf = async (kv: FakeKv, parent: string): Promise<ReadonlyMap<string, number>> =>
  new Map((await readEtcdKeyTreeLevel(kv, parent)).rows.map(({ keys, prefix }) => [prefix, keys]));

it('counts the keys below each prefix with a request for each', async () => {
  const names = Array.from({ length: 30_000 }, (_, i) => `/registry/${['pods', 'events', 'secrets'][i % 3]}/ns-${i % 7}/${i}`);
  const kv = storeOf(names);
  expect([...(await countsOf(kv, '/registry/'))]).toEqual([
    ['/registry/events/', 10_000],
    ['/registry/pods/', 10_000],
    ['/registry/secrets/', 10_000],
  ]);
  expect(kv.calls.length).toBeLessThanOrEqual(4);
});

it('misses no key, whatever the keys are', async () => {
  const key = fc.string({ unit: fc.constantFrom('a', 'b', '/', ':'), minLength: 1, maxLength: 6 });
  await fc.assert(
    fc.asyncProperty(fc.uniqueArray(key, { maxLength: 150 }), fc.constantFrom('', 'a', 'a/', '/'), async (keys, parent) => {
      const below = keys.filter((each) => each.startsWith(parent));
      const expected = new Map<string, number>();
      for (const each of below) {
        const prefix = prefixFinder(parent, '/:')(each);
        expected.set(prefix, (expected.get(prefix) ?? 0) + 1);
      }
      const found = await countsOf(storeOf(keys), parent);
      expect([...found.values()].reduce((sum, count) => sum + count, 0)).toBe(below.length);
      if (expected.size < 100) expect(new Map([...found].sort())).toEqual(new Map([...expected].sort()));
    }),
    { seed: 11, numRuns: 300 },
  );
});
