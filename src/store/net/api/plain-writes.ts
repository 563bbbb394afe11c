/**
 * Turns the parameters of a put or a delete into a command, and the store's reply into its result.
 */

import type { RpcMethodParams, RpcMethodResult } from '../../../protocol/calls/methods.ts';
import type { LogEntryId } from '../../../protocol/raft/log-entry.ts';
import type {
  KvCommand,
  KvCommandReply,
  PutAllCommand,
  TransactionCommand,
} from '../../kv/commands.ts';
import { isBinary } from '../../kv/memory/value-bytes.ts';
import { decodeRequestValue } from './byte-values.ts';
import { expectStoreReplyType, extractSessionRequestId } from './replicated-calls.ts';

type PutCommand = Extract<KvCommand, { readonly type: 'put' }> | TransactionCommand;

/** A put that expires, or whose value is not UTF-8, becomes a transaction. */
export function toPutCommand(params: RpcMethodParams<'kv.put'>): PutCommand {
  const { key, lease = null, ttlMs } = params;
  const value = decodeRequestValue(params);
  const request = extractSessionRequestId(params);
  if (lease === null && ttlMs === undefined && !isBinary(value)) {
    return { type: 'put', key, value: value.toString(), request };
  }

  return {
    type: 'transaction',
    compares: [],
    success: [{ type: 'put', key, lease, value, ...(ttlMs !== undefined && { ttlMs }) }],
    failure: [],
    request,
  };
}

export function toPutAllCommand(params: RpcMethodParams<'kv.putAll'>): PutAllCommand {
  const { keys, lease = null, perRevision, ttlsMs, values } = params;
  const puts = keys.map((key, at) => {
    const value = values[at] ?? '';
    const put = { key, value: typeof value === 'string' ? value : decodeRequestValue(value) };
    const ttlMs = ttlsMs?.[at] ?? null;
    return ttlMs === null ? put : { ...put, ttlMs };
  });
  return { type: 'put-all', puts, perRevision, lease, request: extractSessionRequestId(params) };
}

export function encodePutReply(
  command: PutCommand,
  reply: KvCommandReply,
  at: LogEntryId,
): RpcMethodResult<'kv.put'> {
  return {
    revision: expectStoreReplyType(reply, command.type).revision,
    index: at.index,
    term: at.term,
  };
}

export function toDeleteCommand(
  params: RpcMethodParams<'kv.delete'>,
): Extract<KvCommand, { readonly type: 'delete' }> {
  return { type: 'delete', key: params.key, request: extractSessionRequestId(params) };
}

export function encodeDeleteReply(reply: KvCommandReply): RpcMethodResult<'kv.delete'> {
  const { deleted, revision } = expectStoreReplyType(reply, 'delete');
  return { deleted, revision };
}
