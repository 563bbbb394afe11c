// Runs one failure test on this store or on real etcd, which must be on the PATH.
// node --test either-engine.test.mjs
// ENGINE=etcd node --test either-engine.test.mjs
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { RpcError } from 'raftkv-tui/client';
import { startCluster } from 'raftkv-tui/testing';

// etcd does not repeat a write that a failover interrupts, so the application must.
// That is safe here: if the first attempt took effect, the second finds the same guest.
async function reserve(kv, seat, guest) {
  for (let attempt = 1; ; attempt += 1) {
    try {
      return (await kv.cas(`seats/${seat}`, null, guest)).current === guest;
    } catch (error) {
      if (!(error instanceof RpcError) || attempt === 20) throw error;
    }
  }
}

test('a seat is sold once, although the leader is cut off', async (t) => {
  const cluster = await startCluster({ nodes: 3, engine: process.env.ENGINE });
  t.after(() => cluster.close());
  const kv = await cluster.client({ defaultDeadlineMs: 2_000 });

  assert.equal(await reserve(kv, '7A', 'ann'), true);
  await cluster.fault('isolate leader');
  assert.equal(await reserve(kv, '7A', 'bob'), false);
  assert.equal(await reserve(kv, '7B', 'bob'), true);

  await cluster.heal();
  assert.equal((await kv.get('seats/7A', { deadlineMs: 20_000 })).kv.value, 'ann');
});
