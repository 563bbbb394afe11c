/** Keys with a time to live on real nodes: through etcd's API, and after a restore or a recovery. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { ReleasedCluster } from '../released/released-cluster.ts';

const PROGRAM = join(import.meta.dirname, '../../bin/raftkv-tui.js');
const HOUR_MS = 3_600_000;

it("shows a deadline to etcd's clients as a lease that can be read and used, but not renewed or revoked", async () => {
  using cluster = new ReleasedCluster(PROGRAM);
  cluster.run('start 1 --detach --etcd-api --etcd-no-login');
  cluster.run('put a 1 --ttl 1h');
  const [address] = /127\.0\.0\.1:\d+/.exec(cluster.run('env')) ?? [];
  const call = async (path: string, request: object) => {
    const body = JSON.stringify(request);
    const response = await fetch(`http://${address}/v3/${path}`, { method: 'POST', body });
    return JSON.parse(await response.text());
  };

  const [{ lease: ID }] = (await call('kv/range', { key: btoa('a') })).kvs;
  expect(await call('kv/put', { key: btoa('b'), lease: ID })).toHaveProperty('header');
  expect(await call('lease/revoke', { ID })).toMatchObject({ code: 5 });
  expect((await call('lease/keepalive', { ID })).result).not.toHaveProperty('TTL');
  expect(await call('lease/leases', {})).not.toHaveProperty('leases');

  const { TTL, keys } = await call('lease/timetolive', { ID, keys: true });
  expect([Math.ceil(TTL / 600), keys.map(atob)]).toEqual([6, ['a', 'b']]);
});

it.each([
  ['a backup', ['backup b.backup', 'stop', 'restore b.backup 1 --replace --yes']],
  [
    "one node's backup",
    ['backup b.backup --from n1', 'stop', 'restore b.backup 1 --replace --yes'],
  ],
  ['a data folder', ['stop', 'restore home/default/n1/data 1 --replace --yes']],
])('keeps the time that a key has left, at format 7, after a restore of %s', async (_, lines) => {
  using cluster = new ReleasedCluster(PROGRAM);
  cluster.run('start 1 --detach');
  const { lease } = JSON.parse(cluster.run('put a 1 --ttl 1h --json'));
  for (const line of lines) cluster.run(line);
  const mark = readFileSync(join(cluster.folder, 'n1/data/format.json'), 'utf8');
  expect(JSON.parse(mark)).toMatchObject({ format: 7 });

  cluster.run('start --detach');
  cluster.run('put b 1');
  using wire = await cluster.connect();
  const { remainingMs } = await wire.call<{ remainingMs: number }>('lease.timeToLive', { lease });
  expect(remainingMs).toBeLessThanOrEqual(HOUR_MS);
  expect(remainingMs).toBeGreaterThan(HOUR_MS / 2);
});
