/**
 * Computes what a transaction reads and changes without modifying the store, so that the
 * transaction can be refused at any point.
 */

import type { Revision } from '../../base/brand.ts';
import { byteTextLength } from '../../base/byte-text.ts';
import { LIMITS } from '../../base/limits.ts';
import { compareKeys, singleKeyRange } from '../../protocol/keys/key-order.ts';
import { isInRange, type KeyRangeBounds, resolveKeyRange } from '../../protocol/keys/key-range.ts';
import type { RangeQuery } from '../../protocol/keys/key-value.ts';
import type {
  EtcdComparison,
  EtcdOperation,
  EtcdPut,
  EtcdTransaction,
  EtcdTransactionCommand,
  KvCommandRefusalReason,
  RowSelection,
  StoredKeyValue,
  TransactionCommand,
  TransactionOperationResult,
} from './commands.ts';
import type { ReadonlyLeaseTable } from './lease-table.ts';
import { bytesOf, type StoredValue } from './memory/value-bytes.ts';
import {
  maxJsonKeyBytes,
  maxJsonValueBytes,
  maxRangeRows,
  type RankSpan,
  ranksOf,
} from './range.ts';
import { isSelected, sortRows } from './row-selection.ts';
import { createKeyValueAfterPut, type VersionedKeyStore } from './versions.ts';

/**
 * How many rows a transaction may read, and what each counts toward `LIMITS.transactionReadBytes`.
 */
interface ReadBudget {
  readonly rows: number;
  readonly bytesOf: (kv: StoredKeyValue) => number;
}

// Every release must refuse the same transactions, so these measures cannot change.
const BUDGETS: Readonly<Record<(TransactionCommand | EtcdTransactionCommand)['type'], ReadBudget>> =
  {
    transaction: {
      rows: LIMITS.transactionRows,
      bytesOf: (kv) => maxJsonKeyBytes(kv.key) + maxJsonValueBytes(kv.value),
    },
    'etcd-transaction': {
      rows: LIMITS.etcdTransactionRows,
      bytesOf: (kv) => byteTextLength(kv.key) + bytesOf(kv.value).length,
    },
  };

export interface StoreStateBeforeTransaction {
  readonly versions: VersionedKeyStore;
  readonly leases: ReadonlyLeaseTable;
  /** The revision that the transaction's changes will have. */
  readonly nextRevision: Revision;
  readonly deadlines: { idAfter(ttlMs: number): number };
  acceptsDeadline(id: number): boolean;
  findLeaseOrDeadline(publicId: string): number | null;
}

export interface TransactionWrite {
  readonly key: string;
  readonly value: StoredValue;
  /** Id of the key's lease; 0 for none. */
  readonly lease: number;
}

export interface EvaluatedTransaction {
  readonly succeeded: boolean;
  readonly results: readonly TransactionOperationResult[];
  readonly nested: readonly boolean[];
  /** Keys that the transaction changes, in the order of the changes. */
  readonly changed: readonly string[];
  /** A changed key that has no write here is deleted. */
  readonly writes: ReadonlyMap<string, TransactionWrite>;
  readonly deletes: readonly KeyRangeBounds[];
}

/**
 * Computes the results and changes without changing the store. Returns the reason if the
 * transaction is refused.
 */
export function evaluateTransaction(
  state: StoreStateBeforeTransaction,
  command: TransactionCommand | EtcdTransactionCommand,
): EvaluatedTransaction | KvCommandRefusalReason {
  const maxChanges =
    'isUnbounded' in command ? Number.POSITIVE_INFINITY : LIMITS.changesPerRevision;
  const evaluation = new TransactionEvaluation(state, BUDGETS[command.type], maxChanges);
  const operations = evaluation.choose(command);
  if (operations === null) return 'reads-too-large';

  // Both branches are checked, so that a refusal does not depend on the store's content. etcd's API
  // does so before it proposes.
  const checked =
    command.type === 'transaction' ? [command.success, command.failure] : [operations];
  if (checked.some(changesKeyTwice)) return 'duplicate-key';

  const results: TransactionOperationResult[] = [];
  for (const operation of operations) {
    const result = evaluation.run(operation);
    if (typeof result === 'string') return result;
    results.push(result);
  }

  const [succeeded = true, ...nested] = evaluation.outcomes;
  const deletes = operations.filter((operation) => operation.type === 'delete');
  return {
    succeeded,
    nested,
    results,
    deletes,
    changed: evaluation.changed,
    writes: evaluation.writes,
  };
}

/**
 * True if two puts have the same key, or a delete includes the key of a put. Two deletes may
 * overlap.
 */
function changesKeyTwice(operations: readonly EtcdOperation[]): boolean {
  const puts = operations.filter((operation) => operation.type === 'put');
  const deletes = operations.filter((operation) => operation.type === 'delete');
  if (new Set(puts.map(({ key }) => key)).size < puts.length) return true;
  return deletes.some((range) => puts.some(({ key }) => isInRange(key, range)));
}

function holds(
  comparison: EtcdComparison,
  kv: StoredKeyValue | null,
  leases: ReadonlyLeaseTable,
): boolean {
  const order = orderOf(comparison, kv, leases);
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
 * Compares the key's value or number with the operand. Null for the value of a key that does not
 * exist.
 */
function orderOf(
  comparison: EtcdComparison,
  kv: StoredKeyValue | null,
  leases: ReadonlyLeaseTable,
): number | null {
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
    case 'public-lease':
      return Number(BigInt(leases.publicIdOf(kv?.lease ?? 0)) - BigInt(comparison.operand));
  }
}

function compareValues(a: StoredValue, b: StoredValue): number {
  return a === b ? 0 : Buffer.compare(bytesOf(a), bytesOf(b));
}

function select(
  rows: readonly StoredKeyValue[],
  selection: RowSelection,
  { reverse, limit, keysOnly }: RangeQuery,
) {
  const selected = rows.filter((kv) => isSelected(kv, selection));
  const kvs = sortRows(selected, selection, reverse).slice(0, limit === 0 ? undefined : limit);
  return {
    kvs: keysOnly ? kvs.map((kv) => ({ ...kv, value: '' })) : kvs,
    more: kvs.length < selected.length,
  };
}

class TransactionEvaluation {
  readonly #state: StoreStateBeforeTransaction;
  readonly changed: string[] = [];
  readonly writes = new Map<string, TransactionWrite>();
  readonly #maxChanges: number;
  /** Number of keys that the transaction attaches to each lease. */
  readonly #attached = new Map<number, number>();
  /**
   * The puts since the last read. Only a read needs their versions and ranks, which cost searches
   * of the store.
   */
  readonly #unread: TransactionWrite[] = [];
  /** The versions that the puts before the last read have written. */
  readonly #written: StoredKeyValue[] = [];
  /**
   * The store's keys that the transaction has not changed. Operations visit only these, however
   * much their ranges overlap.
   */
  #unchanged: readonly RankSpan[];
  /** Whether the comparisons held: of the transaction, then of each nested one that runs. */
  readonly outcomes: boolean[] = [];
  readonly #budget: ReadBudget;
  #rowsLeft: number;
  #bytesLeft: number = LIMITS.transactionReadBytes;

  constructor(state: StoreStateBeforeTransaction, budget: ReadBudget, maxChanges: number) {
    this.#maxChanges = maxChanges;
    this.#state = state;
    this.#budget = budget;
    this.#rowsLeft = budget.rows;
    this.#unchanged = [[0, state.versions.newest.size]];
  }

  /** Returns the operations to run; null if the comparisons cover too many keys. */
  choose(transaction: EtcdTransaction): readonly EtcdOperation[] | null {
    const operations = this.#choose(transaction);
    return this.#rowsLeft < 0 ? null : operations;
  }

  #choose({ compares, success, failure }: EtcdTransaction): readonly EtcdOperation[] {
    const succeeded = compares.every((comparison) => this.#holds(comparison));
    this.outcomes.push(succeeded);
    return (succeeded ? success : failure).flatMap((step) =>
      step.type === 'nested' ? this.#choose(step) : step,
    );
  }

  #holds(comparison: EtcdComparison): boolean {
    const { versions, leases } = this.#state;
    const { key, end, target } = comparison;
    const keysOnly = target !== 'value';
    if (end === undefined) return holds(comparison, versions.get(key, keysOnly), leases);
    const [from, to] = ranksOf(versions.newest, { start: key, end });
    if (from === to) return holds(comparison, null, leases);
    this.#rowsLeft -= to - from;
    if (this.#rowsLeft < 0) return false;
    return versions
      .slice(from, to, to - from, { reverse: false, keysOnly })
      .every((kv) => holds(comparison, kv, leases));
  }

  run(operation: EtcdOperation): TransactionOperationResult | KvCommandRefusalReason {
    if (operation.type === 'range') return this.#range(operation.query, operation.selection);
    const result = operation.type === 'put' ? this.#put(operation) : this.#delete(operation);
    return this.changed.length > this.#maxChanges ? 'too-many-changes' : result;
  }

  #put(put: EtcdPut): TransactionOperationResult | KvCommandRefusalReason {
    const { key, keepsValue = false, keepsLease = false } = put;
    const leases = this.#state.leases.all;
    const before = keepsValue || keepsLease ? this.#state.versions.get(key, !keepsValue) : null;
    if (before === null && (keepsValue || keepsLease)) return 'key-not-found';

    const lease = keepsLease ? (before?.lease ?? null) : this.#leaseOf(put);
    if (lease !== null && !this.#state.acceptsDeadline(lease)) {
      const held = leases.get(lease);
      if (held === undefined) return 'lease-not-found';
      const attached = (this.#attached.get(lease) ?? 0) + (held.keys.has(key) ? 0 : 1);
      if (held.keys.size + attached > LIMITS.changesPerRevision) return 'too-many-changes';
      this.#attached.set(lease, attached);
    }

    const write = {
      key,
      value: keepsValue && before !== null ? before.value : put.value,
      lease: lease ?? 0,
    };

    this.changed.push(key);
    this.writes.set(key, write);
    this.#unread.push(write);
    return { type: 'put' };
  }

  #leaseOf({ lease, publicLease, ttlMs }: EtcdPut): number | null {
    if (ttlMs !== undefined) return this.#state.deadlines.idAfter(ttlMs);
    // No lease has the number 0.
    return publicLease === undefined ? lease : (this.#state.findLeaseOrDeadline(publicLease) ?? 0);
  }

  #delete(range: KeyRangeBounds): TransactionOperationResult {
    const list = this.#state.versions.newest;
    const span = ranksOf(list, range);
    const before = this.changed.length;
    for (const [from, to] of this.#unchangedIn(span)) {
      let place = list.placeOf(from);
      for (let rank = from; rank < to && this.changed.length <= this.#maxChanges; rank += 1) {
        this.changed.push(list.keyAt(place));
        place = list.next(place);
      }
    }

    this.#exclude(span);
    return { type: 'delete', deleted: this.changed.length - before };
  }

  /**
   * Reads the whole range or refuses: after a partial result, a delete could remove keys that the
   * client has not read.
   */
  #range(
    query: RangeQuery,
    selection?: RowSelection,
  ): TransactionOperationResult | KvCommandRefusalReason {
    const { versions, nextRevision: next } = this.#state;
    const list = versions.newest;
    for (const { key, value, lease } of this.#unread.splice(0)) {
      this.#written.push(createKeyValueAfterPut(versions.get(key, true), key, value, next, lease));
      this.#exclude(ranksOf(list, singleKeyRange(key)));
    }

    const range = resolveKeyRange(query);
    const spans = this.#unchangedIn(ranksOf(list, range));
    const written = this.#written.filter(({ key }) => isInRange(key, range));
    const count = spans.reduce((sum, [from, to]) => sum + to - from, written.length);
    const scan =
      selection === undefined
        ? query
        : {
            ...query,
            limit: 0,
            reverse: false,
            keysOnly: query.keysOnly && selection.sortBy !== 'value',
          };

    const wanted = maxRangeRows(count, scan, { rows: count });
    this.#rowsLeft -= wanted;
    if (this.#rowsLeft < 0) return 'reads-too-large';

    const rows = this.#read(spans, written, wanted, scan);
    const { kvs, more } =
      selection === undefined
        ? { kvs: rows, more: !query.countOnly && wanted < count }
        : select(rows, selection, query);

    for (const kv of kvs) {
      this.#bytesLeft -= this.#budget.bytesOf(kv);
      if (this.#bytesLeft < 0) return 'reads-too-large';
    }

    return { type: 'range', kvs, count, more };
  }

  #read(
    spans: readonly RankSpan[],
    written: readonly StoredKeyValue[],
    wanted: number,
    query: RangeQuery,
  ): readonly StoredKeyValue[] {
    const rows: StoredKeyValue[] = [];
    for (const [from, to] of query.reverse ? spans.toReversed() : spans) {
      if (rows.length < wanted) {
        rows.push(...this.#state.versions.slice(from, to, wanted - rows.length, query));
      }
    }
    if (written.length === 0) return rows;
    rows.push(...written.map((kv) => (query.keysOnly ? { ...kv, value: '' } : kv)));
    return rows
      .sort((a, b) => (query.reverse ? -1 : 1) * compareKeys(a.key, b.key))
      .slice(0, wanted);
  }

  #unchangedIn([start, end]: RankSpan): readonly RankSpan[] {
    return this.#unchanged
      .map(([from, to]): RankSpan => [Math.max(from, start), Math.min(to, end)])
      .filter(([from, to]) => from < to);
  }

  #exclude([from, to]: RankSpan): void {
    this.#unchanged = [
      ...this.#unchangedIn([0, from]),
      ...this.#unchangedIn([to, Number.POSITIVE_INFINITY]),
    ];
  }
}
