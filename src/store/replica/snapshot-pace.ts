/**
 * Keeps a snapshot in step with the log, so that the log has a bound at any rate of writes.
 *
 * A snapshot is written and then read back in small portions, which hardly delay other calls. Large
 * writes can outrun that. So each byte of the log makes some work of the snapshot due, at the least
 * rate that finishes it within the allowed growth, and the portions grow while work is overdue.
 *
 * `Snapshotter` reports the growth of the log. The snapshot's files ask for the overdue bytes before
 * each portion, and report what they have done.
 */

/** The share of a snapshot's size by which the log may grow while that snapshot is taken. */
const GROWTH_SHARE = 0.5;
/** The work of reading a byte back, if that of writing it is 1. */
const READ_COST = 0.5;
/** Bounds the time of one turn, such as the first one after the disk has stalled. */
const MAX_WORK_PER_TURN = 8 * 1_024 * 1_024;

export class SnapshotPace {
  readonly #workPerLogByte: number;
  /** Negative while the snapshot is ahead of the log. */
  #overdueWork = 0;

  /**
   * The log may always grow by `minGrowthBytes`, since a small snapshot that hurries would only be
   * taken more often.
   */
  constructor(expectedBytes: number, minGrowthBytes: number) {
    const growthBytes = Math.max(1, minGrowthBytes, GROWTH_SHARE * expectedBytes);
    this.#workPerLogByte = ((1 + READ_COST) * expectedBytes) / growthBytes;
  }

  /** The bytes that must be written to catch up with the log. */
  get overdueBytes(): number {
    return Math.max(0, Math.ceil(this.#overdueWork));
  }

  /** The least number of bytes to write in this turn. */
  get bytesToWrite(): number {
    return Math.min(this.overdueBytes, MAX_WORK_PER_TURN);
  }

  /** The least number of bytes to read back in this turn. */
  get bytesToRead(): number {
    return Math.ceil(this.bytesToWrite / READ_COST);
  }

  onLogGrown(bytes: number): void {
    this.#overdueWork += bytes * this.#workPerLogByte;
  }

  onWritten(bytes: number): void {
    this.#overdueWork -= bytes;
  }

  onRead(bytes: number): void {
    this.#overdueWork -= bytes * READ_COST;
  }
}
