import { describe, expect, it } from 'vitest';
import type { WatchEvent } from '../../src/client/kv-client.ts';
import { searchSize } from '../support/search-size.ts';
import { ids, testCluster, until } from './in-home.ts';

describe('a watch on three real nodes', () => {
  it('delivers every event once while nodes are killed and restarted', async () => {
    const cluster = await testCluster();
    const [writer, watcher] = [await cluster.client(), await cluster.client()];
    const controller = new AbortController();
    const events: WatchEvent[] = [];
    const nodes: string[] = [];
    const options = { signal: controller.signal, onStart: (node: string) => void nodes.push(node) };
    const watching = (async () => {
      for await (const event of watcher.watch({ prefix: 'w/' }, options)) events.push(event);
    })();
    await until(() => (nodes.length > 0 ? true : null));

    const acknowledged = new Map<number, string>();
    let stopped = false;
    const load = (async () => {
      for (let i = 0; !stopped; i += 1) {
        const { revision } = await writer.put(`${i % 3 === 0 ? 'x' : 'w'}/${i % 7}`, String(i), { deadlineMs: 20_000 });
        acknowledged.set(revision, String(i));
      }
    })();
    // The watch must move at least once, so its own node is the first to be killed.
    const victims = new Set([...nodes, ...ids(3)]);
    for (const node of [...victims].slice(0, searchSize(3, 1))) {
      const seen = events.length;
      await cluster.fault(`kill ${node}`);
      await until(() => (events.length > seen + 100 ? true : null));
      await cluster.heal();
    }
    stopped = true;
    await load;
    const last = Math.max(...acknowledged.keys());
    const { revision } = await writer.put('w/last', 'last');
    await until(() => (events.at(-1)?.revision === revision ? true : null));
    controller.abort();
    await watching;

    const expected = [...acknowledged].filter(([, value]) => Number(value) % 3 !== 0);
    expect(events.slice(0, -1).map((event) => [event.revision, event.kv?.value])).toEqual(expected.toSorted(([a], [b]) => a - b));
    expect(last).toBe(revision - 1);
    expect(new Set(nodes).size).toBeGreaterThan(1);
  });

  it('replays and reads the history after a restart of all nodes', async () => {
    const cluster = await testCluster({ nodes: searchSize(3, 1) });
    const first = await cluster.client();
    for (let i = 0; i < 20; i += 1) await first.put('k', String(i));
    await first.delete('k');
    await cluster.stop();
    await cluster.start();
    const client = await cluster.client();
    const heard: string[] = [];
    for await (const { kv } of client.watch({ key: 'k', fromRevision: 11 })) {
      heard.push(kv?.value ?? '(gone)');
      if (kv === null) break;
    }
    expect(heard).toEqual(['10', '11', '12', '13', '14', '15', '16', '17', '18', '19', '(gone)']);
    expect((await client.get('k', { revision: 5 })).kv?.value).toBe('4');
    expect((await client.range({ prefix: 'k' }, { revision: 20 })).kvs.map(({ value }) => value)).toEqual(['19']);
    expect((await client.get('k')).kv).toBeNull();
    const { versions, more, compactedBelow } = await client.history('k', { limit: 2 });
    expect(versions).toMatchObject([
      { type: 'delete', revision: 21 },
      { type: 'put', revision: 20, kv: { value: '19' } },
    ]);
    expect([more, compactedBelow]).toEqual([true, 0]);
  });

  it('after a restart gets the retained history, and is refused beyond it with the oldest revision that is known', async () => {
    const cluster = await testCluster({ nodes: 1, snapshotEntries: 50, historyChanges: 100 });
    const first = await cluster.client();
    for (let i = 0; i < 120; i += 1) await first.put('k', String(i));
    await until(async () => ((await first.status(ids(1)[0] ?? expect.fail('no node'))).snapshotIndex > 60 ? true : null));
    await cluster.stop();
    await cluster.start();
    const client = await cluster.client();
    // The read waits until the node has applied its log.
    await client.get('k');
    const oldest = client.watch({ key: 'k', fromRevision: 21 })[Symbol.asyncIterator]().next();
    expect(await oldest).toMatchObject({ value: { revision: 21, kv: { value: '20' } } });
    const begin = client.watch({ key: 'k', fromRevision: 20 })[Symbol.asyncIterator]().next();
    await expect(begin).rejects.toMatchObject({ kind: 'COMPACTED' });
    const { compactedBelow, versions } = await client.history('k', { limit: 1 });
    expect(compactedBelow).toBe(20);
    expect(versions[0]).toMatchObject({ type: 'put', kv: { value: '119' } });
    await expect(client.get('k', { revision: compactedBelow - 1 })).rejects.toMatchObject({
      kind: 'COMPACTED',
      data: { compactedBelow },
    });
    expect((await client.get('k', { revision: compactedBelow })).kv?.value).toBe(String(compactedBelow - 1));
  });
});
