/**
 * Converts RpcErrors to JSON-RPC error responses and back. Nothing else about an error leaves the
 * node.
 */

import {
  type ErrorData,
  type ErrorKind,
  errorKindFromRpcCode,
  RPC_ERRORS,
  RpcError,
} from '../../../base/errors.ts';
import type { JsonRpcId, JsonRpcResponse } from '../../calls/guard.ts';

const TEXT_LENGTH = 512;

export interface RpcErrorResponse {
  readonly jsonrpc: '2.0';
  readonly id: JsonRpcId | null;
  readonly error: { readonly code: number; readonly message: string; readonly data: object };
}

/**
 * `data` also has the kind and the outcome as words, so that a person who uses wscat need not look
 * up a code.
 */
export function buildRpcErrorResponse(
  id: JsonRpcId | null,
  kind: ErrorKind,
  data: ErrorData = {},
): RpcErrorResponse {
  const { code, message, outcome } = RPC_ERRORS[kind];
  return { jsonrpc: '2.0', id, error: { code, message, data: { kind, outcome, ...data } } };
}

/** An unknown code, which may come from another release, becomes INTERNAL. */
export function rpcErrorFromResponse(error: NonNullable<JsonRpcResponse['error']>): RpcError {
  const kind = errorKindFromRpcCode(error.code);
  if (kind === null) {
    return new RpcError('INTERNAL', { detail: `unknown error code ${error.code}` });
  }
  return new RpcError(kind, errorData(error.data));
}

function errorData(data: unknown): ErrorData {
  if (typeof data !== 'object' || data === null) return {};
  const { leader, url, retryAfterMs, compactedBelow, detail, reason } = data as Readonly<
    Record<string, unknown>
  >;

  return {
    ...(isShortText(leader) || leader === null ? { leader } : {}),
    ...(isShortText(url) || url === null ? { url } : {}),
    ...(typeof retryAfterMs === 'number' && retryAfterMs >= 0 && retryAfterMs <= 60_000
      ? { retryAfterMs }
      : {}),
    ...(Number.isSafeInteger(compactedBelow) && Number(compactedBelow) >= 0
      ? { compactedBelow: Number(compactedBelow) }
      : {}),
    ...(isShortText(detail) ? { detail } : {}),
    ...(isShortText(reason) ? { reason } : {}),
  };
}

function isShortText(value: unknown): value is string {
  return typeof value === 'string' && value.length <= TEXT_LENGTH;
}
