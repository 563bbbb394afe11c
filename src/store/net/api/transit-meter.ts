/**
 * Tracks the forwarded writes that have not reached the leader yet, and how many of them the link
 * carries in about a second.
 *
 * A response also waits for the leader's queue, links and disks, so it says little about this link.
 * The meter therefore puts a marker after every quarter of its limit, and the leader's echo shows
 * that the writes before it have arrived. `ForwardWindow` calls `sent` and `answered` for each
 * large write. All sizes are in UTF-16 units.
 */
import type { Clock } from '../../../base/clock.ts';
import { LIMITS } from '../../../base/limits.ts';
import { RecentRate } from '../../../base/recent-rate.ts';

const MIN_LIMIT_UNITS = 64 * 1_024;
/** Half of what a node reads from one connection, so that reads and keep-alives still pass. */
const MAX_UNANSWERED_UNITS = LIMITS.inflightPerConnectionBytes / 2;

/**
 * Calls `onRead` once the leader has read all that was sent before. Returns false if it can send no
 * marker now.
 */
export type SendMarker = (onRead: () => void) => boolean;

export interface SentWrite {
  readonly units: number;
  /** The size of all writes up to this one. */
  readonly end: number;
}

export class TransitMeter {
  readonly #clock: Pick<Clock, 'now'>;
  readonly #sendMarker: SendMarker;
  readonly #onArrival: () => void;
  readonly #arrived: RecentRate;
  /** The writes that are not known to have arrived, oldest first. */
  readonly #writes = new Set<SentWrite>();
  /**
   * The speeds of the last two large transfers. One slow transfer may be a pause of a busy machine.
   */
  #msPerUnit: readonly [number, number] = [0, 0];
  /** The size of `#writes`. */
  #units = 0;
  #unansweredUnits = 0;
  #sentUnits = 0;
  #markedUnits = 0;

  constructor(clock: Pick<Clock, 'now'>, sendMarker: SendMarker, onArrival: () => void) {
    this.#clock = clock;
    this.#sendMarker = sendMarker;
    this.#onArrival = onArrival;
    this.#arrived = new RecentRate(clock.now());
  }

  /**
   * On a narrow link, a second of transfer also limits the unanswered writes. Otherwise the leader
   * would keep a backlog of its own, and a write would wait in both.
   */
  get hasRoom(): boolean {
    const maxUnansweredUnits = Math.min(
      MIN_LIMIT_UNITS + 1_000 / this.#bestMsPerUnit,
      MAX_UNANSWERED_UNITS,
    );
    return this.#units < this.#limitUnits && this.#unansweredUnits < maxUnansweredUnits;
  }

  get isIdle(): boolean {
    return this.#unansweredUnits === 0;
  }

  /**
   * How long the writes in transit and `units` more will take. It is 0 until two transfers have
   * been timed.
   */
  transferMs(units: number): number {
    return (this.#units + units) * this.#bestMsPerUnit;
  }

  /**
   * How long a further write would take to be replicated too, if the leader's links are as fast as
   * this one.
   */
  replicationMs(units: number): number {
    return (this.#unansweredUnits + 2 * units) * this.#bestMsPerUnit;
  }

  sent(units: number): SentWrite {
    // The average falls after an idle time.
    if (this.#units === 0) this.#arrived.add(this.#clock.now(), 0);
    this.#units += units;
    this.#unansweredUnits += units;
    this.#sentUnits += units;
    const write = { units, end: this.#sentUnits };
    this.#writes.add(write);
    this.#markIfDue();
    return write;
  }

  /** A write that has failed may never have arrived, so it does not raise the limit. */
  answered(write: SentWrite, hasSucceeded: boolean): void {
    this.#unansweredUnits -= write.units;
    if (this.#writes.delete(write)) {
      this.#units -= write.units;
      this.#arrived.add(this.#clock.now(), hasSucceeded ? write.units : 0);
    }
    this.#markIfDue();
  }

  get #limitUnits(): number {
    return MIN_LIMIT_UNITS + this.#arrived.perSecond;
  }

  /** A fast link needs no markers, so the timed transfers may be old. */
  get #bestMsPerUnit(): number {
    return Math.min(...this.#msPerUnit, 1_000 / this.#arrived.perSecond);
  }

  #markIfDue(): void {
    const limit = this.#limitUnits;
    const units = this.#units;
    const end = this.#sentUnits;
    if (limit >= MAX_UNANSWERED_UNITS || units < limit / 2 || end - this.#markedUnits < limit / 4) {
      return;
    }

    const markedAt = this.#clock.now();
    const isSent = this.#sendMarker(() => {
      if (units >= MIN_LIMIT_UNITS) {
        this.#msPerUnit = [this.#msPerUnit[1], (this.#clock.now() - markedAt) / units];
      }
      this.#arriveUpTo(end);
    });

    if (isSent) this.#markedUnits = end;
  }

  #arriveUpTo(end: number): void {
    for (const write of this.#writes) {
      if (write.end > end) break;
      this.#writes.delete(write);
      this.#units -= write.units;
      this.#arrived.add(this.#clock.now(), write.units);
    }
    this.#markIfDue();
    this.#onArrival();
  }
}
