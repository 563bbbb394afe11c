// explore finds the change that a cache misses between its list and its watch.
// node --test explore-cache.test.mjs
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { explore } from 'raftkv-tui/testing';

async function follow(kv, cache, continuesList) {
  for (;;) {
    try {
      const { kvs, revision } = await kv.range({ prefix: 'config/' });
      cache.clear();
      for (const { key, value } of kvs) cache.set(key, value);
      // A watch without fromRevision begins after the list ends. client.mirror() handles all this.
      const start = continuesList ? { fromRevision: revision + 1 } : {};
      for await (const event of kv.watch({ prefix: 'config/', ...start })) {
        if (event.type === 'put') cache.set(event.key, event.kv.value);
        else cache.delete(event.key);
      }
    } catch (error) {
      if (error.data?.reason === 'client-closed') return;
      if (error.outcome === undefined) throw error; // After COMPACTED or an outage, it lists again.
    }
  }
}

const seesChange = (continuesList) =>
  explore(async (world) => {
    const cache = new Map();
    await world.client().put('config/mode', 'old');
    world.spawn('cache', (kv) => follow(kv, cache, continuesList));
    await world.sleep(50);
    await world.client().put('config/mode', 'new');
    await world.heal();
    assert.equal(cache.get('config/mode'), 'new');
  });

test('a late watch misses a change', () => assert.rejects(seesChange(false), /is paused/));
test('a watch from the revision of the list misses none', () => seesChange(true));
