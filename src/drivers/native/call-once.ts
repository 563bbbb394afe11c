/**
 * Calls one node, once: the node does not forward the call, and nothing is retried. This is how
 * `at` sends a command.
 */

import type { Clock } from '../../base/clock.ts';
import { RpcError } from '../../base/errors.ts';
import { LIMITS } from '../../base/limits.ts';
import { clamp } from '../../base/numbers.ts';
import { type Call, routeOf } from '../../client/call.ts';
import type { NodeDialer, NodeDialOptions } from '../../client/connection/connection.ts';
import { parseRpcResult } from '../../protocol/calls/check.ts';
import type { RpcMethodName } from '../../protocol/calls/methods.ts';

export interface CallTarget extends Pick<NodeDialOptions, 'url' | 'token'> {
  readonly ca?: string | null;
  /** A node of another cluster is not called. */
  readonly clusterId?: string | undefined;
}

/**
 * Adds the deadline to the parameters of a method that takes one, and turns forwarding off unless
 * they ask for it.
 */
function directParams(method: RpcMethodName, params: unknown, deadlineMs: number): object {
  if (routeOf(method) === 'node') return params as object;
  return {
    forward: false,
    ...(params as object),
    deadlineMs: clamp(Math.ceil(deadlineMs), 1, LIMITS.maxRequestDeadlineMs),
  };
}

/**
 * Uses a new connection. If connecting fails, nothing was executed; after that, a lost response is
 * an unknown outcome.
 */
export function callOnce(
  dial: NodeDialer,
  clock: Pick<Clock, 'now'>,
  { url, token, ca = null, clusterId }: CallTarget,
): Call {
  return async (method, params, { deadlineMs = LIMITS.requestDeadlineMs, signal }) => {
    const until = clock.now() + deadlineMs;
    const connection = await dial({
      url,
      token,
      ca,
      timeoutMs: deadlineMs,
      onNotification: () => {},
      onClose: () => {},
    });

    const close = (): void => connection.close();
    signal?.addEventListener('abort', close);
    try {
      if (signal?.aborted) {
        throw new RpcError('NO_QUORUM', { detail: 'Cancelled; nothing was sent.' });
      }
      if (clusterId !== undefined && (connection.clusterId ?? clusterId) !== clusterId) {
        throw new RpcError('FORBIDDEN', {
          detail: `${url} belongs to another cluster.`,
          reason: 'other-cluster',
        });
      }
      const leftMs = Math.max(1, Math.floor(until - clock.now()));
      return parseRpcResult(
        method,
        await connection.request(method, directParams(method, params, leftMs), leftMs),
      );
    } finally {
      signal?.removeEventListener('abort', close);
      close();
    }
  };
}
