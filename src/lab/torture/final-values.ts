/**
 * Checks at the end of a torture test that the store still holds the final values of all its
 * epochs.
 */
import type { RecordedOperation } from '../../check/history.ts';
import { findLeaseKeys, possibleWrites } from '../../check/transactions.ts';

export interface AllowedValues {
  readonly key: string;
  /**
   * The final value, then the values of writes with an unknown outcome. Null means an absent key.
   */
  readonly allowed: readonly (string | null)[];
}

/**
 * `final` has the values read after healing. A write of unknown outcome may take effect later, so
 * it is allowed too.
 */
export function allowedFinalValues(
  final: ReadonlyMap<string, string | null>,
  operations: readonly RecordedOperation[],
): readonly AllowedValues[] {
  const late = new Map<string, (string | null)[]>();
  const leases = findLeaseKeys(operations);
  for (const operation of operations) {
    if (operation.outcome !== 'unknown') continue;
    for (const { key, value } of possibleWrites(operation, leases)) {
      const values = late.get(key);
      if (values === undefined) late.set(key, [value]);
      else values.push(value);
    }
  }
  return [...final].map(([key, value]) => ({ key, allowed: [value, ...(late.get(key) ?? [])] }));
}

/**
 * Describes keys whose value at the end of the torture test is missing or unexpected; `found` has
 * the existing keys.
 */
export function describeUnexpectedValues(
  settled: readonly AllowedValues[],
  found: ReadonlyMap<string, string>,
): readonly string[] {
  return settled.flatMap(({ key, allowed }) => {
    const value = found.get(key) ?? null;
    return allowed.includes(value)
      ? []
      : [`${key} was ${formatValue(allowed[0] ?? null)} and is ${formatValue(value)} in the end`];
  });
}

export function describeOverdueLeases(
  leasedKeys: readonly string[],
  found: ReadonlyMap<string, string>,
): readonly string[] {
  return leasedKeys
    .filter((key) => found.has(key))
    .map((key) => `${key} still exists, although its lease should have expired`);
}

function formatValue(value: string | null): string {
  return value === null
    ? 'absent'
    : JSON.stringify(value.length > 24 ? `${value.slice(0, 24)}…` : value);
}
