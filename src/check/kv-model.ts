/** The sequential key-value model that the linearizability search runs against. */
import type { KeyGroup } from './groups.ts';
import { NO_TRANSITION, NumberedModelStates, type SequentialKvModel } from './model.ts';
import { SingleKeyOperationColumns, ValueIds } from './point-operations.ts';
import {
  canRangeObserve,
  createRangeConstraint,
  type RangeConstraint,
  satisfiesRange,
  valuesReadByRange,
} from './range-check.ts';
import { TransactionModel } from './transaction-model.ts';

/**
 * The state of a single key is its value. That of keys joined by range reads is the number of a
 * tuple of values.
 */
export function createSequentialKvModel(group: KeyGroup): SequentialKvModel {
  if (group.operations.some(({ op }) => op === 'txn' || op === 'revoke')) {
    return new TransactionModel(group);
  }
  return group.ranged || group.keys.length !== 1 ? new TupleModel(group) : new RegisterModel(group);
}

const listOf = (value: number | null): readonly number[] => (value === null ? [] : [value]);

class RegisterModel implements SequentialKvModel {
  readonly initial = 0;
  readonly #key: string;
  readonly #values = new ValueIds(1);
  readonly #operations: SingleKeyOperationColumns;

  constructor(group: KeyGroup) {
    this.#key = group.keys[0] ?? '';
    this.#operations = new SingleKeyOperationColumns(group, this.#values);
  }

  get values(): number {
    return this.#values.count;
  }

  step(state: number, operation: number): number {
    return this.#operations.step(state, operation);
  }

  isRead(operation: number): boolean {
    return this.#operations.isRead(operation);
  }

  valuesSeen(operation: number): readonly number[] {
    return listOf(this.#operations.valueSeen(operation));
  }

  valuesWritten(operation: number): readonly number[] {
    return listOf(this.#operations.valueWritten(operation));
  }

  holds(state: number, value: number): boolean {
    return state === value;
  }

  valueIn(state: number): number {
    return state;
  }

  mayNotice(viewer: number, writer: number): boolean {
    const value = this.#operations.valueWritten(writer);
    return value !== null && this.#operations.mayNotice(viewer, value);
  }

  describe(state: number): readonly (readonly [string, string | null])[] {
    return [[this.#key, this.#values.textOf(state)]];
  }
}

class TupleModel implements SequentialKvModel {
  readonly initial: number;
  readonly #keys: readonly string[];
  readonly #values: ValueIds;
  readonly #operations: SingleKeyOperationColumns;
  readonly #ranges = new Map<number, RangeConstraint>();
  readonly #states = new NumberedModelStates();
  readonly #steps = new Map<number, number>();

  constructor(group: KeyGroup) {
    const { keys, operations } = group;
    this.#keys = keys;
    this.#values = new ValueIds(keys.length);
    this.#operations = new SingleKeyOperationColumns(group, this.#values);
    const slotOf = new Map(keys.map((key, slot) => [key, slot]));
    for (const [at, operation] of operations.entries()) {
      if (operation.op === 'range') {
        this.#ranges.set(at, createRangeConstraint(operation, keys, slotOf, this.#values));
      }
    }
    this.initial = this.#states.numberOf(Int32Array.from(keys.keys()));
  }

  get values(): number {
    return this.#values.count;
  }

  step(state: number, operation: number): number {
    const tuple = this.#states.get(state);
    const range = this.#ranges.get(operation);
    if (range !== undefined) return satisfiesRange(tuple, range) ? state : NO_TRANSITION;

    const slot = this.#operations.slotOf(operation);
    const current = tuple[slot] ?? slot;
    const next = this.#operations.step(current, operation);
    if (next === current || next === NO_TRANSITION) {
      return next === NO_TRANSITION ? NO_TRANSITION : state;
    }

    const step = state * this.#values.count + next;
    const known = this.#steps.get(step);
    if (known !== undefined) return known;

    const changed = tuple.slice();
    changed[slot] = next;
    const after = this.#states.numberOf(changed);
    this.#steps.set(step, after);
    return after;
  }

  isRead(operation: number): boolean {
    return this.#operations.isRead(operation);
  }

  valuesSeen(operation: number): readonly number[] {
    const range = this.#ranges.get(operation);
    return range === undefined
      ? listOf(this.#operations.valueSeen(operation))
      : valuesReadByRange(range);
  }

  valuesWritten(operation: number): readonly number[] {
    return listOf(this.#operations.valueWritten(operation));
  }

  holds(state: number, value: number): boolean {
    return this.#states.get(state).includes(value);
  }

  valueIn(state: number, operation: number): number | null {
    if (this.#ranges.has(operation)) return null;
    return this.#states.get(state)[this.#operations.slotOf(operation)] ?? null;
  }

  mayNotice(viewer: number, writer: number): boolean {
    const value = this.#operations.valueWritten(writer);
    if (value === null) return false;
    const slot = this.#operations.slotOf(writer);
    const range = this.#ranges.get(viewer);
    if (range !== undefined) return canRangeObserve(range, slot, value);
    return this.#operations.slotOf(viewer) === slot && this.#operations.mayNotice(viewer, value);
  }

  describe(state: number): readonly (readonly [string, string | null])[] {
    const tuple = this.#states.get(state);
    return this.#keys.map((key, slot) => [key, this.#values.textOf(tuple[slot] ?? slot)] as const);
  }
}
