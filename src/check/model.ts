/**
 * The interface between the linearizability search and its data model: states, operations and
 * values are small integers.
 */
import { assert } from '../base/assert.ts';

export const NO_TRANSITION = -1;

export interface SequentialKvModel {
  readonly initial: number;
  /**
   * The store's state after `operation`, or NO_TRANSITION if the operation's recorded response
   * contradicts `state`.
   */
  step(state: number, operation: number): number;
  /**
   * Whether the operation leaves every state unchanged. The search places such reads without a
   * branch.
   */
  isRead(operation: number): boolean;
  /**
   * Upper bound (exclusive) of the integers that represent values in the linearizability search's
   * model.
   */
  readonly values: number;
  /**
   * The values that the response proves to have been observed: at most one for an operation on a
   * single key.
   */
  valuesSeen(operation: number): readonly number[];
  /**
   * Values that the operation may write; several only for an operation on several keys, such as a
   * transaction.
   */
  valuesWritten(operation: number): readonly number[];
  holds(state: number, value: number): boolean;
  /**
   * Value in `state` of the key on which the operation acts; null for an operation on several keys.
   */
  valueIn(state: number, operation: number): number | null;
  /**
   * Whether the result of `viewer` could depend on what `writer` writes. Never false if it does.
   */
  mayNotice(viewer: number, writer: number): boolean;
  describe(state: number): readonly (readonly [string, string | null])[];
}

/** Gives equal states the same number, so that the search compares and stores integers. */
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
