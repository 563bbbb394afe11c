/** What a leader reports about the leases that have expired. */
import type { WallClockTime } from '../../base/brand.ts';

export interface LeaseExpiry {
  readonly lease: number;
  /** The locks that the lease held, and not those that it waited for. */
  readonly locks: readonly string[];
}

export interface ExpiryBatch extends LeaseExpiry {
  /** The number of leases. `lease` and `time` are those of the last one. */
  readonly count: number;
  readonly time: WallClockTime;
  readonly hasMoreLocks: boolean;
}
