/** Finds a cluster of this machine by its name. */
import { existsSync } from 'node:fs';
import { ClusterError } from '../../../base/cluster-error.ts';
import { formatLine } from '../../../base/text/advised-line.ts';
import { suggestSimilarWords } from '../../../base/text/suggest.ts';
import {
  assertConfigNotLost,
  listClusterNames,
  listNodeIds,
  readClusterConfig,
} from '../folder/directory.ts';
import type { ClusterConfig } from '../folder/file-schemas.ts';
import {
  clusterDirPath,
  clusterFlagsOfFolder,
  defaultClustersHome,
  folderHint,
} from '../folder/home.ts';
import { type ClusterNodeProcess, findNodeProcess } from './processes.ts';

export const DEFAULT_CLUSTER_NAME = 'default';

export interface ClusterSelector {
  /**
   * Folder that contains all clusters of this machine. Default: `$RAFTKV_HOME` or the platform's
   * data folder.
   */
  readonly home?: string | undefined;
  /** Name of the cluster. Default: `default`. */
  readonly name?: string;
  /** Whether a program has chosen it with the client's option `cluster`, and so has no flags. */
  readonly isOption?: true;
  /** The names of remote clusters, which the error about an unknown name offers too. */
  readonly remoteNames?: readonly string[] | undefined;
}

export function resolveClustersHome(which: ClusterSelector): string {
  return which.home ?? defaultClustersHome();
}

export function resolveClusterDir(which: ClusterSelector): string {
  const name = which.name ?? DEFAULT_CLUSTER_NAME;
  return clusterDirPath(resolveClustersHome(which), name, which.isOption);
}

/**
 * Whether the working directory is the folder of a node, and there is no default cluster that a
 * command could mean instead.
 */
export function isInNodeFolder(which: ClusterSelector): boolean {
  if (which.name !== DEFAULT_CLUSTER_NAME || !existsSync('node.json')) return false;
  try {
    return !existsSync(resolveClusterDir(which));
  } catch {
    // The user of a container may have no home directory.
    return true;
  }
}

/**
 * Passes `written` to `readClusterConfig`. Throws a ClusterError that says how to create the
 * cluster.
 */
export async function findCluster(
  which: ClusterSelector,
  written: ClusterConfig | null = null,
): Promise<{ readonly dir: string; readonly file: ClusterConfig }> {
  const dir = resolveClusterDir(which);
  const file = await readClusterConfig(dir, written);
  if (file !== null) return { dir, file };
  await assertConfigNotLost(dir);
  throw new ClusterError(await unknownCluster(which));
}

/** Finds the folder of a cluster and the names of its nodes, even if its files are damaged. */
export async function findClusterFolder(
  which: ClusterSelector,
): Promise<{ readonly dir: string; readonly ids: readonly string[] }> {
  const dir = resolveClusterDir(which);
  const ids = await listNodeIds(dir);
  if (ids === null) throw new ClusterError(await unknownCluster(which));
  return { dir, ids };
}

const MAX_NAMED = 5;

async function unknownCluster(which: ClusterSelector): Promise<string> {
  const name = which.name ?? DEFAULT_CLUSTER_NAME;
  const hint = name === DEFAULT_CLUSTER_NAME || which.isOption ? '' : folderHint(name);
  const choice = which.isOption ? "use the option { cluster: 'NAME' }" : '--cluster NAME';

  // The error message for an unknown cluster lists other names. It lists none if the folder with
  // all clusters cannot be read.
  const localNames = await listClusterNames(resolveClustersHome(which)).catch(() => []);
  const names = [...localNames, ...(which.remoteNames ?? [])];
  const similar = suggestSimilarWords(name, names);
  const others = [...new Set([...similar, ...names])];
  const more = others.length > MAX_NAMED ? ', …' : '';
  const here =
    others.length === 0
      ? ''
      : ` Existing clusters: ${others.slice(0, MAX_NAMED).join(', ')}${more} (${choice}).`;

  const guess =
    name === DEFAULT_CLUSTER_NAME || similar.length === 0
      ? ''
      : ` Did you mean ${similar.join(' or ')}?`;

  const advice = guess + hint;
  const start = advice === '' ? ' Start one' : `${advice} Or start a new cluster`;
  const flags = {
    ...clusterFlagsOfFolder(resolveClusterDir(which)),
    ...(name === DEFAULT_CLUSTER_NAME && { cluster: null }),
  };

  return `There is no cluster '${name}'.${here}${start} with: ${formatLine('argv', 'start', [], flags)}`;
}

export type MemberWithProcess = ClusterConfig['nodes'][number] & ClusterNodeProcess;

export function findMemberProcesses(
  dir: string,
  config: ClusterConfig,
): Promise<readonly MemberWithProcess[]> {
  return Promise.all(
    config.nodes.map(async (node) => ({ ...node, ...(await findNodeProcess(dir, node.id)) })),
  );
}

export async function isClusterDown(dir: string, config: ClusterConfig): Promise<boolean> {
  return (await findMemberProcesses(dir, config)).every(({ state }) => state === 'down');
}
