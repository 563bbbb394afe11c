/**
 * The rate, the failures and the median time of the reads that programs send to this node.
 *
 * The window consists of short slices. Each counts all of its reads, and keeps a sample of their
 * times, so neither time nor memory grows with the load. In the median, a sampled time stands for
 * its share of the slice's reads.
 */
import type { Clock } from '../../../base/clock.ts';
import { weightedMedian } from '../../../base/numbers.ts';
import type { MemberStatus } from '../../../protocol/status/status.ts';
import { READ_WINDOW_MS } from '../../../protocol/status/timing.ts';

const SLICE_MS = 250;
const SAMPLES_PER_SLICE = 12;
/** One slow read says nothing about the next. */
const MIN_TIMED_READS = 2;
/** Its multiples spread evenly, so they replace random numbers, and a simulation is repeatable. */
const GOLDEN_RATIO = (1 + Math.sqrt(5)) / 2;

interface Slice {
  readonly from: number;
  readonly timesMs: number[];
  succeeded: number;
  failed: number;
}

export class ReadMeter {
  readonly #clock: Pick<Clock, 'now'>;
  /** Oldest first. A time without reads has no slice. */
  #slices: Slice[] = [];
  #count = 0;
  #failedCount = 0;

  constructor(clock: Pick<Clock, 'now'>) {
    this.#clock = clock;
  }

  noteSuccess(endedAt: number, elapsedMs: number): void {
    const slice = this.#sliceAt(endedAt);
    this.#count += 1;
    slice.succeeded += 1;

    // Reservoir sampling: all reads of a slice are equally likely to be in its sample.
    const place =
      slice.succeeded <= SAMPLES_PER_SLICE
        ? slice.succeeded - 1
        : Math.floor(((this.#count * GOLDEN_RATIO) % 1) * slice.succeeded);
    if (place < SAMPLES_PER_SLICE) slice.timesMs[place] = elapsedMs;
  }

  noteFailure(endedAt: number): void {
    this.#sliceAt(endedAt).failed += 1;
    this.#count += 1;
    this.#failedCount += 1;
  }

  status(): NonNullable<MemberStatus['reads']> {
    const slices = this.#listRecentSlices(this.#clock.now());
    const succeeded = slices.reduce((sum, slice) => sum + slice.succeeded, 0);
    const failed = slices.reduce((sum, slice) => sum + slice.failed, 0);
    const medianMs = weightedMedian(
      slices.flatMap(({ timesMs, succeeded: count }) =>
        timesMs.map((value) => ({ value, weight: count / timesMs.length })),
      ),
    );

    const seconds = READ_WINDOW_MS / 1_000;
    return {
      count: this.#count,
      failedCount: this.#failedCount,
      perSecond: (succeeded + failed) / seconds,
      failedPerSecond: failed / seconds,
      timeMs: medianMs === null || succeeded < MIN_TIMED_READS ? null : Math.ceil(medianMs),
    };
  }

  #sliceAt(now: number): Slice {
    const newest = this.#slices.at(-1);
    if (newest !== undefined && now - newest.from < SLICE_MS) return newest;

    const slice: Slice = { from: now, timesMs: [], succeeded: 0, failed: 0 };
    this.#slices = [...this.#listRecentSlices(now), slice];
    return slice;
  }

  /** A slice counts while its middle is in the window, so the rate is right on average. */
  #listRecentSlices(now: number): readonly Slice[] {
    return this.#slices.filter(({ from }) => now - (from + SLICE_MS / 2) < READ_WINDOW_MS);
  }
}
