/**
 * Range reads in the linearizability search: whether the state of a key group matches a recorded
 * response. Each key of the group has a slot.
 */
import type { KeyGroup } from './groups.ts';
import type { RecordedOperation } from './history.ts';
import { selectKeysInRecordedRange } from './key-span.ts';
import { UNREPORTED_VALUE, type ValueIds } from './point-operations.ts';

export interface RangeConstraint {
  /** Slots (key numbers) of the keys that the range read covers, in the order of its result. */
  readonly slots: Int32Array;
  /**
   * The slot of each returned row. In `rowValues`, UNREPORTED_VALUE means that the key exists with
   * an unknown value.
   */
  readonly rowSlots: Int32Array;
  readonly rowValues: Int32Array;
  readonly count: number | null;
  /** Maximum number of rows that the range read asked for; infinite without a limit. */
  readonly limit: number;
  readonly more: boolean | null;
  readonly rows: boolean;
  /**
   * For each slot: the proven value, UNREPORTED_VALUE if there is none, or UNTOUCHED outside of the
   * range.
   */
  readonly reported: Int32Array;
}

const UNTOUCHED = -3;

export function createRangeConstraint(
  { range, result }: RecordedOperation & { op: 'range' },
  keys: KeyGroup['keys'],
  slotOf: ReadonlyMap<string, number>,
  values: ValueIds,
): RangeConstraint {
  const rows = result?.kvs ?? [];
  const slots = Int32Array.from(
    selectKeysInRecordedRange(keys, range),
    (key) => slotOf.get(key) ?? 0,
  );

  const rowSlots = Int32Array.from(rows, ({ key }) => slotOf.get(key) ?? 0);
  const rowValues = Int32Array.from(rows, ({ key, value }) =>
    range.keysOnly ? UNREPORTED_VALUE : values.numberOf(slotOf.get(key) ?? 0, value),
  );

  const isComplete =
    result !== null && result.more !== true && range.limit === 0 && !range.countOnly;
  const reported = new Int32Array(keys.length).fill(UNTOUCHED);

  // A complete response proves that the keys it does not return are absent. As a value, the number
  // of a slot means that its key is absent.
  for (const slot of slots) reported[slot] = isComplete ? slot : UNREPORTED_VALUE;
  for (const [row, slot] of rowSlots.entries()) reported[slot] = rowValues[row] ?? UNREPORTED_VALUE;
  return {
    slots,
    rowSlots,
    rowValues,
    count: result?.count ?? null,
    limit: range.limit === 0 ? Number.POSITIVE_INFINITY : range.limit,
    more: result?.more ?? null,
    rows: !range.countOnly,
    reported,
  };
}

export const valuesReadByRange = ({ reported }: RangeConstraint): readonly number[] =>
  [...reported].filter((value) => value >= 0);

/** Whether the result of a range read could depend on the key in `slot` having `value`. */
export function canRangeObserve(
  { reported }: RangeConstraint,
  slot: number,
  value: number,
): boolean {
  return reported[slot] === UNREPORTED_VALUE || reported[slot] === value;
}

/**
 * Whether the response of a range read matches a state of the linearizability search. The rows must
 * be the first keys in order, with none skipped. They may end early only if `more` is set, since
 * stores also limit responses by bytes.
 */
export function satisfiesRange(
  tuple: Int32Array,
  { slots, rowSlots, rowValues, count, limit, more, rows }: RangeConstraint,
): boolean {
  let present = 0;
  for (const slot of slots) {
    const value = tuple[slot] ?? slot;
    if (value === slot) continue;
    if (present < rowSlots.length) {
      const reported = rowValues[present] ?? UNREPORTED_VALUE;
      if (rowSlots[present] !== slot || (reported !== UNREPORTED_VALUE && reported !== value)) {
        return false;
      }
    }
    present += 1;
  }

  if (count !== null && count !== present) return false;
  if (rowSlots.length > present || rowSlots.length > limit) return false;
  if (!rows) return rowSlots.length === 0;

  return more === null
    ? rowSlots.length === Math.min(present, limit)
    : more === rowSlots.length < present;
}
