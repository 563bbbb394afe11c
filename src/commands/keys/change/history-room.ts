/** Decides before a change whether a revert could take it back. */

import { LIMITS } from '../../../base/limits.ts';
import { formatByteSize } from '../../../base/text/byte-size.ts';
import { formatCountWithNoun } from '../../../base/text/wording.ts';
import type { ClusterDriver } from '../../../cluster/driver.ts';
import { historyLimitsFor } from '../../../protocol/keys/history.ts';
import { type Batch, KEY_OVERHEAD_BYTES, MAX_PLAN_BYTES, sumOf, writtenBytesOf } from './plan.ts';

const REFRESH_MS = 1_000;

/** Any node may lead at the time of a revert, so the shortest history counts. */
async function readHistoryLength(driver: ClusterDriver): Promise<number> {
  if (driver.status().nodes.every(({ status }) => status === null)) {
    await driver.refresh(REFRESH_MS);
  }
  const lengths = driver
    .status()
    .nodes.flatMap(({ status }) => status?.settings ?? [])
    .map(
      ({ historyChanges, etcdApi }) =>
        historyChanges ?? (etcdApi ? LIMITS.etcdHistoryChanges : LIMITS.historyChanges),
    );
  return lengths.length === 0 ? LIMITS.historyChanges : Math.min(...lengths);
}

/**
 * Says why the changes could not be taken back; null if they could. The history never counts more
 * units than a text has bytes.
 */
export async function findRevertProblem(
  driver: ClusterDriver,
  changes: Batch,
): Promise<string | null> {
  const count = sumOf(changes, ({ range, keyCount, steps }) => (range ? keyCount : steps.length));
  const replaced = sumOf(changes, ({ replacedBytes }) => replacedBytes);
  const written = sumOf(changes, writtenBytesOf);
  const size = `${formatCountWithNoun(count, 'change')} of ${formatByteSize(replaced + written)}`;
  const limits = driver.dialect?.keepsWholeHistory
    ? null
    : historyLimitsFor(await readHistoryLength(driver));
  if (limits !== null && (count > limits.changes || replaced + written > limits.units)) {
    return `This cannot be undone: it makes ${size}, and the history keeps at most ${formatCountWithNoun(limits.changes, 'change')} and ${formatByteSize(limits.units)}.`;
  }
  if (Math.max(replaced, written) + count * KEY_OVERHEAD_BYTES > MAX_PLAN_BYTES) {
    return `This cannot be undone in one step: it makes ${size}, which is more than a revert holds in memory.`;
  }

  return null;
}
