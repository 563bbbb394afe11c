/** Names and finds what commands have saved: backups from the memory of a cluster's nodes, and clusters that a restore replaced. */
import { readdirSync } from 'node:fs';
import { basename, dirname, resolve } from 'node:path';
import { formatLine } from '../../../base/text/advised-line.ts';
import type { ClusterConfig } from '../files/file-schemas.ts';
import { cliCommandForCluster, clusterFlagsOfFolder } from '../files/home.ts';
import { fileStamp } from '../files/private-files.ts';

const SAVED_FILE = /^(.+)-n\d+-(\d{4}-.+Z)\.backup$/;

/** It lies beside the cluster's folder, which `restore` and `rm` delete. Scripts take every visible name there for a cluster. */
export const savedFilesFolder = (dir: string): string => resolve(dirname(dir), '.saved');

export const nameSavedFile = (dir: string, node: string): string => `${basename(dir)}-${node}-${fileStamp()}.backup`;

/** The cluster keeps its name inside this folder, so every command reaches it with `--home`. */
export const nameSavedHome = (dir: string): string => resolve(savedFilesFolder(dir), `${basename(dir)}-${fileStamp()}`);

/** The backups of this cluster. A restore creates the cluster again, so the files from before it are left out. */
export function listSavedFiles(dir: string, createdAt: number): readonly string[] {
  const isOwn = (name: string): boolean => {
    const [, cluster, stamp = ''] = SAVED_FILE.exec(name) ?? [];
    return cluster === basename(dir) && stamp > fileStamp(createdAt);
  };
  return listNames(savedFilesFolder(dir))
    .filter(isOwn)
    .map((name) => resolve(savedFilesFolder(dir), name));
}

/** For a user who has missed the output of the stop. */
export function remindOfSavedFiles(dir: string, createdAt: number): readonly string[] {
  const files = listSavedFiles(dir, createdAt).map((file) => `  ${file}`);
  return files.length === 0
    ? []
    : ['An earlier stop has saved keys that were only in memory. You can restore them from:', ...files];
}

/** The commands that restore a saved file into the cluster folder `target`, and start it. */
export function listRestoreSteps(
  file: string,
  { nodes }: ClusterConfig,
  target: string,
  { replace }: { readonly replace: boolean },
): readonly string[] {
  const restore = formatLine('argv', 'restore', [file, String(nodes.length)], { ...clusterFlagsOfFolder(target), replace });
  return [restore, cliCommandForCluster(target, 'start --detach')];
}

function listNames(folder: string): readonly string[] {
  try {
    return readdirSync(folder).sort();
  } catch {
    return [];
  }
}
