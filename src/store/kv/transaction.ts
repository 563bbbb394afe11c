/**
 * Computes what a transaction reads and changes without modifying the store, so that the transaction can be refused at any point.
 */

import type { Revision } from '../../base/brand.ts';
import { LIMITS } from '../../base/limits.ts';
import type {
  KeyValue,
  KvCommandRefusalReason,
  RangeQuery,
  TransactionCommand,
  TransactionKeyComparison,
  TransactionOperation,
  TransactionOperationResult,
} from './commands.ts';
import { replaceValue } from './commands.ts';
import { compareKeys, singleKeyRange } from './key-order.ts';
import type { Lease } from './leases.ts';
import { bytesOf, type StoredValue, storedOperand, storedValue } from './memory/value-bytes.ts';
import {
  isInRange,
  type KeyRangeBounds,
  maxJsonStringBytes,
  maxRangeRows,
  type RankSpan,
  ranksOf,
  resolveKeyRange,
} from './range.ts';
import { createKeyValueAfterPut, type VersionedKeyStore } from './versions.ts';

type TransactionPut = Extract<TransactionOperation, { type: 'put' }>;

/** The store's state before the transaction, on which it is evaluated. */
export interface StoreStateBeforeTransaction {
  readonly versions: VersionedKeyStore;
  readonly leases: ReadonlyMap<number, Lease>;
  /** The revision that the transaction's changes will have. */
  readonly next: Revision;
}

export interface EvaluatedTransaction {
  readonly succeeded: boolean;
  readonly results: readonly TransactionOperationResult[];
  /** Keys that the transaction changes, with their new versions or null, in the order of the changes. */
  readonly changed: ReadonlyMap<string, KeyValue | null>;
}

/**
 * Computes the results and changes of a transaction without changing the store. Returns the reason if the transaction is refused.
 */
export function evaluateTransaction(
  state: StoreStateBeforeTransaction,
  { compares, success, failure }: TransactionCommand,
): EvaluatedTransaction | KvCommandRefusalReason {
  // Both branches of the transaction are checked, so that a refusal does not depend on the store's content.
  if (changesKeyTwice(success) || changesKeyTwice(failure)) return 'duplicate-key';
  const succeeded = compares.every((comparison) =>
    holds(comparison, state.versions.get(comparison.key, comparison.target !== 'value')),
  );
  const evaluation = new TransactionEvaluation(state);
  const results: TransactionOperationResult[] = [];
  for (const operation of succeeded ? success : failure) {
    const result = evaluation.run(operation);
    if (typeof result === 'string') return result;
    results.push(result);
  }
  return { succeeded, results, changed: evaluation.changed };
}

/**
 * Whether the operations of a transaction would change a key twice: two puts have the same key, or a delete includes the key of a
 * put. Two deletes may include the same key.
 */
export function changesKeyTwice(operations: readonly TransactionOperation[]): boolean {
  const puts = operations.filter((operation) => operation.type === 'put');
  const deletes = operations.filter((operation) => operation.type === 'delete');
  if (new Set(puts.map(({ key }) => key)).size < puts.length) return true;
  return deletes.some((range) => puts.some(({ key }) => isInRange(key, range)));
}

function holds(comparison: TransactionKeyComparison, kv: KeyValue | null): boolean {
  const order = orderOf(comparison, kv);
  if (order === null) return false;
  switch (comparison.result) {
    case 'equal':
      return order === 0;
    case 'not-equal':
      return order !== 0;
    case 'greater':
      return order > 0;
    case 'less':
      return order < 0;
  }
}

/**
 * Compares what a transaction's condition names, such as the key's value or version, with its operand: negative, zero or
 * positive. Null for the value of a key that does not exist.
 */
function orderOf(comparison: TransactionKeyComparison, kv: KeyValue | null): number | null {
  switch (comparison.target) {
    case 'value':
      return kv === null ? null : compareValues(storedValue(kv), storedOperand(comparison));
    case 'version':
      return (kv?.version ?? 0) - comparison.operand;
    case 'create-revision':
      return (kv?.createRevision ?? 0) - comparison.operand;
    case 'mod-revision':
      return (kv?.modRevision ?? 0) - comparison.operand;
    case 'lease':
      return (kv?.lease ?? 0) - comparison.operand;
  }
}

/** Compares two values by their bytes. */
function compareValues(a: StoredValue, b: StoredValue): number {
  return a === b ? 0 : Buffer.compare(bytesOf(a), bytesOf(b));
}

class TransactionEvaluation {
  readonly #state: StoreStateBeforeTransaction;
  readonly changed = new Map<string, KeyValue | null>();
  /** Number of keys that the transaction attaches to each lease. */
  readonly #attached = new Map<number, number>();
  readonly #written: KeyValue[] = [];
  /** The store's keys that the transaction has not changed. Operations visit only these, however much their ranges overlap. */
  #unchanged: readonly RankSpan[];
  /** How many of `#written` are taken out of `#unchanged`. A transaction that only writes needs no ranks. */
  #excluded = 0;
  #rowsLeft: number = LIMITS.transactionRows;
  #bytesLeft: number = LIMITS.transactionReadBytes;

  constructor(state: StoreStateBeforeTransaction) {
    this.#state = state;
    this.#unchanged = [[0, state.versions.newest.size]];
  }

  run(operation: TransactionOperation): TransactionOperationResult | KvCommandRefusalReason {
    if (operation.type === 'range') return this.#range(operation.query);
    const result = operation.type === 'put' ? this.#put(operation) : this.#delete(operation);
    return this.changed.size > LIMITS.changesPerRevision ? 'too-many-changes' : result;
  }

  #put(put: TransactionPut): TransactionOperationResult | KvCommandRefusalReason {
    const { key, lease } = put;
    const { versions, leases, next } = this.#state;
    if (lease !== null) {
      const held = leases.get(lease);
      if (held === undefined) return 'lease-not-found';
      const attached = (this.#attached.get(lease) ?? 0) + (held.keys.has(key) ? 0 : 1);
      if (held.keys.size + attached > LIMITS.changesPerRevision) return 'too-many-changes';
      this.#attached.set(lease, attached);
    }
    const kv = createKeyValueAfterPut(versions.get(key, true), key, storedValue(put), next, lease ?? 0);
    this.changed.set(key, kv);
    this.#written.push(kv);
    return { type: 'put' };
  }

  #delete(range: KeyRangeBounds): TransactionOperationResult {
    const list = this.#state.versions.newest;
    const span = ranksOf(list, range);
    const before = this.changed.size;
    for (const [from, to] of this.#unchangedIn(span)) {
      let place = list.placeOf(from);
      for (let rank = from; rank < to && this.changed.size <= LIMITS.changesPerRevision; rank += 1) {
        this.changed.set(list.keyAt(place), null);
        place = list.next(place);
      }
    }
    this.#exclude(span);
    return { type: 'delete', deleted: this.changed.size - before };
  }

  /**
   * Reads the complete range for a transaction, or refuses the transaction. With a partial result, a later delete could remove
   * keys that the client has not read.
   */
  #range(query: RangeQuery): TransactionOperationResult | KvCommandRefusalReason {
    const list = this.#state.versions.newest;
    for (const { key } of this.#written.slice(this.#excluded)) this.#exclude(ranksOf(list, singleKeyRange(key)));
    this.#excluded = this.#written.length;
    const range = resolveKeyRange(query);
    const spans = this.#unchangedIn(ranksOf(list, range));
    const written = this.#written.filter(({ key }) => isInRange(key, range));
    const count = spans.reduce((sum, [from, to]) => sum + to - from, written.length);
    const wanted = maxRangeRows(count, query, { rows: count });
    this.#rowsLeft -= wanted;
    if (this.#rowsLeft < 0) return 'reads-too-large';
    const kvs = this.#read(spans, written, wanted, query);
    for (const kv of kvs) {
      // Every release must refuse the same transactions, so this measure cannot change.
      this.#bytesLeft -= maxJsonStringBytes(kv.key) + maxJsonStringBytes(storedValue(kv).toString());
      if (this.#bytesLeft < 0) return 'reads-too-large';
    }
    return { type: 'range', kvs, count, more: !query.countOnly && wanted < count };
  }

  #read(spans: readonly RankSpan[], written: readonly KeyValue[], wanted: number, query: RangeQuery): readonly KeyValue[] {
    const rows: KeyValue[] = [];
    for (const [from, to] of query.reverse ? spans.toReversed() : spans) {
      if (rows.length < wanted) rows.push(...this.#state.versions.slice(from, to, wanted - rows.length, query));
    }
    if (written.length === 0) return rows;
    rows.push(...written.map((kv) => (query.keysOnly ? replaceValue(kv, '') : kv)));
    return rows.sort((a, b) => (query.reverse ? -1 : 1) * compareKeys(a.key, b.key)).slice(0, wanted);
  }

  #unchangedIn([start, end]: RankSpan): readonly RankSpan[] {
    return this.#unchanged
      .map(([from, to]): RankSpan => [Math.max(from, start), Math.min(to, end)])
      .filter(([from, to]) => from < to);
  }

  #exclude([from, to]: RankSpan): void {
    this.#unchanged = [...this.#unchangedIn([0, from]), ...this.#unchangedIn([to, Number.POSITIVE_INFINITY])];
  }
}
