/**
 * Checks a recorded history of client operations by the revisions in the responses, independently
 * of the linearizability search. It replays all operations in the order of their revisions,
 * compares every response, and checks that the order respects real time. This is fast and handles
 * any range read, but it trusts the revisions, so it complements the search. If outcomes are
 * unknown it may miss a violation; it never reports a correct store.
 */
import {
  type ConsistencyViolation,
  latestEffectMicros,
  type RecordedOperation,
} from './history.ts';
import { compareByCodePoints, selectKeysInRecordedRange } from './key-span.ts';
import { describeOperation, formatModelState } from './operation-description.ts';
import {
  HighestRevisionByTime,
  UnclaimedRevisions,
  UnknownOutcomeWritesByKey,
} from './revision-gaps.ts';
import {
  findLeaseKeys,
  hasOperationChangedStore,
  type KeysOfLeases,
  keysTouchedByOperation,
  possibleSteps,
  possibleWrites,
  valuesSeenByTransaction,
} from './transactions.ts';

interface Revisioned {
  readonly operation: RecordedOperation;
  readonly revision: number;
  /**
   * Whether the recorded operation created its revision. False: it only read the store at this
   * revision.
   */
  readonly isChange: boolean;
}

export interface RevisionConsistencyReport {
  /**
   * Number of operations checked by their revisions: those that succeeded with a revision that can
   * be interpreted.
   */
  readonly checked: number;
  readonly violations: readonly ConsistencyViolation[];
}

export function checkRevisionConsistency(
  history: readonly RecordedOperation[],
): RevisionConsistencyReport {
  const numbered = history.flatMap(withRevision).sort(byRevisionThenChange);
  const violations = [
    findDuplicate(numbered),
    checkOrder(numbered),
    new Replay(history, numbered).run(),
  ];
  return {
    checked: numbered.length,
    violations: violations.filter((violation) => violation !== null),
  };
}

function withRevision(operation: RecordedOperation): readonly Revisioned[] {
  const { revision } = operation;
  if (operation.outcome !== 'ok' || revision === null) return [];
  const isChange = hasOperationChangedStore(operation);
  // Null: the response does not show whether the operation changed the store. Its revision then
  // cannot be interpreted, so the check by revisions skips the operation.
  return isChange === null ? [] : [{ operation, revision, isChange }];
}

function byRevisionThenChange(a: Revisioned, b: Revisioned): number {
  return a.revision - b.revision || Number(b.isChange) - Number(a.isChange);
}

function findDuplicate(numbered: readonly Revisioned[]): ConsistencyViolation | null {
  const changes = numbered.filter(({ isChange }) => isChange);
  const at = changes.findIndex(
    ({ revision }, index) => index > 0 && changes[index - 1]?.revision === revision,
  );
  const first = changes[at - 1];
  const second = changes[at];
  if (first === undefined || second === undefined) return null;
  const text = `${describeOperation(second.operation)}: ${describeOperation(first.operation)} has the same revision, and both changed the store`;
  return violation('revision-twice', text, [second.operation, first.operation]);
}

/**
 * Checks that revisions respect real time. An operation called after another had returned must not
 * have a lower revision; if it is a write, its revision must be higher.
 */
function checkOrder(numbered: readonly Revisioned[]): ConsistencyViolation | null {
  const returned = [...numbered].sort(
    (a, b) => latestEffectMicros(a.operation) - latestEffectMicros(b.operation),
  );

  const called = numbered
    .filter(({ operation }) => !operation.stale)
    .sort((a, b) => a.operation.call - b.operation.call);

  let highest: Revisioned | null = null;
  let next = 0;
  for (const each of called) {
    for (; ; next += 1) {
      const other = returned[next];
      if (other === undefined || latestEffectMicros(other.operation) >= each.operation.call) break;
      if (highest === null || other.revision > highest.revision) highest = other;
    }
    const min: number = highest === null ? 0 : highest.revision + Number(each.isChange);
    if (highest === null || each.revision >= min) continue;
    const text = `${describeOperation(each.operation)}: it was called after ${describeOperation(highest.operation)} had returned`;
    return violation('revision-order', text, [each.operation, highest.operation]);
  }

  return null;
}

function violation(
  rule: ConsistencyViolation['rule'],
  text: string,
  operations: readonly RecordedOperation[],
): ConsistencyViolation {
  const keys = new Set(
    operations.flatMap((operation) => keysTouchedByOperation(operation, new Map())),
  );
  return { rule, keys: [...keys], text, operations };
}

interface KeyState {
  value: string | null;
  lease: string | null;
  /**
   * Whether the key's existence is uncertain: a write of unknown outcome may have attached the key
   * to a lease that ended, or detached it. The next response decides.
   */
  isOpen: boolean;
  /** The last revision at which the replay of the history was certain of the key's value. */
  since: number;
  last: RecordedOperation | null;
}

class Replay {
  readonly #numbered: readonly Revisioned[];
  readonly #keys = new Map<string, KeyState>();
  readonly #free: UnclaimedRevisions;
  readonly #uncertain: UnknownOutcomeWritesByKey;
  readonly #leases: KeysOfLeases;
  readonly #sorted: readonly string[];
  readonly #touched = new Map<string, readonly string[]>();

  constructor(history: readonly RecordedOperation[], numbered: readonly Revisioned[]) {
    this.#numbered = numbered;
    const certain = new Set(numbered.map(({ operation }) => operation));
    this.#leases = findLeaseKeys(history);
    this.#free = new UnclaimedRevisions(
      numbered.flatMap(({ revision, isChange }) => (isChange ? [revision] : [])),
    );

    const floor = new HighestRevisionByTime(
      numbered.map(({ operation, revision }) => ({ end: latestEffectMicros(operation), revision })),
    );

    this.#uncertain = new UnknownOutcomeWritesByKey(
      history.filter((operation) => operation.outcome !== 'failed' && !certain.has(operation)),
      floor,
      this.#leases,
    );

    for (const operation of history) {
      for (const key of keysTouchedByOperation(operation, this.#leases)) this.#stateOf(key);
      if (operation.op === 'range') {
        for (const { key } of operation.result?.kvs ?? []) this.#stateOf(key);
      }
    }

    this.#sorted = [...this.#keys.keys()].sort(compareByCodePoints);
  }

  run(): ConsistencyViolation | null {
    for (const each of this.#numbered) {
      const problem = this.#violation(each);
      if (problem !== null) return problem;
      if (each.operation.op === 'revoke') this.#endLease(each.operation, each.revision);
      else if (each.isChange) this.#applyChange(each);
    }
    return null;
  }

  #applyChange({ operation, revision }: Revisioned): void {
    for (const { key, lease, value } of possibleWrites(operation, this.#leases)) {
      Object.assign(this.#stateOf(key), {
        value,
        lease,
        isOpen: false,
        since: revision,
        last: operation,
      });
    }
  }

  #endLease(operation: RecordedOperation & { op: 'revoke' }, revision: number): void {
    for (const key of this.#leases.get(operation.lease) ?? []) {
      const known = this.#stateOf(key);
      if (this.#uncertain.of(key).length > 0) {
        known.isOpen = true;
      } else if (known.lease === operation.lease) {
        Object.assign(known, { value: null, lease: null, since: revision, last: operation });
      }
    }
  }

  #stateOf(key: string): KeyState {
    const known = this.#keys.get(key) ?? {
      value: null,
      lease: null,
      isOpen: false,
      since: 0,
      last: null,
    };
    this.#keys.set(key, known);
    return known;
  }

  #violation({ operation, revision, isChange }: Revisioned): ConsistencyViolation | null {
    // A write's response describes the state before the write, so it is compared with the previous
    // revision.
    const at = isChange ? revision - 1 : revision;
    switch (operation.op) {
      case 'put':
      case 'revoke':
        return null;
      case 'txn':
        return this.#expectAll(operation, at);
      case 'get':
        return this.#expect(operation, operation.key, operation.result?.value ?? null, at);
      case 'delete':
        if (operation.result?.deleted === false) {
          return this.#expect(operation, operation.key, null, at);
        }
        return this.#expectOther(operation, operation.key, null, at);
      case 'cas': {
        const { result } = operation;
        if (result === null || result.swapped) {
          return this.#expect(operation, operation.key, operation.expect, at);
        }
        if (result.current !== undefined) {
          return this.#expect(operation, operation.key, result.current, at);
        }
        return this.#expectOther(operation, operation.key, operation.expect, at);
      }
      case 'range':
        return this.#expectRows(operation, at);
    }
  }

  #expectAll(
    operation: RecordedOperation & { op: 'txn' },
    at: number,
  ): ConsistencyViolation | null {
    for (const [key, value] of valuesSeenByTransaction(operation)) {
      const problem = this.#expect(operation, key, value, at);
      if (problem !== null) return problem;
    }

    for (const [index, { key }] of possibleSteps(operation).entries()) {
      const deleted = operation.result?.results[index]?.deleted;
      if (deleted === undefined) continue;
      const problem = deleted
        ? this.#expectOther(operation, key, null, at)
        : this.#expect(operation, key, null, at);
      if (problem !== null) return problem;
    }

    return null;
  }

  /**
   * Checks that the response's value of a key matches the replayed history at revision `at`, and
   * continues the replay with that value. Returns the violation, if any.
   */
  #expect(
    operation: RecordedOperation,
    key: string,
    value: string | null,
    at: number,
  ): ConsistencyViolation | null {
    const known = this.#stateOf(key);
    const fits =
      known.isOpen || known.value === value || this.#explain(operation, key, value, known, at);
    if (!fits) return this.#mismatch(operation, key, known);
    known.value = value;
    known.isOpen = false;
    known.since = Math.max(known.since, at);
    return null;
  }

  /**
   * Checks that the key may have another value than `value` at `at`. A later response decides which
   * write set it.
   */
  #expectOther(
    operation: RecordedOperation,
    key: string,
    value: string | null,
    at: number,
  ): ConsistencyViolation | null {
    const known = this.#stateOf(key);
    const fits =
      known.isOpen ||
      known.value !== value ||
      (this.#uncertain.of(key).length > 0 && this.#free.firstIn(known.since, at) !== null);
    return fits ? null : this.#mismatch(operation, key, known);
  }

  /** A write of unknown outcome may have set the value, at a revision that no response claims. */
  #explain(
    operation: RecordedOperation,
    key: string,
    value: string | null,
    known: KeyState,
    at: number,
  ): boolean {
    for (const write of this.#uncertain.of(key)) {
      if (write.value !== value || write.used || write.call > latestEffectMicros(operation)) {
        continue;
      }
      const after = Math.max(known.since, write.floor);
      // All changes of a transaction or a lease revocation share one revision, so that revision may
      // already be claimed.
      const position = write.isShared ? at : this.#free.firstIn(after, at);
      if (position === null || position <= after) continue;
      known.lease = write.lease;
      if (write.isShared) return true;
      this.#free.take(position);
      write.used = true;
      return true;
    }

    return false;
  }

  /** Checks that the returned keys have their values, and that skipped keys do not exist. */
  #expectRows(
    operation: RecordedOperation & { op: 'range' },
    at: number,
  ): ConsistencyViolation | null {
    const { range, result } = operation;
    if (result === null || range.countOnly) return null;

    const rows = new Map(result.kvs.map(({ key, value }) => [key, value]));
    const cut = result.more === true || (range.limit > 0 && result.kvs.length === range.limit);
    let left = rows.size;
    for (const key of this.#keysOf(operation)) {
      if (left === 0 && cut) return null;
      const value = rows.get(key);
      if (value !== undefined) left -= 1;
      const problem =
        value !== undefined && range.keysOnly
          ? this.#expectOther(operation, key, null, at)
          : this.#expect(operation, key, value ?? null, at);
      if (problem !== null) return problem;
    }

    return null;
  }

  #keysOf({ range }: RecordedOperation & { op: 'range' }): readonly string[] {
    const name = JSON.stringify([range.start, range.end, range.prefix, range.reverse]);
    const touched = this.#touched.get(name) ?? selectKeysInRecordedRange(this.#sorted, range);
    this.#touched.set(name, touched);
    return touched;
  }

  #mismatch(operation: RecordedOperation, key: string, known: KeyState): ConsistencyViolation {
    const state = formatModelState([[key, known.value]]);
    const by =
      known.last === null ? 'from the beginning' : `since ${describeOperation(known.last)}`;
    const text = `${describeOperation(operation)}: according to the revisions, ${state} ${by}`;
    return violation(
      'revision-replay',
      text,
      known.last === null ? [operation] : [operation, known.last],
    );
  }
}
