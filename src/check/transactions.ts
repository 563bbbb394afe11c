/**
 * Reads and writes of recorded operations on several keys: transactions, and the end of a lease
 * with its keys.
 */
import { type RecordedOperation, type RecordedStep, writtenValue } from './history.ts';

/** A write that a recorded operation may have made. `value` null: it deletes the key. */
export interface PossibleWrite {
  readonly key: string;
  readonly value: string | null;
  readonly lease: string | null;
}

type Transaction = RecordedOperation & { readonly op: 'txn' };
export type SingleKeyOperation = Exclude<
  RecordedOperation,
  { readonly op: 'range' | 'txn' | 'revoke' }
>;

export function isSingleKeyOperation(
  operation: RecordedOperation,
): operation is SingleKeyOperation {
  const { op } = operation;
  return op !== 'range' && op !== 'txn' && op !== 'revoke';
}

/** Steps that a recorded transaction executed. If its outcome is unknown, both branches count. */
export function possibleSteps({ failure, result, success }: Transaction): readonly RecordedStep[] {
  if (result === null) return [...success, ...failure];
  return result.succeeded ? success : failure;
}

/**
 * Finds all keys that the operations of a history put with each lease. Failed puts do not count.
 */
export function findLeaseKeys(
  history: readonly RecordedOperation[],
): ReadonlyMap<string, readonly string[]> {
  const found = new Map<string, Set<string>>();
  const add = ({ key, lease }: { readonly key: string; readonly lease?: string }): void => {
    if (lease === undefined) return;
    const keys = found.get(lease) ?? new Set();
    found.set(lease, keys.add(key));
  };

  for (const operation of history) {
    if (operation.outcome === 'failed') continue;
    if (operation.op === 'put') {
      add(operation);
    } else if (operation.op === 'txn') {
      for (const step of possibleSteps(operation)) if (step.op === 'put') add(step);
    }
  }

  return new Map([...found].map(([lease, keys]) => [lease, [...keys]]));
}

export type KeysOfLeases = ReturnType<typeof findLeaseKeys>;

export function possibleWrites(
  operation: RecordedOperation,
  leases: KeysOfLeases,
): readonly PossibleWrite[] {
  switch (operation.op) {
    case 'range':
      return [];
    case 'revoke':
      return (leases.get(operation.lease) ?? []).map((key) => ({ key, value: null, lease: null }));
    case 'txn':
      return possibleSteps(operation).flatMap((step): readonly PossibleWrite[] => {
        if (step.op === 'get') return [];
        return [
          {
            key: step.key,
            value: step.op === 'put' ? step.value : null,
            lease: (step.op === 'put' && step.lease) || null,
          },
        ];
      });
    default: {
      const value = writtenValue(operation);
      const lease = (operation.op === 'put' && operation.lease) || null;
      return value === undefined ? [] : [{ key: operation.key, value, lease }];
    }
  }
}

/**
 * Keys that a recorded operation names, or that were put with the lease it revokes. Empty for a
 * range read.
 */
export function keysTouchedByOperation(
  operation: RecordedOperation,
  leases: KeysOfLeases,
): readonly string[] {
  if (operation.op === 'range') return [];
  if (operation.op === 'revoke') return leases.get(operation.lease) ?? [];
  if (operation.op !== 'txn') return [operation.key];
  const { compare, failure, success } = operation;
  return [...new Set([...compare, ...success, ...failure].map(({ key }) => key))];
}

/** Whether a recorded operation changed the store; null if the response does not show it. */
export function hasOperationChangedStore(operation: RecordedOperation): boolean | null {
  switch (operation.op) {
    case 'range':
      return false;
    case 'revoke':
      return operation.result === null || operation.result.deleted === null
        ? null
        : operation.result.deleted > 0;
    case 'txn': {
      const { result } = operation;
      if (result === null) return null;
      const changes = possibleSteps(operation).map(({ op }, index) =>
        op === 'delete' ? (result.results[index]?.deleted ?? null) : op === 'put',
      );
      return changes.includes(true) || (changes.includes(null) ? null : false);
    }
    case 'delete':
      return operation.result?.deleted ?? null;
    default:
      return writtenValue(operation) !== undefined;
  }
}

/**
 * Values before the transaction, as proven by comparisons that held and by reads of keys that it
 * did not write.
 */
export function valuesSeenByTransaction(
  operation: Transaction,
): readonly (readonly [key: string, value: string | null])[] {
  const { compare, result } = operation;
  if (result === null) return [];
  const equal = result.succeeded ? compare.filter((each) => each.equal) : [];
  const steps = possibleSteps(operation);
  const written = new Set(steps.filter(({ op }) => op !== 'get').map(({ key }) => key));
  const read = steps.flatMap(({ key, op }, index) => {
    const value = result.results[index]?.value;
    return op !== 'get' || value === undefined || written.has(key) ? [] : [[key, value] as const];
  });
  return [...equal.map(({ key, value }) => [key, value] as const), ...read];
}
