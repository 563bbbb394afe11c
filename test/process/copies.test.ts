/** A copied home never touches its original, and can become a cluster of its own. */
import { execFileSync } from 'node:child_process';
import { rename, rm, symlink, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { describe, expect, it, vi } from 'vitest';
import { asNodeId } from '../../src/base/brand.ts';
import { openLocalCluster } from '../../src/drivers/native/open-driver.ts';
import { clusterFilePaths } from '../../src/hosting/local/folder/directory.ts';
import {
  listClusters,
  removeCluster,
  startCluster,
  stopCluster,
} from '../../src/hosting/local/launch/lifecycle.ts';
import { assignNewClusterIdentity } from '../../src/hosting/local/launch/separate.ts';
import {
  findCluster,
  findMemberProcesses,
} from '../../src/hosting/local/processes/find-cluster.ts';
import { searchCases } from '../support/search-size.ts';
import { clientOf } from './backups.ts';
import { embeddedCluster } from './embedded-cluster.ts';
import { moveToProcess } from './embedded-nodes.ts';
import { freshHome, ids, until } from './in-home.ts';

const home = freshHome();
const copy = freshHome();

/**
 * Copies a home as users do, with its sockets. `cp` fails if a running node replaces a file
 * meanwhile, and then runs again.
 */
async function copyHome(original: string): Promise<void> {
  await vi.waitFor(async () => {
    await rm(join(copy.path, 'default'), { recursive: true, force: true });
    execFileSync('cp', ['-a', `${original}/.`, copy.path]);
  }, 20_000);
}

/** An earlier copy would lack the life of the cluster. */
async function waitForLife(where: string, count: number): Promise<void> {
  const client = await clientOf(where, 'default');
  for (const id of ids(count)) await until(async () => (await client.status(id)).life);
}

async function states(path: string): Promise<readonly string[]> {
  const { dir, file } = await findCluster({ home: path });
  return (await findMemberProcesses(dir, file)).map(({ state }) => state);
}

async function put(where: string, value: string): Promise<void> {
  const driver = await openLocalCluster('default', { home: where, watch: false });
  await driver.kv.put('city', value, { deadlineMs: 2_000 }).finally(() => driver.close());
}

async function city(where: string): Promise<string | undefined> {
  return (await (await clientOf(where, 'default')).get('city')).kv?.value;
}

describe.each(searchCases(['running', 'stopped'], ['running']))(
  'a copy of a %s cluster',
  (state) => {
    it('neither writes to the original nor stops, breaks or joins it', async () => {
      const original = await embeddedCluster();
      // The copy gets the pid file of n1, and must not signal that process.
      await moveToProcess(original, 'n1');
      await (await original.client()).put('city', 'Oslo');
      await waitForLife(original.home, 3);
      if (state === 'stopped') {
        await original.stop().then(() => stopCluster({ home: original.home }));
      }

      await copyHome(original.home);
      if (state === 'stopped') {
        for (const id of original.ids) await original.startNode(id);
        await moveToProcess(original, 'n1');
      }
      await original.settle();
      await expect(put(copy.path, 'Rome')).rejects.toThrow();
      expect(await stopCluster({ home: copy.path })).toEqual([]);
      const driver = await openLocalCluster('default', { home: copy.path, watch: false });
      const isolate = { type: 'isolate', nodes: [asNodeId('n1')], forMs: null } as const;
      expect((await driver.act(isolate)).fault).toBe(1);
      await expect(
        driver.act({ type: 'kill', nodes: [asNodeId('n1')], forMs: null }),
      ).rejects.toThrow(/n1 is down/);

      await original.stopNode('n3');
      await expect(driver.act({ type: 'restart', nodes: [asNodeId('n3')] })).rejects.toThrow(
        /Another copy of 'default' runs/,
      );

      await driver.close();
      await expect(startCluster({ home: copy.path, count: 3 })).rejects.toThrow(
        `raftkv-tui separate --cluster default --home ${copy.path}`,
      );

      expect(await states(original.home)).toEqual(['up', 'up', 'down']);
      expect(await city(original.home)).toBe('Oslo');
      await removeCluster({ home: copy.path });
      expect(await city(original.home)).toBe('Oslo');
    });

    it('becomes a cluster of its own that runs beside the original', async () => {
      await startCluster({ home: home.path, count: 1 });
      await put(home.path, 'Oslo');
      await waitForLife(home.path, 1);
      if (state === 'stopped') await stopCluster({ home: home.path });
      await copyHome(home.path);
      await startCluster({ home: home.path, count: 1 });
      const { file } = await assignNewClusterIdentity({ home: copy.path });
      const original = await findCluster({ home: home.path });
      expect(file.clusterId).not.toBe(original.file.clusterId);
      expect(await startCluster({ home: copy.path, count: 1 })).toMatchObject({
        launched: ['n1'],
        problems: [],
      });

      expect(await city(copy.path)).toBe('Oslo');
      await put(copy.path, 'Rome');
      expect([await city(home.path), await city(copy.path)]).toEqual(['Oslo', 'Rome']);
      await expect(assignNewClusterIdentity({ home: copy.path })).rejects.toThrow(
        /still has running nodes/,
      );

      await stopCluster({ home: home.path });
      expect(await states(copy.path)).toEqual(['up']);
      await stopCluster({ home: copy.path });
      await startCluster({ home: copy.path, count: 1 });
      expect(await city(copy.path)).toBe('Rome');
    });
  },
);

it('a home that was moved, restored or linked starts as before, and is found while it runs', async () => {
  const { file } = await startCluster({ home: home.path, count: 1 });
  await put(home.path, 'Oslo');
  await rename(join(home.path, 'default'), join(copy.path, 'default'));
  expect(await states(copy.path)).toEqual(['up']);
  expect(await stopCluster({ home: copy.path })).toEqual(['n1']);
  execFileSync('cp', ['-a', join(copy.path, 'default'), join(home.path, 'default')]);
  await rm(join(copy.path, 'default'), { recursive: true });
  const link = `${home.path}-link`;
  await symlink(home.path, link);
  home.atEnd(() => rm(link));
  expect((await startCluster({ home: link })).file).toEqual(file);
  expect(await city(home.path)).toBe('Oslo');
  expect(await stopCluster({ home: home.path })).toEqual(['n1']);
});

it('a cluster that was copied under another name, or has lost its files, gets new ones over its data', async () => {
  const cluster = await embeddedCluster({ nodes: 1 });
  const { dir } = cluster;
  await put(cluster.home, 'Oslo');
  await cluster.stop();
  execFileSync('cp', ['-a', dir, join(cluster.home, 'second')]);
  await expect(startCluster({ home: cluster.home, count: 3, name: 'second' })).rejects.toThrow(
    /says 'default', not 'second'.*raftkv-tui separate --cluster second/,
  );

  await assignNewClusterIdentity({ home: cluster.home, name: 'second' });
  for (const path of [
    clusterFilePaths.cluster(dir),
    clusterFilePaths.token(dir, 'client'),
    clusterFilePaths.config(dir, 'n1'),
  ]) {
    await writeFile(path, '');
  }

  expect((await listClusters(cluster.home)).map(({ problem }) => problem)).toEqual([
    expect.stringMatching(/is empty.*separate/),
    null,
  ]);

  await assignNewClusterIdentity({ home: cluster.home });
  await Promise.all([
    startCluster({ home: cluster.home, count: 1 }),
    startCluster({ home: cluster.home, name: 'second', count: 1 }),
  ]);

  for (const name of ['default', 'second']) {
    expect((await (await clientOf(cluster.home, name)).get('city')).kv?.value).toBe('Oslo');
  }
});
