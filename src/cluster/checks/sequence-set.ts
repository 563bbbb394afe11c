/** A set of nearly consecutive numbers: one contiguous range, and single numbers outside of it. */
export class SequenceSet {
  /** Start of this set's contiguous range: all numbers from `#first` to `#last` are in the set. */
  #first: number;
  #last: number;
  readonly #apart = new Set<number>();

  constructor(only: number) {
    this.#first = only;
    this.#last = only;
  }

  /**
   * Number of members outside of this set's contiguous range. Each of them needs memory of its own.
   */
  get apart(): number {
    return this.#apart.size;
  }

  has(number: number): boolean {
    return (number >= this.#first && number <= this.#last) || this.#apart.has(number);
  }

  add(number: number): boolean {
    if (this.has(number)) return false;
    if (number === this.#last + 1) {
      this.#last = number;
      while (this.#apart.size > 0 && this.#apart.delete(this.#last + 1)) this.#last += 1;
    } else if (number === this.#first - 1) {
      this.#first = number;
      while (this.#apart.size > 0 && this.#apart.delete(this.#first - 1)) this.#first -= 1;
    } else {
      this.#apart.add(number);
    }
    return true;
  }
}
