/** What `raftkv-tui/client` adds to the client of the console, on real nodes. */

import { rm } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { LIMITS } from '../../src/base/limits.ts';
import { RaftKvClient } from '../../src/cli/client-library.ts';
import { searchSize } from '../support/search-size.ts';
import { embeddedCluster } from './embedded-cluster.ts';
import { runCommand } from './run-command.ts';

async function localClient(home: string): Promise<RaftKvClient> {
  const client = await RaftKvClient.local({ home, cluster: 'default', defaultDeadlineMs: 20_000 });
  onTestFinished(() => client.close());
  return client;
}

it('finds the cluster on this machine with its urls and its token, and iterates over a prefix at one revision', async () => {
  const cluster = await embeddedCluster({ nodes: 1 });
  const { dir } = cluster;
  const client = await localClient(cluster.home);
  const count = LIMITS.rangeRows + 10;
  const keys = Array.from(
    { length: count },
    (_, number) => `item:${String(number).padStart(5, '0')}`,
  );
  await Promise.all(['item', 'iten', ...keys].map((key) => client.put(key, 'old')));
  const seen: string[] = [];
  for await (const { key, value } of client.entries('item:')) {
    // The second page is read after these writes, and knows nothing of them.
    if (seen.length === 0) {
      await Promise.all([
        client.put(keys.at(-1) ?? '', 'new'),
        client.delete(keys.at(-2) ?? ''),
        client.put('item:99999', 'new'),
      ]);
    }
    seen.push(`${key} ${value}`);
  }
  expect(seen).toEqual(keys.map((key) => `${key} old`));
  const all: string[] = [];
  for await (const { key } of client.entries()) all.push(key);
  expect(all).toHaveLength(count + 2);
  expect(all).toContain('iten');

  const { revision } = await client.range({ prefix: 'ite', countOnly: true });
  await client.delete('iten');
  const then: string[] = [];
  for await (const { key } of client.entries('ite', { revision })) then.push(key);
  expect(then.sort()).toEqual(all.sort());

  await rm(join(dir, 'client.token'));
  await expect(localClient(cluster.home)).rejects.toThrow(/client\.token is missing/);
});

it('applies unawaited puts to one key in their order, also across a failover', async () => {
  const cluster = await embeddedCluster();
  const kv = await cluster.client({ defaultDeadlineMs: 20_000 });
  const leader = await cluster.leader();
  const count = searchSize(1_000, 300);
  const puts = Array.from({ length: count }, (_, i) => kv.put('progress', String(i + 1)));
  await puts[100];
  await cluster.stopNode(leader);
  expect((await Promise.all(puts)).map(({ revision }) => revision)).toEqual(
    puts.map((_, i) => i + 1),
  );
  expect((await kv.get('progress')).kv?.value).toBe(String(count));
});

it('ends a watch whose cluster is replaced by restore', async () => {
  const cluster = await embeddedCluster({ nodes: 1 });
  const env = { RAFTKV_HOME: cluster.home };
  const backup = join(cluster.home, 'keys.backup');
  const kv = await localClient(cluster.home);
  const watch = kv.watch({ key: 'k' })[Symbol.asyncIterator]();
  await kv.put('k', 'v');
  await watch.next();
  const ended = watch.next().catch((error: unknown) => error);
  await runCommand(['backup', backup], env);
  await cluster.stop();
  await runCommand(['restore', backup, '1', '--yes'], env);
  expect(await ended).toMatchObject({ kind: 'FORBIDDEN', data: { reason: 'other-cluster' } });
  await expect(kv.put('k', 'new')).rejects.toMatchObject({
    kind: 'FORBIDDEN',
    message: expect.stringContaining('open a new client'),
  });
});
