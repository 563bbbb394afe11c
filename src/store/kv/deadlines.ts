/**
 * The cluster's clock as the log has it, and the keys with a time to live in the order of their
 * deadlines (docs/decisions/0030-expiry.md). Methods take a deadline as the id that a key stores.
 */

import { asClusterTime, type ClusterTime } from '../../base/brand.ts';
import { LIMITS } from '../../base/limits.ts';
import { createSeededRandom } from '../../base/random.ts';
import type { StateHashSum } from '../../base/state-hash.ts';
import { deadlineOf, idOfDeadline } from '../../protocol/keys/deadline.ts';
import { SkipList } from './skip-list.ts';
import { hashClock } from './state-parts.ts';

export type ReadonlyDeadlines = Pick<Deadlines, 'clock' | 'first' | 'keysOf' | 'readings' | 'size'>;

const ID_DIGITS = 16;
const SEED = 1;
const NO_PAYLOAD = {};
const NO_PAYLOADS = { get: (): object => NO_PAYLOAD, set: (): void => {}, clear: (): void => {} };

/** `join` makes a flat string, which takes less memory than the result of `+`. */
const entryOf = (id: number, key = ''): string => [id, key].join('');

export class Deadlines {
  readonly #sum: StateHashSum;
  /** Each entry is an id followed by a key. */
  readonly #index = new SkipList<object, typeof NO_PAYLOADS>(
    createSeededRandom(SEED),
    null,
    NO_PAYLOADS,
  );
  #clock = asClusterTime(0);
  #readings = 0;

  constructor(sum: StateHashSum) {
    this.#sum = sum;
  }

  get size(): number {
    return this.#index.size;
  }

  /** The highest reading in the log; 0 before the first. */
  get clock(): ClusterTime {
    return this.#clock;
  }

  /** Counts the readings that this machine has applied. It is not part of the replicated state. */
  get readings(): number {
    return this.#readings;
  }

  /** The earliest deadline; null if no key has one. */
  get first(): ClusterTime | null {
    const index = this.#index;
    return index.size === 0
      ? null
      : deadlineOf(Number(index.keyAt(index.first).slice(0, ID_DIGITS)));
  }

  advance(reading: ClusterTime): void {
    this.#readings += 1;
    if (reading <= this.#clock) return;

    if (this.#clock > 0) this.#sum.remove(hashClock(this.#clock));
    this.#clock = reading;
    this.#sum.add(hashClock(reading));
  }

  /** Readings are rounded down, so one more millisecond keeps the key from expiring early. */
  idAfter(ttlMs: number): number {
    return idOfDeadline(asClusterTime(this.#clock + ttlMs + 1));
  }

  attach(id: number, key: string): void {
    this.#index.claim(entryOf(id, key));
  }

  detach(id: number, key: string): void {
    this.#index.remove(entryOf(id, key), () => {});
  }

  /**
   * Fills the empty index with `keys`, which are in order, and have the deadlines in `ids`. Sorting
   * and appending is several times faster than attaching each.
   */
  restore(keys: readonly string[], ids: readonly number[]): void {
    // The sort is stable, so keys with the same deadline keep their order. Sorting their places
    // lets each entry be made just before it is appended, which spares the processor's cache.
    const places = new Uint32Array(ids.length).map((_, at) => at);
    places.sort((a, b) => (ids[a] ?? 0) - (ids[b] ?? 0));
    for (const at of places) this.#index.appendSlot(entryOf(ids[at] ?? 0, keys[at]));
  }

  /** The earliest keys that are due, as many as one revision may delete. */
  due(): Set<string> {
    return this.#keysBetween(idOfDeadline(asClusterTime(0)), idOfDeadline(this.#clock));
  }

  keysOf(id: number): Set<string> {
    return this.#keysBetween(id, id);
  }

  #keysBetween(firstId: number, lastId: number): Set<string> {
    const index = this.#index;
    const end = entryOf(lastId + 1);
    const keys = new Set<string>();
    let place = index.seek(entryOf(firstId));
    while (place !== 0 && index.keyAt(place) < end && keys.size < LIMITS.changesPerRevision) {
      keys.add(index.keyAt(place).slice(ID_DIGITS));
      place = index.next(place);
    }
    return keys;
  }
}
