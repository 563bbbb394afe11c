/**
 * Simulates a power loss on a killed node: replaces its data folder with what the disk may have
 * kept.
 */
import { mkdir, readFile, rm, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { ClusterError, systemErrorCodeOf } from '../../../base/cluster-error.ts';
import { removeFolder, rename } from '../../../base/file-system.ts';
import type { RandomSource } from '../../../base/random.ts';
import {
  decodeInTurns,
  replayDiskOperations,
} from '../../../store/offline/faults/operation-replay.ts';
import { clusterFilePaths } from '../folder/directory.ts';
import { cliCommandForCluster, findUnusedClusterDir } from '../folder/home.ts';

/**
 * Simulates a power loss on the disk of a stopped node. Synced data are kept; `random` decides
 * which other changes survive, torn at sector boundaries. Rejects with a ClusterError if the node
 * has no log of disk operations.
 */
export async function simulatePowerLoss(
  dir: string,
  id: string,
  random: RandomSource,
): Promise<void> {
  const disk = await replayDiskOperations(await decodeInTurns(await readDiskOperationLog(dir, id)));
  const left = disk.afterPowerLoss(random);
  const data = clusterFilePaths.data(dir, id);
  const draft = `${data}.kept`;
  await removeFolder(draft);
  await mkdir(draft, { recursive: true, mode: 0o700 });
  for (const path of left.paths()) {
    await mkdir(dirname(join(draft, path)), { recursive: true, mode: 0o700 });
    await writeFile(join(draft, path), left.peek(path), { mode: 0o600 });
  }

  // The log of disk operations is deleted after the simulated power loss. The node's next one
  // begins with a copy of the remaining files, which then count as durable.
  await rm(clusterFilePaths.operations(dir, id));
  const old = `${data}.lost`;
  await rename(data, old);
  await rename(draft, data);
  await removeFolder(old);
}

export async function readDiskOperationLog(dir: string, id: string): Promise<Buffer> {
  try {
    return await readFile(clusterFilePaths.operations(dir, id));
  } catch (error) {
    if (systemErrorCodeOf(error) !== 'ENOENT') throw error;
    const start = cliCommandForCluster(findUnusedClusterDir(dir), 'start --operation-log');
    throw new ClusterError(
      `${id} does not log its disk operations, so a power loss cannot be simulated. If its log grew too long, restart ${id}. Otherwise, start a new cluster that logs them: ${start}`,
    );
  }
}
