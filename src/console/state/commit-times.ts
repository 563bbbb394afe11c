/** Compares the commit time under a fault with that before it. */
import { formatRoundedTime } from '../../base/text/measured-time.ts';
import { COMMIT_TIME_WINDOW_MS } from '../../protocol/status/timing.ts';
import type { CommitSample } from './predictions.ts';

/** On a busy machine, the commit time varies by less than this. */
const SLOWDOWN = { factor: 2, leastMs: 50 };

export interface CommitTimes {
  readonly duringMs: number;
  /** Null if there were no writes just before the fault. */
  readonly beforeMs: number | null;
  readonly isSlower: boolean;
}

/** Null until the leader has reported a commit time that covers only the time after `since`. */
export function compareCommitTimes(
  samples: readonly CommitSample[],
  since: number,
): CommitTimes | null {
  const during = samples
    .flatMap(({ at, commitMs }) => (at < since + COMMIT_TIME_WINDOW_MS ? [] : (commitMs ?? [])))
    .sort((a, b) => a - b);
  const duringMs = during[during.length >> 1];
  if (duringMs === undefined) return null;

  const beforeMs = samples.findLast(({ at }) => at <= since)?.commitMs ?? null;
  const usualMs = beforeMs ?? 0;
  const isSlower = duringMs >= Math.max(SLOWDOWN.factor * usualMs, usualMs + SLOWDOWN.leastMs);
  return { duringMs, beforeMs, isSlower };
}

export function formatCommitTimes({ duringMs, beforeMs }: CommitTimes): string {
  const before = beforeMs === null ? '' : `, before ${formatRoundedTime(beforeMs)}`;
  return `commits took ${formatRoundedTime(duringMs)}${before}`;
}
