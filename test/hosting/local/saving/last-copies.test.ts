/**
 * Saving nodes that run in this process. test/process/last-copies.test.ts has the commands that
 * stop real ones.
 */
import { rmSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { expect, it, onTestFinished, vi } from 'vitest';
import { asNodeId } from '../../../../src/base/brand.ts';
import { RpcError } from '../../../../src/base/errors.ts';
import { LIMITS } from '../../../../src/base/limits.ts';
import {
  clusterFilePaths,
  writeClusterConfig,
} from '../../../../src/hosting/local/folder/directory.ts';
import { readSavedMemory } from '../../../../src/hosting/local/folder/saved-memory.ts';
import { findCluster } from '../../../../src/hosting/local/processes/find-cluster.ts';
import { createLocalClusterClient } from '../../../../src/hosting/local/processes/local-client.ts';
import { findNodeProcess } from '../../../../src/hosting/local/processes/processes.ts';
import { saveLastCopies } from '../../../../src/hosting/local/saving/last-copies.ts';
import { findNextStep, prepareNextSteps } from '../../../../src/hosting/local/saving/next-steps.ts';
import { saveNodeAnywhere } from '../../../../src/hosting/local/saving/node-backup.ts';
import { WriteHold } from '../../../../src/hosting/local/saving/write-hold.ts';
import { findFreePorts } from '../../../../src/hosting/system/ports.ts';
import { embeddedCluster } from '../../../process/embedded-cluster.ts';
import { until } from '../../../process/in-home.ts';

async function openSingleNode() {
  const cluster = await embeddedCluster({ nodes: 1 });
  const { file } = await findCluster({ home: cluster.home });
  const operator = await createLocalClusterClient(cluster.dir, file, 'admin');
  onTestFinished(() => operator.close());
  return { cluster, file, operator };
}

it('holds the writes of programs and of commands until it is released, and keeps the active faults', async () => {
  const { cluster, operator } = await openSingleNode();
  await cluster.run('fault lose-reply client:deaf --share 1');
  const program = await cluster.client();
  const deaf = await cluster.client({ clientName: 'deaf' });
  const isAcknowledged = (client: typeof operator) =>
    client.put('key', 'v', { deadlineMs: 200 }).then(Boolean, () => false);

  const hold = new WriteHold(operator, cluster.dir);
  const id = asNodeId('n1');
  // Without /proc, a node inside the test's process has no known pid.
  const { pid } = await findNodeProcess(cluster.dir, id);
  expect(await hold.begin([{ id, pid, status: null, isPaused: false, lacksLog: false }])).toEqual(
    [],
  );
  expect(await Promise.all([program, operator].map(isAcknowledged))).toEqual([false, false]);

  await hold.release();
  await Promise.all([program.put('a', '1'), operator.put('b', '1')]);
  expect(await isAcknowledged(deaf)).toBe(false);
});

it('lists the saved memory for recover, however many writes wait behind it', async () => {
  const { cluster, file, operator } = await openSingleNode();
  const id = asNodeId('n1');
  const program = await cluster.client();
  const { index } = await program.put('acknowledged', 'v');
  const { term } = await operator.status(id);

  await cluster.run('fault disk n1 --hang');
  for (let waiting = 1; waiting <= LIMITS.logTailEntries; waiting += 1) {
    void program.put(`waiting-${waiting}`, 'v').catch(() => {});
    await until(async () => (await operator.status(id)).lastIndex >= index + waiting, 1);
  }
  rmSync(join(clusterFilePaths.data(cluster.dir, id), 'wal', '00000001.log'));

  await (await saveLastCopies(cluster.dir, { nodes: null })).finish();
  expect(await readSavedMemory(cluster.dir, file)).toMatchObject([
    { keys: 1, applied: { index, term } },
  ]);
});

it('saves nothing once it is interrupted', async () => {
  const { cluster } = await openSingleNode();
  rmSync(join(clusterFilePaths.data(cluster.dir, 'n1'), 'wal', '00000001.log'));
  const { finish, ...copies } = await saveLastCopies(cluster.dir, {
    nodes: null,
    signal: AbortSignal.abort(),
  });
  expect([copies, await finish()]).toEqual([{ saved: [], notes: [], failures: [] }, []]);
});

it('says that it keeps trying to save a silent node that has lost its log', async () => {
  const { cluster, file } = await openSingleNode();
  rmSync(join(clusterFilePaths.data(cluster.dir, 'n1'), 'wal', '00000001.log'));
  const [unusedPort] = await findFreePorts(1);
  const nodes = file.nodes.map((node) => ({ ...node, url: `ws://127.0.0.1:${unusedPort}` }));
  await writeClusterConfig(cluster.dir, { ...file, nodes });

  const interrupt = new AbortController();
  const onProgress = vi.fn(() => interrupt.abort());
  const request = { nodes: null, awaitsSilent: false, signal: interrupt.signal, onProgress };
  await (await saveLastCopies(cluster.dir, request)).finish();
  expect(onProgress.mock.calls).toEqual([
    [expect.stringMatching(/^n1 has lost data on its disk, but does not answer.* 60 s/)],
  ]);
});

it('keeps the backup of a node that answers late in .saved', async () => {
  const { cluster, operator } = await openSingleNode();
  vi.spyOn(operator, 'status').mockRejectedValueOnce(new RpcError('NO_QUORUM'));
  const { signal } = new AbortController();
  const { copy } = await saveNodeAnywhere(operator, cluster.dir, asNodeId('n1'), signal);
  onTestFinished(() => rmSync(copy.file, { force: true }));
  expect(dirname(copy.file)).toBe(join(cluster.home, '.saved'));
});

it('names the newest backup while a node runs, and only for a second cluster', async () => {
  const { cluster, file } = await openSingleNode();
  const saved = [5, 9, 7].map((revision) => ({
    node: asNodeId('n1'),
    file: `at-${revision}.backup`,
    keys: 1,
    revision,
  }));
  const nodes = { saved, memory: [], lastRuns: [], isHarmless: false };
  const advice = await prepareNextSteps(cluster.dir, file, nodes);
  expect(advice.join('\n')).toMatch(/restore at-9\.backup 1 --cluster default-2(?!.*--replace)/);
});

it('advises no start if the logs are gone but the terms are not, since it would fail', async () => {
  const { cluster } = await openSingleNode();
  const data = clusterFilePaths.data(cluster.dir, 'n1');
  await cluster.stopNode('n1');

  rmSync(join(data, 'wal', '00000001.log'));
  expect(await findNextStep(cluster.dir)).toBe('restore');

  rmSync(data, { recursive: true });
  expect(await findNextStep(cluster.dir)).toBe('start');
});

it('reads no further log once it is interrupted', async () => {
  const cluster = await embeddedCluster();
  for (const id of ['n1', 'n2', 'n3']) await cluster.stopNode(id);
  const interrupt = new AbortController();
  const onRead = vi.fn(() => interrupt.abort());
  await expect(findNextStep(cluster.dir, { onRead, signal: interrupt.signal })).rejects.toThrow(
    'aborted',
  );
  expect(onRead.mock.calls).toEqual([['n1']]);
});

it('advises doctor if the check after a stop is interrupted', async () => {
  const { cluster, file } = await openSingleNode();
  await cluster.stopNode('n1');
  const nodes = { saved: [], memory: [], lastRuns: [], isHarmless: true };
  expect(await prepareNextSteps(cluster.dir, file, nodes, AbortSignal.abort())).toEqual([
    expect.stringMatching(/was interrupted.*run: raftkv-tui doctor/),
  ]);
});
