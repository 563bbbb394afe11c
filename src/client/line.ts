/**
 * An item's position in a `Line`. It is a class, because V8 allocates an object literal among the
 * old objects once most of its kind have lived long, as they do in a burst. Every later spot would
 * then keep its item in memory until the next full collection.
 */
export class Spot<T> {
  readonly item: T;
  readonly isUrgent: boolean;
  previous: Spot<T> | null = null;
  next: Spot<T> | null = null;

  constructor(item: T, isUrgent: boolean) {
    this.item = item;
    this.isUrgent = isUrgent;
  }
}

/**
 * A queue in which urgent items go first, and from which any item can leave in constant time. A
 * `Set` would also keep the order, but finding its first item takes longer with every deletion.
 */
export class Line<T> {
  #first: Spot<T> | null = null;
  #last: Spot<T> | null = null;
  #lastUrgent: Spot<T> | null = null;
  #urgentCount = 0;

  get first(): T | undefined {
    return this.#first?.item;
  }

  get firstSpot(): Spot<T> | null {
    return this.#first;
  }

  get urgentCount(): number {
    return this.#urgentCount;
  }

  add(item: T, isUrgent: boolean): Spot<T> {
    const previous = isUrgent ? this.#lastUrgent : this.#last;
    const next = previous === null ? this.#first : previous.next;
    const spot = new Spot(item, isUrgent);
    this.#link(previous, spot);
    this.#link(spot, next);

    if (isUrgent) {
      this.#lastUrgent = spot;
      this.#urgentCount += 1;
    }
    return spot;
  }

  /** Call it only once for each spot. */
  remove(spot: Spot<T>): void {
    this.#link(spot.previous, spot.next);
    if (spot === this.#lastUrgent) this.#lastUrgent = spot.previous;
    if (spot.isUrgent) this.#urgentCount -= 1;

    // A spot that has left must not keep the later ones in memory.
    spot.previous = null;
    spot.next = null;
  }

  #link(previous: Spot<T> | null, next: Spot<T> | null): void {
    if (previous === null) this.#first = next;
    else previous.next = next;

    if (next === null) this.#last = previous;
    else next.previous = previous;
  }
}
