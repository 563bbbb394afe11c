/**
 * Linearizable or not, by trying every order of everything: for a handful of operations, and too
 * simple to be wrong.
 */
import type {
  RecordedOperation,
  RecordedRangeQuery,
  RecordedRangeResult,
} from '../../src/check/history.ts';
import { answer } from './histories.ts';

interface State {
  readonly data: ReadonlyMap<string, string>;
  /** By key, where its last put had one. */
  readonly leases: ReadonlyMap<string, string>;
}

export function isLinearizable(history: readonly RecordedOperation[]): boolean {
  const judged = history.filter(
    ({ outcome, op }) =>
      outcome !== 'failed' && (outcome === 'ok' || (op !== 'get' && op !== 'range')),
  );
  return place(judged, { data: new Map(), leases: new Map() });
}

function place(left: readonly RecordedOperation[], state: State): boolean {
  if (left.every(({ outcome }) => outcome === 'unknown')) return true;
  return left.some((operation) => {
    const before = left.some(
      (other) => other.outcome === 'ok' && (other.return ?? 0) < operation.call,
    );
    if (before) return false;

    const next = happen(operation, state);
    return (
      next !== null &&
      place(
        left.filter((other) => other !== operation),
        next,
      )
    );
  });
}

/** The state afterwards; null when the answer is not true. */
function happen(operation: RecordedOperation, state: State): State | null {
  if (operation.op === 'txn') return transact(operation, state);
  if (operation.op === 'revoke') return revoke(operation, state);

  const data = changed(operation, state.data);
  if (data === null || operation.op === 'range' || data === state.data) return data && state;

  const leases = new Map(state.leases);
  // A cas that was refused keeps the lease.
  if (operation.op !== 'cas' || operation.expect === (state.data.get(operation.key) ?? null)) {
    leases.delete(operation.key);
  }

  if (operation.op === 'put' && operation.lease !== undefined) {
    leases.set(operation.key, operation.lease);
  }

  return { data, leases };
}

function revoke(
  { lease, result }: RecordedOperation & { op: 'revoke' },
  { data, leases }: State,
): State | null {
  const ended = [...leases].filter(([, of]) => of === lease).map(([key]) => key);
  if ((result?.deleted ?? ended.length) !== ended.length) return null;
  const stays = ([key]: readonly [string, string]): boolean => !ended.includes(key);
  return { data: new Map([...data].filter(stays)), leases: new Map([...leases].filter(stays)) };
}

function transact(
  { compare, failure, result, success }: RecordedOperation & { op: 'txn' },
  state: State,
): State | null {
  const succeeded = compare.every(
    ({ equal, key, value }) => ((state.data.get(key) ?? null) === value) === equal,
  );
  if (result !== null && result.succeeded !== succeeded) return null;

  let next = state;
  for (const [at, step] of (succeeded ? success : failure).entries()) {
    const told = result?.results[at] ?? {};
    const base = {
      process: '',
      call: 0,
      return: 0,
      revision: null,
      stale: false,
      outcome: 'ok',
    } as const;
    const value = told.value === undefined ? (next.data.get(step.key) ?? null) : told.value;
    let single: RecordedOperation;
    if (step.op === 'put') {
      single = { ...base, ...step };
    } else if (step.op === 'delete') {
      single = { ...base, op: 'delete', key: step.key, result: { deleted: told.deleted ?? null } };
    } else {
      single = { ...base, op: 'get', key: step.key, result: { value } };
    }
    const after = happen(single, next);
    if (after === null) return null;
    next = after;
  }

  return next;
}

/** The data after an operation of one key, or a range; null when the answer is not true. */
function changed(
  operation: Exclude<RecordedOperation, { op: 'txn' | 'revoke' }>,
  data: ReadonlyMap<string, string>,
): ReadonlyMap<string, string> | null {
  if (operation.op === 'range') {
    return operation.result !== null && isTold(operation.result, operation.range, data)
      ? data
      : null;
  }

  const { key } = operation;
  const current = data.get(key) ?? null;
  const next = new Map(data);
  switch (operation.op) {
    case 'put':
      return next.set(key, operation.value);
    case 'get':
      return operation.result?.value === current ? data : null;
    case 'delete':
      next.delete(key);
      return (operation.result?.deleted ?? null) === null ||
        operation.result?.deleted === (current !== null)
        ? next
        : null;
    case 'cas': {
      const swapped = operation.expect === current;
      if (swapped) next.set(key, operation.value);
      if (operation.result === null) return next;
      if (operation.result.swapped !== swapped) return null;
      const told = operation.result.current;
      return told === undefined || told === (next.get(key) ?? null) ? next : null;
    }
  }
}

/**
 * The rows begin the range; they end before it does only by the limit, or where the answer says
 * that there are more.
 */
function isTold(
  told: RecordedRangeResult,
  asked: RecordedRangeQuery,
  data: ReadonlyMap<string, string>,
): boolean {
  const { kvs, count } = answer(data, { ...asked, limit: 0 });
  const rows = told.kvs.length;
  if (
    JSON.stringify(kvs.slice(0, rows)) !== JSON.stringify(told.kvs) ||
    (told.count ?? count) !== count
  ) {
    return false;
  }
  if (asked.countOnly) return true;

  const most = asked.limit === 0 ? Number(count) : asked.limit;
  return (
    rows <= most &&
    (told.more === null
      ? rows === Math.min(most, Number(count))
      : told.more === rows < Number(count))
  );
}
