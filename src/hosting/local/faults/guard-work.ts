/** The cleanup that a guard performs after its console has died. */

import { errorMessageOf } from '../../../base/cluster-error.ts';
import { readLedger } from '../folder/ledger-file.ts';
import { stopAllNodes } from '../launch/lifecycle.ts';
import { saveLastCopies } from '../saving/last-copies.ts';
import { withLocalFaults } from './local-faults.ts';

/**
 * Heals the faults of a console that has ended. With `stopNodes`, stops all nodes, which also ends
 * all faults.
 */
export async function cleanUpClusterAfterConsole(
  dir: string,
  owner: string,
  stopNodes: boolean,
): Promise<void> {
  await withLocalFaults(dir, owner, async (faults) => {
    // Stopping the nodes also resumes paused ones and ends all faults. Healing the faults first
    // would restart killed nodes for nothing.
    if (stopNodes) await saveAndStop(dir);
    else await faults.endOwner(owner);
  });
}

async function saveAndStop(dir: string): Promise<void> {
  const { notes, failures, finish } = await saveLastCopies(dir, { nodes: null });
  for (const line of [...notes, ...failures]) process.stderr.write(`${line}\n`);
  try {
    await stopAllNodes(dir);
  } finally {
    for (const line of await finish()) process.stderr.write(`${line}\n`);
  }
}

/** True while the fault is in the fault ledger; false also if the cluster does not exist. */
export async function isFaultActive(dir: string, fault: number): Promise<boolean> {
  const { faults } = await readLedger(dir).catch(() => ({ faults: [] }));
  return faults.some(({ id }) => id === fault);
}

/** `now` is wall-clock time. Writes an error to stderr instead of rejecting. */
export async function healExpiredFaults(dir: string, now: number): Promise<void> {
  await withLocalFaults(dir, 'guard', (faults) => faults.expire(now)).catch((error: unknown) => {
    process.stderr.write(`${errorMessageOf(error)}\n`);
  });
}
