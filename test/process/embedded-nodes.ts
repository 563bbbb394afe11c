/** Single nodes inside the test's process, and clusters in which only some nodes are processes. See embedded-cluster.ts. */
import { appendFileSync } from 'node:fs';
import { writeFile } from 'node:fs/promises';
import { Writable } from 'node:stream';
import { onTestFinished } from 'vitest';
import { asNodeId } from '../../src/base/brand.ts';
import { clusterFilePaths, listNodeFolders, writeNodeConfigs } from '../../src/ops/cluster/files/directory.ts';
import type { NodeProcessRecord } from '../../src/ops/cluster/files/file-schemas.ts';
import { findCluster } from '../../src/ops/cluster/files/find-cluster.ts';
import { createClusterFolder } from '../../src/ops/cluster/launch/lifecycle.ts';
import { createLocalClusterClient } from '../../src/ops/cluster/local-client.ts';
import { findNodeProcess, killNode } from '../../src/ops/cluster/processes/processes.ts';
import { loadNodeConfig } from '../../src/store/node/load-config.ts';
import { createNodeLogger } from '../../src/store/node/node-log.ts';
import { createRealHost } from '../../src/store/node/real-host.ts';
import { type RunningNode, startNode } from '../../src/store/node/start-node.ts';
import type { EmbeddedCluster } from './embedded-cluster.ts';

/** The caller stops the node. A fatal error of the node fails the test run. */
export async function startEmbeddedNode(configFile: string, logFile: string): Promise<RunningNode> {
  const log = new Writable({ write: (line, _encoding, done) => done(void appendFileSync(logFile, line, { mode: 0o600 })) });
  const host = { ...createRealHost(), createLogger: (node: string) => createNodeLogger(node, log) };
  return startNode(host, await loadNodeConfig(configFile), { onFatal: (error) => void Promise.reject(error) });
}

/** Runs a node of the local cluster in `dir` until the test ends. */
export async function runEmbeddedNode(dir: string, id: string): Promise<void> {
  const node = await startEmbeddedNode(clusterFilePaths.config(dir, id), clusterFilePaths.log(dir, id));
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

/** Stops all nodes and starts them again, with the same faults. The leader starts an election without waiting for a timeout. */
export async function restartAll(cluster: EmbeddedCluster): Promise<void> {
  const leader = asNodeId(await cluster.leader());
  await cluster.stop();
  for (const id of cluster.ids) await cluster.startNode(id);
  const { dir, file } = await findCluster({ home: cluster.home });
  const admin = await createLocalClusterClient(dir, file, 'admin');
  // If the request fails or comes before the nodes are connected, the election timeout still elects a leader.
  await admin.admin(leader, 'cluster.campaign', {}, { retry: false }).catch(() => null);
  admin.close();
  await cluster.settle();
}

/** Stops the node and leaves the pid.json of a process that has ended, so that commands report a crash instead of a stop. */
export async function crashNode(cluster: EmbeddedCluster, id: string): Promise<void> {
  await cluster.stopNode(id);
  const record: NodeProcessRecord = { pid: process.pid, started: 'before this process' };
  await writeFile(clusterFilePaths.process(cluster.dir, id), JSON.stringify(record), { mode: 0o600 });
}

/** Kills the node processes that the test or a command has started beside the embedded nodes. */
export function killProcessesAtEnd({ dir }: EmbeddedCluster): void {
  onTestFinished(async () => {
    for (const id of (await listNodeFolders(dir)) ?? []) {
      const { pid } = await findNodeProcess(dir, id);
      if (pid !== null && pid !== process.pid) await killNode(dir, id);
    }
  });
}
