/**
 * Determines which keys a recorded range read covers, and their order. It shares no code with the
 * store, so that the checker detects the store's bugs.
 */
import type { RecordedRangeQuery } from './history.ts';

export function compareByCodePoints(a: string, b: string): number {
  const left = a[Symbol.iterator]();
  const right = b[Symbol.iterator]();
  for (;;) {
    const x = left.next().value?.codePointAt(0);
    const y = right.next().value?.codePointAt(0);
    if (x === undefined || y === undefined) {
      return (x === undefined ? 0 : 1) - (y === undefined ? 0 : 1);
    }
    if (x !== y) return x - y;
  }
}

export function isKeyInRecordedRange(
  key: string,
  { start, end, prefix }: RecordedRangeQuery,
): boolean {
  if (prefix !== null && !key.startsWith(prefix)) return false;
  return (
    compareByCodePoints(key, start) >= 0 && (end === null || compareByCodePoints(key, end) < 0)
  );
}

/**
 * Selects the keys that a recorded range read covers, in the order of its result. `sorted` is in
 * key order.
 */
export function selectKeysInRecordedRange(
  sorted: readonly string[],
  range: RecordedRangeQuery,
): readonly string[] {
  const touched = sorted.filter((key) => isKeyInRecordedRange(key, range));
  return range.reverse ? touched.reverse() : touched;
}
