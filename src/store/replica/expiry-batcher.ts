/**
 * Merges leases that expire in quick succession into one event. The owner calls `add` for each
 * lease, and `takeDue` regularly. The batcher has no timer, so it costs an unwatched node nothing.
 */
import type { WallClockTime } from '../../base/brand.ts';
import { LIMITS } from '../../base/limits.ts';
import type { ExpiryBatch, LeaseExpiry } from '../../protocol/status/lease-expiry.ts';

/** A batch ends when no lease has expired for this long. */
const QUIET_MS = 1_000;
/** If leases expire all the time, a batch ends after this long. */
const MAX_BATCH_MS = 10_000;

export class ExpiryBatcher {
  #batch: ExpiryBatch | null = null;
  #firstAt = 0;
  #lastAt = 0;

  /** `now` is monotonic. */
  add({ lease, locks: added }: LeaseExpiry, now: number, time: WallClockTime): void {
    const before = this.#batch;
    if (before === null) this.#firstAt = now;
    this.#lastAt = now;

    const locks = [...new Set([...(before?.locks ?? []), ...added])];
    this.#batch = {
      lease,
      time,
      count: (before?.count ?? 0) + 1,
      locks: locks.slice(0, LIMITS.locksPerEvent),
      hasMoreLocks: before?.hasMoreLocks === true || locks.length > LIMITS.locksPerEvent,
    };
  }

  takeDue(now: number): ExpiryBatch | null {
    if (now < Math.min(this.#lastAt + QUIET_MS, this.#firstAt + MAX_BATCH_MS)) return null;
    const batch = this.#batch;
    this.#batch = null;
    return batch;
  }
}
