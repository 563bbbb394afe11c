/** Takes the write of a simulated client through the checks of a real node: frame, parameters, size of the log record. */
import { RpcError } from '../../../base/errors.ts';
import { LIMITS } from '../../../base/limits.ts';
import { encodeWireValue } from '../../../client/values.ts';
import type { KvCommand, TransactionKeyComparison, TransactionOperation } from '../../../store/kv/commands.ts';
import { toPutCommand, toTransactionCommand } from '../../../store/net/api/transaction-api.ts';
import { type Proposal, toProposal } from '../../../store/replica/proposal.ts';
import { parseRpcParams } from '../../../store/wire/check.ts';
import { CLIENT_FRAME_LIMITS, parseRpcFrame } from '../../../store/wire/guard.ts';
import type { RpcMethodName, RpcMethodParams } from '../../../store/wire/methods.ts';

export function admit(command: KvCommand): Proposal | RpcError {
  try {
    return toProposal(throughWire(command));
  } catch (error) {
    if (error instanceof RpcError) return error;
    throw error;
  }
}

const METHODS = { delete: 'kv.delete', cas: 'kv.cas', compact: 'kv.compact', 'revoke-lease': 'lease.revoke' } as const;

function throughWire(command: KvCommand): KvCommand {
  switch (command.type) {
    case 'open-session':
    case 'etcd-transaction':
      return command;
    case 'put':
      return toPutCommand(parse('kv.put', { key: command.key, ...encodeWireValue(command.value), ...command.request }));
    case 'transaction': {
      const { compares, failure, request, success } = command;
      const lists = { compare: compares.map(comparisonOf), success: success.map(operationOf), failure: failure.map(operationOf) };
      return toTransactionCommand(parse('kv.txn', { ...lists, ...request }));
    }
    case 'grant-lease':
      // Leases may be shorter than a node allows. They model clusters whose election timeout is longer than their leases.
      parse('lease.grant', { ttlMs: Math.max(command.ttlMs, LIMITS.minLeaseTtlMs), ...command.request });
      return command;
    default: {
      const { type, request, ...fields } = command;
      parse(METHODS[type], { ...fields, ...request });
      return command;
    }
  }
}

function parse<M extends RpcMethodName>(method: M, params: object): RpcMethodParams<M> {
  const text = JSON.stringify({ jsonrpc: '2.0', id: 1, method, params });
  const frame = Buffer.byteLength(text) > LIMITS.frameBytes ? null : parseRpcFrame(text, CLIENT_FRAME_LIMITS);
  if (frame?.type !== 'calls') throw new RpcError('TOO_LARGE');
  return parseRpcParams(method, frame.calls[0]?.params);
}

function comparisonOf(comparison: TransactionKeyComparison): object {
  if (comparison.target !== 'value') return comparison;
  const { operand, ...rest } = comparison;
  return { ...rest, ...encodeWireValue(String(operand)) };
}

function operationOf(operation: TransactionOperation): object {
  const { type } = operation;
  if (type === 'put')
    return { type, key: operation.key, ...encodeWireValue(String(operation.value)), lease: operation.lease ?? undefined };
  const { start, end } = type === 'range' ? operation.query : operation;
  return { type, start, end: end ?? undefined };
}
