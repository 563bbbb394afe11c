/** A call of etcd's API apart from its transport: who makes it, and for how long it is wanted. */
import type { Clock } from '../../../base/clock.ts';
import { LIMITS } from '../../../base/limits.ts';
import { clamp } from '../../../base/numbers.ts';
import type { ClientLink } from '../../../protocol/connection/client-link.ts';
import type { Init } from '../../../protocol/etcd/schema.ts';
import type { MethodName, RequestOf, ResponseOf } from '../../../protocol/etcd/services.ts';
import type { Caller, ConnectionSocket, EtcdConnection } from './connection.ts';
import { cancelledError, deadlineError, ownError } from './errors.ts';

export interface Call {
  readonly clock: Pick<Clock, 'now'>;
  readonly connection: EtcdConnection<ConnectionSocket>;
  readonly caller: Caller;
  readonly link: ClientLink;
  /** The caller's deadline, as a value of `clock.now()`; infinity if it has none. */
  readonly expiresAt: number;
  /** etcd's `hasleader`: fail immediately without a leader, and end a stream when it is lost. */
  readonly needsLeader: boolean;
  readonly isCancelled: () => boolean;
  /** The listener runs when the call is cancelled or has been answered. */
  readonly onClose: (listener: () => void) => void;
  /** Runs when the call, or a message of its stream, is counted for its client. */
  readonly onCount?: () => void;
}

/**
 * What a port knows about a call, even if it fails before it reaches the API. `link` is set once
 * the caller is known.
 */
export interface Exchange {
  link: ClientLink | null;
  isCounted: boolean;
}

/** A call that was refused before the API counted it still counts as a call. */
export function countError({ link, isCounted }: Exchange): void {
  if (link === null) return;
  if (!isCounted) link.counters.calls += 1;
  link.counters.errors += 1;
}

export type StreamMethod = 'Watch' | 'LeaseKeepAlive' | 'Observe';

export interface Stream<M extends StreamMethod> {
  readonly requests: AsyncIterable<RequestOf<M>>;
  /** Bytes that the client has not taken yet. */
  readonly bufferedBytes: number;
  send(response: Init<ResponseOf<M>>): void;
}

const UNIT_MS: Readonly<Record<string, number>> = {
  H: 3_600_000,
  M: 60_000,
  S: 1_000,
  m: 1,
  u: 1e-3,
  n: 1e-6,
};

export function isStream(method: MethodName): method is StreamMethod {
  return method === 'Watch' || method === 'LeaseKeepAlive' || method === 'Observe';
}

/** Whether the method has a single response that may take hours. */
export function waitsForTurn(method: MethodName): boolean {
  return method === 'Lock' || method === 'Campaign';
}

/** Returns the deadline of a call that arrives now with this `grpc-timeout` header. */
export function expiryOf(timeout: string | undefined, clock: Call['clock']): number {
  if (timeout === undefined) return Number.POSITIVE_INFINITY;
  const ms = /^\d+.$/.test(timeout)
    ? Number(timeout.slice(0, -1)) * (UNIT_MS[timeout.slice(-1)] ?? Number.NaN)
    : Number.NaN;
  if (Number.isNaN(ms)) {
    throw ownError('internal', 'grpc-timeout must be a number and a unit, such as 5S');
  }
  return clock.now() + ms;
}

/** The time that the next step of a call may take. */
export function timeLeftMs({ clock, expiresAt }: Call): number {
  return clamp(Math.ceil(expiresAt - clock.now()), 1, LIMITS.requestDeadlineMs);
}

/** Throws if the caller has given up, so that its call is not proposed. */
export function checkWanted(call: Call): void {
  if (call.isCancelled()) throw cancelledError();
  if (call.clock.now() >= call.expiresAt) throw deadlineError();
}
