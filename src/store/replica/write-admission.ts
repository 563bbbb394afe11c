/**
 * Decides when a leader appends a write, by how long its links need for the backlog: the entries
 * that no majority has received.
 *
 * The backlog is limited to about a second of transfer. Further writes wait in `CallQueue`, where
 * they delay no read and can still be refused with a definite outcome. On fast links, the limit
 * doubles with each round trip. Slow disks do not lower it, since a follower reports entries before
 * it has synced them.
 *
 * One slow transfer may be a pause of a busy machine. After two in a row, the links count as
 * congested, and a write that would miss its deadline at their speed is refused at once.
 *
 * `CallQueue` calls `appended` for each entry, and `update` after each turn. All sizes are in
 * UTF-16 units.
 */
import { RecentRate } from '../../base/recent-rate.ts';

/**
 * A leader with a smaller backlog admits a write of any size. A link of 1 Mbit/s carries it in a
 * quarter of a second.
 */
const IDLE_UNITS = 32 * 1_024;
/** Small writes may exceed the limit of the backlog by this much together. */
const RESERVE_UNITS = 4 * 1_024;
const BACKLOG_MS = 1_000;
const SLOW_TRANSFER_MS = BACKLOG_MS / 2;
/**
 * A write may wait in a queue for this share of its time. Otherwise small writes would fill it
 * until no large one fits.
 */
const WAIT_SHARE = 2 / 3;
/** The rest of a write's time is left for the disks and the response. */
const TRANSFER_SHARE = 0.9;

export class WriteAdmission {
  #backlogUnits = 0;
  /** What a majority receives. It is updated when the backlog shrinks or begins. */
  readonly #received = new RecentRate(0);
  /**
   * The backlog whose transfer is being timed. There is one at a time, so a pause affects only one
   * measurement.
   */
  #timed: { readonly since: number; readonly units: number; leftUnits: number } | null = null;
  /** The last timed transfer, if it was slow. */
  #slow: { readonly endedAt: number; readonly msPerUnit: number } | null = null;
  /** The better speed of the last two transfers if both were slow, and otherwise 0. */
  #msPerUnit = 0;
  #reserveLeftUnits = RESERVE_UNITS;

  get hasRoom(): boolean {
    return this.hasRoomAfter(0);
  }

  /**
   * `entryUnits` of the write's batch are admitted already. On congested links, a whole batch could
   * double the backlog.
   */
  hasRoomAfter(entryUnits: number): boolean {
    return (
      this.#backlogUnits + (this.#msPerUnit === 0 ? 0 : entryUnits) <
      IDLE_UNITS + this.#received.perSecond
    );
  }

  /**
   * Makes room for a small write, which would otherwise wait for a large write of every other
   * client. After a backlog of unknown duration there is no reserve, since a write that is not
   * appended can still be refused with a definite outcome.
   */
  takeFromReserve(units: number): boolean {
    const isDurationKnown =
      this.#msPerUnit > 0 || this.#backlogUnits < 2 * (IDLE_UNITS + this.#received.perSecond);
    if (!isDurationKnown || units > this.#reserveLeftUnits) return false;
    this.#reserveLeftUnits -= units;
    return true;
  }

  /** Whether a write would miss its deadline, if `queuedUnits` of other writes wait before it. */
  isTooLate(now: number, deadline: number, units: number, queuedUnits: number): boolean {
    if (this.#backlogUnits < IDLE_UNITS || this.#msPerUnit === 0) return false;
    const backlogMs = Math.max(
      0,
      this.#backlogUnits * this.#msPerUnit - (now - this.#received.updatedAt),
    );
    const waitMs = backlogMs + queuedUnits * this.#msPerUnit;
    const leftMs = deadline - now;
    const queuesTooLong = queuedUnits >= IDLE_UNITS && waitMs > WAIT_SHARE * leftMs;
    return queuesTooLong || waitMs + units * this.#msPerUnit > TRANSFER_SHARE * leftMs;
  }

  appended(now: number, units: number): void {
    if (this.#backlogUnits === 0) this.#received.add(now, 0);
    this.#backlogUnits += units;
  }

  update(now: number, backlogUnits: number): void {
    const receivedUnits = this.#backlogUnits - backlogUnits;
    this.#backlogUnits = backlogUnits;
    if (receivedUnits > 0) {
      this.#received.add(now, receivedUnits);
      this.#time(now, receivedUnits);
    }

    if (this.hasRoom) this.#reserveLeftUnits = RESERVE_UNITS;
    if (this.#timed !== null) return;

    if (this.#slow !== null && now - this.#slow.endedAt > BACKLOG_MS) this.#endCongestion();
    if (backlogUnits >= IDLE_UNITS) {
      this.#timed = { since: now, units: backlogUnits, leftUnits: backlogUnits };
    }
  }

  #time(now: number, receivedUnits: number): void {
    const timed = this.#timed;
    if (timed === null) return;

    timed.leftUnits -= receivedUnits;
    if (timed.leftUnits > 0) return;

    this.#timed = null;
    if (now - timed.since < SLOW_TRANSFER_MS) {
      this.#endCongestion();
      return;
    }

    const msPerUnit = (now - timed.since) / (timed.units - timed.leftUnits);
    this.#msPerUnit = Math.min(msPerUnit, this.#slow?.msPerUnit ?? 0);
    this.#slow = { endedAt: now, msPerUnit };
  }

  #endCongestion(): void {
    this.#slow = null;
    this.#msPerUnit = 0;
  }
}
