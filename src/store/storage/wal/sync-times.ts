const MAX_SAMPLES = 1_024;

import { RecentMaximum } from '../../../base/recent-maximum.ts';
import type { ErrorFirstCallback, RaftLogStore } from '../../replica/ports.ts';
import type { Disk } from '../disk.ts';

export class SyncTimes {
  readonly #onSync: ((milliseconds: number) => void) | undefined;
  readonly #ring = new Float64Array(MAX_SAMPLES);
  readonly #recent = new RecentMaximum();
  #count = 0;

  constructor(onSync?: (milliseconds: number) => void) {
    this.#onSync = onSync;
  }

  add(milliseconds: number, nowMs: number): void {
    this.#onSync?.(milliseconds);
    this.#ring[this.#count % MAX_SAMPLES] = milliseconds;
    this.#recent.add(milliseconds, nowMs);
    this.#count += 1;
  }

  /** Returns statistics of the node's last 1,024 disk syncs; `count` covers all since the start. */
  summary(nowMs: number): ReturnType<RaftLogStore['syncTimes']> {
    const recent = this.#ring.slice(0, Math.min(this.#count, MAX_SAMPLES)).sort();
    const at = (share: number): number =>
      recent[Math.min(recent.length - 1, Math.floor(recent.length * share))] ?? 0;
    return {
      p50Ms: at(0.5),
      p99Ms: at(0.99),
      maxMs: at(1),
      count: this.#count,
      recentMaxMs: this.#recent.read(nowMs),
    };
  }
}

export function withSyncDurationRecording(
  disk: Pick<Disk, 'now'>,
  syncTimes: SyncTimes,
  step: (done: ErrorFirstCallback) => void,
): (done: ErrorFirstCallback) => void {
  return (done) => {
    const startedAt = disk.now();
    step((error) => {
      const endedAt = disk.now();
      syncTimes.add(endedAt - startedAt, endedAt);
      done(error);
    });
  };
}
