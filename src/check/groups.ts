/**
 * Splits a recorded history into groups of keys that can be checked separately: a history is
 * linearizable exactly if each group is (locality, Herlihy and Wing 1990, section 3.2). A range
 * read, a transaction and the end of a lease each join all keys that they touch into one group. For
 * a range read this includes keys that it did not find.
 */
import { latestEffectMicros, type RecordedOperation, type RecordedRangeQuery } from './history.ts';
import { compareByCodePoints, selectKeysInRecordedRange } from './key-span.ts';
import {
  findLeaseKeys,
  type KeysOfLeases,
  keysTouchedByOperation,
  possibleSteps,
  possibleWrites,
  type SingleKeyOperation,
} from './transactions.ts';

export interface KeyGroup {
  /**
   * Keys that are checked together for linearizability, sorted. Empty for range reads that touch no
   * key of the history.
   */
  readonly keys: readonly string[];
  readonly operations: readonly RecordedOperation[];
  readonly ranged: boolean;
}

/** False for failed operations, permitted stale reads, and reads without a response. */
function mustBeLinearizable(operation: RecordedOperation): boolean {
  if (operation.outcome === 'failed') return false;
  const reads = operation.op === 'get' || operation.op === 'range';
  return !reads || (operation.outcome === 'ok' && !operation.stale);
}

/**
 * Returns groups of related keys, smallest first. Omits operations that cannot affect the verdict.
 */
export function splitByKeys(history: readonly RecordedOperation[]): readonly KeyGroup[] {
  const judged = history.filter(mustBeLinearizable);
  const leases = findLeaseKeys(judged);
  const sorted = keysOf(judged, leases);
  const forest = new DisjointSets();
  const touched = new Map<string, readonly string[]>();
  for (const operation of judged) {
    if (operation.op === 'range') {
      forest.join(memoizeRanges(touched, sorted, operation.range));
    } else if (operation.op === 'txn' || operation.op === 'revoke') {
      forest.join(keysTouchedByOperation(operation, leases));
    }
  }

  const members = new Map<
    string,
    { keys: string[]; operations: RecordedOperation[]; ranged: boolean }
  >();

  const memberOf = (
    root: string,
  ): { keys: string[]; operations: RecordedOperation[]; ranged: boolean } => {
    const found = members.get(root) ?? { keys: [], operations: [], ranged: false };
    members.set(root, found);
    return found;
  };

  for (const key of sorted) memberOf(`=${forest.rootOf(key)}`).keys.push(key);
  for (const operation of judged) {
    const [key] =
      operation.op === 'range'
        ? memoizeRanges(touched, sorted, operation.range)
        : keysTouchedByOperation(operation, leases);
    // The revocation of a lease without keys changes nothing, so it is not checked, unless its
    // response reports deleted keys.
    if (key === undefined && operation.op === 'revoke' && (operation.result?.deleted ?? 0) === 0) {
      continue;
    }
    const member = memberOf(key === undefined ? '' : `=${forest.rootOf(key)}`);
    member.operations.push(operation);
    member.ranged ||= operation.op === 'range';
  }

  return [...members.values()]
    .map((group) => ({
      ...group,
      operations: dropUnobservedWrites(group.operations, group.keys, leases).sort(
        (a, b) => a.call - b.call,
      ),
    }))
    .sort((a, b) => a.operations.length - b.operations.length);
}

function keysOf(operations: readonly RecordedOperation[], leases: KeysOfLeases): readonly string[] {
  const keys = new Set<string>();
  for (const operation of operations) {
    for (const key of keysTouchedByOperation(operation, leases)) keys.add(key);
    if (operation.op === 'range') for (const { key } of operation.result?.kvs ?? []) keys.add(key);
  }
  return [...keys].sort(compareByCodePoints);
}

/**
 * Returns the keys of a range read from a cache, since clients read the same few ranges repeatedly.
 */
function memoizeRanges(
  memo: Map<string, readonly string[]>,
  sorted: readonly string[],
  range: RecordedRangeQuery,
): readonly string[] {
  const name = JSON.stringify([range.start, range.end, range.prefix]);
  const known = memo.get(name) ?? selectKeysInRecordedRange(sorted, { ...range, reverse: false });
  memo.set(name, known);
  return known;
}

/**
 * What operations observed of one key. A null value means absent; `partly` means less than the
 * exact value.
 */
interface ObservedValues {
  readonly values: Set<string | null>;
  partly: boolean;
}

/**
 * Removes writes of unknown outcome whose value no operation observed: the history is linearizable
 * with them exactly if it is without them. Such a write stays if a response reported only the
 * existence of a value or a difference from it, or if another `cas` of unknown outcome might depend
 * on the value.
 */
function dropUnobservedWrites(
  operations: readonly RecordedOperation[],
  keys: readonly string[],
  leases: KeysOfLeases,
): RecordedOperation[] {
  const unknown = operations.some(({ outcome }) => outcome === 'unknown');
  if (!unknown) return [...operations];

  const seen = new Map<string, ObservedValues>(
    keys.map((key) => [key, { values: new Set(), partly: false }]),
  );

  const touched = new Map<string, readonly string[]>();
  for (const operation of operations) {
    if (operation.op === 'range') {
      scanRange(operation, memoizeRanges(touched, keys, operation.range), seen);
    } else if (operation.op === 'txn') {
      scanTransaction(operation, seen);
    } else if (operation.op !== 'revoke') {
      observe(operation, seen.get(operation.key));
    } else if ((operation.result?.deleted ?? null) !== null) {
      for (const key of leases.get(operation.lease) ?? []) {
        (seen.get(key) ?? { partly: false }).partly = true;
      }
    }
  }

  return operations.filter((operation) => {
    if (latestEffectMicros(operation) !== Number.POSITIVE_INFINITY || operation.op === 'range') {
      return true;
    }
    return possibleWrites(operation, leases).some(({ key, value }) => {
      const of = seen.get(key);
      return of === undefined || of.partly || of.values.has(value);
    });
  });
}

function observe(operation: SingleKeyOperation, seen: ObservedValues | undefined): void {
  if (seen === undefined) return;
  if (operation.op === 'get' && operation.result !== null) seen.values.add(operation.result.value);
  if (operation.op === 'delete' && operation.result !== null) {
    if (operation.result.deleted === true) seen.partly = true;
    if (operation.result.deleted === false) seen.values.add(null);
  }
  if (operation.op !== 'cas') return;
  const { result } = operation;
  if (result === null || result.swapped) seen.values.add(operation.expect);
  else if (result.current === undefined) seen.partly = true;
  else seen.values.add(result.current);
}

/** A comparison proves a value only if it tests for equality and the transaction succeeded. */
function scanTransaction(
  operation: RecordedOperation & { op: 'txn' },
  seen: ReadonlyMap<string, ObservedValues>,
): void {
  const { compare, result } = operation;
  for (const { equal, key, value } of compare) {
    const of = seen.get(key);
    if (of === undefined) continue;
    if (equal && result?.succeeded === true) of.values.add(value);
    else of.partly = true;
  }

  for (const [index, { key, op }] of possibleSteps(operation).entries()) {
    const of = seen.get(key);
    const reported = result?.results[index];
    if (of === undefined || reported === undefined || op === 'put') continue;
    if (reported.value !== undefined) of.values.add(reported.value);
    if (reported.deleted === false) of.values.add(null);
    if (reported.deleted === true) of.partly = true;
  }
}

function scanRange(
  operation: RecordedOperation & { op: 'range' },
  keys: readonly string[],
  seen: ReadonlyMap<string, ObservedValues>,
): void {
  const { range, result } = operation;
  if (result === null) return;
  const rows = new Map(result.kvs.map(({ key, value }) => [key, value]));
  const isComplete =
    result.more !== true && range.limit === 0 && !range.countOnly && !range.keysOnly;
  for (const key of keys) {
    const of = seen.get(key);
    if (of === undefined) continue;
    if (isComplete) of.values.add(rows.get(key) ?? null);
    else of.partly = true;
  }
}

/** Disjoint sets of keys (union-find), to join the keys that one operation touches. */
class DisjointSets {
  readonly #parents = new Map<string, string>();

  rootOf(key: string): string {
    let root = key;
    for (let up = this.#parents.get(root); up !== undefined; up = this.#parents.get(root)) {
      root = up;
    }
    for (let at = key; at !== root;) {
      const up = this.#parents.get(at) ?? root;
      this.#parents.set(at, root);
      at = up;
    }
    return root;
  }

  join(keys: readonly string[]): void {
    const [first] = keys;
    if (first === undefined) return;
    const root = this.rootOf(first);
    for (const key of keys) {
      const other = this.rootOf(key);
      if (other !== root) this.#parents.set(other, root);
    }
  }
}
