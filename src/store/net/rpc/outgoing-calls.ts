/**
 * Makes calls over one connection, with the client part of the library json-rpc-2.0. Each call ends with a response or
 * at its deadline.
 */
import { JSONRPCClient, type JSONRPCErrorResponse, type JSONRPCRequest, type JSONRPCResponse } from 'json-rpc-2.0';
import type { ErrorData, ErrorKind } from '../../../base/errors.ts';
import type { JsonRpcResponse } from '../../wire/guard.ts';
import { buildRpcErrorResponse, rpcErrorFromResponse } from './wire-errors.ts';

/** Why a call could not be sent to the other end. */
export interface UnsentCallReason {
  readonly kind: ErrorKind;
  readonly data: ErrorData;
}

export class OutgoingRpcCalls {
  readonly #client: JSONRPCClient;
  readonly #pending = new Set<number>();
  #nextId = 1;

  /** `send` sends the text of a call. It returns null on success, else the reason why the call was not sent. */
  constructor(send: (call: string) => UnsentCallReason | null) {
    this.#client = new JSONRPCClient((call: JSONRPCRequest) => {
      const unsent = send(JSON.stringify(call));
      if (unsent !== null) this.#fail(Number(call.id), unsent);
    });
  }

  /** Number of calls that this end has made and that have no response yet. */
  get size(): number {
    return this.#pending.size;
  }

  /**
   * Calls a method of the other end and resolves with the unvalidated result. Rejects with an RpcError: UNKNOWN_OUTCOME if no
   * response arrives within `deadlineMs`.
   */
  async request(method: string, params: object, deadlineMs: number): Promise<unknown> {
    const id = this.#nextId;
    this.#nextId += 1;
    this.#pending.add(id);
    const inTime = this.#client.timeout(deadlineMs, () => errorResponse(id, { kind: 'UNKNOWN_OUTCOME', data: {} }));
    const { error, result } = await inTime.requestAdvanced({ jsonrpc: '2.0', id, method, params });
    this.#pending.delete(id);
    if (error !== undefined) throw rpcErrorFromResponse(error);
    return result;
  }

  /** Completes the call to which the received response belongs. A response to an unknown call is ignored. */
  settle(reply: JsonRpcResponse): void {
    this.#client.receive(reply as JSONRPCResponse);
  }

  /** Rejects all calls that have no response yet with UNKNOWN_OUTCOME, because the connection has closed. */
  close(): void {
    const detail = 'The connection closed before the answer.';
    for (const id of this.#pending) this.#fail(id, { kind: 'UNKNOWN_OUTCOME', data: { detail } });
  }

  #fail(id: number, error: UnsentCallReason): void {
    this.#client.receive(errorResponse(id, error));
  }
}

function errorResponse(id: number, { kind, data }: UnsentCallReason): JSONRPCErrorResponse {
  return buildRpcErrorResponse(id, kind, data) as JSONRPCErrorResponse;
}
