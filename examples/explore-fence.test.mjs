// explore finds the pause that lets two workers pay one order, although both take a lock.
// node --test explore-fence.test.mjs
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { explore } from 'raftkv-tui/testing';

async function pay(kv, worker, isFenced) {
  const lock = await kv.lock('order/7', { ttlMs: 2_000 });
  try {
    if ((await kv.range({ prefix: 'paid/' })).count > 0) return;
    // With the fence, the store refuses the write of a worker that has lost its lock.
    await kv.transaction({
      compare: isFenced ? [lock.fence] : [],
      success: [{ put: `paid/${worker}`, value: '10' }],
    });
  } finally {
    await lock.release();
  }
}

const paysOnce = (isFenced) =>
  explore(async (world) => {
    await Promise.all(
      ['ann', 'bob'].map((name) => world.spawn(name, (kv) => pay(kv, name, isFenced))),
    );
    await world.heal();
    assert.ok(
      (await world.client().range({ prefix: 'paid/' })).count <= 1,
      'The order was paid twice.',
    );
  });

test('a lock alone is not enough', () => assert.rejects(paysOnce(false), /is paused/));
test('a fenced write is safe', () => paysOnce(true));
