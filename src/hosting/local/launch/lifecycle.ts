/** Creates, starts, stops, lists and removes local clusters. */

import { randomBytes } from 'node:crypto';
import { rm } from 'node:fs/promises';
import { ClusterError } from '../../../base/cluster-error.ts';
import { defined } from '../../../base/defined.ts';
import { CAN_MOVE_OPEN_FOLDERS } from '../../../base/file-system.ts';
import { LIMITS } from '../../../base/limits.ts';
import { withClusterFolderLock } from '../folder/control-lock.ts';
import {
  assertConfigNotLost,
  clusterFilePaths,
  createClusterDir,
  deleteClusterDir,
  fsyncClusterDir,
  hasNodeConfig,
  listClusterNames,
  listNodeIds,
  readClusterConfig,
} from '../folder/directory.ts';
import type { ClusterConfig } from '../folder/file-schemas.ts';
import { clusterDirPath, defaultClustersHome } from '../folder/home.ts';
import { clearLedger } from '../folder/ledger-file.ts';
import { endMemoryList } from '../folder/memory-list.ts';
import {
  type ClusterSelector,
  DEFAULT_CLUSTER_NAME,
  findClusterFolder,
  findMemberProcesses,
  type MemberWithProcess,
  resolveClusterDir,
  resolveClustersHome,
} from '../processes/find-cluster.ts';
import { withNodeDataLocked } from '../processes/idle-data.ts';
import { removeNodeProcessRecord, stopNode } from '../processes/processes.ts';
import { syncProxy } from '../processes/proxy-control.ts';
import type { UnavailableNode } from '../processes/unavailable-nodes.ts';
import { assertNoOccupiedPorts, findNodesWithOccupiedPorts } from '../processes/usable-ports.ts';
import { STORE_ENGINE } from './engine.ts';
import { endFailedStart, NOTHING_SAVED, saveAndStop } from './failed-start.ts';
import {
  type ClusterLaunchResult,
  type ClusterStartProgress,
  type ConsoleClusterHandover,
  launchClusterNodes,
  type StartClusterOptions,
  stopNodes,
} from './launch.ts';
import type { ClusterLeaderInfo } from './wait-for-leader.ts';

export type { ClusterStartProgress, StartClusterOptions } from './launch.ts';

const DEFAULT_COUNT = 5;

export interface StartedCluster {
  readonly dir: string;
  readonly file: ClusterConfig;
  readonly created: boolean;
  readonly wasEmptied: ClusterLaunchResult['wasEmptied'];
  /** The nodes that this start of the cluster launched; empty if all were already running. */
  readonly launched: readonly string[];
  /**
   * Nodes that do not serve, with the reasons. The cluster serves nevertheless, since a majority
   * runs.
   */
  readonly problems: readonly UnavailableNode[];
  readonly warning?: string | undefined;
  readonly leader: string;
  readonly term: number;
  readonly revision?: ClusterLeaderInfo['revision'];
  readonly tookMs: number;
  /** What the console that opens the cluster needs to take it over; null after a detached start. */
  readonly hold: ConsoleClusterHandover | null;
}

export interface ClusterSummary {
  readonly name: string;
  readonly dir: string;
  readonly nodes: readonly MemberWithProcess[];
  readonly createdAt: number;
  /** Why the cluster's folder cannot be read; null if it can. With a problem, `nodes` is empty. */
  readonly problem: string | null;
}

export async function createClusterFolder(
  options: StartClusterOptions,
): Promise<{ readonly dir: string; readonly file: ClusterConfig }> {
  const count = checkCount(options.count ?? DEFAULT_COUNT);
  const { engine = STORE_ENGINE } = options;
  const nodes = await engine.createMembers(count, options);
  if (options.basePort !== undefined) {
    assertNoOccupiedPorts(await findNodesWithOccupiedPorts(nodes));
  }

  const {
    heartbeatMs,
    electionMs,
    leaseReads,
    snapshotEntries,
    historyChanges,
    operationLog,
    quotaBytes,
  } = options;

  const file: ClusterConfig = {
    name: options.name ?? DEFAULT_CLUSTER_NAME,
    clusterId: randomBytes(16).toString('hex'),
    createdAt: Date.now(),
    ...defined({ engine: engine.name }),
    nodes,
    options: {
      basePort: options.basePort ?? null,
      ...defined({ heartbeatMs, electionMs }),
      ...(leaseReads === true ? { leaseReads } : {}),
      ...defined({ snapshotEntries, historyChanges, quotaBytes }),
      ...(operationLog === true ? { operationLog } : {}),
      ...(options.etcdApi && { etcdApi: options.etcdApi }),
    },
  };

  return { dir: await createClusterDir(resolveClustersHome(options), file), file };
}

/**
 * Creates or resumes a cluster. Resolves when a leader serves, even if some nodes have failed: see
 * `problems`. Of two concurrent starts, one launches the nodes and the other finds them running.
 * Rejects with a ClusterError that lists all reasons if no majority can serve.
 */
export async function startCluster(
  options: StartClusterOptions,
  onProgress: (progress: ClusterStartProgress) => void = () => {},
): Promise<StartedCluster> {
  const startedAt = performance.now();
  const { dir, created } = await createOrFind(options);
  const launched = await withClusterFolderLock(dir, () =>
    launchClusterNodes(dir, options, created, onProgress),
  ).catch(async (error: unknown) => {
    throw await endFailedStart(dir, error, NOTHING_SAVED, options.signal);
  });

  const { file, hold, wasEmptied } = launched;
  try {
    // The cluster's files are synced to disk while the nodes start, instead of before, so that the
    // start takes less time.
    const [serving] = await Promise.all([
      waitUntilServing(dir, launched, created !== null, options, onProgress),
      fsyncClusterDir(
        dir,
        file.nodes
          .map(({ id }) => id)
          .filter(
            (id) => hasNodeConfig(dir, id) && launched.problems.every(({ node }) => node !== id),
          ),
      ),
    ]);
    const { leader, term, revision, problems, warning } = serving;
    await rm(clusterFilePaths.neverServed(dir), { force: true });
    // If the list stays, the next stop ends it.
    await endMemoryList(dir).catch(() => {});
    onProgress({ type: 'leader', node: leader, term });
    const tookMs = performance.now() - startedAt;
    return {
      dir,
      file,
      created: created !== null,
      wasEmptied,
      launched: launched.launched,
      problems,
      warning,
      leader,
      term,
      revision,
      tookMs,
      hold,
    };
  } catch (error) {
    // The start of the cluster has failed. The launched nodes are stopped, since they cannot serve
    // without a majority.
    const stop = (): Promise<void> =>
      withClusterFolderLock(dir, () => stopNodes(dir, launched.launched));
    const mayHaveLostFiles = error instanceof ClusterError && created === null;
    const outcome = mayHaveLostFiles
      ? await saveAndStop(dir, launched.launched, stop, options.signal)
      : await stop().then(() => NOTHING_SAVED);
    hold?.guard.release();
    throw await endFailedStart(dir, error, outcome, options.signal);
  }
}

function waitUntilServing(
  dir: string,
  { file, launched, problems, wasDown }: ClusterLaunchResult,
  isNewCluster: boolean,
  { engine = STORE_ENGINE, signal }: Pick<StartClusterOptions, 'engine' | 'signal'>,
  onProgress: (progress: ClusterStartProgress) => void,
): Promise<ClusterLeaderInfo> {
  return engine.waitForLeader(dir, file, {
    launched,
    problems,
    // Asks a node to start an election at once when an existing cluster starts again. The first
    // node of a new cluster does so by itself.
    startsElection: wasDown && !isNewCluster,
    onLoading: (node, text) => onProgress({ type: 'loading', node, text }),
    signal,
  });
}

/**
 * Stops all nodes, including paused ones, and ends all faults. Returns the names of the nodes that
 * were running.
 */
export async function stopCluster(which: ClusterSelector): Promise<readonly string[]> {
  return stopAllNodes((await findClusterFolder(which)).dir);
}

export async function stopAllNodes(dir: string): Promise<readonly string[]> {
  return withClusterFolderLock(dir, async () => {
    const ids = (await listNodeIds(dir)) ?? [];
    const results = await Promise.allSettled(ids.map((id) => stopNode(dir, id)));
    await clearLedger(dir);
    await Promise.all(
      ids.map((id, index) =>
        results[index]?.status === 'fulfilled' ? removeNodeProcessRecord(dir, id) : null,
      ),
    );

    await syncProxy(dir);
    const failure = results.find(({ status }) => status === 'rejected');
    if (failure?.status === 'rejected') throw failure.reason;

    return ids.filter((_, index) => results[index]?.status === 'fulfilled' && results[index].value);
  });
}

/**
 * Deletes a cluster with all its data, unless `remove` moves its folder elsewhere. Rejects while
 * one of its nodes runs, even if the node's pid file is missing.
 */
export async function removeCluster(
  which: ClusterSelector,
  remove: (dir: string) => Promise<void> = deleteClusterDir,
): Promise<string> {
  const { dir, ids } = await findClusterFolder(which);
  await withClusterFolderLock(dir, () =>
    withNodeDataLocked(dir, ids, async () => {
      // The proxy of etcd's members may not have noticed yet that they were killed.
      await syncProxy(dir);
      if (CAN_MOVE_OPEN_FOLDERS) await remove(dir);
    }),
  );

  // The locks are open files, so they had to be released. If another process has taken one since,
  // the system refuses to move the folder.
  if (!CAN_MOVE_OPEN_FOLDERS) await remove(dir);
  return dir;
}

export async function listClusters(
  home: string = defaultClustersHome(),
): Promise<readonly ClusterSummary[]> {
  const names = await listClusterNames(home);
  const found = await Promise.all(names.map((name) => summarize(home, name)));
  return found.filter((summary) => summary !== null);
}

async function summarize(home: string, name: string): Promise<ClusterSummary | null> {
  const dir = clusterDirPath(home, name);
  try {
    const file = await readClusterConfig(dir);
    if (file === null) return await assertConfigNotLost(dir).then(() => null);
    return {
      name,
      dir,
      nodes: await findMemberProcesses(dir, file),
      createdAt: file.createdAt,
      problem: null,
    };
  } catch (error) {
    if (!(error instanceof ClusterError)) throw error;
    return { name, dir, nodes: [], createdAt: 0, problem: error.message };
  }
}

/** Starts nothing. `created` is the configuration if this call has created the cluster. */
async function createOrFind(
  options: StartClusterOptions,
): Promise<{ readonly dir: string; readonly created: ClusterConfig | null }> {
  const dir = resolveClusterDir(options);
  if ((await readClusterConfig(dir)) !== null) return { dir, created: null };

  await assertConfigNotLost(dir);
  try {
    return { dir, created: (await createClusterFolder(options)).file };
  } catch (error) {
    // If creating the cluster failed, a concurrent start may have created it. This start then
    // resumes it.
    if (error instanceof ClusterError && (await readClusterConfig(dir)) !== null) {
      return { dir, created: null };
    }
    throw error;
  }
}

function checkCount(count: number): number {
  if (Number.isInteger(count) && count >= 1 && count <= LIMITS.maxNodes) return count;
  throw new ClusterError(`A cluster has 1 to ${LIMITS.maxNodes} nodes, not ${count}.`);
}
