/**
 * Tracks, for each value, how many operations that the linearizability search has not placed must
 * still observe it, and how many could still write it. The search uses this to never overwrite a
 * value permanently that an operation must still observe. With unique values this leaves few orders
 * to try.
 */
import type { SequentialKvModel } from './model.ts';

export class UnlinearizedOperations {
  /**
   * The values that operation i observed are those from `#seenFrom[i]` up to `#seenFrom[i + 1]`.
   */
  readonly #seen: Int32Array;
  readonly #seenFrom: Int32Array;
  /** The same for the values that it may write, with `#writtenFrom`. */
  readonly #written: Int32Array;
  readonly #writtenFrom: Int32Array;
  /**
   * For each value, the number of operations that observed it and that the linearizability search
   * has not placed.
   */
  readonly #viewers: Int32Array;
  /**
   * For each value, the number of operations that may write it and that the linearizability search
   * has not placed.
   */
  readonly #writers: Int32Array;

  constructor(model: SequentialKvModel, operations: number) {
    const seen = Array.from({ length: operations }, (_, at) => model.valuesSeen(at));
    const written = Array.from({ length: operations }, (_, at) => model.valuesWritten(at));
    this.#seen = Int32Array.from(seen.flat());
    this.#seenFrom = positionsOf(seen);
    this.#written = Int32Array.from(written.flat());
    this.#writtenFrom = positionsOf(written);
    this.#viewers = new Int32Array(model.values);
    this.#writers = new Int32Array(model.values);
    for (let at = 0; at < operations; at += 1) this.unplace(at);
  }

  place(operation: number): void {
    this.#count(operation, -1);
  }

  unplace(operation: number): void {
    this.#count(operation, 1);
  }

  /**
   * Whether an unplaced operation must still observe `value`, but never could once `operation` has
   * replaced it.
   */
  wouldStrandReader(value: number, operation: number): boolean {
    if (this.#writers[value] !== 0) return false;
    const from = this.#seenFrom[operation] ?? 0;
    const itself =
      from < (this.#seenFrom[operation + 1] ?? 0) && this.#seen[from] === value ? 1 : 0;
    return (this.#viewers[value] ?? 0) > itself;
  }

  #count(operation: number, by: number): void {
    const end = this.#seenFrom[operation + 1] ?? 0;
    for (let at = this.#seenFrom[operation] ?? 0; at < end; at += 1) {
      const seen = this.#seen[at] ?? 0;
      this.#viewers[seen] = (this.#viewers[seen] ?? 0) + by;
    }
    const last = this.#writtenFrom[operation + 1] ?? 0;
    for (let at = this.#writtenFrom[operation] ?? 0; at < last; at += 1) {
      const written = this.#written[at] ?? 0;
      this.#writers[written] = (this.#writers[written] ?? 0) + by;
    }
  }
}

/** Start index of each list in the concatenation of all lists, followed by the total length. */
function positionsOf(lists: readonly (readonly number[])[]): Int32Array {
  let from = 0;
  return Int32Array.from([...lists, []], (values) => {
    from += values.length;
    return from - values.length;
  });
}
