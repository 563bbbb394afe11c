/**
 * Names and finds what commands have saved: backups from the memory of a cluster's nodes, and
 * clusters that a restore replaced.
 */
import { readdirSync } from 'node:fs';
import { basename, dirname, resolve } from 'node:path';
import { fileStamp } from '../../../base/file-system.ts';
import { formatLine } from '../../../base/text/advised-line.ts';
import type { ClusterConfig } from './file-schemas.ts';
import { cliCommandForCluster, clusterFlagsOfFolder } from './home.ts';

const SAVED_FILE = /^(.+)-n\d+-(\d{4}-.+Z)\.backup$/;
const SAVED_HOME = /^(.+)-\d{4}-\d\d-\d\dT[\d-]+Z$/;

/**
 * It lies beside the cluster's folder, which `restore` and `rm` delete. Scripts take every visible
 * name there for a cluster.
 */
export const savedFilesFolder = (dir: string): string => resolve(dirname(dir), '.saved');

export const nameSavedFile = (dir: string, node: string): string =>
  `${basename(dir)}-${node}-${fileStamp()}.backup`;

/** The cluster keeps its name inside this folder, so every command reaches it with `--home`. */
export const nameSavedHome = (dir: string): string =>
  resolve(savedFilesFolder(dir), `${basename(dir)}-${fileStamp()}`);

/**
 * The backups of this cluster. A restore creates the cluster again, so the files from before it are
 * left out.
 */
export function listSavedFiles(dir: string, createdAt: number): readonly string[] {
  const isOwn = (name: string): boolean => {
    const [, cluster, stamp = ''] = SAVED_FILE.exec(name) ?? [];
    return cluster === basename(dir) && stamp > fileStamp(createdAt);
  };
  return listNames(savedFilesFolder(dir))
    .filter(isOwn)
    .map((name) => resolve(savedFilesFolder(dir), name));
}

/**
 * All that was kept of clusters with this name: backups, and the clusters that a restore has
 * replaced.
 */
export function listKeptPaths(dir: string): readonly string[] {
  return listNames(savedFilesFolder(dir))
    .filter((name) => (SAVED_FILE.exec(name) ?? SAVED_HOME.exec(name))?.[1] === basename(dir))
    .map((name) => resolve(savedFilesFolder(dir), name));
}

export function describeKeptPaths(paths: readonly string[]): readonly string[] {
  if (paths.length === 0) return [];
  return [
    'These earlier copies remain until you delete them. They contain keys, and the folders also tokens:',
    ...paths.map((path) => `  ${path}`),
  ];
}

/** `isRunning`: some nodes still run, and the stop that comes first saves their memory. */
export function adviseRecovery(dir: string, isRunning = false): readonly string[] {
  const commands = [...(isRunning ? ['stop'] : []), 'recover', 'start --detach'];
  return [
    'Too few disks are intact to continue. Let recover choose the best of the remaining data, and then start the cluster:',
    ...commands.map((command) => `  ${cliCommandForCluster(dir, command)}`),
  ];
}

/** The commands that restore a saved file into the cluster folder `target`, and start it. */
export function listRestoreSteps(
  file: string,
  { nodes }: ClusterConfig,
  target: string,
  { replace }: { readonly replace: boolean },
): readonly string[] {
  const restore = formatLine('argv', 'restore', [file, String(nodes.length)], {
    ...clusterFlagsOfFolder(target),
    replace,
  });
  return [restore, cliCommandForCluster(target, 'start --detach')];
}

function listNames(folder: string): readonly string[] {
  try {
    return readdirSync(folder).sort();
  } catch {
    return [];
  }
}
