/** Compares the time of commits or of reads under a fault with that before it. */
import { formatRoundedTime } from '../../base/text/measured-time.ts';
import { COMMIT_TIME_WINDOW_MS, READ_WINDOW_MS } from '../../protocol/status/timing.ts';
import type { CommitSample } from './predictions.ts';

/** On a busy machine, these times vary by less than this. */
const SLOWDOWN = { factor: 2, leastMs: 50 };

const CALLS = {
  commits: { windowMs: COMMIT_TIME_WINDOW_MS, timeOf: ({ commitMs }: CommitSample) => commitMs },
  reads: { windowMs: READ_WINDOW_MS, timeOf: ({ reads }: CommitSample) => reads?.timeMs ?? null },
};

export interface CallTimes {
  readonly calls: keyof typeof CALLS;
  readonly duringMs: number;
  /** Null if there were no such calls just before the fault. */
  readonly beforeMs: number | null;
  readonly isSlower: boolean;
}

/** Null until the nodes have reported a time that covers only the calls after `since`. */
export function compareCallTimes(
  calls: CallTimes['calls'],
  samples: readonly CommitSample[],
  since: number,
): CallTimes | null {
  const { windowMs, timeOf } = CALLS[calls];
  const during = samples
    .flatMap((sample) => (sample.at < since + windowMs ? [] : (timeOf(sample) ?? [])))
    .sort((a, b) => a - b);
  const duringMs = during[during.length >> 1];
  if (duringMs === undefined) return null;

  const before = samples.findLast((sample) => sample.at <= since && timeOf(sample) !== null);
  const beforeMs = before === undefined ? null : timeOf(before);
  const usualMs = beforeMs ?? 0;
  const isSlower = duringMs >= Math.max(SLOWDOWN.factor * usualMs, usualMs + SLOWDOWN.leastMs);
  return { calls, duringMs, beforeMs, isSlower };
}

export function formatCallTimes({ calls, duringMs, beforeMs }: CallTimes): string {
  const before = beforeMs === null ? '' : `, before ${formatRoundedTime(beforeMs)}`;
  return `${calls} took ${formatRoundedTime(duringMs)}${before}`;
}
