/** Starts the nodes of a cluster that are down. The caller holds the cluster's lock. */

import { existsSync } from 'node:fs';
import { readdir } from 'node:fs/promises';
import { asNodeId } from '../../../base/brand.ts';
import { ClusterError, errorMessageOf, systemErrorCodeOf } from '../../../base/cluster-error.ts';
import { USER_SHELL } from '../../../base/text/user-shell.ts';
import { formatCountWithNoun } from '../../../base/text/wording.ts';
import { removeNodesFromLedger } from '../../../cluster/faults/ledger.ts';
import { isBlank } from '../../../store/offline/data-files.ts';
import { clusterFilePaths, hasNodeConfig, writeClusterConfig } from '../folder/directory.ts';
import { completeEtcdApi, type EtcdApiSettings } from '../folder/etcd-api.ts';
import { etcdWalPath } from '../folder/etcd-config.ts';
import type { ClusterConfig } from '../folder/file-schemas.ts';
import { cliCommandForCluster } from '../folder/home.ts';
import { clearLedger, readLedger, writeLedger } from '../folder/ledger-file.ts';
import { hasMemoryList } from '../folder/memory-list.ts';
import {
  type ClusterSelector,
  findCluster,
  findMemberProcesses,
  type MemberWithProcess,
} from '../processes/find-cluster.ts';
import {
  type ClusterCleanupGuardPipe,
  createConsoleOwnerId,
  spawnFaultCleanupGuard,
} from '../processes/guard-process.ts';
import { assertNoRunningClusterCopy } from '../processes/other-copy.ts';
import { type SpawnNodeOptions, spawnNodeProcess, stopNode } from '../processes/processes.ts';
import { syncProxy } from '../processes/proxy-control.ts';
import { assertMajorityAvailable, type UnavailableNode } from '../processes/unavailable-nodes.ts';
import { replaceOccupiedNodePorts } from '../processes/usable-ports.ts';
import { type LocalClusterEngine, type PortOptions, STORE_ENGINE } from './engine.ts';

/** No node has any data left, or the disks may have less than a stop has saved from memory. */
export type StartLoss = 'all-data' | 'saved-memory';

export interface StartClusterOptions extends ClusterSelector, PortOptions {
  /** Number of nodes of a new cluster, 1 to 9; default 5. An existing cluster keeps its number. */
  readonly count?: number;
  readonly heartbeatMs?: number;
  readonly electionMs?: number;
  /**
   * Leaders of a new cluster may serve reads under their leader lease, without asking the other
   * nodes. Default false.
   */
  readonly leaseReads?: boolean;
  /**
   * Number of log entries after which each node of a new cluster takes a snapshot. Default: see
   * base/limits.ts.
   */
  readonly snapshotEntries?: number;
  /**
   * Number of old revisions of keys that each node of a new cluster keeps. Default: see
   * base/limits.ts.
   */
  readonly historyChanges?: number;
  /**
   * Maximum size in bytes of the data in each node's memory, for a new cluster. Default: no limit.
   */
  readonly quotaBytes?: number;
  /**
   * The nodes of a new cluster log their disk operations, which the fault `power-loss` needs.
   * Default false.
   */
  readonly operationLog?: boolean;
  /**
   * The nodes also serve etcd's API. A cluster that exists takes these settings if it is stopped.
   * Default: as before, or off.
   */
  readonly etcdApi?: EtcdApiSettings;
  /** The database program that the cluster's nodes run. Default: the store of raftkv-tui. */
  readonly engine?: LocalClusterEngine;
  /**
   * False if a console will own the cluster: its guard process then starts together with the nodes.
   * Default true.
   */
  readonly detach?: boolean;
  /**
   * Called before the start restarts nodes of a running cluster, or changes ports. Throws to forbid
   * it.
   */
  readonly beforeChange?: () => void;
  /** Called before a stopped cluster starts without keys that it has had. Rejects to forbid it. */
  readonly beforeLoss?: (loss: StartLoss, dir: string) => Promise<void>;
  /**
   * Aborts the start of the cluster: the nodes that it has launched are stopped, and the returned
   * promise rejects.
   */
  readonly signal?: AbortSignal;
}

/**
 * What a console needs to take over a cluster that was started for it: `openLocalCluster` receives
 * these values.
 */
export interface ConsoleClusterHandover {
  readonly owner: string;
  readonly guard: ClusterCleanupGuardPipe;
  /**
   * Whether the console stops the nodes when it ends. False if some were running before it started
   * the cluster.
   */
  readonly ownsNodes: boolean;
}

export type ClusterStartProgress =
  | { readonly type: 'created'; readonly dir: string; readonly nodes: number }
  | { readonly type: 'resumed'; readonly dir: string; readonly nodes: number }
  | { readonly type: 'spawned'; readonly node: string; readonly pid: number }
  /** A node that was just started is loading its data; `text` describes its progress. */
  | { readonly type: 'loading'; readonly node: string; readonly text: string }
  | { readonly type: 'leader'; readonly node: string; readonly term: number };

export interface ClusterLaunchResult {
  readonly file: ClusterConfig;
  /** The nodes that this start of the cluster has launched; empty if all were already running. */
  readonly launched: readonly string[];
  /**
   * Nodes that this start could not launch. The cluster can serve nevertheless if a majority runs.
   */
  readonly problems: readonly UnavailableNode[];
  readonly wasDown: boolean;
  /** Whether the cluster has run before, but no node has any data left. */
  readonly wasEmptied: boolean;
}

/**
 * Launches the nodes that are down. `created` is the configuration if this start has created the
 * cluster.
 */
export async function launchClusterNodes(
  dir: string,
  options: StartClusterOptions,
  created: ClusterConfig | null,
  onProgress: (progress: ClusterStartProgress) => void,
): Promise<ClusterLaunchResult & { readonly hold: ConsoleClusterHandover | null }> {
  options.signal?.throwIfAborted();
  const launched = await launchMissing(dir, options, created, onProgress);
  if (options.detach !== false) return { ...launched, hold: null };

  const owner = createConsoleOwnerId();
  const ownsNodes = launched.wasDown;
  try {
    return {
      ...launched,
      hold: {
        owner,
        ownsNodes,
        guard: await spawnFaultCleanupGuard(dir, owner, { stopNodes: ownsNodes }),
      },
    };
  } catch (error) {
    await stopNodes(dir, launched.launched);
    throw error;
  }
}

async function launchMissing(
  dir: string,
  options: StartClusterOptions,
  created: ClusterConfig | null,
  onProgress: (progress: ClusterStartProgress) => void,
): Promise<ClusterLaunchResult> {
  const { engine = STORE_ENGINE } = options;
  const { file: found } = await findCluster(options, created);
  if (created === null) assertSameSizeAndEngine(dir, found, options);
  onProgress({ type: created === null ? 'resumed' : 'created', dir, nodes: found.nodes.length });
  const processes = await findMemberProcesses(dir, found);
  assertProcessesVisible(processes);
  const missing = processes.filter(({ state }) => state === 'down').map(({ id }) => id);
  const wasDown = missing.length === found.nodes.length;
  const wanted = withEtcdApi(dir, found, options, wasDown);
  if (missing.length === 0) {
    return { file: found, launched: [], problems: [], wasDown: false, wasEmptied: false };
  }

  const wasEmptied = wasDown && hasLostAllData(dir, found);
  if (wasEmptied) await options.beforeLoss?.('all-data', dir);
  else if (wasDown) await confirmSavedMemory(dir, found, options);
  if (!wasDown) options.beforeChange?.();
  if (created === null) await assertNoRunningClusterCopy(dir, found, processes);
  const { file: withPorts, blocked } =
    created !== null
      ? { file: found, blocked: [] }
      : await replaceOccupiedNodePorts(dir, wanted, missing, {
          ...options,
          fixedPortsReason: engine.fixedPortsReason,
        });

  const file = await completeEtcdApi(dir, withPorts, wasDown);
  if (file !== withPorts) await writeClusterConfig(dir, file);
  const free = missing.filter((id) => blocked.every(({ node }) => node !== id));

  // Faults end when all nodes are down, so a start then clears the fault ledger. Old faults in it
  // could keep the cluster from starting.
  if (wasDown) {
    await clearLedger(dir);
  } else {
    await writeLedger(
      dir,
      removeNodesFromLedger(await readLedger(dir), missing.map(asNodeId), ['kill', 'power-loss']),
    );
  }

  const failed = await launchNodes(
    dir,
    file,
    free,
    { engine, isNewCluster: created !== null && wasDown },
    onProgress,
  );

  const problems = [...blocked, ...failed];
  const launched = free.filter((id) => failed.every(({ node }) => node !== id));
  try {
    assertMajorityAvailable(file.name, file.nodes.length, problems);
  } catch (error) {
    await stopNodes(dir, launched);
    throw error;
  }

  return { file, launched, problems, wasDown, wasEmptied };
}

/** A usual start has no list of saved memory, and must not wait for its reader to load. */
async function confirmSavedMemory(
  dir: string,
  config: ClusterConfig,
  { beforeLoss, signal }: StartClusterOptions,
): Promise<void> {
  if (beforeLoss === undefined || !hasMemoryList(dir)) return;
  const { needsSavedMemory } = await import('../saving/next-steps.ts');
  if (await needsSavedMemory(dir, config, { signal })) await beforeLoss('saved-memory', dir);
}

/**
 * The nodes cannot know that they had data, but their configuration files show that they have been
 * launched before.
 */
export function hasLostAllData(dir: string, { engine, nodes }: ClusterConfig): boolean {
  if (existsSync(clusterFilePaths.neverServed(dir))) return false;
  const holdsData = (id: string): boolean =>
    engine === 'etcd' ? existsSync(etcdWalPath(dir, id)) : !isBlank(clusterFilePaths.data(dir, id));
  return nodes.some(({ id }) => hasNodeConfig(dir, id)) && !nodes.some(({ id }) => holdsData(id));
}

/** Returns the nodes that could not be launched. A failure does not affect the others. */
async function launchNodes(
  dir: string,
  config: ClusterConfig,
  ids: readonly string[],
  { engine, ...options }: SpawnNodeOptions & { readonly engine: LocalClusterEngine },
  onProgress: (progress: ClusterStartProgress) => void,
): Promise<readonly UnavailableNode[]> {
  const problems = await Promise.all(
    ids.map(async (id) => {
      try {
        await refuseUnmounted(clusterFilePaths.node(dir, id));
        await engine.writeConfigs(dir, config, [id]);
        const { pid } = await spawnNodeProcess(dir, id, options);
        onProgress({ type: 'spawned', node: id, pid });
        return null;
      } catch (error) {
        return {
          node: id,
          reason: `cannot start: ${launchError(error, clusterFilePaths.node(dir, id))}`,
        };
      }
    }),
  );

  return problems.filter((problem) => problem !== null);
}

/**
 * The node has had data since the cluster was created, so an empty folder probably means an
 * unmounted disk.
 */
async function refuseUnmounted(folder: string): Promise<void> {
  const names = await readdir(folder);
  if (names.includes('data') || names.includes('node.json')) return;
  const command = USER_SHELL.makePrivateFolder(`${folder}/data`);
  throw new ClusterError(
    `${folder} is empty. Mount its disk, or start with an empty one: ${command}`,
  );
}

function launchError(error: unknown, folder: string): string {
  return systemErrorCodeOf(error) === 'ENOENT'
    ? `${folder} is missing. Is its disk mounted?`
    : errorMessageOf(error);
}

/** Stops the nodes `ids` of the cluster in `dir`. Errors are ignored. */
export async function stopNodes(dir: string, ids: readonly string[]): Promise<void> {
  await Promise.allSettled(ids.map((id) => stopNode(dir, id)));
  await syncProxy(dir).catch(() => null);
}

function assertProcessesVisible(processes: readonly MemberWithProcess[]): void {
  const unseen = processes
    .filter(({ state, pid }) => state !== 'down' && pid === null)
    .map(({ id }) => id);
  if (unseen.length === 0) return;
  throw new ClusterError(
    `The data of ${unseen.join(', ')} is in use by a process that cannot be seen from here: it is paused or in another container. Stop it there first.`,
  );
}

function withEtcdApi(
  dir: string,
  config: ClusterConfig,
  { etcdApi, beforeChange }: StartClusterOptions,
  isStopped: boolean,
): ClusterConfig {
  const known = config.options.etcdApi;
  if (etcdApi === undefined) return config;
  const { port = known?.port, noLogin } = etcdApi;
  if (known !== undefined && known.port === port && known.noLogin === noLogin) return config;
  if (!isStopped) {
    throw new ClusterError(
      `'${config.name}' is running with different settings for etcd's API. Stop it first: ${cliCommandForCluster(dir, 'stop')}`,
    );
  }
  beforeChange?.();
  return { ...config, options: { ...config.options, etcdApi: { port, noLogin } } };
}

function assertSameSizeAndEngine(
  dir: string,
  config: ClusterConfig,
  options: StartClusterOptions,
): void {
  if (config.engine !== options.engine?.name) {
    const kind =
      config.engine === 'etcd' ? 'an etcd cluster' : 'a cluster of this store, not of etcd';
    throw new ClusterError(
      `'${config.name}' exists and is ${kind}. Start another with --cluster NAME.`,
    );
  }
  if (options.count === undefined || options.count === config.nodes.length) return;

  throw new ClusterError(
    `'${config.name}' has ${formatCountWithNoun(config.nodes.length, 'node')}, not ${options.count}. Resume it with: ${cliCommandForCluster(dir, `start ${config.nodes.length}`)};` +
      ` or start another with --cluster NAME; or delete it with: ${cliCommandForCluster(dir, 'rm')}`,
  );
}
