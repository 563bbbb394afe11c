/** Converts transactions to etcd's form, and their results back. */
import { textToBytes } from '../../../base/byte-text.ts';
import { LIMITS } from '../../../base/limits.ts';
import type { RpcMethodParamsInput, RpcMethodResult } from '../../../protocol/calls/methods.ts';
import type {
  Compare,
  RequestOp,
  ResponseOp,
  TxnResponse,
} from '../../../protocol/etcd/generated/messages.ts';
import type { Init } from '../../../protocol/etcd/schema.ts';
import type { Request } from '../transport/channel.ts';
import { decodeKeyValue, encodeLease, encodeRange, encodeValue, revisionOf } from './key-codec.ts';

type Transaction = RpcMethodParamsInput<'kv.txn'>;
type Result = RpcMethodResult<'kv.txn'>;

const RELATIONS = {
  equal: 'EQUAL',
  'not-equal': 'NOT_EQUAL',
  greater: 'GREATER',
  less: 'LESS',
} as const;

export function encodeTransaction({
  compare = [],
  success = [],
  failure = [],
}: Transaction): Request<'Txn'> {
  return {
    compare: compare.map(encodeComparison),
    success: success.map(encodeOperation),
    failure: failure.map(encodeOperation),
  };
}

export function decodeTransaction(response: TxnResponse): Result {
  return {
    succeeded: response.succeeded,
    revision: revisionOf(response),
    results: response.responses.map(decodeResult),
  };
}

function encodeComparison(comparison: NonNullable<Transaction['compare']>[number]): Init<Compare> {
  const common = {
    key: textToBytes(comparison.key),
    result: RELATIONS[comparison.result ?? 'equal'],
  };

  switch (comparison.target) {
    case 'value':
      return { ...common, target: 'VALUE', value: encodeValue(comparison) };
    case 'version':
      return { ...common, target: 'VERSION', version: comparison.operand };
    case 'create-revision':
      return { ...common, target: 'CREATE', create_revision: comparison.operand };
    case 'mod-revision':
      return { ...common, target: 'MOD', mod_revision: comparison.operand };
    case 'lease':
      return { ...common, target: 'LEASE', lease: encodeLease(comparison.operand) };
  }
}

function encodeOperation(operation: NonNullable<Transaction['success']>[number]): Init<RequestOp> {
  switch (operation.type) {
    case 'put':
      return {
        request_put: {
          key: textToBytes(operation.key),
          value: encodeValue(operation),
          lease: encodeLease(operation.lease),
        },
      };
    case 'delete':
      return { request_delete_range: encodeRange(operation) };
    case 'range': {
      const { countOnly, keysOnly, limit, reverse } = operation;
      const shape = {
        limit: limit || LIMITS.transactionRows,
        keys_only: keysOnly,
        count_only: countOnly,
      };
      return {
        request_range: {
          ...encodeRange(operation),
          ...shape,
          sort_order: reverse === true ? 'DESCEND' : 'NONE',
        },
      };
    }
  }
}

function decodeResult({
  response_delete_range: deletion,
  response_range: range,
}: ResponseOp): Result['results'][number] {
  if (deletion !== undefined) return { type: 'delete', deleted: Number(deletion.deleted) };
  if (range === undefined) return { type: 'put' };
  return {
    type: 'range',
    kvs: range.kvs.map(decodeKeyValue),
    count: Number(range.count),
    more: range.more,
  };
}
