/**
 * Fits an import to the speed of the cluster, so that other clients get their turn on narrow links.
 * The leader cannot do that alone: it does not know the speed of idle links, and it cannot split a
 * transaction.
 *
 * `Importer` reports each acknowledged write, and asks for the two limits. All sizes are in UTF-16
 * units.
 */

import { LIMITS } from '../../base/limits.ts';
import { clamp } from '../../base/numbers.ts';
import { RecentRate } from '../../base/recent-rate.ts';

const FIRST_WINDOW_UNITS = 32 * 1_024;
/**
 * Large values leave fewer writes in flight, so that they do not fill the memory or wait beyond
 * their deadline.
 */
const MAX_WINDOW_UNITS = 8 * 1_024 * 1_024;
const MIN_TRANSACTION_UNITS = 8 * 1_024;
/**
 * The transactions in flight then last longer than the leader's backlog, so the import keeps its
 * share beside a greedy client.
 */
const TRANSACTION_MS = 400;

export class ImportPace {
  #totalUnits = 0;
  readonly #acknowledged: RecentRate;

  constructor(now: number) {
    this.#acknowledged = new RecentRate(now);
  }

  /** How much may be in flight. It doubles with each round trip. */
  get windowUnits(): number {
    return Math.min(FIRST_WINDOW_UNITS + this.#totalUnits, MAX_WINDOW_UNITS);
  }

  /** The size of one group of records. */
  get groupUnits(): number {
    return clamp(
      (this.#acknowledged.perSecond * TRANSACTION_MS) / 1_000,
      MIN_TRANSACTION_UNITS,
      LIMITS.bulkUnits,
    );
  }

  acknowledged(now: number, units: number): void {
    this.#totalUnits += units;
    this.#acknowledged.add(now, units);
  }
}
