/** Tells the errors with which a program may end after a fault from its own bugs. */

import { ClusterError } from '../../base/cluster-error.ts';
import { RpcError } from '../../base/errors.ts';
import { isObjectLike, propertiesOf } from '../../base/properties.ts';
import { LeaseLostError } from '../../client/kept-leases.ts';
import { ClaimTimeoutError } from '../../client/lock/locks.ts';

const MAX_CAUSES = 5;

const abortReasons = new WeakSet<object>();

/**
 * A call that rejects with the reason of its signal has timed out, like one that reaches its
 * deadline.
 */
export function noteIfAborted(error: unknown, signal: AbortSignal | undefined): void {
  if (signal?.aborted === true && error === signal.reason && isObjectLike(error)) {
    abortReasons.add(error);
  }
}

/**
 * Whether the store documents the error, or its cause. An invalid argument is a bug of the program
 * instead.
 */
export function isErrorOfStore(error: unknown, depth = 0): boolean {
  if (error instanceof RpcError) return error.kind !== 'INVALID_PARAMS';
  if (isObjectLike(error) && abortReasons.has(error)) return true;
  if (
    error instanceof LeaseLostError ||
    error instanceof ClaimTimeoutError ||
    error instanceof ClusterError
  ) {
    return true;
  }

  // `await using` joins two errors in a SuppressedError, and `Promise.any` several in an
  // AggregateError.
  const { cause, error: last, errors, name, suppressed } = propertiesOf(error);
  const joined = name === 'SuppressedError' ? [last, suppressed] : errors;
  const parts: readonly unknown[] = Array.isArray(joined) && joined.length > 0 ? joined : [cause];
  return depth < MAX_CAUSES && parts.every((part) => isErrorOfStore(part, depth + 1));
}
