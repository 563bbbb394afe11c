/** Saved memory must have every write that its node has acknowledged. */
import { rmSync } from 'node:fs';
import { expect, it, onTestFinished, vi } from 'vitest';
import { asNodeId } from '../../../../src/base/brand.ts';
import { findCluster } from '../../../../src/hosting/local/processes/find-cluster.ts';
import { createLocalClusterClient } from '../../../../src/hosting/local/processes/local-client.ts';
import { findNodeProcess } from '../../../../src/hosting/local/processes/processes.ts';
import { saveNodeAnywhere } from '../../../../src/hosting/local/saving/node-backup.ts';
import { WriteHold } from '../../../../src/hosting/local/saving/write-hold.ts';
import { embeddedCluster } from '../../../process/embedded-cluster.ts';

const id = asNodeId('n1');

async function openSingleNode() {
  const cluster = await embeddedCluster({ nodes: 1 });
  const { file } = await findCluster({ home: cluster.home });
  const operator = await createLocalClusterClient(cluster.dir, file, 'admin');
  onTestFinished(() => operator.close());
  return { dir: cluster.dir, operator, program: await cluster.client() };
}

it('still holds writes after the hold was renewed', async () => {
  const { dir, operator, program } = await openSingleNode();
  await program.put('early', 'v');
  const { pid } = await findNodeProcess(dir, id);
  const hold = new WriteHold(operator, dir);
  await hold.begin([{ id, pid, status: null, isPaused: false, lacksLog: false }]);

  const renewal = vi.spyOn(operator, 'admin');
  await expect.poll(() => renewal).toHaveResolved();
  const write = program.put('late', 'v', { deadlineMs: 500 });
  const isAcknowledged = await write.then(Boolean, () => false);

  await hold.release();
  expect(isAcknowledged).toBe(false);
});

it('saves a node again if it has applied a write since its backup began', async () => {
  const { dir, operator, program } = await openSingleNode();
  await program.put('early', 'v');

  // The status is read before the backup, and again after it.
  const status = operator.status.bind(operator);
  vi.spyOn(operator, 'status')
    .mockImplementationOnce(status)
    .mockImplementationOnce((...args) => program.put('late', 'v').then(() => status(...args)));

  const { copy } = await saveNodeAnywhere(operator, dir, id, new AbortController().signal);
  onTestFinished(() => rmSync(copy.file, { force: true }));
  expect(copy).toMatchObject({ keys: 2, revision: 2 });
});
