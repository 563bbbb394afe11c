/**
 * Writes the initial data of a cluster's nodes: each node gets the same snapshot, and a log that
 * starts after it.
 */

import { asNodeId } from '../../base/brand.ts';
import { acquireDataDirLock } from '../node/data/data-lock.ts';
import { type RestoredClusterInitialData, writeSeed } from '../node/recovery/seed.ts';
import { nodeFsDisk } from '../storage/node-disk.ts';

export interface InitialDataTargetNode {
  readonly id: string;
  readonly dataDir: string;
}

/**
 * Writes the initial data of a new cluster's node and syncs them to disk. `voters` are all members
 * of the cluster.
 */
export async function writeInitialNodeData(
  node: InitialDataTargetNode,
  clusterId: string,
  voters: readonly string[],
  seed: RestoredClusterInitialData,
): Promise<void> {
  const lock = await acquireDataDirLock(node.dataDir);
  try {
    const configuration = { voters: voters.map(asNodeId), outgoing: [], learners: [] };
    await writeSeed(
      { disk: nodeFsDisk, dir: node.dataDir, clusterId, nodeId: asNodeId(node.id) },
      { configuration },
      seed,
    );
  } finally {
    await lock.release();
  }
}
