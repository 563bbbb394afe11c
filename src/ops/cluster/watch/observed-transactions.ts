/**
 * A key-value client with transactions and leases, whose plain reads and writes are checked for linearizability. The
 * checks treat changes by transactions and leases like writes of other clients.
 */
import type { CallOptions, Written } from '../../../client/kv-client.ts';
import type { KeyRange, TransactionRequest, TransactionResult } from '../../../client/transaction.ts';
import type {
  DeleteOptions,
  GrantedLease,
  LeaseListPage,
  LeaseTimeToLive,
  PutOptions,
  TransactionalKvClient,
} from '../../../client/transactional-client.ts';
import { convertKvValueToText, type KvValueInput } from '../../../client/values.ts';
import { type KvOperationObserver, ObservedKvClient } from './recorded-kv.ts';

export class ObservedTransactionalKvClient extends ObservedKvClient implements TransactionalKvClient {
  readonly #store: TransactionalKvClient;

  constructor(store: TransactionalKvClient, observer: KvOperationObserver) {
    super(store, observer);
    this.#store = store;
  }

  override put(key: string, value: KvValueInput, options?: PutOptions): Promise<Written> {
    return super.put(key, convertKvValueToText(value), options);
  }

  /** The linearizability check does not support conditional deletions, so these are not recorded. */
  override delete(key: string, options?: DeleteOptions): Promise<{ readonly deleted: boolean; readonly revision: number }> {
    return options?.if === undefined ? super.delete(key, options) : this.#store.delete(key, options);
  }

  transaction(request: TransactionRequest, options?: CallOptions): Promise<TransactionResult> {
    return this.#store.transaction(request, options);
  }

  deleteRange(range: KeyRange, options?: CallOptions): Promise<{ readonly deleted: number; readonly revision: number }> {
    return this.#store.deleteRange(range, options);
  }

  compact(revision: number, options?: CallOptions): Promise<{ readonly compactedBelow: number }> {
    return this.#store.compact(revision, options);
  }

  grantLease(ttlMs: number, options?: CallOptions): Promise<GrantedLease> {
    return this.#store.grantLease(ttlMs, options);
  }

  revokeLease(id: number, options?: CallOptions): Promise<{ readonly revoked: boolean; readonly deleted: number }> {
    return this.#store.revokeLease(id, options);
  }

  keepLeasesAlive(ids: readonly number[], options?: CallOptions): Promise<readonly (number | null)[]> {
    return this.#store.keepLeasesAlive(ids, options);
  }

  leaseTimeToLive(id: number, options?: CallOptions & { readonly keys?: boolean }): Promise<LeaseTimeToLive> {
    return this.#store.leaseTimeToLive(id, options);
  }

  listLeases(options?: CallOptions & { readonly after?: number; readonly limit?: number }): Promise<LeaseListPage> {
    return this.#store.listLeases(options);
  }
}
