/**
 * Computes the changes of one command in the simulation's reference model of the store. Shares no code with store/kv/transaction.ts.
 * Keys are ASCII.
 */
import { asRevision } from '../../../base/brand.ts';
import { textToBytes } from '../../../base/byte-text.ts';
import { LIMITS } from '../../../base/limits.ts';
import type {
  KeyValue,
  KvCommandRefusalReason,
  RangeQuery,
  TransactionCommand,
  TransactionKeyComparison,
  TransactionOperation,
  TransactionOperationResult,
} from '../../../store/kv/commands.ts';

export interface SimModelTransactionOutcome {
  readonly succeeded: boolean;
  readonly results: readonly TransactionOperationResult[];
}

export class SimReferenceTransactionDraft {
  readonly #keys: ReadonlyMap<string, KeyValue>;
  readonly #leases: ReadonlyMap<number, number>;
  readonly #next: number;
  /** Keys that the command changes in the reference model, with their new content; null for a deleted key. */
  readonly changes = new Map<string, KeyValue | null>();

  /**
   * Prepares a command in the reference model. `keys` is the state before the command; `next` is the revision that its changes
   * will have.
   */
  constructor(keys: ReadonlyMap<string, KeyValue>, leases: ReadonlyMap<number, number>, next: number) {
    this.#keys = keys;
    this.#leases = leases;
    this.#next = next;
  }

  get(key: string): KeyValue | null {
    const changed = this.changes.get(key);
    return changed === undefined ? (this.#keys.get(key) ?? null) : changed;
  }

  put(key: string, value: string, lease: number | null = null): void {
    const old = this.#keys.get(key);
    const at = asRevision(this.#next);
    const kv = { key, value, createRevision: old?.createRevision ?? at, modRevision: at, version: (old?.version ?? 0) + 1 };
    this.changes.set(key, lease === null ? kv : { ...kv, lease });
  }

  /** Deletes all keys of the reference model for which `isMeant` returns true, and returns their number. */
  delete(isMeant: (kv: KeyValue) => boolean): number {
    const meant = this.#all().filter(isMeant);
    for (const { key } of meant) this.changes.set(key, null);
    return meant.length;
  }

  transact({ compares, success, failure }: TransactionCommand): SimModelTransactionOutcome | KvCommandRefusalReason {
    if (changesTwice(success) || changesTwice(failure)) return 'duplicate-key';
    const succeeded = compares.every((comparison) => holds(comparison, this.get(comparison.key)));
    const results: TransactionOperationResult[] = [];
    for (const operation of succeeded ? success : failure) {
      if (operation.type === 'put') {
        if (operation.lease !== null && !this.#leases.has(operation.lease)) return 'lease-not-found';
        this.put(operation.key, operation.value, operation.lease);
        results.push({ type: 'put' });
      } else if (operation.type === 'delete') {
        results.push({ type: 'delete', deleted: this.delete(({ key }) => isWithin(key, operation)) });
      } else results.push(this.#range(operation.query));
      if (readBytes(results) > LIMITS.transactionReadBytes) return 'reads-too-large';
    }
    return { succeeded, results };
  }

  #range(query: RangeQuery): TransactionOperationResult {
    const found = this.#all().filter(({ key }) => isWithin(key, query) && key.startsWith(query.prefix ?? ''));
    const ordered = query.reverse ? found.toReversed() : found;
    const rows = query.countOnly ? [] : ordered.slice(0, query.limit === 0 ? found.length : query.limit);
    const kvs = query.keysOnly ? rows.map((kv) => ({ ...kv, value: '' })) : rows;
    return { type: 'range', kvs, count: found.length, more: !query.countOnly && rows.length < found.length };
  }

  #all(): readonly KeyValue[] {
    const keys = [...new Set([...this.#keys.keys(), ...this.changes.keys()])].sort();
    return keys.map((key) => this.get(key)).filter((kv) => kv !== null);
  }
}

/** Size of the values as JSON, with two bytes for each that is not UTF-8. Simulated reads stay well below or above the limit. */
function readBytes(results: readonly TransactionOperationResult[]): number {
  const values = results.flatMap((result) => (result.type === 'range' ? result.kvs.map(({ value }) => value) : []));
  return values.reduce((sum, value) => sum + (value.isWellFormed() ? JSON.stringify(value).length : 2 * value.length), 0);
}

function isWithin(key: string, { start, end }: { readonly start: string; readonly end: string | null }): boolean {
  return key >= start && (end === null || key < end);
}

/**
 * Whether a transaction's operations change a key twice, which the store refuses. Two deletions of a key are allowed; two puts,
 * or a put and a deletion, are not.
 */
function changesTwice(operations: readonly TransactionOperation[]): boolean {
  return operations.some(
    (put, at) =>
      put.type === 'put' &&
      operations.some(
        (other, place) =>
          place !== at && (other.type === 'put' ? other.key === put.key : other.type === 'delete' && isWithin(put.key, other)),
      ),
  );
}

function holds({ target, result, operand }: TransactionKeyComparison, kv: KeyValue | null): boolean {
  if (target === 'value' && kv === null) return false;
  const numbers = {
    version: kv?.version ?? 0,
    'create-revision': kv?.createRevision ?? 0,
    'mod-revision': kv?.modRevision ?? 0,
    lease: kv?.lease ?? 0,
  };
  const order =
    target === 'value' ? Buffer.compare(textToBytes(kv?.value ?? ''), textToBytes(operand)) : numbers[target] - operand;
  return { equal: order === 0, 'not-equal': order !== 0, greater: order > 0, less: order < 0 }[result];
}
