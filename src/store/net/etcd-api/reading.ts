/**
 * Ranges and transactions that only read, from this node's own state. etcd has no pages, so they
 * are gathered at one revision.
 */
import { asRevision } from '../../../base/brand.ts';
import { LIMITS } from '../../../base/limits.ts';
import type {
  RangeRequest,
  RangeResponse,
  TxnRequest,
  TxnResponse,
} from '../../../protocol/etcd/generated/messages.ts';
import type { Init } from '../../../protocol/etcd/schema.ts';
import { smallestKeyAfter } from '../../../protocol/keys/key-order.ts';
import type { EtcdStep, EtcdTransaction, StoredKeyValue, StoredRange } from '../../kv/commands.ts';
import { isSelected, sortRows } from '../../kv/row-selection.ts';
import type { ReadableStore } from '../api/service.ts';
import { etcdError, ownError, refusalError } from './errors.ts';
import { clamp, type RangeOperation, rangeOf } from './requests.ts';
import { chosenRequests, keyValueOf, txnResponseOf } from './responses.ts';
import { mapSlices, type PaceStep } from './slices.ts';

const PAGE = { rows: LIMITS.rangeRows, bytes: Number.POSITIVE_INFINITY };

/** Runs the ranges of one call, and limits their total size. */
export class Reading {
  readonly #store: () => ReadableStore;
  readonly #pace: PaceStep;
  #limit: { readonly rows: number; readonly bytes: number } = {
    rows: LIMITS.etcdRangeRows,
    bytes: LIMITS.etcdRangeBytes,
  };
  /** What the ranges of this call have returned so far. */
  #rows = 0;
  #bytes = 0;

  constructor(store: () => ReadableStore, pace: PaceStep) {
    this.#store = store;
    this.#pace = pace;
  }

  async range(request: RangeRequest, operation: RangeOperation): Promise<Init<RangeResponse>> {
    const { kvs, count, more, revision } = await this.#gather(
      operation,
      clamp(request.revision),
      null,
    );
    const { leaseIds } = this.#store();
    const convert = (rows: readonly StoredKeyValue[]) => rows.map((kv) => keyValueOf(kv, leaseIds));
    const converted =
      kvs.length <= 1 ? convert(kvs) : (await mapSlices(kvs, sizeOf, this.#pace, convert)).flat();
    return { header: { revision }, kvs: converted, count, more };
  }

  async transaction(request: TxnRequest, transaction: EtcdTransaction): Promise<Init<TxnResponse>> {
    const reply = await this.#pace(() =>
      this.#store().readTransaction({
        type: 'etcd-transaction',
        ...withoutOperations(transaction),
        request: null,
      }),
    );
    if (reply.type !== 'transaction') throw refusalError('reads-too-large');

    // Its response is encoded in one step.
    this.#limit = { rows: LIMITS.etcdTransactionRows, bytes: LIMITS.transactionReadBytes };
    const results = [];
    for (const { request_range: range } of chosenRequests(request, [
      reply.succeeded,
      ...(reply.nested ?? []),
    ])) {
      if (range === undefined) continue;
      results.push({
        type: 'range',
        ...(await this.#gather(rangeOf(range), clamp(range.revision), reply.revision)),
      } as const);
    }

    return txnResponseOf(request, { ...reply, results }, this.#store().leaseIds);
  }

  /**
   * `requested` is 0 for the newest revision. `seen` is that revision, if the call has seen it
   * already.
   */
  async #gather(
    { query, selection }: RangeOperation,
    requested: number,
    seen: number | null,
  ): Promise<StoredRange> {
    const limit = query.limit || Number.POSITIVE_INFINITY;
    const keysOnly = query.keysOnly && selection?.sortBy !== 'value';
    let scan = selection === undefined ? query : { ...query, limit: 0, reverse: false, keysOnly };
    let newest = seen;
    let rows: StoredKeyValue[] = [];
    let count: number | null = null;
    let found = 0;
    let isDone = false;
    const step = (): void => {
      const store = this.#store();
      newest ??= store.revision;
      if (requested > newest) throw etcdError('future-revision');

      const at = asRevision(requested || newest);
      const page = at === store.revision ? store.range(scan, PAGE) : store.rangeAt(scan, at, PAGE);
      const matching =
        selection === undefined ? page.kvs : page.kvs.filter((kv) => isSelected(kv, selection));
      count ??= page.count;
      found += matching.length;
      rows.push(...matching);
      this.#add(matching, 1);
      const last = page.kvs.at(-1)?.key ?? '';
      isDone = !page.more || (selection === undefined && found >= limit);
      if (selection !== undefined && (isDone || rows.length > 2 * limit || this.#isTooLarge)) {
        rows = sortRows(rows, selection, query.reverse);
        this.#add(rows.splice(limit), -1);
      }

      this.#checkSize();
      const rest = scan.reverse ? { end: last } : { start: smallestKeyAfter(last) };
      if (!isDone) scan = { ...scan, ...rest, limit: scan.limit === 0 ? 0 : limit - found };
    };

    while (!isDone) await this.#pace(step);
    const more = !query.countOnly && rows.length < (selection === undefined ? (count ?? 0) : found);
    const kvs = keysOnly === query.keysOnly ? rows : rows.map((kv) => ({ ...kv, value: '' }));
    return { kvs, count: count ?? 0, more, revision: asRevision(newest ?? 0) };
  }

  #add(rows: readonly StoredKeyValue[], sign: 1 | -1): void {
    this.#rows += sign * rows.length;
    for (const kv of rows) this.#bytes += sign * sizeOf(kv);
  }

  get #isTooLarge(): boolean {
    return this.#rows > this.#limit.rows || this.#bytes > this.#limit.bytes;
  }

  #checkSize(): void {
    if (!this.#isTooLarge) return;
    const most = `${this.#limit.rows} keys and ${this.#limit.bytes / 2 ** 20} MiB`;
    throw ownError(
      'exhausted',
      `this response may hold ${most}: set a limit, and read the range in pages`,
    );
  }
}

const sizeOf = (kv: StoredKeyValue): number => kv.key.length + kv.value.length;

function withoutOperations({ compares, success, failure }: EtcdTransaction): EtcdTransaction {
  const nested = (step: EtcdStep): EtcdStep[] =>
    step.type === 'nested' ? [{ type: 'nested', ...withoutOperations(step) }] : [];
  return { compares, success: success.flatMap(nested), failure: failure.flatMap(nested) };
}
