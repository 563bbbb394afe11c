import { expect, it } from 'vitest';
import { RpcError } from '../../../../src/base/errors.ts';
import type { KvClient } from '../../../../src/client/kv-client.ts';
import { readKeys } from '../../../../src/commands/keys/change/read-keys.ts';
import { cli } from '../../../cli/fake-io.ts';
import { connect } from '../../../support/one-node-client.ts';
import { fakeCluster } from '../../fake-cluster.ts';

const KEYS = Array.from({ length: 3_000 }, (_, at) => `k${String(at).padStart(4, '0')}`);

/** A store with `KEYS`, which counts what is read from it. */
async function openStore() {
  const { kv: store } = connect((serve) => serve());
  for (let at = 0; at < KEYS.length; at += 100) {
    await store.transaction({
      success: KEYS.slice(at, at + 100).map((key) => ({ put: key, value: key })),
    });
  }

  const read = { requests: 0, rows: 0 };
  const kv: KvClient = Object.assign(Object.create(null), {
    get: (...args: Parameters<KvClient['get']>) => {
      read.requests += 1;
      return store.get(...args);
    },
    range: async (...args: Parameters<KvClient['range']>) => {
      const page = await store.range(...args);
      read.requests += 1;
      read.rows += page.kvs.length;
      return page;
    },
  });
  return { store, kv, read };
}

it('reads neighbours in few requests', async () => {
  const { kv, read } = await openStore();
  const wanted = KEYS.filter((_, at) => at % 2 === 0);
  expect([...(await readKeys(kv, wanted, {}, 'keys')).keys()]).toEqual(wanted);
  expect(read.requests).toBeLessThan(30);
});

it('does not read the keys between those that lie far apart', async () => {
  const { kv, read } = await openStore();
  const wanted = KEYS.filter((_, at) => at % 50 === 0);
  const found = await readKeys(kv, [...wanted, 'k0025-missing'], {}, () => {});
  expect([...found.values()].map(({ value }) => value)).toEqual(wanted);
  expect(read.rows).toBeLessThanOrEqual(2 * wanted.length);
});

it('reads keys whose range is forbidden, and fails at a forbidden key', async () => {
  const { store, kv } = await openStore();
  const range: KvClient['range'] = (query, options) =>
    query.end?.startsWith(query.start ?? '') && query.start !== 'k0009'
      ? store.range(query, options)
      : Promise.reject(new RpcError('FORBIDDEN'));

  const limited = Object.assign(kv, { range });
  const wanted = ['k0001', 'k2000'];
  expect([...(await readKeys(limited, wanted, {}, 'keys')).keys()]).toEqual(wanted);
  await expect(readKeys(limited, [...wanted, 'k0009'], {}, 'keys')).rejects.toMatchObject({
    kind: 'FORBIDDEN',
  });
});

it('compares the shuffled records of a dry run in few requests', async () => {
  const { kv, read } = await openStore();
  const shuffled = KEYS.map((_, at) => KEYS[(at * 7) % KEYS.length]);
  const input = `${shuffled.map((key) => `${key}=${key}\n`).join('')}k0007=other\nnew=1\n`;
  const { out } = await cli('import - --format env --dry-run --json'.split(' '), {
    cluster: { ...fakeCluster(), kv },
    input,
  });

  expect(JSON.parse(out)).toMatchObject({ new: 1, changed: 1, unchanged: KEYS.length - 1 });
  expect(read.requests).toBeLessThan(10);
});
