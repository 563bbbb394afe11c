// A write commits, and its reply is lost. One counter then counts twice, and the other once.
// node --test lost-reply.test.mjs
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { startCluster } from 'raftkv-tui/testing';

// Wrong: it takes every error as "nothing happened".
const naive = () => false;
// Right: after an unknown outcome it repeats the same write, which the store applies at most once.
const careful = async (error) => error.outcome === 'unknown' && (await error.retry()).swapped;

async function increment(kv, hasCounted) {
  for (let deadlineMs = 1_000; deadlineMs <= 100_000; deadlineMs *= 10) {
    const old = (await kv.get('visits')).kv?.value ?? null;
    try {
      if ((await kv.cas('visits', old, String(Number(old) + 1), { deadlineMs })).swapped) return;
    } catch (error) {
      if (await hasCounted(error)) return;
    }
  }
  throw new Error('The visit was not counted.');
}

async function countOneVisit(t, hasCounted) {
  const cluster = await startCluster({ nodes: 3 });
  t.after(() => cluster.close());
  const kv = await cluster.client({ clientName: 'web', defaultDeadlineMs: 20_000 });
  await cluster.fault('lose-reply client:web');
  await increment(kv, hasCounted);
  return (await kv.get('visits')).kv.value;
}

test('a naive retry counts one visit twice', async (t) =>
  assert.equal(await countOneVisit(t, naive), '2'));
test('a careful retry counts it once', async (t) =>
  assert.equal(await countOneVisit(t, careful), '1'));
