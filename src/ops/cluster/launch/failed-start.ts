/**
 * Keeps a start that fails from losing data, and says how to continue if most disks have lost
 * theirs.
 */
import { existsSync } from 'node:fs';
import { ClusterError } from '../../../base/cluster-error.ts';
import { majority } from '../../../base/majority.ts';
import { withClusterFolderLock } from '../files/control-lock.ts';
import { mayHoldData } from '../files/data-files.ts';
import { clusterFilePaths, readClusterConfig } from '../files/directory.ts';
import type { ClusterConfig } from '../files/file-schemas.ts';
import { isClusterDown } from '../files/find-cluster.ts';
import { adviseRecovery } from '../saving/saved-files.ts';
import type { SavedMemory } from '../saving/saved-memory.ts';
import { LostDataError } from './unavailable-nodes.ts';

export interface StoppedLaunch {
  /** They name what was saved. */
  readonly notes: readonly string[];
  readonly advice: readonly string[];
}

export const NOTHING_SAVED: StoppedLaunch = { notes: [], advice: [] };

/** A usual start has no saved memory, and must not wait for its reader to load. */
export async function readCurrentMemory(dir: string): Promise<readonly SavedMemory[]> {
  const config = existsSync(clusterFilePaths.savedMemory(dir))
    ? await readClusterConfig(dir)
    : null;
  if (config === null) return [];

  const { readSavedMemory } = await import('../saving/saved-memory.ts');
  return readSavedMemory(dir, config);
}

/** A node may have lost its files while it was starting. */
export async function saveAndStop(
  dir: string,
  nodes: readonly string[],
  stop: () => Promise<void>,
): Promise<StoppedLaunch> {
  const { saveLastCopies } = await import('../saving/last-copies.ts');
  const { failures, finish, notes } = await saveLastCopies(dir, { nodes, awaitsSilent: false });

  let advice: readonly string[] = [];
  try {
    await stop();
  } finally {
    advice = await finish();
  }
  return { notes: [...failures, ...notes], advice };
}

/**
 * Call it once the launched nodes have stopped. `memory` is what was current before the launch.
 * Returns the error to throw.
 */
export async function endFailedStart(
  dir: string,
  error: unknown,
  memory: readonly SavedMemory[],
  { advice, notes }: StoppedLaunch,
): Promise<unknown> {
  const config = await readClusterConfig(dir).catch(() => null);
  if (config === null || config.engine !== undefined) return error;

  const isDown = await isClusterDown(dir, config).catch(() => false);
  const isLost = error instanceof ClusterError && hasLostMajority(dir, config, error);
  const isListed = (memory.length > 0 || isLost) && (await listAgain(dir, config, memory));
  if (!(error instanceof ClusterError)) return error;

  const needsRecovery = isListed || isLost;
  const choices = error instanceof LostDataError ? error.otherChoices : [];
  const lines = [...notes, ...(needsRecovery ? adviseRecovery(dir, !isDown) : advice), ...choices];
  return lines.length === 0
    ? error
    : new ClusterError([error.message, ...lines].join('\n'), { cause: error });
}

/**
 * No leader has served, so the memory is still current. If the list cannot be written, `recover`
 * names the files as backups.
 */
async function listAgain(
  dir: string,
  config: ClusterConfig,
  memory: readonly SavedMemory[],
): Promise<boolean> {
  const { readSavedMemory, writeSavedMemory } = await import('../saving/saved-memory.ts');
  const write = async (): Promise<boolean> => {
    if (!(await isClusterDown(dir, config))) return false;

    const newer = (await readSavedMemory(dir, config)).filter(({ file }) =>
      memory.every((copy) => copy.file !== file),
    );
    await writeSavedMemory(dir, config, [...memory, ...newer]);
    return true;
  };
  return withClusterFolderLock(dir, write).catch(() => false);
}

function hasLostMajority(dir: string, { nodes }: ClusterConfig, error: ClusterError): boolean {
  const reported = error instanceof LostDataError ? error.nodes : [];
  const withData = nodes.filter(({ id }) => mayHoldData(clusterFilePaths.data(dir, id)));
  // A cluster that has never started has no data anywhere.
  if (withData.length === 0 && reported.length === 0) return false;

  return withData.filter(({ id }) => !reported.includes(id)).length < majority(nodes.length);
}
