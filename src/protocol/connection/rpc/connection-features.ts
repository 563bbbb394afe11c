/**
 * Features that both ends of a connection exchange in the handshake: maximum frame size, and
 * support for batches.
 */

import type { IncomingHttpHeaders } from 'node:http';
import type { Duplex } from 'node:stream';
import { LIMITS } from '../../../base/limits.ts';
import { RELAY_HEADER } from '../relay-protocol.ts';
import type { FrameSocket } from '../socket.ts';

export const CLUSTER_HEADER = 'x-raftkv-cluster';
/** In a refused handshake: which limit of connections the node has reached, as a sentence. */
export const LIMIT_HEADER = 'x-raftkv-limit';
/**
 * In any answer to a client's handshake: a restore or a recovery has replaced the node's cluster,
 * and the node is halted.
 */
export const REPLACED_HEADER = 'x-raftkv-replaced';
/** In both halves of a handshake between nodes (store/net/peers/protocol.ts). */
export const PROTOCOL_HEADER = 'x-raftkv-protocol';
const FRAME_BYTES = 'x-raftkv-frame-bytes';
const BATCH_CALLS = 'x-raftkv-batch-calls';
const BATCH_WRITES_HEADER = 'x-raftkv-batch-writes';
const SHARED_NOTICES = 'x-raftkv-shared-notices';
const BINARY_KEYS = 'x-raftkv-binary-keys';
const PENDING_PONGS_HEADER = 'x-raftkv-pending-pongs';

/** Headers of a client's WebSocket upgrade request that tell the server what the client accepts. */
export const CLIENT_FEATURE_HEADERS = {
  [BATCH_CALLS]: `${LIMITS.batchCalls}`,
  [SHARED_NOTICES]: '1',
  [BINARY_KEYS]: '1',
  [PENDING_PONGS_HEADER]: `${LIMITS.wsPendingPongs}`,
} as const;

/** Headers of the server's response that tell the client what the server accepts. */
export const SERVER_FEATURE_HEADERS = {
  [FRAME_BYTES]: `${LIMITS.frameBytes}`,
  [BATCH_CALLS]: `${LIMITS.batchCalls}`,
  [BATCH_WRITES_HEADER]: `${LIMITS.batchWrites}`,
} as const;

export interface ConnectionFeatures {
  /** The cluster of the other end; null for a client. */
  readonly clusterId: string | null;
  /** The number in PROTOCOL_HEADER; null if the other end has sent none. */
  readonly protocol: number | null;
  /** Whether the other end has sent REPLACED_HEADER. */
  readonly isReplaced: boolean;
  /** The node that relays the connection; null if it is a direct one. */
  readonly relayedBy: string | null;
  /** Maximum size in bytes of a frame that the other end accepts; null if it did not report one. */
  readonly frameBytes: number | null;
  /**
   * Maximum number of calls or responses that may be combined in one frame to the other end. Each
   * call of such a batch is answered separately. 1 if the other end did not report a number: it
   * gets batches only as responses to its own JSON-RPC 2.0 batches.
   */
  readonly batchCalls: number;
  /** Whether one notification may serve several watches. */
  readonly sharesNotices: boolean;
  /** Whether the client can continue a range after a key that is not UTF-8. */
  readonly sendsBinaryKeys: boolean;
  /**
   * The number of unsent pongs beyond which the client ends the connection; null if it did not
   * report one.
   */
  readonly pendingPongs: number | null;
  /**
   * The stream under the WebSocket, so that several frames can be sent in one system call; null if
   * unknown.
   */
  readonly stream: Duplex | null;
  /** Whether this end has accepted the connection, and so sends its frames without a mask. */
  readonly isServer: boolean;
}

const NO_FEATURES: ConnectionFeatures = {
  clusterId: null,
  protocol: null,
  isReplaced: false,
  relayedBy: null,
  frameBytes: null,
  batchCalls: 1,
  sharesNotices: false,
  sendsBinaryKeys: false,
  pendingPongs: null,
  stream: null,
  isServer: false,
};
const features = new WeakMap<FrameSocket, ConnectionFeatures>();

export function rememberConnectionFeatures(
  socket: FrameSocket,
  stream: Duplex | null,
  headers: IncomingHttpHeaders,
  { isServer } = { isServer: false },
): void {
  const frameBytes = countIn(headers[FRAME_BYTES]);
  features.set(socket, {
    clusterId: headers[CLUSTER_HEADER]?.toString() ?? null,
    protocol: countIn(headers[PROTOCOL_HEADER]),
    isReplaced: headers[REPLACED_HEADER] !== undefined,
    relayedBy: headers[RELAY_HEADER]?.toString() ?? null,
    frameBytes: frameBytes === null ? null : Math.min(frameBytes, LIMITS.frameBytes),
    batchCalls: Math.min(countIn(headers[BATCH_CALLS]) ?? 1, LIMITS.batchCalls),
    sharesNotices: headers[SHARED_NOTICES] === '1',
    sendsBinaryKeys: headers[BINARY_KEYS] === '1',
    pendingPongs: countIn(headers[PENDING_PONGS_HEADER]),
    stream,
    isServer,
  });
}

export function connectionFeatures(socket: FrameSocket): ConnectionFeatures {
  return features.get(socket) ?? NO_FEATURES;
}

/** Returns why the other end would reject a frame of this size; null if it would accept it. */
export function findFrameSizeProblem(socket: FrameSocket, bytes: number): string | null {
  const max = connectionFeatures(socket).frameBytes ?? LIMITS.frameBytes;
  if (bytes <= max) return null;
  return `The call is ${bytes} bytes as JSON, where a control character counts as 6; a node accepts at most ${max}. One write is limited to ${LIMITS.recordBytes} bytes of keys and values.`;
}

function countIn(header: string | string[] | undefined): number | null {
  const count = Number(header);
  return Number.isSafeInteger(count) && count > 0 ? count : null;
}
