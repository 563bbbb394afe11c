/**
 * Chooses the first log index and revision of a restored or recovered cluster. The data cannot say
 * which numbers lost disks or other restores have used, so the clock does
 * (docs/decisions/0015-identity.md).
 */
import { ClusterError } from '../../../base/cluster-error.ts';

const EPOCH_MS = Date.UTC(2024, 0, 1);
/** More entries than a cluster averages over its life. */
const NUMBERS_PER_MS = 100;
const SAFETY_GAP = 1_000_000_000;
/** Snapshots store numbers in six bytes. The rest is left for the new cluster. */
const MAX_FIRST = 2 ** 48 - 2 ** 44;

/**
 * `known` is the highest number in data from the time `knownAt`. Times are milliseconds since 1970.
 */
export function firstNumber(known: number, knownAt: number, now: number): number {
  const byClock = NUMBERS_PER_MS * (now - EPOCH_MS);
  const ageMs = knownAt < EPOCH_MS ? 0 : Math.max(0, now - knownAt);
  // Data ahead of the clock come from a wrong clock, then or now.
  const first = byClock > known ? byClock : known + SAFETY_GAP + NUMBERS_PER_MS * ageMs;
  if (first <= MAX_FIRST) return first;
  const clock = new Date(now).toISOString();
  throw new ClusterError(
    `Nothing was changed: revision ${first} is too high to store. Check this machine's clock (${clock}).`,
  );
}
