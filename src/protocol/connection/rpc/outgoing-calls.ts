/**
 * Makes calls over one connection, with the client part of the library json-rpc-2.0. Each call ends
 * with a response or at its deadline.
 *
 * Only a window of calls is sent without a response; the others wait here, in order. TCP alone
 * would push back only after megabytes, and a node must read and answer all that its sockets hold,
 * even calls whose callers have given up.
 */

import {
  JSONRPCClient,
  type JSONRPCErrorResponse,
  type JSONRPCRequest,
  type JSONRPCResponse,
} from 'json-rpc-2.0';
import type { Clock } from '../../../base/clock.ts';
import type { ErrorData, ErrorKind } from '../../../base/errors.ts';
import { LIMITS } from '../../../base/limits.ts';
import type { OverloadCounter } from '../../../base/overload-counter.ts';
import { OVERLOADS } from '../../../base/overloads.ts';
import type { JsonRpcResponse } from '../../calls/guard.ts';
import { buildRpcErrorResponse, rpcErrorFromResponse } from './wire-errors.ts';

export interface UnsentCallReason {
  readonly kind: ErrorKind;
  readonly data: ErrorData;
}

export const CLOSED: UnsentCallReason = {
  kind: 'NO_QUORUM',
  data: { detail: 'The connection is closed; nothing was sent.' },
};
const NOT_RUN: UnsentCallReason = {
  kind: 'NO_QUORUM',
  data: { detail: 'The node stopped before it ran the call.' },
};
const UNREAD: UnsentCallReason = {
  kind: 'NO_QUORUM',
  data: { detail: 'Earlier calls got no response; nothing was sent.' },
};
const TIMED_OUT: UnsentCallReason = { kind: 'UNKNOWN_OUTCOME', data: {} };
const CUT_OFF: UnsentCallReason = {
  kind: 'UNKNOWN_OUTCOME',
  data: { detail: 'The connection closed before the answer.' },
};

export class OutgoingCalls {
  readonly #client = new JSONRPCClient((call: JSONRPCRequest) =>
    this.#sendOrQueue(Number(call.id), JSON.stringify(call)),
  );
  readonly #send: (call: string) => UnsentCallReason | null;
  readonly #clock: Clock;
  readonly #overloads: OverloadCounter | undefined;
  /** Of all calls whose callers wait, by id. */
  readonly #deadlines = new Map<number, number>();
  /** The window. A call that has timed out stays in it until its response arrives. */
  readonly #sent = new Set<number>();
  readonly #queued = new Map<number, { readonly call: string; readonly since: number }>();
  #nextId = 1;
  /** One timer serves all calls. It is never later than the first deadline. */
  #timerAt = Number.POSITIVE_INFINITY;
  #cancelTimer = (): void => {};

  /** `send` sends the text of a call. It returns null, or the reason why the call was not sent. */
  constructor(
    send: (call: string) => UnsentCallReason | null,
    clock: Clock,
    overloads?: OverloadCounter,
  ) {
    this.#overloads = overloads;
    this.#clock = clock;
    this.#send = send;
  }

  /** Number of calls whose callers wait for a response. */
  get size(): number {
    return this.#deadlines.size;
  }

  /**
   * The result is not validated. Rejects with UNKNOWN_OUTCOME if a sent call has no response within
   * `deadlineMs`.
   */
  request(method: string, params: object, deadlineMs: number): Promise<unknown> {
    const id = this.#nextId;
    this.#nextId += 1;
    const deadline = this.#clock.now() + deadlineMs;
    this.#deadlines.set(id, deadline);
    this.#arm(deadline);
    return this.#client
      .requestAdvanced({ jsonrpc: '2.0', id, method, params })
      .then(({ error, result }) => {
        this.#deadlines.delete(id);
        if (error !== undefined) throw rpcErrorFromResponse(error);
        return result;
      }) as Promise<unknown>;
  }

  /** Counts a call that is not sent because the connection is full, and returns the reason. */
  refuse(): UnsentCallReason {
    return { kind: 'OVERLOADED', data: this.#overloads?.refuse('unsent') ?? OVERLOADS.unsent.data };
  }

  /**
   * Completes the call to which the received response belongs. Returns false if the call is unknown
   * or has timed out.
   */
  settle(reply: JsonRpcResponse): boolean {
    const isAwaited = this.#deadlines.has(reply.id as number);
    this.#client.receive(reply as JSONRPCResponse);
    if (this.#sent.delete(reply.id as number) && this.#queued.size > 0) this.#sendQueued();
    return isAwaited;
  }

  /** `hasAnsweredAll`: the other end has stated that it answered every call that it ran. */
  close(hasAnsweredAll = false): void {
    this.#cancelTimer();
    const unanswered = hasAnsweredAll ? NOT_RUN : CUT_OFF;
    for (const id of this.#deadlines.keys()) {
      this.#fail(id, this.#queued.delete(id) ? CLOSED : unanswered);
    }
  }

  #sendOrQueue(id: number, call: string): void {
    if (this.#sent.size < LIMITS.inflightPerConnection) this.#sendNow(id, call);
    else this.#queued.set(id, { call, since: this.#clock.now() });
  }

  #sendNow(id: number, call: string): void {
    const unsent = this.#send(call);
    if (unsent === null) this.#sent.add(id);
    else this.#fail(id, unsent);
  }

  /**
   * Refuses calls that have waited too long, as a node does. Not before a response has arrived:
   * OVERLOADED would keep a client with a silent node.
   */
  #sendQueued(): void {
    const oldest = this.#clock.now() - LIMITS.maxCallWaitMs;
    for (const [id, { call, since }] of this.#queued) {
      if (this.#sent.size >= LIMITS.inflightPerConnection) return;
      this.#queued.delete(id);
      if (since < oldest) this.#fail(id, this.refuse());
      else this.#sendNow(id, call);
    }
  }

  #arm(deadline: number): void {
    if (deadline >= this.#timerAt) return;
    this.#cancelTimer();
    this.#timerAt = deadline;
    this.#cancelTimer = this.#clock.after(Math.ceil(deadline - this.#clock.now()), () =>
      this.#expire(),
    );
  }

  #expire(): void {
    const now = this.#clock.now();
    let next = Number.POSITIVE_INFINITY;
    for (const [id, deadline] of this.#deadlines) {
      if (deadline <= now) this.#fail(id, this.#queued.delete(id) ? UNREAD : TIMED_OUT);
      else next = Math.min(next, deadline);
    }
    this.#timerAt = Number.POSITIVE_INFINITY;
    this.#arm(next);
  }

  #fail(id: number, { kind, data }: UnsentCallReason): void {
    this.#client.receive(buildRpcErrorResponse(id, kind, data) as JSONRPCErrorResponse);
  }
}
