import { expect, it } from 'vitest';
import { LIMITS } from '../../src/base/limits.ts';
import { readRangePages } from '../../src/client/reading/range-reader.ts';
import { smallestKeyAfter } from '../../src/protocol/keys/key-order.ts';
import { withPageRows } from '../support/short-pages.ts';
import { startStore } from '../support/start-store.ts';

// The end of the range for the last prefix is one byte longer than the prefix.
const KEYS = ['a', 'b', '\x7f'].map((last) => last.padStart(LIMITS.keyBytes, 'k'));

it('pages through keys of the greatest length, and deletes up to one', async () => {
  const client = (await startStore()).connect();
  for (const key of KEYS) await client.put(key, 'v');
  const read = async (prefix: string) => {
    const keys = [];
    for await (const { kvs } of readRangePages(withPageRows(client, 1), { prefix })) {
      keys.push(...kvs.map(({ key }) => key));
    }
    return keys;
  };

  expect(await read('k')).toEqual(KEYS);
  for (const key of KEYS) expect(await read(key)).toEqual([key]);
  expect(
    await client.deleteRange({ start: 'k', end: smallestKeyAfter(KEYS[1] ?? '') }),
  ).toMatchObject({ deleted: 2 });
});

it('takes a lock with the longest name, and names the limit for a longer one', async () => {
  const client = (await startStore()).connect();
  const name = 'n'.repeat(LIMITS.lockNameBytes);
  await (await client.lock(name)).release();
  await expect(client.lock(name.padEnd(LIMITS.keyBytes, 'n'))).rejects.toThrow(
    `is limited to ${LIMITS.lockNameBytes} bytes`,
  );
});

it('names the limits of a transaction in words', async () => {
  const client = (await startStore()).connect();
  const success = Array.from({ length: LIMITS.transactionOperations + 1 }, (_, at) => ({
    put: `${at}`,
    value: '',
  }));
  await expect(client.transaction({ success })).rejects.toThrow('at most 128 operations');
  const compare = Array.from({ length: LIMITS.transactionComparisons + 1 }, () => ({
    key: 'a',
    exists: true,
  }));
  await expect(client.transaction({ compare })).rejects.toThrow('at most 128 comparisons');
});
