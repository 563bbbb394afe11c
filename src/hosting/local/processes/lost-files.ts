/**
 * Recognises a local node that has lost files which it needs to start, and says how to get the node
 * back.
 */
import { existsSync } from 'node:fs';
import { ClusterError } from '../../../base/cluster-error.ts';
import { poll } from '../../../base/wait.ts';
import type { StartProblem } from '../../../protocol/status/status.ts';
import {
  clusterFilePaths,
  hasNodeConfig,
  readClusterConfig,
  writeNodeConfigs,
} from '../folder/directory.ts';
import { etcdWalPath } from '../folder/etcd-config.ts';
import { cliCommandForCluster } from '../folder/home.ts';
import { findEtcdFatalError, type NodeExit, readNodeExit } from './node-log-file.ts';
import { findNodeProcess } from './processes.ts';
import type { UnavailableNode } from './unavailable-nodes.ts';

const BOOTSTRAP_TIMEOUT_MS = 15_000;

const isFolderLost = (dir: string, id: string): boolean =>
  !hasNodeConfig(dir, id) && !existsSync(clusterFilePaths.data(dir, id));

const describeLoss = (dir: string, id: string): string =>
  `${clusterFilePaths.node(dir, id)} is missing or empty`;

/** The command for a node whose files are lost, which depends on the engine. */
export type RepairCommand = (id: string) => string;
export const refillCommand: RepairCommand = (id) => `refill ${id} --yes`;
export const removeCommand: RepairCommand = (id) => `member remove ${id}`;

function describeRepair(dir: string, id: string, repair: RepairCommand): string {
  const command = cliCommandForCluster(dir, repair(id));
  return `its files are gone for good and the other nodes have a leader, run: ${command}`;
}

/**
 * Call it before a restart stops the nodes, since their memory may hold the last copy of the data.
 */
export function assertFoldersPresent(
  dir: string,
  ids: readonly string[],
  repair: RepairCommand,
): void {
  const reasons = ids
    .filter((id) => isFolderLost(dir, id))
    .map(
      (id) =>
        `${id} cannot start: ${describeLoss(dir, id)}. Nothing was changed. If ${describeRepair(dir, id, repair)}`,
    );
  if (reasons.length > 0) throw new ClusterError(reasons.join('\n'));
}

/** Writes node.json again if the node has a data folder without it. */
export async function restoreNodeConfig(dir: string, id: string): Promise<void> {
  const config =
    hasNodeConfig(dir, id) || isFolderLost(dir, id) ? null : await readClusterConfig(dir);
  if (config !== null) await writeNodeConfigs(dir, config, [id]);
}

/** The node's own check cannot know that commands write the node.json of a local cluster. */
export function findMissingConfig(dir: string, id: string): StartProblem | null {
  if (hasNodeConfig(dir, id)) return null;
  const topic = 'configuration';
  if (isFolderLost(dir, id)) {
    return {
      topic,
      level: 'fatal',
      text: describeLoss(dir, id),
      remedy: `if ${describeRepair(dir, id, refillCommand)}`,
    };
  }

  const remedy = `write it again with: ${cliCommandForCluster(dir, `fault restart ${id}`)}`;
  return {
    topic,
    level: 'warning',
    text: `${clusterFilePaths.config(dir, id)} is missing`,
    remedy,
  };
}

/** For a member of etcd that is down. Undefined if it has ended without an error. */
export async function findEtcdExit(dir: string, id: string): Promise<NodeExit | undefined> {
  const exit = await findEtcdFatalError(dir, id);
  if (!isFolderLost(dir, id) && exit?.cause !== 'etcd-data-lost') return exit;
  const reason = 'its data is missing, and a member of etcd cannot rejoin without it';
  return { reason, cause: 'etcd-data-lost' };
}

/**
 * A member of etcd that starts without data asks its peers first. It exits if they know it, and
 * otherwise creates its log.
 */
export async function findFailedEtcdStarts(
  dir: string,
  ids: readonly string[],
): Promise<readonly UnavailableNode[]> {
  const found = await Promise.all(
    ids.map(async (node) => {
      const isDown = async (): Promise<boolean> =>
        (await findNodeProcess(dir, node)).state === 'down';
      await poll(async () => existsSync(etcdWalPath(dir, node)) || isDown(), {
        timeoutMs: BOOTSTRAP_TIMEOUT_MS,
      });
      if (!(await isDown())) return [];
      const { cause, reason } = (await findEtcdExit(dir, node)) ?? (await readNodeExit(dir, node));
      const advice =
        cause === 'etcd-data-lost' ? `. If ${describeRepair(dir, node, removeCommand)}` : '';
      return [{ node, reason: `cannot start: ${reason}${advice}` }];
    }),
  );

  return found.flat();
}
