// Tests an application against the death of a real leader.
// node --test failover.test.mjs
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { startCluster } from 'raftkv-tui/testing';

async function reserve(kv, seat, guest) {
  return (await kv.cas(`seats/${seat}`, null, guest)).swapped;
}

test('a seat is sold once, although the leader dies', async (t) => {
  const cluster = await startCluster({ nodes: 3 });
  t.after(() => cluster.close());
  const kv = await cluster.client({ defaultDeadlineMs: 20_000 });

  assert.equal(await reserve(kv, '7A', 'ann'), true);
  await cluster.fault('kill leader');
  assert.equal(await reserve(kv, '7A', 'bob'), false);

  await cluster.heal();
  assert.equal((await kv.get('seats/7A')).kv.value, 'ann');
});
