import { describe, expect, it, onTestFinished } from 'vitest';
import { asNodeId } from '../../src/base/brand.ts';
import type { WatchEvent } from '../../src/client/kv-client.ts';
import { VirtualEnvironment } from '../../src/lab/scenario/virtual-environment.ts';
import { embeddedCluster } from './embedded-cluster.ts';
import { restartAll } from './embedded-nodes.ts';
import { ids, until } from './in-home.ts';

describe('a watch', () => {
  it('delivers every event once while nodes are killed and restarted', async () => {
    const world = await VirtualEnvironment.open({ nodes: 3, snapshotEntries: null });
    onTestFinished(() => world.close());
    const { driver } = world;
    const waitFor = async (isDone: () => boolean) =>
      expect(await world.until(async () => isDone(), 60_000)).toBe(true);
    const controller = new AbortController();
    const events: WatchEvent[] = [];
    const nodes: string[] = [];
    const options = { signal: controller.signal, onStart: (node: string) => void nodes.push(node) };
    const watching = (async () => {
      for await (const event of driver.kv.watch({ prefix: 'w/' }, options)) events.push(event);
    })();
    await waitFor(() => nodes.length > 0);

    const acknowledged = new Map<number, string>();
    let stopped = false;
    const load = (async () => {
      for (let i = 0; !stopped; i += 1) {
        const { revision } = await driver.kv.put(`${i % 3 === 0 ? 'x' : 'w'}/${i % 7}`, String(i), {
          deadlineMs: 20_000,
        });
        acknowledged.set(revision, String(i));
      }
    })();
    // The watch must move at least once, so its own node is the first to be killed.
    const victims = new Set([...nodes, ...ids(3)]);
    for (const node of victims) {
      const seen = events.length;
      await world.run(driver.act({ type: 'kill', nodes: [asNodeId(node)], forMs: null }));
      await waitFor(() => events.length > seen + 100);
      await world.run(driver.act({ type: 'heal', fault: null }));
      const { revision } = events.at(-1) ?? expect.fail('no event');
      await waitFor(() =>
        driver.status().nodes.every(({ status }) => (status?.revision ?? 0) >= revision),
      );
    }
    stopped = true;
    await world.run(load);
    const last = Math.max(...acknowledged.keys());
    const { revision } = await world.run(driver.kv.put('w/last', 'last'));
    await waitFor(() => events.at(-1)?.revision === revision);
    controller.abort();
    await world.run(watching);

    const expected = [...acknowledged].filter(([, value]) => Number(value) % 3 !== 0);
    expect(events.slice(0, -1).map((event) => [event.revision, event.kv?.value])).toEqual(
      expected.toSorted(([a], [b]) => a - b),
    );
    expect(last).toBe(revision - 1);
    expect(new Set(nodes).size).toBeGreaterThan(1);
  });

  it('replays and reads the history after a restart of all nodes', async () => {
    const cluster = await embeddedCluster({ nodes: 3 });
    const first = await cluster.client();
    for (let i = 0; i < 20; i += 1) await first.put('k', String(i));
    await first.delete('k');
    await restartAll(cluster);
    const client = await cluster.client();
    const heard: string[] = [];
    for await (const { kv } of client.watch({ key: 'k', fromRevision: 11 })) {
      heard.push(kv?.value ?? '(gone)');
      if (kv === null) break;
    }

    expect(heard).toEqual(['10', '11', '12', '13', '14', '15', '16', '17', '18', '19', '(gone)']);
    expect((await client.get('k', { revision: 5 })).kv?.value).toBe('4');
    expect(
      (await client.range({ prefix: 'k' }, { revision: 20 })).kvs.map(({ value }) => value),
    ).toEqual(['19']);

    expect((await client.get('k')).kv).toBeNull();
    const { versions, more, compactedBelow } = await client.history('k', { limit: 2 });
    expect(versions).toMatchObject([
      { type: 'delete', revision: 21 },
      { type: 'put', revision: 20, kv: { value: '19' } },
    ]);

    expect([more, compactedBelow]).toEqual([true, 0]);
  });

  it('gets the retained history after a restart, and COMPACTED with the oldest revision beyond it', async () => {
    const cluster = await embeddedCluster({ nodes: 1, snapshotEntries: 50, historyChanges: 100 });
    const first = await cluster.client();
    for (let i = 0; i < 120; i += 1) await first.put('k', String(i));
    await until(async () =>
      (await first.status(ids(1)[0] ?? expect.fail('no node'))).snapshotIndex > 60 ? true : null,
    );

    await restartAll(cluster);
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

    expect((await client.get('k', { revision: compactedBelow })).kv?.value).toBe(
      String(compactedBelow - 1),
    );
  });
});
