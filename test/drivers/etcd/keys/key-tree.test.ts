import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import {
  measureEtcdKeyTreeLevel,
  readEtcdKeyTreeLevel,
} from '../../../../src/drivers/etcd/keys/key-tree.ts';
import { prefixFinder } from '../../../../src/protocol/keys/usage.ts';
import { FakeKv } from '../../../support/fake-kv.ts';

function storeOf(keys: readonly string[]): FakeKv {
  const kv = new FakeKv();
  for (const key of keys) kv.set(key, '');
  return kv;
}

const countsOf = async (kv: FakeKv, parent: string): Promise<ReadonlyMap<string, number>> =>
  new Map((await readEtcdKeyTreeLevel(kv, parent)).rows.map(({ keys, prefix }) => [prefix, keys]));

it('counts the keys below each prefix with a request for each', async () => {
  const names = Array.from(
    { length: 30_000 },
    (_, i) => `/registry/${['pods', 'events', 'secrets'][i % 3]}/ns-${i % 7}/${i}`,
  );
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
    fc.property(
      fc.uniqueArray(key, { maxLength: 150 }),
      fc.constantFrom('', 'a', 'a/', '/'),
      async (keys, parent) => {
        const below = keys.filter((each) => each.startsWith(parent));
        const expected = new Map<string, number>();
        for (const each of below) {
          const prefix = prefixFinder(parent, '/:')(each);
          expected.set(prefix, (expected.get(prefix) ?? 0) + 1);
        }
        const found = await countsOf(storeOf(keys), parent);
        expect([...found.values()].reduce((sum, count) => sum + count, 0)).toBe(below.length);
        if (expected.size < 100) {
          expect(new Map([...found].sort())).toEqual(new Map([...expected].sort()));
        }
      },
    ),
    { seed: 11, numRuns: 300 },
  );
});

it.each([readEtcdKeyTreeLevel, measureEtcdKeyTreeLevel])(
  'gives the keys of further prefixes a row of their own',
  async (read) => {
    const kv = storeOf(
      Array.from(
        { length: 450 },
        (_, i) => `p${String(i % 150).padStart(3, '0')}/${Math.floor(i / 150)}`,
      ),
    );
    const { rows } = await read(kv, '');
    expect(rows.map(({ keys }) => keys)).toEqual([...Array(100).fill(3), 150]);
    expect(rows.at(-1)?.prefix).toBe('');
  },
);

it('gives every prefix a row in a whole report', async () => {
  const kv = storeOf(Array.from({ length: 150 }, (_, i) => `p${i}/k`));
  expect((await measureEtcdKeyTreeLevel(kv, '', { isWhole: true })).rows).toHaveLength(150);
});

it('measures keys and values in bytes, the largest prefix first', async () => {
  const kv = storeOf(['a/1', 'a/2']);
  kv.set('b/1', 'é'.repeat(10));
  const { rows } = await measureEtcdKeyTreeLevel(kv, '');
  expect(rows.map(({ prefix, keys, bytes }) => [prefix, keys, bytes])).toEqual([
    ['b/', 1, 23],
    ['a/', 2, 6],
  ]);
});
