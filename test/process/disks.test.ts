/** Deleted, outdated and too new data folders, as an operator meets them. */

import { readdirSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { asNodeId } from '../../src/base/brand.ts';
import { RaftKvClient } from '../../src/cli/client-library.ts';
import { clusterFilePaths } from '../../src/hosting/local/folder/directory.ts';
import { copyLiveFolder, removeLiveFolder } from '../support/live-folder.ts';
import { RUNS_FULL_SEARCHES } from '../support/search-size.ts';
import { embeddedCluster } from './embedded-cluster.ts';
import { runEmbeddedNodes } from './embedded-nodes.ts';
import { ids, leaderOf, testCluster, until } from './in-home.ts';
import { runCommand } from './run-command.ts';

const cli = ({ home }: { readonly home: string }, ...args: string[]) =>
  runCommand(args, { RAFTKV_HOME: home, XDG_CONFIG_HOME: home, XDG_STATE_HOME: home });

/** The disks of a new cluster are complete once each node has written the life to its disk.json. */
const untilLifeIsStored = (client: RaftKvClient) =>
  Promise.all(ids(3).map((id) => until(async () => (await client.status(id)).life)));

it('saves every acknowledged write, with its lease, after all data folders were deleted', async () => {
  // Without the lock in its data folder, `backup --from` finds a node only by its process.
  const cluster = await testCluster();
  const client = await cluster.client();
  const { lease } = JSON.parse((await cli(cluster, 'lease', 'grant', '10m', '--json')).out);
  await client.put('leased', 'v', { lease });
  await untilLifeIsStored(client);
  for (const id of ids(3)) removeLiveFolder(clusterFilePaths.data(cluster.dir, id));
  let acknowledged = 0;
  while (await client.put(`k${acknowledged}`, 'v', { deadlineMs: 1_000 }).catch(() => null)) {
    acknowledged += 1;
  }
  // The nodes halt one after the other, and the last two may elect another leader meanwhile.
  const halted = await until(async () => {
    const statuses = await Promise.all(ids(3).map((id) => client.status(id)));
    return statuses.every((status) => status.halted?.cause === 'files-removed') ? statuses : null;
  });
  const [newest] = halted.toSorted((a, b) => b.revision - a.revision);

  const file = join(cluster.home, 'rescue.backup');
  expect(await cli(cluster, 'backup', file, '--from', 'n9')).toMatchObject({
    exit: 2,
    err: expect.stringContaining('n1, n2, n3'),
  });
  for (const args of [
    ['backup', file, '--from', newest?.id ?? ''],
    ['backup', '--verify', file],
    ['restore', file, '1', '--cluster', 'rescued'],
  ]) {
    expect(await cli(cluster, ...args)).toMatchObject({
      exit: 0,
      out: expect.stringContaining('POSSIBLY STALE'),
    });
  }
  await runEmbeddedNodes(cluster.home, 'rescued');
  const rescued = await RaftKvClient.local({ home: cluster.home, cluster: 'rescued' });
  onTestFinished(() => rescued.close());
  expect((await rescued.range({ prefix: 'k', countOnly: true })).count).toBeGreaterThanOrEqual(
    acknowledged,
  );
  expect((await rescued.listLeases()).leases).toMatchObject([{ ttlMs: 600_000 }]);
});

it.runIf(RUNS_FULL_SEARCHES)(
  'survives a simulated power loss after it has refilled an outdated disk',
  async () => {
    const cluster = await testCluster({ nodes: 3, operationLog: true });
    const client = await cluster.client();
    const data = clusterFilePaths.data(cluster.dir, 'n3');
    const saved = join(cluster.home, 'saved');
    const isFilled = async () =>
      (await client.status(asNodeId('n3')).catch(() => null))?.keys === 1 ? true : null;
    await untilLifeIsStored(client);
    copyLiveFolder(data, saved);
    await cli(cluster, 'transfer', 'n1');
    await client.put('k', 'v');
    await until(async () => {
      const { lastIndex, peers } = await client.status(await leaderOf(client, ids(3)));
      return peers.every(({ matchIndex }) => matchIndex === lastIndex) ? true : null;
    });

    await cli(cluster, 'fault', 'kill', 'n3', '--yes');
    for (const path of [data, clusterFilePaths.operations(cluster.dir, 'n3')]) {
      rmSync(path, { recursive: true });
    }

    renameSync(saved, data);
    await cluster.heal();
    await until(isFilled);
    const { outdatedDisk } = await client.status(asNodeId('n3'));
    expect(await cli(cluster, 'fault', 'power-loss', 'n3', '--yes')).toMatchObject({ exit: 0 });
    expect(JSON.parse((await cli(cluster, 'inspect', data, '--json')).out)).toMatchObject({
      damage: [],
    });

    expect(readdirSync(outdatedDisk?.keptIn ?? '')).toContain('wal');
  },
);

it('leaves the data of a newer release alone', async () => {
  const cluster = await embeddedCluster({ nodes: 1 });
  await cluster.stop();
  const data = clusterFilePaths.data(cluster.dir, 'n1');
  const mark = (text: string): void => writeFileSync(join(data, 'format.json'), text);
  mark('{"format":8,"release":"0.17.0"}');
  const listFiles = () =>
    readdirSync(data, { recursive: true }).filter((name) => !name.includes('.node.lock'));
  const files = listFiles();
  for (const args of [
    ['start', '--detach'],
    ['inspect', data],
    ['recover', '--yes'],
  ]) {
    const { exit, out, err } = await cli(cluster, ...args);
    expect([exit > 0, out + err]).toEqual([
      true,
      expect.stringContaining('release 0.17.0 has stored data of format 8'),
    ]);
  }

  expect(listFiles()).toEqual(files);
  mark('{"format":');
  expect((await cli(cluster, 'inspect', data)).err).toContain('cannot read the mark');
  mark('{"format":5}');
  expect(await cli(cluster, 'start', '--detach')).toMatchObject({ exit: 0 });
});
