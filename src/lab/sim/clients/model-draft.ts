/**
 * Computes the changes of one command in the simulation's reference model of the store. Shares no
 * code with store/kv/transaction.ts. The keys in its ranges are ASCII.
 */
import { asClusterTime, asRevision } from '../../../base/brand.ts';
import { textToBytes } from '../../../base/byte-text.ts';
import { LIMITS } from '../../../base/limits.ts';
import { idOfDeadline, isDeadlineId } from '../../../protocol/keys/deadline.ts';
import type { KeyValue, RangeQuery } from '../../../protocol/keys/key-value.ts';
import type {
  EtcdComparison,
  EtcdOperation,
  EtcdPut,
  EtcdTransaction,
  KvCommandRefusalReason,
  RowSelection,
  TransactionCommand,
  TransactionOperationResult,
} from '../../../store/kv/commands.ts';

export interface ModelOutcome {
  readonly succeeded: boolean;
  readonly results: readonly TransactionOperationResult[];
  readonly nested?: readonly boolean[];
}

/** The cluster's clock in milliseconds; null at a level without deadlines. */
export type ModelClock = number | null;

const idAfter = (clock: ModelClock, ttlMs: number): number =>
  idOfDeadline(asClusterTime((clock ?? 0) + ttlMs + 1));

export class ModelDraft {
  readonly #keys: ReadonlyMap<string, KeyValue>;
  readonly #leases: ReadonlyMap<number, number>;
  readonly #next: number;
  readonly #clock: ModelClock;
  /**
   * Keys that the command changes in the reference model, with their new content; null for a
   * deleted key.
   */
  readonly changes = new Map<string, KeyValue | null>();

  /** `keys` is the state before the command; `next` is the revision that its changes will have. */
  constructor(
    keys: ReadonlyMap<string, KeyValue>,
    leases: ReadonlyMap<number, number>,
    next: number,
    clock: ModelClock,
  ) {
    this.#clock = clock;
    this.#keys = keys;
    this.#leases = leases;
    this.#next = next;
  }

  get(key: string): KeyValue | null {
    const changed = this.changes.get(key);
    return changed === undefined ? (this.#keys.get(key) ?? null) : changed;
  }

  put(key: string, value: string, granted: number | null = null, ttlMs?: number): void {
    const lease = ttlMs === undefined ? granted : idAfter(this.#clock, ttlMs);
    const old = this.#keys.get(key);
    const at = asRevision(this.#next);
    const kv = {
      key,
      value,
      createRevision: old?.createRevision ?? at,
      modRevision: at,
      version: (old?.version ?? 0) + 1,
    };
    this.changes.set(key, lease === null ? kv : { ...kv, lease });
  }

  delete(isMeant: (kv: KeyValue) => boolean): number {
    const meant = this.#all().filter(isMeant);
    for (const { key } of meant) this.changes.set(key, null);
    return meant.length;
  }

  transact(command: TransactionCommand): ModelOutcome | KvCommandRefusalReason {
    if (changesTwice(command.success) || changesTwice(command.failure)) return 'duplicate-key';
    return this.transactAsEtcd(command, new Map(), jsonBytes);
  }

  /** `publicIds` has the id of each lease in etcd's API. */
  transactAsEtcd(
    command: EtcdTransaction,
    publicIds: ReadonlyMap<number, string>,
    bytesOf = (value: string): number => textToBytes(value).length,
  ): ModelOutcome | KvCommandRefusalReason {
    const outcomes: boolean[] = [];
    const choose = ({ compares, success, failure }: EtcdTransaction): readonly EtcdOperation[] => {
      outcomes.push(
        compares.every((it) => this.#comparedKeys(it).every((kv) => holds(it, kv, publicIds))),
      );
      return (outcomes.at(-1) === true ? success : failure).flatMap((step) =>
        step.type === 'nested' ? choose(step) : [step],
      );
    };

    const operations = choose(command);
    if (changesTwice(operations)) return 'duplicate-key';

    const results: TransactionOperationResult[] = [];
    for (const operation of operations) {
      if (operation.type === 'put') {
        const refusal = this.#put(operation, publicIds);
        if (refusal !== null) return refusal;
        results.push({ type: 'put' });
      } else if (operation.type === 'delete') {
        results.push({
          type: 'delete',
          deleted: this.delete(({ key }) => isWithin(key, operation)),
        });
      } else {
        results.push(this.#range(operation.query, operation.selection));
      }
      if (readBytes(results, bytesOf) > LIMITS.transactionReadBytes) return 'reads-too-large';
    }

    return {
      succeeded: outcomes[0] === true,
      results,
      ...(outcomes.length > 1 && { nested: outcomes.slice(1) }),
    };
  }

  #comparedKeys({ key, end }: EtcdComparison): readonly (KeyValue | null)[] {
    const found =
      end === undefined ? [] : this.#all().filter((kv) => isWithin(kv.key, { start: key, end }));
    return found.length > 0 ? found : [end === undefined ? this.get(key) : null];
  }

  #put(put: EtcdPut, publicIds: ReadonlyMap<number, string>): KvCommandRefusalReason | null {
    const old = this.get(put.key);
    if (old === null && (put.keepsValue === true || put.keepsLease === true)) {
      return 'key-not-found';
    }

    const named =
      put.publicLease === undefined
        ? put.lease
        : ([...publicIds].find(([, id]) => id === put.publicLease)?.[0] ??
          this.#deadlineOr(Number(put.publicLease), -1));

    const lease = put.keepsLease === true ? (old?.lease ?? null) : named;
    if (lease !== null && !this.#leases.has(lease) && this.#deadlineOr(lease, null) === null) {
      return 'lease-not-found';
    }

    this.put(
      put.key,
      put.keepsValue === true ? (old?.value ?? '') : String(put.value),
      lease,
      put.ttlMs,
    );
    return null;
  }

  #deadlineOr<Other>(id: number, other: Other): number | Other {
    const isInReach = this.#clock !== null && id <= idAfter(this.#clock, LIMITS.maxLeaseTtlMs);
    return isInReach && isDeadlineId(id) ? id : other;
  }

  #range(query: RangeQuery, selection?: RowSelection): TransactionOperationResult {
    const found = this.#all().filter(
      ({ key }) => isWithin(key, query) && key.startsWith(query.prefix ?? ''),
    );

    const ordered = select(found, selection, query.reverse);
    const rows = query.countOnly
      ? []
      : ordered.slice(0, query.limit === 0 ? found.length : query.limit);

    const kvs = query.keysOnly ? rows.map((kv) => ({ ...kv, value: '' })) : rows;
    return {
      type: 'range',
      kvs,
      count: found.length,
      more: !query.countOnly && rows.length < ordered.length,
    };
  }

  #all(): readonly KeyValue[] {
    const keys = [...new Set([...this.#keys.keys(), ...this.changes.keys()])].sort();
    return keys.map((key) => this.get(key)).filter((kv) => kv !== null);
  }
}

function select(
  rows: readonly KeyValue[],
  selection: RowSelection | undefined,
  isReverse: boolean,
): readonly KeyValue[] {
  const isIn = (revision: number, [min, max]: RowSelection['created'] = [0, revision]): boolean =>
    min <= revision && revision <= max;
  const matching = rows.filter(
    (kv) =>
      isIn(kv.createRevision, selection?.created) && isIn(kv.modRevision, selection?.modified),
  );

  const by = selection?.sortBy ?? 'key';
  if (by === 'key') return isReverse ? matching.toReversed() : matching;

  const order = (a: KeyValue, b: KeyValue): number =>
    by === 'value'
      ? Buffer.compare(textToBytes(a.value), textToBytes(b.value))
      : numbersOf(a)[by] - numbersOf(b)[by];

  return matching.sort((a, b) => (isReverse ? order(b, a) : order(a, b)));
}

function numbersOf(kv: KeyValue | null) {
  return {
    version: kv?.version ?? 0,
    'create-revision': kv?.createRevision ?? 0,
    'mod-revision': kv?.modRevision ?? 0,
    lease: kv?.lease ?? 0,
  };
}

/** Simulated reads stay well below or above the limit. */
function readBytes(
  results: readonly TransactionOperationResult[],
  bytesOf: (value: string) => number,
): number {
  const values = results.flatMap((result) =>
    result.type === 'range' ? result.kvs.map(({ value }) => String(value)) : [],
  );
  return values.reduce((sum, value) => sum + bytesOf(value), 0);
}

/** Size of a value as JSON, with two bytes for each that is not UTF-8. */
function jsonBytes(value: string): number {
  return value.isWellFormed() ? JSON.stringify(value).length : 2 * value.length;
}

function isWithin(
  key: string,
  { start, end }: { readonly start: string; readonly end: string | null },
): boolean {
  return key >= start && (end === null || key < end);
}

/** The store refuses two puts of a key, or a put and a deletion. Two deletions are allowed. */
function changesTwice(operations: readonly EtcdOperation[]): boolean {
  return operations.some(
    (put, at) =>
      put.type === 'put' &&
      operations.some(
        (other, index) =>
          index !== at &&
          (other.type === 'put'
            ? other.key === put.key
            : other.type === 'delete' && isWithin(put.key, other)),
      ),
  );
}

function holds(
  { target, result, operand }: EtcdComparison,
  kv: KeyValue | null,
  publicIds: ReadonlyMap<number, string>,
): boolean {
  if (target === 'value' && kv === null) return false;
  let order: number;
  if (target === 'value') {
    order = Buffer.compare(textToBytes(kv?.value ?? ''), textToBytes(String(operand)));
  } else if (target === 'public-lease') {
    order = Number(BigInt(publicIds.get(kv?.lease ?? 0) ?? 0) - BigInt(operand));
  } else {
    order = numbersOf(kv)[target] - operand;
  }

  return { equal: order === 0, 'not-equal': order !== 0, greater: order > 0, less: order < 0 }[
    result
  ];
}
