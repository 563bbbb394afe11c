/**
 * Counts the items at consecutive positions, such as the changes of revisions or the writes of log
 * entries. Most positions have one item, and take no memory.
 */
import { bisect } from './numbers.ts';

/** Removed positions are freed once there are this many, and they are at least half of all. */
const RELEASED_POSITIONS = 1_024;

export class ExtraCounts {
  #positions: number[] = [];
  /** Running totals, one for each of `#positions`: the items beyond the first of each position. */
  #extras: number[] = [];
  /** Index of the first element of `#positions` and `#extras` that was not removed. */
  #first = 0;
  #removedExtras = 0;

  /** The position must be higher than all others. */
  add(position: number, items: number): void {
    if (items <= 1) return;
    this.#extras.push((this.#extras.at(-1) ?? this.#removedExtras) + items - 1);
    this.#positions.push(position);
  }

  /** Counts the items beyond the first of each position, at all positions before this one. */
  before(position: number): number {
    const end = this.#indexOf(position);
    return end === this.#first ? 0 : (this.#extras[end - 1] ?? 0) - this.#removedExtras;
  }

  removeUpTo(position: number): void {
    if ((this.#positions[this.#first] ?? Number.POSITIVE_INFINITY) > position) return;
    this.#first = this.#indexOf(position + 1);
    this.#removedExtras = this.#extras[this.#first - 1] ?? 0;
    if (this.#first < RELEASED_POSITIONS || 2 * this.#first < this.#positions.length) return;

    this.#positions = this.#positions.slice(this.#first);
    this.#extras = this.#extras.slice(this.#first);
    this.#first = 0;
  }

  removeFrom(position: number): void {
    const end = this.#indexOf(position);
    this.#positions.length = end;
    this.#extras.length = end;
  }

  /** The index of the first position that is not before this one. */
  #indexOf(position: number): number {
    const positions = this.#positions;
    if (this.#first === positions.length) return this.#first;
    return bisect(this.#first, positions.length, (at) => (positions[at] ?? 0) < position);
  }
}
