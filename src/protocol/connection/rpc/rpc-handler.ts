/** Types of RPC handlers and of the context that they receive. */

import type { NodeId } from '../../../base/brand.ts';
import type { Clock } from '../../../base/clock.ts';
import type { OverloadCounter } from '../../../base/overload-counter.ts';
import type { ClientLink } from '../client-link.ts';
import type { SharedAdmission } from './frame-admission.ts';
import type { RemoteEndpointRole, RpcConnectionLimits } from './rpc-limits.ts';

/**
 * The connection over which a call came. Handlers use it to send messages after the response, such
 * as the events of a watch.
 */
export interface NotificationChannel {
  readonly bufferedBytes: number;
  notify(method: string, params: unknown): boolean;
  whenClosed(run: () => void): void;
  /** Closes the caller's connection immediately. Calls without a response are lost. */
  terminate(): void;
}

export interface RpcCallContext {
  readonly role: RemoteEndpointRole;
  /** Id of the calling node; null if the caller is a client or an admin. */
  readonly peer: NodeId | null;
  readonly connection: NotificationChannel;
}

/**
 * Handles an incoming RPC call. `params` are not validated: an object, or undefined. Returns the
 * result or a promise of it; throws an RpcError to respond with an error.
 */
export type RpcHandler = (params: unknown, context: RpcCallContext) => unknown;

/** Writes a line to the node's log. `detail` may contain text received from the network. */
export type NetworkLogger = (
  level: 'debug' | 'info' | 'warn' | 'error',
  message: string,
  detail?: Readonly<Record<string, unknown>>,
  kind?: 'handshake-refused',
) => void;

export interface RpcSocketOptions {
  readonly role: RemoteEndpointRole;
  readonly clock: Clock;
  readonly peer?: NodeId;
  readonly callerName?: string;
  /** Absent unless the other end is an application. */
  readonly link?: ClientLink | undefined;
  readonly handlers: ReadonlyMap<string, RpcHandler>;
  readonly limits?: Partial<RpcConnectionLimits>;
  /**
   * Admission control shared by all client connections. Without it, only the connection's own
   * limits apply.
   */
  readonly admission?: SharedAdmission;
  /** Counts the calls of this end that a full connection refuses. Only a node counts them. */
  readonly overloads?: OverloadCounter;
  /** The least time between pings, which grows on a crowded node. */
  readonly pollMs?: (() => number) | undefined;
  readonly log: NetworkLogger;
  readonly onClose?: (code: number, reason: string) => void;
  /**
   * Called if a handler threw anything but an RpcError. The caller has received only INTERNAL and
   * an incident id.
   */
  readonly onBug?: (error: unknown) => void;
}
