/**
 * Faults of clients on real nodes: what is stored, what the commands still do, and what a restart
 * keeps.
 */

import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it, onTestFinished, vi } from 'vitest';
import { findEtcdAccess } from '../../src/hosting/deploy/etcd-access.ts';
import { embeddedCluster } from './embedded-cluster.ts';
import { restartAll } from './embedded-nodes.ts';
import { testCluster } from './in-home.ts';

it('cuts an application off across a restart, while commands with the same token work', {
  timeout: 120_000,
}, async () => {
  const cluster = await embeddedCluster({ etcdApi: { noLogin: true } });
  const web = await cluster.client({ clientName: 'web' });
  const other = await cluster.client({ clientName: 'other' });
  const patient = { deadlineMs: 60_000 };
  await cluster.run('fault cut client:web all');
  await restartAll(cluster);
  await other.put('k', 'other', patient);
  await expect(web.get('k', { deadlineMs: 300 })).rejects.toMatchObject({ kind: 'NO_QUORUM' });

  await cluster.run('fault cut clients all --both');
  expect(JSON.parse(readFileSync(join(cluster.dir, 'plan.json'), 'utf8'))).toEqual({
    links: [],
    disks: [],
    clocks: [],
  });
  await cluster.run('put k operator --deadline 60s');
  expect((await cluster.run('fault ls')).json).toMatchObject({
    faults: [{ kind: 'client-link' }, { kind: 'client-link' }],
  });
  expect((await cluster.run('why')).text).toContain('cut client:web n1,n2,n3');
  const waiting = web.get('k', patient);
  await cluster.heal();
  expect((await waiting).kv?.value).toBe('operator');
  expect(existsSync(join(cluster.dir, 'client-plan.json'))).toBe(false);

  const { endpoints } = await findEtcdAccess({ home: cluster.home, name: 'default' });
  for (const endpoint of endpoints) {
    const url = `http://${endpoint.replace('http://', '')}/v3/kv/put`;
    expect(
      (await fetch(url, { method: 'POST', body: JSON.stringify({ key: btoa('etcd/k') }) })).ok,
    ).toBe(true);
  }
  const writers = [{ session: null, name: 'anonymous', writes: 3 }];
  await expect
    .poll(async () => (await cluster.run('usage etcd/')).json, { timeout: 30_000 })
    .toMatchObject({ rows: [{ writers }] });
  const { clients } = Object((await cluster.run('clients')).json);
  expect(new Set(clients.map(({ name }: { name: string }) => name))).toEqual(
    new Set(['anonymous', 'other', 'web']),
  );
});

it('shows how many replies a fault has lost', { timeout: 120_000 }, async () => {
  const cluster = await embeddedCluster();
  const web = await cluster.client({ clientName: 'web', defaultDeadlineMs: 60_000 });
  const listed = async () => (await cluster.run('fault ls')).json;
  expect(
    (await cluster.run('fault lose-reply client:web --method txn --prefix k --nth 2')).text,
  ).toContain('no client named web');

  await cluster.run('fault link n1 n2 --delay 1ms');
  await cluster.run('fault undo');
  await web.deleteRange({ prefix: 'k/' });
  await expect.poll(listed, { timeout: 30_000 }).toMatchObject({ faults: [{ lostReplies: 0 }] });
  const put = web.transaction({ success: [{ get: 'read' }, { put: 'k', value: 'v' }] });
  await expect.poll(listed, { timeout: 60_000 }).toMatchObject({ faults: [{ lostReplies: 1 }] });
  expect((await cluster.run('fault ls')).text).toContain('1 of 1 lost: txn k by web');
  expect((await cluster.run('fault cut client:wbe n1')).text).toMatch(
    /no client named wbe .*did you mean web/,
  );

  expect((await cluster.run('fault cut client:web n1')).text).not.toContain('Warning');
  expect((await cluster.run('why')).text).not.toContain('may commit without a reply');
  await cluster.heal();
  await put;
});

it('warns when a test cluster closes if a fault was aimed at a client that never connected', async () => {
  const cluster = await testCluster({ nodes: 1 });
  const web = await cluster.client({ clientName: 'web' });
  await cluster.fault('lose-reply client:web --method txn');
  await web.put('k', 'v');
  await cluster.fault('cut client:wbe n1');
  const warn = vi.spyOn(process, 'emitWarning').mockImplementation(() => {});
  onTestFinished(() => warn.mockRestore());
  await cluster.close();
  expect(warn.mock.calls).toEqual([
    [expect.stringContaining('client wbe'), { code: 'RAFTKV_UNKNOWN_CLIENT' }],
  ]);
});
