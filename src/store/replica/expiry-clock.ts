/**
 * The cluster's clock, by which keys expire (docs/decisions/0030-expiry.md). Every member continues
 * the last reading that it has applied by its own monotonic clock. It applied that reading after
 * the reading was made, so it is never ahead of the leader that made it, and a new leader loses only
 * that delay.
 *
 * The leader logs a reading with each write that has a time to live, when a key is due, when its
 * term begins, when a member connects, and at intervals. The replica calls `applied` for each entry, `turn` in each
 * of its turns, and schedules one for `deadline`.
 */
import { asClusterTime, asMillis, type ClusterTime, type Millis } from '../../base/brand.ts';
import type { ReadonlyDeadlines } from '../kv/deadlines.ts';

/** The keys that become due within this time share an entry. */
const MIN_INTERVAL_MS = 250;
/** A member that has restarted is behind by at most this much of the time before its start. */
const MAX_INTERVAL_MS = 10_000;
const NEVER = asMillis(Number.POSITIVE_INFINITY);

export interface ExpiryClockOptions {
  readonly now: () => Millis;
  readonly deadlines: () => ReadonlyDeadlines;
  /** Whether this member leads, and has applied the readings of all earlier leaders. */
  readonly isEstablished: () => boolean;
  readonly isDiskFull: () => boolean;
  /** Proposes to advance the clock, and to delete the keys that are due. */
  readonly expire: (reading: ClusterTime, done: (isApplied: boolean) => void) => void;
}

export class ExpiryClock {
  readonly #options: ExpiryClockOptions;
  /** The cluster's clock minus this member's. */
  #offsetMs = 0;
  #seenReadings = 0;
  #isReadingWanted = false;
  /** It is NEVER while an entry is proposed. */
  #pausedUntil = asMillis(0);

  constructor(options: ExpiryClockOptions) {
    this.#options = options;
    this.adopt();
  }

  /** What this member takes the time to be. Only `reading` may go into the log. */
  get now(): ClusterTime {
    return asClusterTime(Math.floor(this.#options.now() + this.#offsetMs));
  }

  /** Null unless this member leads, and knows all earlier readings. */
  get reading(): ClusterTime | null {
    return this.#options.isEstablished() ? this.now : null;
  }

  /** When the next entry is needed. A full disk keeps its last room for entries that delete. */
  get deadline(): Millis {
    const { deadlines, isDiskFull, isEstablished } = this.#options;
    const first = isEstablished() ? deadlines().first : null;
    if (first === null) return NEVER;

    const nextReading = deadlines().clock + (this.#isReadingWanted ? 0 : MAX_INTERVAL_MS);
    const due = isDiskFull() ? first : Math.min(first, nextReading);
    return asMillis(Math.max(Math.ceil(due - this.#offsetMs), this.#pausedUntil));
  }

  /** Continues from the state's clock, as after a start or a snapshot. */
  adopt(): void {
    const { clock, readings } = this.#options.deadlines();
    this.#offsetMs = clock - this.#options.now();
    this.#seenReadings = readings;
  }

  /** An established leader has made the reading itself, and would lose the time since then. */
  applied(): void {
    const { readings } = this.#options.deadlines();
    if (!this.#options.isEstablished()) {
      if (readings !== this.#seenReadings) this.adopt();
      this.requestReading();
    } else if (readings !== this.#seenReadings) {
      this.#seenReadings = readings;
      this.#isReadingWanted = false;
    }
  }

  /**
   * A member that has restarted continues from the last reading in the log. Without a fresh one, it
   * would take the clock back once it leads, and such losses would add up.
   */
  requestReading(): void {
    this.#isReadingWanted = true;
  }

  turn(now: Millis): void {
    if (now < this.deadline) return;

    const reading = this.now;
    this.#pausedUntil = NEVER;
    this.#options.expire(reading, (isApplied) => {
      const hasMore = isApplied && (this.#options.deadlines().first ?? NEVER) <= reading;
      this.#pausedUntil = asMillis(hasMore ? 0 : this.#options.now() + MIN_INTERVAL_MS);
    });
  }
}
