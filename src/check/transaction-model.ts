/**
 * The linearizability search's model for histories with transactions and leases. It converts every
 * operation to comparisons and two lists of steps. It is slower than the models of kv-model.ts,
 * which handle all other histories.
 */
import { assert } from '../base/assert.ts';
import type { KeyGroup } from './groups.ts';
import type {
  RecordedComparison,
  RecordedOperation,
  RecordedStep,
  RecordedStepResult,
} from './history.ts';
import { NO_TRANSITION, NumberedModelStates, type SequentialKvModel } from './model.ts';
import { UNREPORTED_VALUE, ValueIds } from './point-operations.ts';
import {
  canRangeObserve,
  createRangeConstraint,
  type RangeConstraint,
  satisfiesRange,
  valuesReadByRange,
} from './range-check.ts';
import { findLeaseKeys } from './transactions.ts';

interface Step {
  readonly op: RecordedStep['op'];
  readonly slot: number;
  /**
   * Value that a put in a recorded transaction writes, or that a get returned, as an integer of the
   * model.
   */
  readonly value: number;
  readonly lease: number;
  readonly deleted: boolean | null;
}

interface Program {
  readonly compares: readonly {
    readonly slot: number;
    readonly value: number;
    readonly equal: boolean;
  }[];
  readonly success: readonly Step[];
  readonly failure: readonly Step[];
  /** Whether the comparisons of the recorded transaction held; null if its outcome is unknown. */
  readonly succeeded: boolean | null;
}

interface Revocation {
  readonly lease: number;
  readonly slots: readonly number[];
  readonly deleted: number | null;
}

/**
 * What a recorded operation observes and writes. It tells the linearizability search which orders
 * it need not try.
 */
interface Footprint {
  /**
   * The value required of each observed slot; ANY_VALUE if the response depends on it in another
   * way.
   */
  readonly observed: ReadonlyMap<number, number>;
  readonly written: readonly number[];
  readonly writtenSlots: ReadonlySet<number>;
  readonly isRead: boolean;
}

const ANY_VALUE = -1;
const NO_LEASE = -1;
const NO_STEPS: readonly Step[] = [];

export class TransactionModel implements SequentialKvModel {
  readonly initial: number;
  readonly #keys: readonly string[];
  readonly #slotOf: ReadonlyMap<string, number>;
  readonly #values: ValueIds;
  /**
   * Integers that represent leases in the model's states; negative, so that they cannot be confused
   * with values.
   */
  readonly #leases = new Map<string, number>();
  readonly #leaseKeys: ReadonlyMap<string, readonly string[]>;
  readonly #operations: readonly (Program | Revocation | RangeConstraint)[];
  readonly #footprints: readonly Footprint[];
  /**
   * Numbered states of the linearizability search's model. Each state lists the values of all keys,
   * followed by their leases.
   */
  readonly #states = new NumberedModelStates();
  readonly #steps = new Map<number, number>();

  constructor({ keys, operations }: KeyGroup) {
    this.#keys = keys;
    this.#slotOf = new Map(keys.map((key, slot) => [key, slot]));
    this.#values = new ValueIds(keys.length);
    this.#leaseKeys = findLeaseKeys(operations);
    this.#operations = operations.map((operation) => this.#compile(operation));
    this.#footprints = this.#operations.map(footprintOf);
    this.initial = this.#states.numberOf(
      Int32Array.from([...keys.keys(), ...keys.map(() => NO_LEASE)]),
    );
  }

  get values(): number {
    return this.#values.count;
  }

  step(state: number, operation: number): number {
    const name = state * this.#operations.length + operation;
    const known = this.#steps.get(name);
    if (known !== undefined) return known;
    const next = this.#apply(this.#states.get(state), operation);
    const after = next === null ? NO_TRANSITION : this.#states.numberOf(next);
    this.#steps.set(name, after);
    return after;
  }

  isRead(operation: number): boolean {
    return this.#footprint(operation).isRead;
  }

  valuesSeen(operation: number): readonly number[] {
    const compiled = this.#operations[operation];
    if (compiled !== undefined && 'reported' in compiled) return valuesReadByRange(compiled);
    // An operation with an unknown outcome has no response that proves a value.
    if (compiled === undefined || !('compares' in compiled) || compiled.succeeded === null) {
      return [];
    }
    return [...this.#footprint(operation).observed.values()].filter((value) => value !== ANY_VALUE);
  }

  valuesWritten(operation: number): readonly number[] {
    return this.#footprint(operation).written;
  }

  holds(state: number, value: number): boolean {
    return this.#states.get(state).includes(value);
  }

  valueIn(state: number, operation: number): number | null {
    const { observed, writtenSlots } = this.#footprint(operation);
    const [slot] = writtenSlots;
    if (slot === undefined || writtenSlots.size > 1 || observed.size > 1) return null;
    return this.#states.get(state)[slot] ?? null;
  }

  /**
   * Whether the result of operation `viewer` could depend on operation `writer`. If `writer`
   * touches one key, this is so only if `viewer` may require the written value. If `writer` touches
   * several keys, one shared key is enough: after a change by `viewer`, `writer` would read or
   * leave other values.
   */
  mayNotice(viewer: number, writer: number): boolean {
    const { observed, written, writtenSlots } = this.#footprint(writer);
    const touched = new Set([...observed.keys(), ...writtenSlots]);
    if (touched.size > 1) return [...touched].some((slot) => this.#touches(viewer, slot));
    const [slot = 0] = touched;
    return written.some((value) => this.#needs(viewer, slot, value));
  }

  describe(state: number): readonly (readonly [string, string | null])[] {
    const found = this.#states.get(state);
    return this.#keys.map((key, slot) => [key, this.#values.textOf(found[slot] ?? slot)] as const);
  }

  #touches(operation: number, slot: number): boolean {
    const compiled = this.#operations[operation];
    if (compiled !== undefined && 'reported' in compiled) return compiled.slots.includes(slot);
    const { observed, writtenSlots } = this.#footprint(operation);
    return observed.has(slot) || writtenSlots.has(slot);
  }

  #needs(operation: number, slot: number, value: number): boolean {
    const compiled = this.#operations[operation];
    if (compiled !== undefined && 'reported' in compiled) {
      return canRangeObserve(compiled, slot, value);
    }
    const needed = this.#footprint(operation).observed.get(slot);
    return needed === ANY_VALUE || needed === value;
  }

  /**
   * Returns the keys' values and leases after the operation; null if the operation's recorded
   * response contradicts `state`.
   */
  #apply(state: Int32Array, operation: number): Int32Array | null {
    const compiled = this.#operations[operation];
    assert(compiled !== undefined, 'an operation is one of the group');
    if ('reported' in compiled) return satisfiesRange(state, compiled) ? state : null;
    return 'compares' in compiled ? this.#transact(state, compiled) : this.#revoke(state, compiled);
  }

  #transact(
    state: Int32Array,
    { compares, failure, succeeded, success }: Program,
  ): Int32Array | null {
    const holds = compares.every(({ equal, slot, value }) => (state[slot] === value) === equal);
    if (succeeded !== null && succeeded !== holds) return null;

    const next = state.slice();
    for (const { deleted, lease, op, slot, value } of holds ? success : failure) {
      if (op === 'get') {
        if (value !== UNREPORTED_VALUE && next[slot] !== value) return null;
        continue;
      }
      if (op === 'delete' && deleted !== null && deleted !== (next[slot] !== slot)) return null;
      next[slot] = op === 'put' ? value : slot;
      next[this.#keys.length + slot] = lease;
    }

    return next;
  }

  #revoke(state: Int32Array, { deleted, lease, slots }: Revocation): Int32Array | null {
    const ended = slots.filter((slot) => state[this.#keys.length + slot] === lease);
    if (deleted !== null && deleted !== ended.length) return null;
    const next = state.slice();
    for (const slot of ended) {
      next[slot] = slot;
      next[this.#keys.length + slot] = NO_LEASE;
    }
    return next;
  }

  #compile(operation: RecordedOperation): Program | Revocation | RangeConstraint {
    const { op, outcome } = operation;
    const isKnown = outcome === 'ok';
    const program = (
      steps: readonly RecordedStep[],
      results: readonly RecordedStepResult[] = [],
    ): Program => ({
      compares: [],
      success: this.#stepsOf(steps, results),
      failure: NO_STEPS,
      succeeded: isKnown ? true : null,
    });

    switch (op) {
      case 'range':
        return createRangeConstraint(operation, this.#keys, this.#slotOf, this.#values);
      case 'revoke': {
        const slots = (this.#leaseKeys.get(operation.lease) ?? []).map((key) => this.#slot(key));
        return {
          lease: this.#leaseNumber(operation.lease),
          slots,
          deleted: operation.result?.deleted ?? null,
        };
      }
      case 'put':
        return program([operation]);
      case 'get':
        return program([operation], [operation.result ?? {}]);
      case 'delete': {
        const deleted = operation.result?.deleted ?? null;
        return program([operation], deleted === null ? [] : [{ deleted }]);
      }
      case 'cas': {
        const { expect, key, result, value } = operation;
        const reported = result?.current === undefined ? {} : { value: result.current };
        // The response to a successful compare-and-swap reports the new value as the current one,
        // so the get follows the put.
        const success: RecordedStep[] = [
          { op: 'put', key, value },
          { op: 'get', key },
        ];
        return {
          compares: [this.#comparison({ key, value: expect, equal: true })],
          success: this.#stepsOf(success, [{}, reported]),
          failure: this.#stepsOf([{ op: 'get', key }], [reported]),
          succeeded: result?.swapped ?? null,
        };
      }
      case 'txn': {
        const { compare, failure, result, success } = operation;
        return {
          compares: compare.map((each) => this.#comparison(each)),
          success: this.#stepsOf(success, result?.succeeded === true ? result.results : []),
          failure: this.#stepsOf(failure, result?.succeeded === false ? result.results : []),
          succeeded: result?.succeeded ?? null,
        };
      }
    }
  }

  #comparison({ equal, key, value }: RecordedComparison): Program['compares'][number] {
    const slot = this.#slot(key);
    return { slot, value: this.#values.numberOf(slot, value), equal };
  }

  #stepsOf(
    steps: readonly RecordedStep[],
    results: readonly RecordedStepResult[],
  ): readonly Step[] {
    return steps.map((step, index) => {
      const slot = this.#slot(step.key);
      const reported = step.op === 'put' ? step.value : results[index]?.value;
      const value =
        reported === undefined ? UNREPORTED_VALUE : this.#values.numberOf(slot, reported);
      const lease =
        step.op === 'put' && step.lease !== undefined ? this.#leaseNumber(step.lease) : NO_LEASE;
      return { op: step.op, slot, value, lease, deleted: results[index]?.deleted ?? null };
    });
  }

  #slot(key: string): number {
    return this.#slotOf.get(key) ?? 0;
  }

  #leaseNumber(lease: string): number {
    const known = this.#leases.get(lease) ?? NO_LEASE - 1 - this.#leases.size;
    this.#leases.set(lease, known);
    return known;
  }

  #footprint(operation: number): Footprint {
    const footprint = this.#footprints[operation];
    assert(footprint !== undefined, 'an operation is one of the group');
    return footprint;
  }
}

function footprintOf(compiled: Program | Revocation | RangeConstraint): Footprint {
  if ('reported' in compiled) {
    return { observed: new Map(), written: [], writtenSlots: new Set(), isRead: true };
  }
  if ('compares' in compiled) return footprintOfProgram(compiled);
  const { slots } = compiled;
  const observed = new Map(slots.map((slot) => [slot, ANY_VALUE]));
  if (compiled.deleted === 0) {
    return { observed, written: [], writtenSlots: new Set(), isRead: true };
  }
  return { observed, written: slots, writtenSlots: new Set(slots), isRead: false };
}

function footprintOfProgram({ compares, failure, succeeded, success }: Program): Footprint {
  const reportedBranch = succeeded ? success : failure;
  const steps = succeeded === null ? [...success, ...failure] : reportedBranch;
  const observed = new Map<number, number>();

  // If the transaction requires an exact value of a key, this replaces a weaker requirement on the
  // same key.
  const observe = (slot: number, value: number): void => {
    if ((observed.get(slot) ?? ANY_VALUE) === ANY_VALUE) observed.set(slot, value);
  };

  const needsSuccess =
    succeeded === true || (succeeded === null && failure.every(({ op }) => op === 'get'));
  for (const { equal, slot, value } of compares) {
    observe(slot, equal && needsSuccess ? value : ANY_VALUE);
  }

  const writtenSlots = new Set<number>();
  const written: number[] = [];
  for (const step of steps) {
    const required = valueRequiredBy(step, writtenSlots.has(step.slot));
    if (required !== null) observe(step.slot, required);
    const left = valueWrittenBy(step);
    if (left === null) continue;
    writtenSlots.add(step.slot);
    written.push(left);
  }

  return { observed, written, writtenSlots, isRead: succeeded !== null && writtenSlots.size === 0 };
}

/**
 * What a step's result says about its key before the transaction, or null. `isOverwritten`: an
 * earlier step wrote the key.
 */
function valueRequiredBy(
  { deleted, op, slot, value }: Step,
  isOverwritten: boolean,
): number | null {
  switch (op) {
    case 'put':
      return null;
    case 'get':
      return value === UNREPORTED_VALUE || isOverwritten ? null : value;
    case 'delete':
      if (deleted === false) return slot;
      return deleted === null || isOverwritten ? null : ANY_VALUE;
  }
}

/** Null if the step changes nothing. The value of an absent key is the number of its slot. */
function valueWrittenBy({ deleted, op, slot, value }: Step): number | null {
  if (op === 'put') return value;
  return op === 'delete' && deleted !== false ? slot : null;
}
