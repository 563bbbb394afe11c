/**
 * Builds and counts the refusals of one node, for its status. The metrics and `doctor` read them
 * from there.
 */
import { type ErrorData, RpcError } from './errors.ts';
import { OVERLOADS, type OverloadCause } from './overloads.ts';

/**
 * The status reports a refusal for this long, so that `doctor` also finds an overload that comes in
 * bursts.
 */
const RECENT_MS = 60_000;
const BUCKET_MS = 1_000;

interface Tally {
  total: number;
  /** Oldest first. */
  buckets: { readonly since: number; count: number }[];
}

interface RefusalCounts {
  readonly refused: number;
  readonly refusedLately: number;
}

export class OverloadCounter {
  readonly #clock: { now(): number };
  readonly #tallies = new Map<OverloadCause, Tally>();

  constructor(clock: { now(): number }) {
    this.#clock = clock;
  }

  /** Counts refused calls, and returns the data of their error OVERLOADED. */
  refuse(cause: OverloadCause, calls = 1): ErrorData {
    const now = this.#clock.now();
    const tally = this.#tallies.get(cause) ?? { total: 0, buckets: [] };
    this.#tallies.set(cause, tally);
    tally.total += calls;
    const newest = tally.buckets.at(-1);
    if (newest !== undefined && now - newest.since < BUCKET_MS) {
      newest.count += calls;
    } else {
      tally.buckets = [
        ...tally.buckets.slice(-RECENT_MS / BUCKET_MS),
        { since: now, count: calls },
      ];
    }

    return OVERLOADS[cause].data;
  }

  /** Counts one refused call, and returns its error. */
  error(cause: OverloadCause, detail?: string): RpcError {
    const data = this.refuse(cause);
    return new RpcError('OVERLOADED', detail === undefined ? data : { detail, ...data });
  }

  countsOf(cause: OverloadCause): RefusalCounts {
    const { buckets = [], total = 0 } = this.#tallies.get(cause) ?? {};
    const recent = buckets.filter(({ since }) => this.#clock.now() - since < RECENT_MS);
    return { refused: total, refusedLately: recent.reduce((sum, { count }) => sum + count, 0) };
  }

  /** The counts of the causes that have occurred; undefined if none has. */
  status(): Readonly<Record<string, RefusalCounts>> | undefined {
    if (this.#tallies.size === 0) return undefined;
    return Object.fromEntries(
      [...this.#tallies.keys()].map((cause) => [cause, this.countsOf(cause)]),
    );
  }
}
