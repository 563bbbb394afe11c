import { readdir } from 'node:fs/promises';
import { join } from 'node:path';
import { describe, expect, it, onTestFinished } from 'vitest';
import { asNodeId, type NodeId } from '../../src/base/brand.ts';
import { openLocalCluster } from '../../src/drivers/native/open-driver.ts';
import { clusterFilePaths } from '../../src/hosting/local/folder/directory.ts';
import { findCluster } from '../../src/hosting/local/processes/find-cluster.ts';
import { readLastLogFileLines } from '../../src/hosting/local/processes/node-log-file.ts';
import { spawnNodeProcess, stopNode } from '../../src/hosting/local/processes/processes.ts';
import { writeOtherData } from '../support/other-data.ts';
import { RUNS_FULL_SEARCHES } from '../support/search-size.ts';
import { embeddedCluster } from './embedded-cluster.ts';
import { ids, leaderOf, testCluster, until } from './in-home.ts';
import { runCommand } from './run-command.ts';

/** Runs a command on the cluster, and returns its exit code and all its output. */
async function run(
  cluster: { readonly home: string },
  ...words: readonly string[]
): Promise<{ readonly code: number; readonly out: string }> {
  const { exit, out, err } = await runCommand([...words, '--home', cluster.home], {});
  return { code: exit, out: `${out}${err}` };
}

describe('a node that comes back with other data than it had', () => {
  it('is detected and stops serving, and refill repairs it and keeps its old data, unless the others have no quorum', async () => {
    const cluster = await embeddedCluster();
    const { dir, file } = await findCluster({ home: cluster.home });
    const client = await cluster.client();
    for (const key of ['a', 'b', 'c']) await client.put(key, `right ${key}`);
    const leader = await leaderOf(client, ids(3));
    const odd = ids(3).find((id) => id !== leader) ?? asNodeId('');
    // The commit of the last write is in its log once another one follows.
    await client.put('d', 'right d');
    await until(async () =>
      (await client.status(odd)).appliedIndex === (await client.status(leader)).appliedIndex
        ? true
        : null,
    );
    await cluster.stopNode(odd);
    await writeOtherData(dir, file, odd, 'b', 'wrong b');
    await cluster.startNode(odd);

    const found = await until(async () => {
      const divergence = (await client.status(odd).catch(() => null))?.divergence;
      // The node serves until the second peer has disagreed too.
      return divergence?.stopped === true ? divergence : null;
    });
    expect(found).toMatchObject({ stopped: true, from: ids(3).filter((id) => id !== odd) });
    const sentence = `${odd} does not serve: its data after entry ${found.index} differ from those of ${found.from.join(', ')}, a majority.`;
    expect((await readLastLogFileLines(dir, odd, 20)).join('\n')).toContain(sentence);
    expect((await run(cluster, 'status')).out).toContain(
      `${odd} does not serve: its data differ from the majority's.`,
    );
    await expect(client.get('b', { consistency: 'stale', node: odd })).rejects.toMatchObject({
      kind: 'NO_QUORUM',
      outcome: 'definite',
    });
    // Asked for the truth, it asks the leader.
    expect((await client.get('b', { node: odd })).kv?.value).toBe('right b');
    await client.put('e', 'right e');

    await cluster.stopNode(odd);
    // `refill` restarts the node with signals, so it needs a process.
    await spawnNodeProcess(dir, odd);
    const again = await until(() => client.status(odd, { retry: false }).catch(() => null));
    expect(again.divergence?.stopped).toBe(true);

    const looked = await run(cluster, 'refill', odd);
    expect(looked.code).toBe(1);
    expect(looked.out).toContain(`"b" = "wrong b"  revision 2; on ${leader} "right b", revision 2`);
    expect(looked.out).toContain('Nothing was changed.');
    expect((await client.status(odd)).divergence?.stopped).toBe(true);
    const { code, out } = await run(cluster, 'refill', odd, '--yes', '--json');
    expect([code, JSON.parse(out)]).toMatchObject([
      0,
      {
        node: odd,
        refilled: true,
        onlyHere: [
          { key: 'b', value: 'wrong b', revision: 2, leader: { value: 'right b', revision: 2 } },
        ],
      },
    ]);
    expect((await client.get('b', { consistency: 'stale', node: odd })).kv?.value).toBe('right b');
    const kept = (await readdir(clusterFilePaths.node(dir, odd))).filter((name) =>
      name.startsWith('data-'),
    );
    expect(kept).toHaveLength(1);
    expect(out).toContain(join(clusterFilePaths.node(dir, odd), kept[0] ?? ''));
    const own = await client.status(odd);
    const others = await client.status(leader);
    expect([own.divergence, own.checkpoints.at(-1)]).toEqual([
      undefined,
      others.checkpoints.at(-1),
    ]);

    await cluster.stopNode(ids(3).find((id) => id !== leader && id !== odd) ?? '');
    const driver = await openLocalCluster('default', { home: cluster.home, watch: false });
    onTestFinished(() => driver.close());
    const words = `2 voters other than ${odd} must be running and have all committed entries, and only ${leader} has. See status, and start the others or wait until they have caught up.`;
    await expect(driver.act({ type: 'refill', node: odd })).rejects.toThrow(words);
    for (const action of [
      { type: 'refill', node: odd },
      { type: 'remove-member', node: odd, force: false },
      { type: 'transfer', to: odd },
      { type: 'trust', nodes: [odd] },
    ] as const) {
      const stop = new AbortController();
      const acting = driver.act(action, { signal: stop.signal });
      stop.abort();
      await expect(acting).rejects.toThrow('interrupted, so nothing was changed');
    }
    expect(
      (await readdir(clusterFilePaths.node(dir, odd))).filter((name) => name.startsWith('data-')),
    ).toEqual(kept);
    expect((await client.status(odd)).keys).toBe(own.keys);
  });

  // The bug: where the damaged node led, the other one was filled from its log, still differed, and
  // the command waited in vain.
  it.runIf(RUNS_FULL_SEARCHES)(
    'is refilled in a cluster of two, but only after the sound node has become the leader',
    async () => {
      const cluster = await testCluster({ nodes: 2 });
      const { dir, file } = await findCluster({ home: cluster.home });
      const client = await cluster.client();
      for (const key of ['a', 'b']) await client.put(key, `right ${key}`);
      const sound = await leaderOf(client, ids(2));
      const damaged = ids(2).find((id) => id !== sound) ?? asNodeId('');
      await until(async () => ((await client.status(damaged)).keys === 2 ? true : null));
      await stopNode(dir, damaged);
      await writeOtherData(dir, file, damaged, 'a', 'wrong a');
      await spawnNodeProcess(dir, damaged);

      // Two nodes have no majority that could tell which is right: both serve, and both report the
      // difference.
      for (const id of ids(2)) {
        const found = await until(
          async () => (await client.status(id).catch(() => null))?.divergence ?? null,
        );
        expect(found).toMatchObject({ stopped: false, from: ids(2).filter((each) => each !== id) });
      }

      const lead = (id: NodeId) =>
        until(async () => {
          if ((await leaderOf(client, ids(2))) === id) return true;
          await run(cluster, 'transfer', id);
          return null;
        });

      await lead(damaged);
      const refused = await run(cluster, 'refill', sound, '--yes');
      expect(refused.code, refused.out).toBe(1);
      expect(refused.out).toContain(
        `the data of ${damaged} is damaged. Make ${sound} the leader (transfer ${sound}), then refill ${damaged}.`,
      );

      await lead(sound);
      const { code, out } = await run(cluster, 'refill', damaged, '--yes');
      expect(code, out).toBe(0);
      const values = await Promise.all(
        ids(2).map((node) => client.get('a', { consistency: 'stale', node })),
      );

      expect(values.map(({ kv }) => kv?.value)).toEqual(['right a', 'right a']);
    },
  );
});
