/** Records the latencies and errors of a benchmark, in total and over time. */
import { errorMessageOf } from '../../base/cluster-error.ts';
import { type ErrorKind, RpcError } from '../../base/errors.ts';
import { LatencyHistogram } from './latency-histogram.ts';

const BENCHMARK_SLICE_COUNT = 60;

/**
 * Throughput and latency in one sixtieth of a benchmark's measured period: one point of the charts
 * over time.
 */
export interface BenchmarkTimeSlice {
  readonly perSecond: number;
  readonly p99Ms: number;
}

export interface BenchmarkMeasurements {
  readonly operations: number;
  readonly seconds: number;
  readonly perSecond: number;
  /**
   * Latencies of the benchmark's operations in milliseconds, from when an operation was due until
   * its response.
   */
  readonly latency: LatencyHistogram;
  /**
   * Operations that were due while all clients were busy, and never sent. `latency` includes their
   * waiting time.
   */
  readonly neverSent: number;
  /**
   * Delay caused by the load generator: milliseconds from when an operation was due and a client
   * was free until it was sent.
   */
  readonly lateness: LatencyHistogram;
  readonly errors: ReadonlyMap<ErrorKind | 'OTHER', number>;
  /** Failed operations are not in `latency`. */
  readonly slowestFailure: { readonly tookMs: number; readonly message: string } | null;
  readonly slices: readonly BenchmarkTimeSlice[];
}

/**
 * All times are milliseconds of one clock. Operations due before `measureFrom` are warm-up and not
 * measured.
 */
export class BenchmarkRecorder {
  readonly #measureFrom: number;
  readonly #endsAt: number;
  readonly #sliceMs: number;
  readonly #latency = new LatencyHistogram();
  readonly #lateness = new LatencyHistogram();
  readonly #errors = new Map<ErrorKind | 'OTHER', number>();
  readonly #slices = Array.from({ length: BENCHMARK_SLICE_COUNT }, () => new LatencyHistogram());
  #slowestFailure: BenchmarkMeasurements['slowestFailure'] = null;
  #operations = 0;
  #completed = 0;
  #neverSent = 0;
  #inTime = 0;

  constructor(measureFrom: number, endsAt: number) {
    this.#measureFrom = measureFrom;
    this.#endsAt = endsAt;
    this.#sliceMs = (endsAt - measureFrom) / BENCHMARK_SLICE_COUNT;
  }

  get operations(): number {
    return this.#operations;
  }

  /** Number of successful benchmark operations, warm-up included. */
  get completed(): number {
    return this.#completed;
  }

  sent(due: number, mayBeSentFrom: number, now: number): void {
    if (due >= this.#measureFrom) this.#lateness.record(now - mayBeSentFrom);
  }

  succeeded(due: number, now: number): void {
    this.#completed += 1;
    if (now >= this.#measureFrom && now < this.#endsAt) {
      this.#inTime += 1;
      this.#slices[Math.floor((now - this.#measureFrom) / this.#sliceMs)]?.record(now - due);
    }
    if (due < this.#measureFrom) return;
    this.#operations += 1;
    this.#latency.record(now - due);
  }

  /**
   * An operation of the warm-up counts if it fails later: it may have blocked its client for the
   * whole run.
   */
  failed(due: number, now: number, error: unknown): void {
    if (now < this.#measureFrom) return;
    if (now - due > (this.#slowestFailure?.tookMs ?? -1)) {
      this.#slowestFailure = { tookMs: now - due, message: errorMessageOf(error) };
    }
    const kind = error instanceof RpcError ? error.kind : 'OTHER';
    this.#errors.set(kind, (this.#errors.get(kind) ?? 0) + 1);
  }

  /**
   * Without the operations that were never sent, the slowest moments would be missing from the
   * latencies.
   */
  wasNeverSent(due: number, now: number, times: number): void {
    if (due < this.#measureFrom) return;
    this.#neverSent += times;
    this.#latency.record(now - due, times);
  }

  /**
   * Returns the measurements of the benchmark. `now` is earlier than the planned end if the load
   * was interrupted.
   */
  result(now: number): BenchmarkMeasurements {
    const perSecond = 1_000 / this.#sliceMs;
    const seconds = Math.max(0, Math.min(now, this.#endsAt) - this.#measureFrom) / 1_000;
    return {
      operations: this.#operations,
      seconds,
      perSecond: seconds > 0 ? this.#inTime / seconds : 0,
      latency: this.#latency,
      neverSent: this.#neverSent,
      lateness: this.#lateness,
      errors: this.#errors,
      slowestFailure: this.#slowestFailure,
      slices: this.#slices.map((slice) => ({
        perSecond: slice.count * perSecond,
        p99Ms: slice.percentile(0.99),
      })),
    };
  }
}
