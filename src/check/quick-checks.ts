/**
 * Quick checks of a recorded history for linearizability, in O(n log n). Most broken stores violate
 * one of these rules, and the violated rule explains more than "there is no valid order". A history
 * that passes is not yet proven linearizable; only the search can decide that.
 */

import { bisect } from '../base/numbers.ts';
import {
  type ConsistencyViolation,
  latestEffectMicros,
  type RecordedOperation,
} from './history.ts';
import { compareByCodePoints, isKeyInRecordedRange } from './key-span.ts';
import { describeOperation, formatModelValue } from './operation-description.ts';
import {
  findLeaseKeys,
  keysTouchedByOperation,
  type PossibleWrite,
  possibleWrites,
  valuesSeenByTransaction,
} from './transactions.ts';

interface KeyHistory {
  readonly writers: Map<string, RecordedOperation[]>;
  readonly failedWriters: Map<string, RecordedOperation>;
  readonly deletes: RecordedOperation[];
  /** Recorded operations that succeeded and certainly changed the key. */
  readonly changes: RecordedOperation[];
  readonly seen: { readonly value: string | null; readonly by: RecordedOperation }[];
}

/**
 * Finds violations that need no search: the first `max` by call time, at most one for each
 * operation.
 */
export function findObviousViolations(
  history: readonly RecordedOperation[],
  max = 10,
): readonly ConsistencyViolation[] {
  const found = new Map<RecordedOperation | undefined, ConsistencyViolation>();
  const add = (violation: ConsistencyViolation | null): void => {
    if (violation !== null && !found.has(violation.operations[0])) {
      found.set(violation.operations[0], violation);
    }
  };

  for (const operation of history) add(checkResponse(operation));
  for (const [key, of] of byKey(history)) {
    const finder = new ChangeFinder(of.changes);
    for (const { value, by } of of.seen) add(checkValue(key, value, by, of, finder));
  }

  return [...found.values()]
    .sort((a, b) => (a.operations[0]?.call ?? 0) - (b.operations[0]?.call ?? 0))
    .slice(0, max);
}

function byKey(history: readonly RecordedOperation[]): ReadonlyMap<string, KeyHistory> {
  const keys = new Map<string, KeyHistory>();
  const at = (key: string): KeyHistory => {
    const known = keys.get(key) ?? {
      writers: new Map(),
      failedWriters: new Map(),
      deletes: [],
      changes: [],
      seen: [],
    };
    keys.set(key, known);
    return known;
  };

  const leases = findLeaseKeys(history);
  for (const operation of history) {
    for (const write of possibleWrites(operation, leases)) {
      noteWrite(at(write.key), operation, write);
    }
    for (const [key, value] of observedValues(operation)) {
      at(key).seen.push({ value, by: operation });
    }
  }

  return keys;
}

function noteWrite(of: KeyHistory, operation: RecordedOperation, { value }: PossibleWrite): void {
  if (operation.outcome === 'failed') {
    if (value !== null) of.failedWriters.set(value, operation);
    return;
  }
  // The revocation of a lease does not count as a certain change: the key may have been detached
  // from the lease before.
  if (operation.outcome === 'ok' && operation.op !== 'revoke') of.changes.push(operation);
  const writers = value === null ? of.deletes : of.writers.get(value);
  if (writers !== undefined) writers.push(operation);
  else if (value !== null) of.writers.set(value, [operation]);
}

/**
 * Keys and their values that the response of a recorded operation proves for one instant between
 * call and return.
 */
function observedValues(
  operation: RecordedOperation,
): readonly (readonly [string, string | null])[] {
  if (operation.outcome !== 'ok' || operation.op === 'put' || operation.result === null) return [];
  switch (operation.op) {
    case 'get':
      return [[operation.key, operation.result.value]];
    case 'delete':
      return operation.result.deleted === false ? [[operation.key, null]] : [];
    case 'cas': {
      const { swapped, current } = operation.result;
      if (swapped) return [[operation.key, operation.expect]];
      return current === undefined ? [] : [[operation.key, current]];
    }
    case 'txn':
      return valuesSeenByTransaction(operation);
    case 'revoke':
      return [];
    case 'range':
      return operation.range.keysOnly
        ? []
        : operation.result.kvs.map(({ key, value }) => [key, value] as const);
  }
}

function checkValue(
  key: string,
  value: string | null,
  by: RecordedOperation,
  of: KeyHistory,
  finder: ChangeFinder,
): ConsistencyViolation | null {
  const writers = (value === null ? of.deletes : (of.writers.get(value) ?? [])).filter(
    (writer) => writer !== by,
  );

  const [writer] = writers;
  const violation = (
    rule: ConsistencyViolation['rule'],
    text: string,
    others: readonly RecordedOperation[],
  ): ConsistencyViolation => {
    return {
      rule,
      keys: [key],
      text: `${describeOperation(by)}: ${text}`,
      operations: [by, ...others],
    };
  };
  if (value !== null && writer === undefined) {
    const failed = of.failedWriters.get(value);
    if (failed === undefined) {
      return violation('never-written', `no operation wrote ${formatModelValue(value)}`, []);
    }
    return violation(
      'failed-write-seen',
      `${describeOperation(failed)} had been reported as failed`,
      [failed],
    );
  }
  if (value !== null && writers.every(({ call }) => call > latestEffectMicros(by))) {
    const others = writer === undefined ? [] : [writer];
    return violation(
      'seen-before-write',
      `${formatModelValue(value)} was written only later`,
      others,
    );
  }

  // A value with a single writer, or the initial absence of the key, cannot return once a later
  // write has replaced it.
  if (by.stale || writers.length > (value === null ? 0 : 1)) return null;
  const change = finder.endedFirstAfter(
    writer === undefined ? Number.NEGATIVE_INFINITY : latestEffectMicros(writer),
  );
  if (change === null || latestEffectMicros(change) >= by.call) return null;

  const what =
    value === null
      ? 'had already created the key, and no operation deletes it'
      : 'had already replaced it';

  return violation(
    'overwritten',
    `${describeOperation(change)} ${what}`,
    writer === undefined ? [change] : [change, writer],
  );
}

/**
 * Finds the write that returned first among those called after a time. Later reads must not see an
 * older value.
 */
class ChangeFinder {
  readonly #calls: Float64Array;
  /**
   * Suffix minimum over the writes sorted by call time: of all writes from an index on, the one
   * that returned first.
   */
  readonly #first: RecordedOperation[] = [];

  constructor(changes: readonly RecordedOperation[]) {
    const sorted = [...changes].sort((a, b) => a.call - b.call);
    this.#calls = Float64Array.from(sorted, ({ call }) => call);
    for (let at = sorted.length - 1; at >= 0; at -= 1) {
      const here = sorted[at];
      const later = this.#first[at + 1];
      if (here !== undefined) {
        this.#first[at] =
          later !== undefined && latestEffectMicros(later) < latestEffectMicros(here)
            ? later
            : here;
      }
    }
  }

  endedFirstAfter(time: number): RecordedOperation | null {
    return (
      this.#first[bisect(0, this.#calls.length, (at) => (this.#calls[at] ?? 0) <= time)] ?? null
    );
  }
}

/**
 * Detects recorded responses that no state of the store allows, since they contradict themselves or
 * their request.
 */
function checkResponse(operation: RecordedOperation): ConsistencyViolation | null {
  if (operation.outcome !== 'ok') return null;
  let text: string | null = null;
  if (operation.op === 'cas') text = casProblem(operation);
  else if (operation.op === 'range') text = rangeProblem(operation);
  if (text === null) return null;

  const keys =
    operation.op === 'range'
      ? (operation.result?.kvs ?? []).map(({ key }) => key)
      : keysTouchedByOperation(operation, new Map());

  return {
    rule: 'impossible-answer',
    keys,
    text: `${describeOperation(operation)}: ${text}`,
    operations: [operation],
  };
}

function casProblem({ expect, value, result }: RecordedOperation & { op: 'cas' }): string | null {
  if (result?.current === undefined) return null;
  if (result.swapped) {
    return result.current === value ? null : 'it swapped, but reported a different value';
  }
  return result.current === expect
    ? 'it was refused although the value was the expected one'
    : null;
}

function rangeProblem({ range, result }: RecordedOperation & { op: 'range' }): string | null {
  const kvs = result?.kvs ?? [];
  const outside = kvs.find(({ key }) => !isKeyInRecordedRange(key, range));
  if (outside !== undefined) return `${formatModelValue(outside.key)} is not in the range`;
  if (range.limit > 0 && kvs.length > range.limit) {
    return `more than the ${range.limit} rows that were asked for`;
  }
  const sign = range.reverse ? -1 : 1;
  const disordered = kvs.find(
    ({ key }, at) => at > 0 && compareByCodePoints(kvs[at - 1]?.key ?? '', key) * sign >= 0,
  );
  return disordered === undefined ? null : `${formatModelValue(disordered.key)} is out of order`;
}
