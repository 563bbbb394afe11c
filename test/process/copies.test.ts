/** A copied home never touches its original, and can become a cluster of its own. */
import { execFileSync } from 'node:child_process';
import { rename, rm, symlink, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { asNodeId } from '../../src/base/brand.ts';
import { clusterFilePaths } from '../../src/ops/cluster/files/directory.ts';
import { findCluster, findMemberProcesses } from '../../src/ops/cluster/files/find-cluster.ts';
import { listClusters, removeCluster, startCluster, stopCluster } from '../../src/ops/cluster/launch/lifecycle.ts';
import { assignNewClusterIdentity } from '../../src/ops/cluster/launch/separate.ts';
import { openLocalCluster } from '../../src/ops/cluster/open-driver.ts';
import { killNode } from '../../src/ops/cluster/processes/processes.ts';
import { searchCases } from '../support/search-size.ts';
import { freshHome, type Home } from './in-home.ts';

const home = freshHome();
const copy = freshHome();

/** What `cp -a` makes of the home, beside it. */
function copyHome(): void {
  execFileSync('cp', ['-a', `${home.path}/.`, copy.path]);
}

async function states(path: string): Promise<readonly string[]> {
  const { dir, file } = await findCluster({ home: path });
  return (await findMemberProcesses(dir, file)).map(({ state }) => state);
}

async function put(where: Home, value: string): Promise<void> {
  const driver = await openLocalCluster('default', { home: where.path, watch: false });
  await driver.kv.put('city', value, { deadlineMs: 2_000 }).finally(() => driver.close());
}

async function city(where: Home): Promise<string | undefined> {
  return (await (await where.client()).get('city')).kv?.value;
}

describe.each(searchCases(['running', 'stopped'], ['running']))('a copy of a %s cluster', (state) => {
  async function copyCluster(count: number): Promise<void> {
    await startCluster({ home: home.path, count });
    await put(home, 'Oslo');
    if (state === 'stopped') await stopCluster({ home: home.path });
    copyHome();
    await startCluster({ home: home.path, count });
  }

  it('neither writes to the original nor stops, breaks or joins it', async () => {
    await copyCluster(3);
    await expect(put(copy, 'Rome')).rejects.toThrow();
    expect(await stopCluster({ home: copy.path })).toEqual([]);
    const driver = await openLocalCluster('default', { home: copy.path, watch: false });
    const isolate = { type: 'isolate', nodes: [asNodeId('n1')], forMs: null } as const;
    expect((await driver.act(isolate)).fault).toBe(1);
    await expect(driver.act({ type: 'kill', nodes: [asNodeId('n1')], forMs: null })).rejects.toThrow(/n1 is down/);
    await killNode(join(home.path, 'default'), 'n3');
    await expect(driver.act({ type: 'restart', nodes: [asNodeId('n3')] })).rejects.toThrow(/Another copy of 'default' runs/);
    await driver.close();
    await expect(startCluster({ home: copy.path, count: 3 })).rejects.toThrow(
      `raftkv-tui separate --cluster default --home '${copy.path}'`,
    );
    expect(await states(home.path)).toEqual(['up', 'up', 'down']);
    expect(await city(home)).toBe('Oslo');
    await removeCluster({ home: copy.path });
    expect(await city(home)).toBe('Oslo');
  });

  it('becomes a cluster of its own that runs beside the original', async () => {
    await copyCluster(1);
    const { file } = await assignNewClusterIdentity({ home: copy.path });
    const original = await findCluster({ home: home.path });
    expect(file.clusterId).not.toBe(original.file.clusterId);
    expect(await startCluster({ home: copy.path, count: 1 })).toMatchObject({ launched: ['n1'], problems: [] });
    expect(await city(copy)).toBe('Oslo');
    await put(copy, 'Rome');
    expect([await city(home), await city(copy)]).toEqual(['Oslo', 'Rome']);
    await expect(assignNewClusterIdentity({ home: copy.path })).rejects.toThrow(/still has running nodes/);
    await stopCluster({ home: home.path });
    expect(await states(copy.path)).toEqual(['up']);
    await stopCluster({ home: copy.path });
    await startCluster({ home: copy.path, count: 1 });
    expect(await city(copy)).toBe('Rome');
  });
});

it('a home that was moved, restored or linked starts as before, and is found while it runs', async () => {
  const { file } = await startCluster({ home: home.path, count: 1 });
  await put(home, 'Oslo');
  await rename(join(home.path, 'default'), join(copy.path, 'default'));
  expect(await states(copy.path)).toEqual(['up']);
  expect(await stopCluster({ home: copy.path })).toEqual(['n1']);
  execFileSync('cp', ['-a', join(copy.path, 'default'), join(home.path, 'default')]);
  await rm(join(copy.path, 'default'), { recursive: true });
  const link = `${home.path}-link`;
  await symlink(home.path, link);
  home.atEnd(() => rm(link));
  expect((await startCluster({ home: link })).file).toEqual(file);
  expect(await city(home)).toBe('Oslo');
  expect(await stopCluster({ home: home.path })).toEqual(['n1']);
});

it('a cluster that was copied under another name, or has lost its files, gets new ones over its data', async () => {
  const { dir } = await startCluster({ home: home.path, count: 1 });
  await put(home, 'Oslo');
  await stopCluster({ home: home.path });
  execFileSync('cp', ['-a', dir, join(home.path, 'second')]);
  await expect(startCluster({ home: home.path, count: 3, name: 'second' })).rejects.toThrow(
    /says 'default', not 'second'.*raftkv-tui separate --cluster second/,
  );
  await assignNewClusterIdentity({ home: home.path, name: 'second' });
  for (const path of [clusterFilePaths.cluster(dir), clusterFilePaths.token(dir, 'client'), clusterFilePaths.config(dir, 'n1')])
    await writeFile(path, '');
  expect((await listClusters(home.path)).map(({ problem }) => problem)).toEqual([
    expect.stringMatching(/is empty.*separate/),
    null,
  ]);
  await assignNewClusterIdentity({ home: home.path });
  await Promise.all([startCluster({ home: home.path, count: 1 }), startCluster({ home: home.path, name: 'second', count: 1 })]);
  for (const name of ['default', 'second']) expect((await (await home.client(name)).get('city')).kv?.value).toBe('Oslo');
});
