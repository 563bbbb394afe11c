/**
 * An embedded cluster of which some nodes run as processes: those that a test signals, or that a command launches. A signal to any
 * other node would hit the test itself.
 */
import { onTestFinished } from 'vitest';
import { listClusters, stopAllNodes } from '../../src/ops/cluster/launch/lifecycle.ts';
import { spawnNodeProcess } from '../../src/ops/cluster/processes/processes.ts';
import { EmbeddedCluster, type EmbeddedClusterOptions } from './embedded-cluster.ts';

/** All nodes are embedded at first. The end of the test also stops the processes of every cluster in the same home. */
export async function mixedCluster(options: EmbeddedClusterOptions = {}): Promise<EmbeddedCluster> {
  const cluster = await EmbeddedCluster.start(options);
  onTestFinished(async () => {
    await cluster.stop();
    await Promise.allSettled((await listClusters(cluster.home)).map(({ dir }) => stopAllNodes(dir)));
    await cluster.close();
  });
  return cluster;
}

/** Restarts an embedded node as a process, and waits until it has caught up. */
export async function moveToProcess(
  cluster: EmbeddedCluster,
  id: string,
  spawn: (dir: string, id: string) => Promise<unknown> = spawnNodeProcess,
): Promise<void> {
  await cluster.stopNode(id);
  await spawn(cluster.dir, id);
  await cluster.settle();
}
