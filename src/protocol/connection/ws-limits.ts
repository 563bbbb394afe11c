import { LIMITS } from '../../base/limits.ts';

const LOOPBACK_HOSTS: readonly string[] = ['127.0.0.1', '::1', '[::1]', 'localhost'];

/**
 * Timeout in milliseconds for the WebSocket's closing handshake. Afterwards the socket is
 * terminated.
 */
const CLOSE_MS = 2_000;

/** Compression is off: it costs time and memory, and a small frame could expand to a large one. */
export function webSocketLimitOptions(maxPayload: number) {
  return {
    perMessageDeflate: false,
    maxPayload,
    maxFragments: LIMITS.wsFragments,
    maxBufferedChunks: LIMITS.wsBufferedChunks,
    maxPendingAutoPongs: LIMITS.wsPendingPongs,
    closeTimeout: CLOSE_MS,
    skipUTF8Validation: false,
  } as const;
}

export function isLoopbackHost(host: string): boolean {
  return LOOPBACK_HOSTS.includes(host);
}

/**
 * Clients mask their frames so that no proxy mistakes the content for HTTP (RFC 6455 §10.3). Over
 * TLS or loopback no proxy can read them. A mask of zeros then spares both ends a pass over every
 * byte.
 */
export function webSocketMaskOptions(url: string): {
  readonly generateMask?: (mask: Buffer) => void;
} {
  const { hostname, protocol } = new URL(url);
  return protocol === 'wss:' || isLoopbackHost(hostname)
    ? { generateMask: (mask) => void mask.fill(0) }
    : {};
}
