/** What becomes of the nodes of `start` when their folders are deleted. */
import { rename, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { clusterFilePaths } from '../../src/hosting/local/folder/directory.ts';
import { createClusterFolder, startCluster } from '../../src/hosting/local/launch/lifecycle.ts';
import { findNodeProcess } from '../../src/hosting/local/processes/processes.ts';
import { inspectOsProcess, trySignal } from '../../src/hosting/system/process-table.ts';
import { freshHome, until } from './in-home.ts';

const home = freshHome();
const remove = (path: string): Promise<void> => rm(path, { recursive: true, maxRetries: 5 });
const isRunning = async (pid: number): Promise<boolean> =>
  ((await inspectOsProcess(pid))?.state ?? 'ended') !== 'ended';

async function startAndThen(
  name: string,
  change: (dir: string) => Promise<unknown>,
): Promise<number> {
  const { dir } = await startCluster({ home: home.path, name, count: 1 });
  const pid = (await findNodeProcess(dir, 'n1')).pid ?? expect.fail('The node has no process.');
  home.atEnd(async () => void ((await isRunning(pid)) && trySignal(pid, 'SIGKILL')));
  await change(dir);
  return pid;
}

it('a node exits when the folder of its cluster is deleted, but not when it is moved or only loses its own files', async () => {
  const survivors = await Promise.all([
    startAndThen('no-data', (dir) => remove(clusterFilePaths.data(dir, 'n1'))),
    startAndThen('no-node', (dir) => remove(clusterFilePaths.node(dir, 'n1'))),
    startAndThen('moved', (dir) => rename(dir, join(home.path, 'elsewhere'))),
  ]);

  // These start later, so the survivors have looked at their folders by the time these have.
  const orphans = await Promise.all([
    startAndThen('deleted', remove),
    startAndThen('replaced', (dir) =>
      remove(dir).then(() => createClusterFolder({ home: home.path, name: 'replaced', count: 1 })),
    ),
  ]);

  for (const pid of orphans) await until(async () => !(await isRunning(pid)));
  expect(await Promise.all(survivors.map(isRunning))).toEqual([true, true, true]);
});
