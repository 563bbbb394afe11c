/**
 * Keeps a start that fails from losing data, and says how to continue if most disks have lost
 * theirs.
 */
import { ClusterError } from '../../../base/cluster-error.ts';
import { majority } from '../../../base/majority.ts';
import { mayHoldData } from '../../../store/offline/data-files.ts';
import { clusterFilePaths, readClusterConfig } from '../folder/directory.ts';
import type { ClusterConfig } from '../folder/file-schemas.ts';
import { hasMemoryList } from '../folder/memory-list.ts';
import { adviseRecovery } from '../folder/saved-files.ts';
import { isClusterDown } from '../processes/find-cluster.ts';
import { LostDataError } from '../processes/unavailable-nodes.ts';

export interface StoppedLaunch {
  /** They name what was saved. */
  readonly notes: readonly string[];
  readonly advice: readonly string[];
}

export const NOTHING_SAVED: StoppedLaunch = { notes: [], advice: [] };

/** A node may have lost its files while it was starting. `signal` never cuts the saving short. */
export async function saveAndStop(
  dir: string,
  nodes: readonly string[],
  stop: () => Promise<void>,
  signal?: AbortSignal,
): Promise<StoppedLaunch> {
  const { saveLastCopies } = await import('../saving/last-copies.ts');
  const { failures, finish, notes } = await saveLastCopies(dir, { nodes, awaitsSilent: false });

  let advice: readonly string[] = [];
  try {
    await stop();
  } finally {
    advice = await finish(signal);
  }
  return { notes: [...failures, ...notes], advice };
}

/** Call it once the launched nodes have stopped. Returns the error to throw. */
export async function endFailedStart(
  dir: string,
  error: unknown,
  { advice, notes }: StoppedLaunch,
  signal?: AbortSignal,
): Promise<unknown> {
  if (!(error instanceof ClusterError)) return error;
  const config = await readClusterConfig(dir).catch(() => null);
  if (config === null || config.engine !== undefined) return error;

  const isDown = await isClusterDown(dir, config).catch(() => false);
  const isLost =
    hasLostMajority(dir, config, error) ||
    (isDown && advice.length === 0 && (await isRecoveryPending(dir, signal)));
  const choices = error instanceof LostDataError ? error.otherChoices : [];
  const steps = isLost ? await adviseAfterLoss(dir, config, isDown, signal) : advice;
  const lines = [...notes, ...steps, ...choices];
  return lines.length === 0
    ? error
    : new ClusterError([error.message, ...lines].join('\n'), { cause: error });
}

async function adviseAfterLoss(
  dir: string,
  config: ClusterConfig,
  isDown: boolean,
  signal?: AbortSignal,
): Promise<readonly string[]> {
  if (!isDown) return adviseRecovery(dir, true);

  const { adviseRestore, findNextStep } = await import('../saving/next-steps.ts');
  const step = await findNextStep(dir, { signal }).catch(() => 'recover');
  return step === 'restore' ? adviseRestore(dir, config) : adviseRecovery(dir);
}

/** A start that has failed for another reason does not wait for the logs to be read. */
async function isRecoveryPending(dir: string, signal?: AbortSignal): Promise<boolean> {
  if (!hasMemoryList(dir)) return false;

  const { findNextStep } = await import('../saving/next-steps.ts');
  return (await findNextStep(dir, { signal }).catch(() => 'start')) !== 'start';
}

function hasLostMajority(dir: string, { nodes }: ClusterConfig, error: ClusterError): boolean {
  const reported = error instanceof LostDataError ? error.nodes : [];
  const withData = nodes.filter(({ id }) => mayHoldData(clusterFilePaths.data(dir, id)));
  // A cluster that has never started has no data anywhere.
  if (withData.length === 0 && reported.length === 0) return false;

  return withData.filter(({ id }) => !reported.includes(id)).length < majority(nodes.length);
}
