/**
 * Runs the calls that one connection receives, with the server part of the library json-rpc-2.0,
 * and serializes the responses.
 */

import { randomUUID } from 'node:crypto';
import { type JSONRPCErrorResponse, type JSONRPCResponse, JSONRPCServer } from 'json-rpc-2.0';
import { type ErrorData, type ErrorKind, RpcError } from '../../../base/errors.ts';
import { estimateJsonUnits } from '../../../base/json-size.ts';
import { LIMITS } from '../../../base/limits.ts';
import { weightOf } from '../../calls/batch-methods.ts';
import type {
  InvalidJsonRpcRequest,
  JsonRpcId,
  JsonRpcRequest,
  ParsedRpcFrame,
} from '../../calls/guard.ts';
import { isWriteMethod } from '../../calls/methods.ts';
import { toClientRequest } from './client-request.ts';
import { toClientWrite } from './client-write.ts';
import type { RpcCallContext, RpcSocketOptions } from './rpc-handler.ts';
import { buildRpcErrorResponse } from './wire-errors.ts';

/** A batch of such responses fits into `syntaxBytes`. */
const SMALL_RESPONSE_UNITS = 1_024;

export type RpcCallFrame = Extract<ParsedRpcFrame, { readonly type: 'calls' }>;

export interface CallDispatcherOptions
  extends Pick<RpcSocketOptions, 'handlers' | 'link' | 'log' | 'onBug'> {
  readonly context: RpcCallContext;
  /**
   * Whether the caller accepts the responses to a batch one by one, instead of as one array
   * (JSON-RPC 2.0 §6).
   */
  readonly answersSingly: boolean;
  /** Sends a response to the caller. With `joins` it may be combined with others in one frame. */
  readonly reply: (text: string, joins: boolean) => void;
  /** Called if the response to a call cannot be serialized as JSON. */
  readonly onUnwritable: () => void;
}

export class CallDispatcher {
  readonly #options: CallDispatcherOptions;
  readonly #server: JSONRPCServer<RpcCallContext>;

  constructor(options: CallDispatcherOptions) {
    this.#options = options;
    // Replaces the default error listener of the library json-rpc-2.0, which would print received
    // text with console.warn over the terminal's content.
    this.#server = new JSONRPCServer<RpcCallContext>({ errorListener: () => {} });
    this.#server.mapErrorToJSONRPCErrorResponse = (id, error) => this.#failure(id, error);
    this.#server.handleMethodNotFound = ({ id }) =>
      Promise.resolve(id === undefined ? null : errorResponse(id, 'METHOD_NOT_FOUND'));
  }

  /**
   * `onEnd` is called with the weight of the calls that have just ended, repeatedly until all have.
   */
  dispatch({ calls, batch, refused = [] }: RpcCallFrame, onEnd: (calls: number) => void): void {
    const { link } = this.#options;
    if (link !== undefined) link.counters.calls += totalWeight(calls);
    for (const { method } of calls) this.#register(method);
    if (batch && !this.#options.answersSingly) {
      void this.#answerBatch(calls, refused).finally(() => onEnd(totalWeight(calls)));
      return;
    }

    for (const call of calls) {
      void this.#server.receive(call, this.#options.context).then((response) => {
        onEnd(weightOf(call));
        if (response === null) return;
        const lost =
          link?.isFaulty && isCommitted(call, response)
            ? link.loseReply(toClientWrite(call))
            : null;
        if (lost === null) this.#reply(response, true);
        else void lost.then(() => this.#reply(timedOut(response), true));
      });
    }

    for (const problem of refused) this.#reply(refusalOf(problem), true);
  }

  refuse({ calls, batch, refused = [] }: RpcCallFrame, kind: ErrorKind, data: ErrorData): void {
    const responses = [
      ...calls.flatMap(({ id }) => (id === undefined ? [] : [errorResponse(id, kind, data)])),
      ...refused.map(refusalOf),
    ];

    const counters = this.#options.link?.counters;
    if (counters !== undefined) {
      counters.calls += totalWeight(calls);
      counters.errors += totalWeight(calls);
    }

    if (batch && !this.#options.answersSingly) {
      if (responses.length > 0) this.#reply(responses, false);
    } else {
      for (const response of responses) this.#reply(response, true);
    }
  }

  /** A method is registered at its first call, since each one costs memory on every connection. */
  #register(method: string): void {
    const handler = this.#server.hasMethod(method) ? undefined : this.#options.handlers.get(method);
    if (handler === undefined) return;
    const { link } = this.#options;
    this.#server.addMethod(method, (params, context) => {
      const request = link?.holdsCalls ? toClientRequest(method, params) : null;
      return link && request
        ? link.runHeld(request, () => handler(params, context))
        : handler(params, context);
    });
  }

  async #answerBatch(
    calls: readonly JsonRpcRequest[],
    refused: readonly InvalidJsonRpcRequest[],
  ): Promise<void> {
    const responses =
      calls.length === 0 ? null : await this.#server.receive([...calls], this.#options.context);
    const all = [responses ?? [], refused.map(refusalOf)].flat(2);
    const { link } = this.#options;
    const hasCommitted = (call: JsonRpcRequest): boolean =>
      all.some((each) => each.id === call.id && isCommitted(call, each));
    let lost: Promise<void> | null = null;
    if (link?.isFaulty) {
      for (const call of calls.filter(hasCommitted)) lost ??= link.loseReply(toClientWrite(call));
    }

    if (lost !== null) {
      const errors = all.map(timedOut);
      void lost.then(() => this.#reply(errors, false));
    }
    // The response to a JSON-RPC batch is an array, even if only one call gets a response. A batch
    // of notifications gets none.
    else if (all.length > 0) {
      this.#reply(withinFrame(all), false);
    }
  }

  #reply(response: object, joins: boolean): void {
    const { log, onBug, onUnwritable, reply } = this.#options;
    let text: string;
    try {
      text = JSON.stringify(response);
    } catch (error) {
      log('error', 'an answer could not be written', { detail: String(error) });
      onBug?.(error);
      onUnwritable();
      return;
    }
    reply(text, joins);
  }

  /**
   * An RpcError is sent as it is. Any other error is a bug: the caller gets only an incident id,
   * which is logged.
   */
  #failure(id: JsonRpcId | null, error: unknown): JSONRPCErrorResponse {
    const isRedirect =
      error instanceof RpcError && error.kind === 'NOT_LEADER' && error.data.leader != null;
    if (this.#options.link !== undefined && !isRedirect) this.#options.link.counters.errors += 1;
    if (error instanceof RpcError) return errorResponse(id, error.kind, error.data);
    const incident = randomUUID();
    const detail = error instanceof Error ? (error.stack ?? error.message) : String(error);
    this.#options.log('error', 'a handler failed', { incident, detail });
    this.#options.onBug?.(error);
    return errorResponse(id, 'INTERNAL', { detail: `incident ${incident}` });
  }
}

/** Each write of a `kv.batch` or a `kv.putAll` counts as a call. */
export function totalWeight(calls: readonly JsonRpcRequest[]): number {
  return calls.reduce((sum, call) => sum + weightOf(call), 0);
}

/**
 * Replaces the responses of a batch that do not fit into its one frame. Their calls have run, so
 * the error is not definite.
 */
function withinFrame(responses: readonly JSONRPCResponse[]): readonly JSONRPCResponse[] {
  const detail = 'The responses of this batch do not fit into one frame: send this call by itself.';
  let roomBytes = LIMITS.replyFrameBytes - LIMITS.syntaxBytes;
  return responses.map((response) => {
    const units = estimateJsonUnits(response);
    if (units <= SMALL_RESPONSE_UNITS) return response;
    roomBytes -= units > roomBytes ? units : Buffer.byteLength(JSON.stringify(response));
    return roomBytes >= 0 ? response : errorResponse(response.id, 'UNKNOWN_OUTCOME', { detail });
  });
}

const isCommitted = ({ method }: JsonRpcRequest, { error }: JSONRPCResponse): boolean =>
  error === undefined && isWriteMethod(method);

const timedOut = ({ id }: JSONRPCResponse): JSONRPCErrorResponse =>
  errorResponse(id, 'UNKNOWN_OUTCOME');

function errorResponse(
  id: JsonRpcId | null,
  kind: ErrorKind,
  data: ErrorData = {},
): JSONRPCErrorResponse {
  return buildRpcErrorResponse(id, kind, data) as JSONRPCErrorResponse;
}

/**
 * Creates the error response to an invalid call in a JSON-RPC batch, whose other calls are answered
 * normally.
 */
function refusalOf({ id, kind, detail }: InvalidJsonRpcRequest): JSONRPCErrorResponse {
  return errorResponse(id, kind, { detail });
}
