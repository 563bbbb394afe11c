/** Limits of a connection by the role of its other end: peer, client or admin. */
import { LIMITS } from '../../../base/limits.ts';
import {
  CLIENT_FRAME_LIMITS,
  PEER_FRAME_LIMITS,
  RESPONSE_FRAME_LIMITS,
  type RpcFrameLimits,
} from '../../calls/guard.ts';

/**
 * Role of a connection's other end: the role of its access token, or `server` if this program has
 * opened the connection.
 */
export type RemoteEndpointRole = 'client' | 'admin' | 'peer' | 'server';

export interface RpcConnectionLimits {
  readonly inflightCalls: number;
  readonly inflightBytes: number;
  readonly pendingRequests: number;
  readonly sendBufferBytes: number;
  readonly pingMs: number;
  readonly frames: RpcFrameLimits;
}

const FRAMES: Readonly<Record<RemoteEndpointRole, RpcFrameLimits>> = {
  client: CLIENT_FRAME_LIMITS,
  admin: CLIENT_FRAME_LIMITS,
  peer: PEER_FRAME_LIMITS,
  server: RESPONSE_FRAME_LIMITS,
};

export function rpcLimitsForRole(role: RemoteEndpointRole): RpcConnectionLimits {
  return {
    inflightCalls: LIMITS.inflightPerConnection,
    inflightBytes: LIMITS.inflightPerConnectionBytes,
    pendingRequests: LIMITS.pendingRequests,
    sendBufferBytes: role === 'peer' ? LIMITS.peerSendBufferBytes : LIMITS.sendBufferBytes,
    pingMs: LIMITS.pingMs,
    frames: FRAMES[role],
  };
}
