/**
 * Computes what a transaction reads and changes without modifying the store, so that the transaction can be refused at any point.
 */

import type { Revision } from '../../base/brand.ts';
import { isNonUtf8ByteText, textToBytes } from '../../base/byte-text.ts';
import { LIMITS } from '../../base/limits.ts';
import type {
  KeyValue,
  KvCommandRefusalReason,
  RangeQuery,
  RangeResult,
  TransactionCommand,
  TransactionKeyComparison,
  TransactionOperation,
  TransactionOperationResult,
} from './commands.ts';
import { compareKeys } from './key-order.ts';
import type { Lease } from './leases.ts';
import {
  type KeyRangeBounds,
  maxKeyValueJsonBytes,
  type RangeLimits,
  readCurrentRange,
  readRangeWithOverlay,
  resolveKeyRange,
  type SkipListOverlayEntry,
} from './range.ts';
import type { ReadonlySkipList } from './skip-list.ts';
import { createKeyValueAfterPut } from './versions.ts';

type TransactionPut = Extract<TransactionOperation, { type: 'put' }>;

/** The store's state before the transaction, on which it is evaluated. */
export interface StoreStateBeforeTransaction {
  readonly get: (key: string) => KeyValue | null;
  readonly list: ReadonlySkipList<KeyValue>;
  readonly leases: ReadonlyMap<number, Lease>;
  /** The revision that the transaction's changes will have. */
  readonly next: Revision;
}

export interface EvaluatedTransaction {
  readonly succeeded: boolean;
  readonly results: readonly TransactionOperationResult[];
  /** Keys that the transaction changes, with their new versions, in the order of the changes. */
  readonly changed: ReadonlyMap<string, SkipListOverlayEntry>;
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
  const succeeded = compares.every((comparison) => holds(comparison, state.get(comparison.key)));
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

function isInRange(key: string, { start, end }: KeyRangeBounds): boolean {
  return compareKeys(key, start) >= 0 && (end === null || compareKeys(key, end) < 0);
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
      return kv === null ? null : compareValues(kv.value, comparison.operand);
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
function compareValues(a: string, b: string): number {
  return isNonUtf8ByteText(a) || isNonUtf8ByteText(b) ? Buffer.compare(textToBytes(a), textToBytes(b)) : compareKeys(a, b);
}

class TransactionEvaluation {
  readonly #state: StoreStateBeforeTransaction;
  readonly changed = new Map<string, SkipListOverlayEntry>();
  /** Number of keys that the transaction attaches to each lease. */
  readonly #attached = new Map<number, number>();
  #rowsLeft: number = LIMITS.transactionRows;
  #bytesLeft: number = LIMITS.transactionReadBytes;

  constructor(state: StoreStateBeforeTransaction) {
    this.#state = state;
  }

  run(operation: TransactionOperation): TransactionOperationResult | KvCommandRefusalReason {
    if (operation.type === 'range') return this.#range(operation.query);
    const result = operation.type === 'put' ? this.#put(operation) : this.#delete(operation);
    return this.changed.size > LIMITS.changesPerRevision ? 'too-many-changes' : result;
  }

  #put({ key, value, lease }: TransactionPut): TransactionOperationResult | KvCommandRefusalReason {
    const { get, leases, next } = this.#state;
    if (lease !== null) {
      const held = leases.get(lease);
      if (held === undefined) return 'lease-not-found';
      const attached = (this.#attached.get(lease) ?? 0) + (held.keys.has(key) ? 0 : 1);
      if (held.keys.size + attached > LIMITS.changesPerRevision) return 'too-many-changes';
      this.#attached.set(lease, attached);
    }
    const before = get(key);
    this.changed.set(key, { kv: createKeyValueAfterPut(before, key, value, next, lease ?? 0), isListed: before !== null });
    return { type: 'put' };
  }

  #delete(range: KeyRangeBounds): TransactionOperationResult {
    const { list } = this.#state;
    let deleted = 0;
    for (let place = list.seek(range.start); place !== 0; place = list.next(place)) {
      const key = list.keyAt(place);
      if (!isInRange(key, range) || this.changed.size > LIMITS.changesPerRevision) break;
      if (this.changed.has(key)) continue;
      this.changed.set(key, { kv: null, isListed: true });
      deleted += 1;
    }
    return { type: 'delete', deleted };
  }

  /**
   * Reads the complete range for a transaction, or refuses the transaction. With a partial result, a later delete could remove
   * keys that the client has not read.
   */
  #range(query: RangeQuery): TransactionOperationResult | KvCommandRefusalReason {
    const limits = { rows: this.#rowsLeft, bytes: Math.max(0, this.#bytesLeft) };
    const { kvs, count, more } = this.#read(query, limits);
    const wanted = query.countOnly ? 0 : Math.min(count, query.limit === 0 ? count : query.limit);
    this.#rowsLeft -= kvs.length;
    for (const kv of kvs) this.#bytesLeft -= maxKeyValueJsonBytes(kv);
    return kvs.length < wanted || this.#bytesLeft < 0 ? 'reads-too-large' : { type: 'range', kvs, count, more };
  }

  #read(query: RangeQuery, limits: RangeLimits): RangeResult {
    const { list, next } = this.#state;
    if (this.changed.size === 0) return readCurrentRange(list, query, limits, next);
    const range = resolveKeyRange(query);
    const overlay = new Map([...this.changed].filter(([key]) => isInRange(key, range)));
    return readRangeWithOverlay(list, overlay, query, limits, next);
  }
}
