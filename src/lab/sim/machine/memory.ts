/**
 * The memory of a simulated node that has little of it, so that the node shortens its log and its
 * history.
 */
import type { MemoryMonitor } from '../../../store/node/host.ts';
import { REFUSE_RATIO } from '../../../store/replica/growth-guard.ts';

export const AMPLE_MEMORY: MemoryMonitor = {
  fileBytes: null,
  uses: () => [],
  collect: (done) => done(),
};

/** A history of twenty small changes takes about a sixth of this. */
const LIMIT_BYTES = 16_000;
const OTHER_SHARE = 0.63;
/** The shortage comes and goes, so that the node also lifts its limits. */
const PERIOD_MS = 4_000;
const SHORT_MS = 3_000;

/** The node never reaches the refusal of writes, which the seeds with a quota cover. */
export function createLittleMemory(now: () => number, historyBytes: () => number): MemoryMonitor {
  const share = (): number =>
    now() % PERIOD_MS < SHORT_MS
      ? Math.min(OTHER_SHARE + historyBytes() / LIMIT_BYTES, REFUSE_RATIO - 0.01)
      : 0;
  return {
    ...AMPLE_MEMORY,
    uses: () => [
      { limit: 'its memory', limitBytes: LIMIT_BYTES, usedBytes: share() * LIMIT_BYTES },
    ],
  };
}
