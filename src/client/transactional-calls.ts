/** Client methods for transactions and leases. They encode parameters and decode results. */

import type { RpcMethodResult } from '../store/wire/methods.ts';
import { type KeptLease, LeaseRenewer } from './kept-leases.ts';
import type { CallOptions, KvClient } from './kv-client.ts';
import type { KeyRange, TransactionRequest, TransactionResult } from './transaction.ts';
import { decodeTransactionResult, encodeTransaction } from './transaction-codec.ts';
import type { GrantedLease, LeaseListPage, LeaseTimeToLive, TransactionalKvClient } from './transactional-client.ts';
import type { KvWriteMethod } from './unknown-write.ts';

export type TtlLeaseRpcMethod = 'lease.keepAlive' | 'lease.timeToLive' | 'lease.list';

/** Calls of the client that need a store with transactions. */
export abstract class AbstractTransactionalKvClient implements Omit<TransactionalKvClient, keyof KvClient> {
  readonly #renewer = new LeaseRenewer(this);

  /** Sends a write to the cluster, and resolves to the validated result. */
  protected abstract sendWrite(method: KvWriteMethod, params: object, options: CallOptions): Promise<unknown>;
  /** Calls a method that only the leader can answer, without a log entry. */
  protected abstract askLeader(method: TtlLeaseRpcMethod, params: object, options: CallOptions): Promise<unknown>;

  // The abstract methods return `unknown`, since programs would need zod to compile against the inferred result types.
  async #write<M extends KvWriteMethod>(method: M, params: object, options: CallOptions): Promise<RpcMethodResult<M>> {
    return (await this.sendWrite(method, params, options)) as RpcMethodResult<M>;
  }

  async #ask<M extends TtlLeaseRpcMethod>(method: M, params: object, options: CallOptions): Promise<RpcMethodResult<M>> {
    return (await this.askLeader(method, params, options)) as RpcMethodResult<M>;
  }

  /** Executes a transaction: compares keys, then carries out one of two lists of steps. All its changes have one revision. */
  async transaction(request: TransactionRequest, options: CallOptions = {}): Promise<TransactionResult> {
    const answer = await this.#write('kv.txn', encodeTransaction(request), options);
    return decodeTransactionResult(request, answer);
  }

  /** Deletes all keys of the range in one revision. Fails if there are more than the store can delete at once (10,000). */
  async deleteRange(
    range: KeyRange,
    options: CallOptions = {},
  ): Promise<{ readonly deleted: number; readonly revision: number }> {
    const { results, revision } = await this.transaction({ success: [{ delete: range }] }, options);
    return { deleted: results[0]?.deleted ?? 0, revision };
  }

  /** Deletes the old versions of keys that were replaced before `revision`, on all nodes. */
  compact(revision: number, options: CallOptions = {}): Promise<{ readonly compactedBelow: number }> {
    return this.#write('kv.compact', { revision }, options);
  }

  /**
   * Grants a lease that this client renews in the background until the lease is revoked or the client is closed. Keys
   * that are put with the lease are deleted when it ends.
   */
  async lease({ ttlMs, ...options }: { readonly ttlMs: number } & CallOptions): Promise<KeptLease> {
    const sentAt = performance.now();
    return this.#renewer.keep(await this.grantLease(ttlMs, options), sentAt);
  }

  /** Grants a lease that the caller must renew with `keepLeasesAlive` before its time to live has passed. */
  async grantLease(ttlMs: number, options: CallOptions = {}): Promise<GrantedLease> {
    const granted = await this.#write('lease.grant', { ttlMs }, options);
    return { id: granted.lease, ttlMs: granted.ttlMs };
  }

  /** Ends the lease and deletes the keys that are attached to it. */
  revokeLease(lease: number, options: CallOptions = {}): Promise<{ readonly revoked: boolean; readonly deleted: number }> {
    return this.#write('lease.revoke', { lease }, options);
  }

  /**
   * Renews leases. Resolves to the time to live of each in milliseconds, in the order of the ids; null for a lease that
   * has ended.
   */
  async keepLeasesAlive(leases: readonly number[], options: CallOptions = {}): Promise<readonly (number | null)[]> {
    const answer = await this.#ask('lease.keepAlive', { leases }, options);
    return answer.leases.map(({ ttlMs }) => ttlMs);
  }

  async leaseTimeToLive(
    lease: number,
    { keys, ...options }: CallOptions & { readonly keys?: boolean } = {},
  ): Promise<LeaseTimeToLive> {
    const { lease: id, ...rest } = await this.#ask(
      'lease.timeToLive',
      { lease, ...(keys === undefined ? {} : { keys }) },
      options,
    );
    return { id, ...rest };
  }

  async listLeases({
    after,
    limit,
    ...options
  }: CallOptions & { readonly after?: number; readonly limit?: number } = {}): Promise<LeaseListPage> {
    const page = { ...(after === undefined ? {} : { after }), ...(limit === undefined ? {} : { limit }) };
    const { leases, ...rest } = await this.#ask('lease.list', page, options);
    return { leases: leases.map(({ lease: id, ...each }) => ({ id, ...each })), ...rest };
  }

  /** Stops renewing the leases of this client. They expire after their time to live. */
  protected stopRenewing(): void {
    this.#renewer.close();
  }
}
