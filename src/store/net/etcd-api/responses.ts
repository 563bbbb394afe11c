/** Turns the store's results into etcd's responses. */
import { assert } from '../../../base/assert.ts';
import { textToBytes } from '../../../base/byte-text.ts';
import type * as etcd from '../../../protocol/etcd/generated/messages.ts';
import { type Init, toInt64 } from '../../../protocol/etcd/schema.ts';
import type { StoredKeyValue, TransactionOperationResult } from '../../kv/commands.ts';
import type { ReadonlyLeaseTable } from '../../kv/lease-table.ts';
import { bytesOf } from '../../kv/memory/value-bytes.ts';

export function keyValueOf(kv: StoredKeyValue, leases: ReadonlyLeaseTable): etcd.KeyValue {
  return {
    key: textToBytes(kv.key),
    create_revision: kv.createRevision,
    mod_revision: kv.modRevision,
    version: kv.version,
    value: bytesOf(kv.value),
    lease: kv.lease === undefined ? 0 : leaseIdOf(kv.lease, leases),
  };
}

export function leaseIdOf(lease: number, leases: ReadonlyLeaseTable): etcd.Int64 {
  return toInt64(BigInt(leases.publicIdOf(lease)));
}

export interface TransactionOutcome {
  readonly succeeded: boolean;
  readonly nested?: readonly boolean[];
  readonly revision: number;
  readonly results: readonly TransactionOperationResult[];
}

/** The operations that ran, given whether the comparisons held. Consumes `outcomes`. */
export function chosenRequests(
  request: etcd.TxnRequest,
  outcomes: boolean[],
): readonly etcd.RequestOp[] {
  const branch = outcomes.shift() === true ? request.success : request.failure;
  return branch.flatMap((op) =>
    op.request_txn === undefined ? op : chosenRequests(op.request_txn, outcomes),
  );
}

export function txnResponseOf(
  request: etcd.TxnRequest,
  outcome: TransactionOutcome,
  leases: ReadonlyLeaseTable,
): Init<etcd.TxnResponse> {
  const outcomes = [outcome.succeeded, ...(outcome.nested ?? [])];
  const results = outcome.results.values();

  // The operations before the first change report the revision before it.
  let revision = outcome.revision - (outcome.results.some(isChange) ? 1 : 0);
  const next = (): TransactionOperationResult => {
    const result = results.next().value;
    assert(result !== undefined, 'each operation has a result');
    if (isChange(result)) revision = outcome.revision;
    return result;
  };

  const rowsOf = (result: TransactionOperationResult) =>
    result.type === 'range' ? result.kvs.map((kv) => keyValueOf(kv, leases)) : [];
  const respond = ({
    request_txn,
    request_put,
    request_delete_range,
  }: etcd.RequestOp): Init<etcd.ResponseOp> => {
    if (request_txn !== undefined) return { response_txn: { header: {}, ...walk(request_txn) } };
    const before = (request_put ?? request_delete_range)?.prev_kv === true ? rowsOf(next()) : [];
    const result = next();
    const header = { revision };
    if (result.type === 'put') return { response_put: { header, prev_kv: before[0] } };
    if (result.type === 'delete') {
      return { response_delete_range: { header, deleted: result.deleted, prev_kvs: before } };
    }
    return {
      response_range: { header, kvs: rowsOf(result), more: result.more, count: result.count },
    };
  };

  const walk = ({ success, failure }: etcd.TxnRequest): Init<etcd.TxnResponse> => {
    const succeeded = outcomes.shift() === true;
    return { succeeded, responses: (succeeded ? success : failure).map(respond) };
  };

  return { header: { revision: outcome.revision }, ...walk(request) };
}

function isChange(result: TransactionOperationResult): boolean {
  return result.type === 'put' || (result.type === 'delete' && result.deleted > 0);
}
