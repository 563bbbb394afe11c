/**
 * Validates every received RPC frame before other code uses it: first size and nesting, then the
 * JSON-RPC 2.0 envelope.
 */
import type { ErrorKind } from '../../base/errors.ts';
import { LIMITS } from '../../base/limits.ts';
import { findJsonComplexityProblem, type JsonComplexityLimits } from './scan.ts';

export type JsonRpcId = string | number;

/**
 * A received JSON-RPC request, or a notification if `id` is absent. Its method and parameters are
 * not validated yet.
 */
export interface JsonRpcRequest {
  readonly jsonrpc: '2.0';
  readonly method: string;
  readonly id?: JsonRpcId;
  readonly params?: Readonly<Record<string, unknown>>;
}

/**
 * A received JSON-RPC response with either `result` or `error`. `id` is null if the peer could not
 * read the request's id.
 */
export interface JsonRpcResponse {
  readonly jsonrpc: '2.0';
  readonly id: JsonRpcId | null;
  readonly result?: unknown;
  readonly error?: { readonly code: number; readonly message: string; readonly data?: unknown };
}

export interface RpcFrameLimits extends JsonComplexityLimits {
  /**
   * Maximum size of a received frame in bytes of UTF-8. The socket refuses a larger one before it
   * has arrived completely.
   */
  readonly bytes: number;
}

export const CLIENT_FRAME_LIMITS: RpcFrameLimits = {
  bytes: LIMITS.frameBytes,
  depth: LIMITS.frameDepth,
  tokens: LIMITS.frameTokens,
};
/** Size limits for RPC frames from authenticated peers, which may contain many log entries. */
export const PEER_FRAME_LIMITS: RpcFrameLimits = {
  bytes: LIMITS.peerFrameBytes,
  depth: LIMITS.frameDepth,
  tokens: LIMITS.frameTokens,
};
export const RESPONSE_FRAME_LIMITS: RpcFrameLimits = {
  bytes: LIMITS.replyFrameBytes,
  depth: LIMITS.replyFrameDepth,
  tokens: LIMITS.replyFrameTokens,
};

export interface InvalidJsonRpcRequest {
  readonly kind: ErrorKind;
  readonly detail: string;
  /** Id of the invalid request, for the error response; null if it could not be read. */
  readonly id: JsonRpcId | null;
}

export type ParsedRpcFrame =
  | {
      readonly type: 'calls';
      readonly batch: boolean;
      readonly calls: readonly JsonRpcRequest[];
      /**
       * Invalid requests of a JSON-RPC batch, each of which gets its own error response; absent if
       * there are none.
       */
      readonly refused?: readonly InvalidJsonRpcRequest[];
    }
  | { readonly type: 'replies'; readonly replies: readonly JsonRpcResponse[] }
  | (InvalidJsonRpcRequest & {
      readonly type: 'refused';
      /**
       * Whether to close the connection after this invalid frame, since no correct client sends
       * such a frame.
       */
      readonly fatal: boolean;
    });

/**
 * Parses and validates a received RPC frame; never throws. No request of a refused frame is
 * executed. The requests of a batch are accepted or refused one by one (JSON-RPC 2.0 §6).
 */
export function parseRpcFrame(text: string, bounds: RpcFrameLimits): ParsedRpcFrame {
  if (text.length > bounds.bytes) {
    return refused('TOO_LARGE', `a frame may take ${bounds.bytes} bytes`, null, true);
  }

  const shape = findJsonComplexityProblem(text, bounds);
  if (shape === 'too-deep') {
    return refused('INVALID_REQUEST', `nested deeper than ${bounds.depth}`, null, true);
  }
  if (shape === 'too-many-tokens') {
    return refused('INVALID_REQUEST', `more than ${bounds.tokens} tokens`, null, true);
  }

  let parsed: unknown;
  try {
    parsed = JSON.parse(text);
  } catch {
    return refused('PARSE_ERROR', 'not JSON', null);
  }

  if (!Array.isArray(parsed)) {
    return isReply(parsed) ? guardReplies([parsed]) : guardCalls([parsed], false);
  }

  const items: readonly unknown[] = parsed;
  if (items.length === 0) return refused('INVALID_REQUEST', 'an empty batch', null);
  if (items.length > LIMITS.batchCalls) {
    return refused('INVALID_REQUEST', `a batch may hold ${LIMITS.batchCalls} calls`, null, true);
  }

  return items.every(isReply) ? guardReplies(items) : guardCalls(items, true);
}

function refused(
  kind: ErrorKind,
  detail: string,
  id: JsonRpcId | null,
  fatal = false,
): ParsedRpcFrame {
  return { type: 'refused', kind, detail, id, fatal };
}

function isObject(value: unknown): value is Record<string, unknown> {
  return typeof value === 'object' && value !== null && !Array.isArray(value);
}

function isEmptyList(value: unknown): boolean {
  return Array.isArray(value) && value.length === 0;
}

function isJsonRpcId(value: unknown): value is JsonRpcId {
  if (typeof value === 'string') {
    return value.length <= LIMITS.requestIdLength && value.isWellFormed();
  }
  return Number.isSafeInteger(value);
}

const POSITIONAL_PARAMS = 'params must be an object; positional params are not supported';

function guardCalls(items: readonly unknown[], batch: boolean): ParsedRpcFrame {
  const calls: JsonRpcRequest[] = [];
  const problems: InvalidJsonRpcRequest[] = [];
  for (const item of items) {
    // Many clients send an empty list when a call has no parameters.
    if (isObject(item) && isEmptyList(item['params'])) item['params'] = {};

    const problem = callProblem(item);
    if (problem === null) {
      calls.push(item as JsonRpcRequest);
    } else if (!isNotification(item)) {
      const kind = problem === POSITIONAL_PARAMS ? 'INVALID_PARAMS' : 'INVALID_REQUEST';
      problems.push({
        kind,
        detail: problem,
        id: isObject(item) && isJsonRpcId(item['id']) ? item['id'] : null,
      });
    }
  }

  const [first] = problems;
  if (first === undefined) return { type: 'calls', batch, calls };

  return batch
    ? { type: 'calls', batch, calls, refused: problems }
    : { type: 'refused', ...first, fatal: false };
}

/** A notification gets no response, not even for invalid parameters (JSON-RPC 2.0 §4.1). */
function isNotification(item: unknown): boolean {
  return (
    isObject(item) &&
    item['jsonrpc'] === '2.0' &&
    typeof item['method'] === 'string' &&
    item['id'] === undefined
  );
}

function callProblem(item: unknown): string | null {
  if (!isObject(item)) return 'a call is an object';
  const method = item['method'];
  if (typeof method !== 'string') return '`method` must be a string';

  for (const member of Object.keys(item)) {
    switch (member) {
      case 'jsonrpc':
        if (item[member] !== '2.0') return '`jsonrpc` must be "2.0"';
        break;
      case 'method':
        break;
      case 'id':
        if (!isJsonRpcId(item[member])) {
          return `\`id\` must be a string of at most ${LIMITS.requestIdLength} or a safe integer`;
        }
        break;
      case 'params':
        if (!isObject(item[member])) return POSITIONAL_PARAMS;
        break;
      default:
        return 'a call has only jsonrpc, method, id and params';
    }
  }

  if (item['jsonrpc'] === undefined) return '`jsonrpc` is missing';
  return method.length <= LIMITS.methodLength ? null : 'the method name is too long';
}

/** Judges only by the names of the fields. `guardReplies` validates the item. */
function isReply(item: unknown): boolean {
  return (
    isObject(item) &&
    item['method'] === undefined &&
    (item['result'] !== undefined || item['error'] !== undefined)
  );
}

function guardReplies(items: readonly unknown[]): ParsedRpcFrame {
  const replies: JsonRpcResponse[] = [];
  for (const item of items) {
    if (!isWellFormedReply(item)) {
      return refused('INVALID_REQUEST', 'not a JSON-RPC 2.0 answer', null);
    }
    replies.push(item);
  }
  return { type: 'replies', replies };
}

function isWellFormedReply(item: unknown): item is JsonRpcResponse {
  if (!isObject(item) || item['jsonrpc'] !== '2.0') return false;
  if (item['id'] !== null && !isJsonRpcId(item['id'])) return false;
  const error = item['error'];
  if (error === undefined) return item['result'] !== undefined;
  if (item['result'] !== undefined || !isObject(error)) return false;
  return Number.isSafeInteger(error['code']) && typeof error['message'] === 'string';
}
