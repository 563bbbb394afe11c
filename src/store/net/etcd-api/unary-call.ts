/**
 * The path of a call with one response, on both transports: injected faults, admission control, and
 * the method itself.
 */
import type { MethodName, RequestOf } from '../../../protocol/etcd/services.ts';
import type { EtcdApi } from './api.ts';
import { type Call, checkWanted, waitsForTurn } from './call.ts';
import { toClientRequest } from './client-request.ts';
import { etcdError } from './errors.ts';
import type { Reservation } from './request-budget.ts';
import { isWrite, toClientWrite } from './writes.ts';

export interface UnaryRequest {
  readonly method: MethodName;
  /** The memory of the request, which `answerUnary` releases. */
  readonly reservation: Reservation;
  readonly decode: () => RequestOf<MethodName>;
  readonly encode: (part: object) => Buffer;
  readonly send: (parts: readonly Buffer[]) => void;
}

export async function answerUnary(api: EtcdApi, call: Call, request: UnaryRequest): Promise<void> {
  const { connection, link } = call;
  const { method, reservation } = request;
  const arrive = (delayMs: number) =>
    admit(api, delayMs === 0 ? call : delayed(call, method, delayMs), request);
  let lost: LostReply | null;
  try {
    lost = await (link.isFaulty ? connection.receive(link, reservation.bytes, arrive) : arrive(0));
  } finally {
    reservation.release();
  }

  if (lost === null) return;
  await lost.timedOut;
  throw etcdError('timedOut');
}

/** It is awaited where the call holds no memory and no place in admission control. */
interface LostReply {
  readonly timedOut: Promise<void>;
}

/**
 * A timeout counts from the arrival of its request, and a cancellation travels behind the request.
 * So a delayed call is run in any case. Only a waiter for a lock lasts long enough for the
 * cancellation to reach it.
 */
function delayed(call: Call, method: MethodName, delayMs: number): Call {
  return {
    ...call,
    expiresAt: call.expiresAt + delayMs,
    isCancelled: () => waitsForTurn(method) && call.isCancelled(),
  };
}

function admit(api: EtcdApi, call: Call, request: UnaryRequest): Promise<LostReply | null> {
  const { method, reservation } = request;
  if (!waitsForTurn(method)) {
    return call.connection.admit(reservation.bytes, () => run(api, call, request));
  }
  // A waiter gives up its place and its memory, or enough waiters would keep out the call that
  // unlocks.
  return call.connection
    .admit(reservation.bytes, async () => reservation.release())
    .then(() => run(api, call, request));
}

function runHeld(
  api: EtcdApi,
  call: Call,
  method: MethodName,
  request: RequestOf<MethodName>,
): Promise<object> {
  const heldAt = call.clock.now();
  const arrive = (): Promise<object> =>
    api.unary(method, request, delayed(call, method, call.clock.now() - heldAt));
  return call.link.runHeld(toClientRequest(method, request), arrive);
}

async function run(
  api: EtcdApi,
  call: Call,
  { method, decode, encode, send }: UnaryRequest,
): Promise<LostReply | null> {
  checkWanted(call);
  const response = await (call.link.holdsCalls
    ? runHeld(api, call, method, decode())
    : api.unary(method, decode(), call));
  const timedOut =
    call.link.isFaulty && isWrite(method, decode())
      ? call.link.loseReply(toClientWrite(method, decode()))
      : null;
  if (timedOut !== null) return { timedOut };
  send(await api.encode(response, call.connection, encode));
  return null;
}
