/**
 * Validates parameters and results of RPC calls: the boundary between received frames and typed
 * code.
 */
import { z } from 'zod';
import { compiledWhenHot } from '../../base/compiled-schema.ts';
import { type ErrorKind, RpcError } from '../../base/errors.ts';
import { escapeForTerminal } from '../../base/safe.ts';
import {
  RPC_METHODS,
  type RpcMethodName,
  type RpcMethodParams,
  type RpcMethodResult,
} from './methods.ts';

const DETAIL_LENGTH = 240;

type Validators = Map<RpcMethodName, () => z.ZodType>;

const validators: Readonly<Record<'params' | 'result', Validators>> = {
  params: new Map(),
  result: new Map(),
};

function schemaOf(method: RpcMethodName, part: 'params' | 'result'): z.ZodType {
  let validator = validators[part].get(method);
  if (validator === undefined) {
    // A notification has no result, so `z.never()` refuses any.
    validator = compiledWhenHot((): z.ZodType => RPC_METHODS[method][part] ?? z.never());
    validators[part].set(method, validator);
  }
  return validator();
}

/**
 * Fills in defaults. Throws RpcError INVALID_PARAMS or TOO_LARGE, which names the invalid
 * parameter.
 */
export function parseRpcParams<M extends RpcMethodName>(
  method: M,
  params: unknown,
): RpcMethodParams<M> {
  const checked = schemaOf(method, 'params').safeParse(params ?? {});
  if (checked.success) return checked.data as RpcMethodParams<M>;
  throw refusal(checked.error);
}

/**
 * Validates a node's result of an RPC call in the client. Unknown roles, states or event types are
 * accepted, since the node may run a later release. Any other error throws RpcError INTERNAL
 * (outcome unknown).
 */
export function parseRpcResult<M extends RpcMethodName>(
  method: M,
  result: unknown,
): RpcMethodResult<M> {
  const checked = schemaOf(method, 'result').safeParse(result);
  if (checked.success) return checked.data as RpcMethodResult<M>;
  if (hasOnlyNewWords(checked.error, result)) return result as RpcMethodResult<M>;
  throw new RpcError('INTERNAL', {
    detail: `The response to ${method} does not match its schema.`,
  });
}

/**
 * Validates, in the client, the parameters of a notification that a node sends to its subscribers.
 */
export function parseNotificationParams<
  M extends 'node.event' | 'node.life' | 'kv.event' | 'trace.records',
>(method: M, params: unknown): RpcMethodParams<M> {
  const checked = schemaOf(method, 'params').safeParse(params);
  if (checked.success) return checked.data as RpcMethodParams<M>;
  if (hasOnlyNewWords(checked.error, params)) return params as RpcMethodParams<M>;
  throw refusal(checked.error);
}

/**
 * Whether the only errors are unknown strings in place of one from a fixed list, as a later release
 * may send.
 */
function hasOnlyNewWords(error: z.core.$ZodError, value: unknown): boolean {
  return error.issues.every(({ code, path }) => {
    if (code !== 'invalid_value' && code !== 'invalid_union') return false;
    let found = value;
    for (const name of path) found = (found as Readonly<Record<PropertyKey, unknown>>)[name];
    return typeof found === 'string';
  });
}

function refusal(error: z.core.$ZodError): RpcError {
  let kind: ErrorKind = 'INVALID_PARAMS';
  let first = error.issues[0];
  for (const issue of error.issues) {
    if (issue.code !== 'custom' || issue.params?.['kind'] !== 'TOO_LARGE') continue;
    kind = 'TOO_LARGE';
    first = issue;
    break;
  }

  const where = first === undefined || first.path.length === 0 ? 'params' : first.path.join('.');
  const text = escapeForTerminal(`${where}: ${first?.message ?? 'is invalid'}`);
  return new RpcError(kind, {
    detail: text.length > DETAIL_LENGTH ? `${text.slice(0, DETAIL_LENGTH)}…` : text,
  });
}
