/** The interface between the linearizability search and its data model: states, operations and values are small integers. */
import { assert } from '../base/assert.ts';

export const NO_TRANSITION = -1;

export interface SequentialKvModel {
  readonly initial: number;
  /** The store's state after `operation`, or NO_TRANSITION if the operation's recorded response contradicts `state`. */
  step(state: number, operation: number): number;
  /**
   * Whether the operation, with its recorded result, leaves every state unchanged. The search places such reads without a branch.
   */
  isRead(operation: number): boolean;
  /** Upper bound (exclusive) of the integers that represent values in the linearizability search's model. */
  readonly values: number;
  /**
   * Values that the operation certainly observed according to its response: at most one on a single key, possibly several for a
   * range read or a transaction.
   */
  valuesSeen(operation: number): readonly number[];
  /** Values that the operation may write; several only for an operation on several keys, such as a transaction. */
  valuesWritten(operation: number): readonly number[];
  /** Whether any key has this value in `state`, a state of the linearizability search's model. */
  holds(state: number, value: number): boolean;
  /** Value in `state` of the key on which the operation acts; null for an operation on several keys. */
  valueIn(state: number, operation: number): number | null;
  /**
   * Whether the result of operation `viewer` could depend on what operation `writer` writes. It may be true although there is no
   * dependency, but it is never false if there is one.
   */
  mayNotice(viewer: number, writer: number): boolean;
  /** Converts a state of the linearizability search's model to keys and their values; null for an absent key. */
  describe(state: number): readonly (readonly [string, string | null])[];
}

/**
 * Numbers the states of the linearizability search's model, so that the search compares and stores integers. Equal states have
 * the same number.
 */
export class NumberedModelStates {
  readonly #states: Int32Array[] = [];
  readonly #numbers = new Map<string, number>();

  get(number: number): Int32Array {
    const state = this.#states[number];
    assert(state !== undefined, 'a state is known before a step from it');
    return state;
  }

  numberOf(state: Int32Array): number {
    const name = state.join();
    const known = this.#numbers.get(name);
    if (known !== undefined) return known;
    this.#numbers.set(name, this.#states.length);
    return this.#states.push(state) - 1;
  }
}
