import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import {
  type EtcdKeyCountWithFirstKey,
  findStartOfLastEtcdKeys,
} from '../../../../src/drivers/etcd/keys/last-keys.ts';

/** A sorted set of keys that counts how often it is asked. */
function countedKeys(names: readonly string[]): {
  readonly keys: readonly Buffer[];
  readonly keysFrom: (from: Buffer) => Promise<EtcdKeyCountWithFirstKey>;
  readonly asked: () => number;
} {
  const keys = [...new Set(names)].map((name) => Buffer.from(name)).sort(Buffer.compare);
  let asked = 0;
  const keysFrom = async (from: Buffer): Promise<EtcdKeyCountWithFirstKey> => {
    asked += 1;
    const at = keys.findIndex((key) => Buffer.compare(key, from) >= 0);
    return at < 0
      ? { count: 0, first: null }
      : { count: keys.length - at, first: keys[at] ?? null };
  };
  return { keys, keysFrom, asked: () => asked };
}

const countFrom = (keys: readonly Buffer[], from: Buffer): number =>
  keys.filter((key) => Buffer.compare(key, from) >= 0).length;

it('finds the last page of 100,000 keys with few counts', async () => {
  const names = Array.from(
    { length: 100_000 },
    (_, i) => `/registry/pods/default/pod-${String(i * 7_919).padStart(10, '0')}`,
  );

  const { asked, keys, keysFrom } = countedKeys(names);
  const from = await findStartOfLastEtcdKeys({
    start: Buffer.from('/registry/'),
    wanted: 100,
    keysFrom,
  });

  expect(countFrom(keys, from)).toBeGreaterThanOrEqual(100);
  expect(countFrom(keys, from)).toBeLessThanOrEqual(400);
  expect(asked()).toBeLessThanOrEqual(60);
});

it('never leaves out a key that was wanted', async () => {
  const names = fc.array(fc.string({ minLength: 1, maxLength: 6 }), { minLength: 1 });
  await fc.assert(
    fc.property(names, fc.integer({ min: 1, max: 20 }), async (chosen, wanted) => {
      const { keys, keysFrom } = countedKeys(chosen);
      const from = await findStartOfLastEtcdKeys({ start: Buffer.from([0]), wanted, keysFrom });
      expect(countFrom(keys, from)).toBeGreaterThanOrEqual(Math.min(wanted, keys.length));
    }),
    { seed: 3, numRuns: 300 },
  );
});
