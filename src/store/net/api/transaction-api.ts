/** RPC handlers for transactions and compaction. */
import { asRevision } from '../../../base/brand.ts';
import type { RpcMethodParams, RpcMethodResult } from '../../../protocol/calls/methods.ts';
import type { RpcSocket } from '../../../protocol/connection/rpc/rpc-socket.ts';
import { singleKeyRange } from '../../../protocol/keys/key-order.ts';
import { resolveKeyRange } from '../../../protocol/keys/key-range.ts';
import {
  isReadOnlyTransaction,
  type KvCommandReply,
  type TransactionCommand,
  type TransactionKeyComparison,
  type TransactionOperation,
  type TransactionOperationResult,
} from '../../kv/commands.ts';
import { decodeRequestValue, encodeResponseKeyValue } from './byte-values.ts';
import type { PaceRead } from './read-pacer.ts';
import {
  expectStoreReplyType,
  extractSessionRequestId,
  type ReplicatedCalls,
} from './replicated-calls.ts';
import type { NodeKvService } from './service.ts';

type TransactionParams = RpcMethodParams<'kv.txn'>;

export function createTransactionHandlers(
  service: Pick<NodeKvService, 'read' | 'store'>,
  calls: ReplicatedCalls,
  pace: PaceRead,
) {
  return {
    'kv.txn': (
      params: TransactionParams,
      connection: RpcSocket,
    ): Promise<RpcMethodResult<'kv.txn'>> => {
      const command = toTransactionCommand(params);
      // Only the log can order a transaction after other writes.
      const needsLog = !isReadOnlyTransaction(command) || params.after !== undefined;
      if (needsLog) {
        return calls.writePaced('kv.txn', params, command, connection, encodeTransactionReply);
      }

      return calls.read('kv.txn', params, async (deadlineMs) => {
        await service.read(deadlineMs, params.forward ? 'here' : 'leader');
        return pace(connection, () =>
          encodeTransactionReply(service.store().readTransaction(command)),
        );
      });
    },
    'kv.compact': (
      params: RpcMethodParams<'kv.compact'>,
      connection: RpcSocket,
    ): Promise<RpcMethodResult<'kv.compact'>> =>
      calls.write(
        'kv.compact',
        params,
        {
          type: 'compact',
          revision: asRevision(params.revision),
          request: extractSessionRequestId(params),
        },
        connection,
        (reply) => {
          const { compactedBelow, revision } = expectStoreReplyType(reply, 'compacted');
          return { compactedBelow, revision };
        },
      ),
  };
}

export function toTransactionCommand(params: TransactionParams): TransactionCommand {
  const { compare, failure, success } = params;
  return {
    type: 'transaction',
    compares: compare.map(comparisonOf),
    success: success.map(operationOf),
    failure: failure.map(operationOf),
    request: extractSessionRequestId(params),
  };
}

function comparisonOf(comparison: TransactionParams['compare'][number]): TransactionKeyComparison {
  const { key, result } = comparison;
  return comparison.target === 'value'
    ? { key, result, target: 'value', operand: decodeRequestValue(comparison) }
    : { key, result, target: comparison.target, operand: comparison.operand };
}

function operationOf(operation: TransactionParams['success'][number]): TransactionOperation {
  if (operation.type === 'put') {
    const { key, lease = null, ttlMs } = operation;
    const put = { type: 'put', key, lease, value: decodeRequestValue(operation) } as const;
    return ttlMs === undefined ? put : { ...put, ttlMs };
  }
  const { key, start = '', end = null, prefix = null } = operation;
  const range =
    key === undefined ? { start, end, prefix } : { ...singleKeyRange(key), prefix: null };
  if (operation.type === 'delete') return { type: 'delete', ...resolveKeyRange(range) };
  const { limit = 0, reverse = false, keysOnly = false, countOnly = false } = operation;
  return { type: 'range', query: { ...range, limit, reverse, keysOnly, countOnly } };
}

function encodeTransactionReply(reply: KvCommandReply): RpcMethodResult<'kv.txn'> {
  const { results, revision, succeeded } = expectStoreReplyType(reply, 'transaction');
  return { succeeded, revision, results: results.map(encodeResult) };
}

function encodeResult(
  result: TransactionOperationResult,
): RpcMethodResult<'kv.txn'>['results'][number] {
  return result.type === 'range'
    ? { ...result, kvs: result.kvs.map(encodeResponseKeyValue) }
    : result;
}
