// explore finds the lost reply that makes a retry count twice.
// node --test explore-counter.test.mjs
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { explore } from 'raftkv-tui/testing';

async function countSale(kv, order, remembersOrder) {
  for (;;) {
    try {
      const { kv: sold } = await kv.get('sold');
      const compare = [{ key: 'sold', modRevision: sold?.modRevision ?? 0 }];
      const success = [{ put: 'sold', value: String(Number(sold?.value ?? 0) + 1) }];
      if (remembersOrder) {
        // The mark and the count change together, so a repetition sees that its work is done.
        if ((await kv.get(order)).kv !== null) return;
        success.push({ put: order, value: 'counted' });
      }
      if ((await kv.transaction({ compare, success })).succeeded) return;
    } catch (error) {
      if (error.outcome === undefined) throw error;
    }
  }
}

const countsOnce = (remembersOrder) =>
  explore(async (world) => {
    await world.spawn('shop', (kv) => countSale(kv, 'order/7', remembersOrder));
    await world.heal();
    assert.equal((await world.client().get('sold')).kv.value, '1');
  });

test('a naive retry counts twice', () => assert.rejects(countsOnce(false), /the reply is lost/));
test('a retry that remembers its order counts once', () => countsOnce(true));
