/** The steps of locks and watches, single calls, and the calls of bursts. */
export const LANES = { step: 0, single: 1, burst: 2 } as const;
export type Lane = (typeof LANES)[keyof typeof LANES];
const LANE_COUNT = 3;

/**
 * An item's position in a `Line`. It is a class, because V8 allocates an object literal among the
 * old objects once most of its kind have lived long, as they do in a burst. Every later spot would
 * then keep its item in memory until the next full collection.
 */
export class Spot<T> {
  readonly item: T;
  readonly lane: Lane;
  previous: Spot<T> | null = null;
  next: Spot<T> | null = null;

  constructor(item: T, lane: Lane) {
    this.item = item;
    this.lane = lane;
  }
}

/**
 * A queue whose lanes take turns, and from which any item can leave in constant time. A `Set` would
 * also keep the order, but finding its first item takes longer with every deletion.
 */
export class Line<T> {
  readonly #firsts: (Spot<T> | null)[] = [null, null, null];
  readonly #lasts: (Spot<T> | null)[] = [null, null, null];
  #nextLane = 0;

  get first(): T | undefined {
    return this.firstSpot?.item;
  }

  /** The spot whose turn it is. */
  get firstSpot(): Spot<T> | null {
    for (let step = 0; step < LANE_COUNT; step += 1) {
      const spot = this.#firsts[(this.#nextLane + step) % LANE_COUNT];
      if (spot) return spot;
    }
    return null;
  }

  firstOf(lane: Lane): Spot<T> | null {
    return this.#firsts[lane] ?? null;
  }

  lastOf(lane: Lane): Spot<T> | null {
    return this.#lasts[lane] ?? null;
  }

  /** The loop may remove the spot that it has got. */
  *[Symbol.iterator](): Generator<Spot<T>> {
    for (let spot of this.#firsts) {
      while (spot !== null) {
        const { next } = spot;
        yield spot;
        spot = next;
      }
    }
  }

  add(item: T, lane: Lane): Spot<T> {
    const spot = new Spot(item, lane);
    this.#link(lane, this.#lasts[lane] ?? null, spot);
    this.#link(lane, spot, null);
    return spot;
  }

  /** Call it only once for each spot. */
  remove(spot: Spot<T>): void {
    if (spot.lane === this.firstSpot?.lane) this.#nextLane = spot.lane + 1;
    this.#link(spot.lane, spot.previous, spot.next);

    // A spot that has left must not keep the later ones in memory.
    spot.previous = null;
    spot.next = null;
  }

  #link(lane: Lane, previous: Spot<T> | null, next: Spot<T> | null): void {
    if (previous === null) this.#firsts[lane] = next;
    else previous.next = next;

    if (next === null) this.#lasts[lane] = previous;
    else next.previous = previous;
  }
}
