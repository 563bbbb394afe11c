/**
 * Single nodes inside the test's process, and clusters in which only some nodes are processes. See
 * embedded-cluster.ts.
 */
import { writeFile } from 'node:fs/promises';
import { onTestFinished } from 'vitest';
import { asNodeId } from '../../src/base/brand.ts';
import { clusterFilePaths, writeNodeConfigs } from '../../src/hosting/local/folder/directory.ts';
import type { NodeProcessRecord } from '../../src/hosting/local/folder/file-schemas.ts';
import { createClusterFolder } from '../../src/hosting/local/launch/lifecycle.ts';
import { findCluster } from '../../src/hosting/local/processes/find-cluster.ts';
import { createLocalClusterClient } from '../../src/hosting/local/processes/local-client.ts';
import { spawnNodeProcess } from '../../src/hosting/local/processes/processes.ts';
import { startEmbeddedNode } from '../support/node-group.ts';
import type { EmbeddedCluster } from './embedded-cluster.ts';

/** Runs a node of the local cluster in `dir` until the test ends. */
export async function runEmbeddedNode(dir: string, id: string): Promise<void> {
  const node = await startEmbeddedNode(
    clusterFilePaths.config(dir, id),
    clusterFilePaths.log(dir, id),
  );
  onTestFinished(() => node.stop());
}

/** Runs all nodes of a stopped cluster, such as a restored one, until the test ends. */
export async function runEmbeddedNodes(home: string, name = 'default'): Promise<void> {
  const { dir, file } = await findCluster({ home, name });
  const ids = file.nodes.map(({ id }) => id);
  await writeNodeConfigs(dir, file, ids);
  for (const id of ids) await runEmbeddedNode(dir, id);
}

/** Creates the cluster `default` without starting it, and returns its folder. */
export async function createStoppedCluster(home: string, count: number): Promise<string> {
  const { dir, file } = await createClusterFolder({ home, count });
  await writeNodeConfigs(
    dir,
    file,
    file.nodes.map(({ id }) => id),
  );
  return dir;
}

/**
 * Stops all nodes and starts them again, with the same faults. The leader starts an election
 * without waiting for a timeout.
 */
export async function restartAll(cluster: EmbeddedCluster): Promise<void> {
  const leader = asNodeId(await cluster.leader());
  await cluster.stop();
  for (const id of cluster.ids) await cluster.startNode(id);
  const { dir, file } = await findCluster({ home: cluster.home });
  const admin = await createLocalClusterClient(dir, file, 'admin');
  // If the request fails or comes before the nodes are connected, the election timeout still elects
  // a leader.
  await admin.admin(leader, 'cluster.campaign', {}, { retry: false }).catch(() => null);
  admin.close();
  await cluster.settle();
}

/**
 * Stops the node and leaves the pid.json of a process that has ended, so that commands report a
 * crash instead of a stop.
 */
export async function crashNode(cluster: EmbeddedCluster, id: string): Promise<void> {
  await cluster.stopNode(id);
  const record: NodeProcessRecord = { pid: process.pid, started: 'before this process' };
  await writeFile(clusterFilePaths.process(cluster.dir, id), JSON.stringify(record), {
    mode: 0o600,
  });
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
