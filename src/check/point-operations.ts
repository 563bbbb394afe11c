/**
 * The sequential rules by which the checker verifies single-key operations. They share no code with
 * the store, so that one bug cannot hide in both.
 */
import type { KeyGroup } from './groups.ts';
import type { RecordedOperation } from './history.ts';
import { NO_TRANSITION } from './model.ts';
import { isSingleKeyOperation } from './transactions.ts';

/** Stands for a value that the response of a recorded operation did not report. */
export const UNREPORTED_VALUE = -2;

const PUT = 0;
const GET = 1;
const DELETE = 2;
const DELETED = 3;
const NOT_DELETED = 4;
const CAS_UNKNOWN = 5;
const CAS_SWAPPED = 6;
const CAS_REFUSED = 7;
const RANGE = 8;
const IMPOSSIBLE = 9;

/**
 * Numbers the values of each key; different keys never share a number. Number s means that slot s
 * is absent.
 */
export class ValueIds {
  readonly #numbers: Map<string, number>[];
  readonly #texts: (string | null)[];

  constructor(slots: number) {
    this.#numbers = Array.from({ length: slots }, () => new Map());
    this.#texts = this.#numbers.map(() => null);
  }

  get count(): number {
    return this.#texts.length;
  }

  numberOf(slot: number, text: string | null): number {
    if (text === null) return slot;
    const known = this.#numbers[slot]?.get(text);
    if (known !== undefined) return known;
    this.#numbers[slot]?.set(text, this.#texts.length);
    return this.#texts.push(text) - 1;
  }

  textOf(number: number): string | null {
    return this.#texts[number] ?? null;
  }
}

/** The single-key operations of a key group, as arrays of integers. */
export class SingleKeyOperationColumns {
  readonly #kinds: Int8Array;
  readonly #slots: Int32Array;
  readonly #values: Int32Array;
  readonly #expected: Int32Array;

  constructor({ keys, operations }: KeyGroup, values: ValueIds) {
    const slotOf = new Map(keys.map((key, slot) => [key, slot]));
    this.#kinds = new Int8Array(operations.length);
    this.#slots = Int32Array.from(operations, (operation) =>
      isSingleKeyOperation(operation) ? (slotOf.get(operation.key) ?? 0) : 0,
    );
    this.#values = new Int32Array(operations.length);
    this.#expected = new Int32Array(operations.length);
    for (const [at, operation] of operations.entries()) this.#encode(at, operation, values);
  }

  kindOf(operation: number): number {
    return this.#kinds[operation] ?? IMPOSSIBLE;
  }

  slotOf(operation: number): number {
    return this.#slots[operation] ?? 0;
  }

  isRead(operation: number): boolean {
    const kind = this.kindOf(operation);
    return kind === GET || kind === NOT_DELETED || kind === CAS_REFUSED || kind === RANGE;
  }

  /**
   * The value that the key had before the operation, as its response proves it; null if it proves
   * none.
   */
  valueSeen(operation: number): number | null {
    const kind = this.kindOf(operation);
    if (kind === CAS_SWAPPED) return this.#expected[operation] ?? null;
    if (kind === NOT_DELETED) return this.slotOf(operation);
    const value = this.#values[operation] ?? UNREPORTED_VALUE;
    return kind === GET || (kind === CAS_REFUSED && value !== UNREPORTED_VALUE) ? value : null;
  }

  /**
   * Whether the result of a recorded operation could depend on its key having `value` before it.
   */
  mayNotice(operation: number, value: number): boolean {
    switch (this.kindOf(operation)) {
      case DELETED:
        return value !== this.slotOf(operation);
      case CAS_UNKNOWN:
        return value === this.#expected[operation];
      case CAS_REFUSED: {
        const reported = this.#values[operation] ?? UNREPORTED_VALUE;
        return reported === UNREPORTED_VALUE
          ? value !== this.#expected[operation]
          : reported === value;
      }
      default:
        return this.valueSeen(operation) === value;
    }
  }

  valueWritten(operation: number): number | null {
    const kind = this.kindOf(operation);
    if (kind === DELETE || kind === DELETED) return this.slotOf(operation);
    return kind === PUT || kind === CAS_UNKNOWN || kind === CAS_SWAPPED
      ? (this.#values[operation] ?? null)
      : null;
  }

  /**
   * Returns the key's value after the operation, or NO_TRANSITION if the response contradicts
   * `current`.
   */
  step(current: number, operation: number): number {
    const value = this.#values[operation] ?? UNREPORTED_VALUE;
    const expected = this.#expected[operation] ?? UNREPORTED_VALUE;
    const absent = this.#slots[operation] ?? 0;
    switch (this.#kinds[operation]) {
      case PUT:
        return value;
      case GET:
        return current === value ? current : NO_TRANSITION;
      case DELETE:
        return absent;
      case DELETED:
        return current === absent ? NO_TRANSITION : absent;
      case NOT_DELETED:
        return current === absent ? absent : NO_TRANSITION;
      case CAS_UNKNOWN:
        return current === expected ? value : current;
      case CAS_SWAPPED:
        return current === expected ? value : NO_TRANSITION;
      case CAS_REFUSED:
        return current !== expected && (value === UNREPORTED_VALUE || current === value)
          ? current
          : NO_TRANSITION;
      default:
        return NO_TRANSITION;
    }
  }

  #encode(at: number, operation: RecordedOperation, values: ValueIds): void {
    this.#kinds[at] = kindOf(operation);
    const slot = this.slotOf(at);
    if (operation.op === 'put') this.#values[at] = values.numberOf(slot, operation.value);
    if (operation.op === 'get') {
      this.#values[at] = values.numberOf(slot, operation.result?.value ?? null);
    }

    if (operation.op !== 'cas') return;
    const { result } = operation;
    const current =
      result?.current === undefined ? UNREPORTED_VALUE : values.numberOf(slot, result.current);
    this.#expected[at] = values.numberOf(slot, operation.expect);
    this.#values[at] = result?.swapped === false ? current : values.numberOf(slot, operation.value);
  }
}

function kindOf(operation: RecordedOperation): number {
  switch (operation.op) {
    case 'put':
      return PUT;
    case 'get':
      return GET;
    case 'range':
      return RANGE;
    case 'delete': {
      const deleted = operation.result?.deleted ?? null;
      if (deleted === null) return DELETE;
      return deleted ? DELETED : NOT_DELETED;
    }
    case 'cas': {
      const { result, value } = operation;
      if (result === null) return CAS_UNKNOWN;
      if (!result.swapped) return CAS_REFUSED;
      return result.current === undefined || result.current === value ? CAS_SWAPPED : IMPOSSIBLE;
    }
    default:
      return IMPOSSIBLE;
  }
}
