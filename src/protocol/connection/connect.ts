/** Opens WebSocket connections to nodes, for clients, forwarded requests and peers. */

import type { IncomingHttpHeaders, IncomingMessage } from 'node:http';
import { WebSocket } from 'ws';
import type { NodeId } from '../../base/brand.ts';
import { type Clock, realClock } from '../../base/clock.ts';
import { defined } from '../../base/defined.ts';
import {
  type ConnectFailureCause,
  type ErrorKind,
  NO_ANSWER,
  RpcError,
} from '../../base/errors.ts';
import { LIMITS } from '../../base/limits.ts';
import { escapeForTerminal } from '../../base/safe.ts';
import {
  causeOfConnectError,
  createCertificateVerifier,
  describeConnectError,
  describeReplacedNode,
  toKnownCause,
} from './connect-problem.ts';
import { lookup } from './real-lookup.ts';
import {
  parseRelayPath,
  RELAY_CAUSE_HEADER,
  RELAY_FAILED,
  RELAY_FAILURE_HEADER,
  RELAY_TIMEOUT_HEADER,
} from './relay-protocol.ts';
import {
  CLIENT_FEATURE_HEADERS,
  CLUSTER_HEADER,
  LIMIT_HEADER,
  REPLACED_HEADER,
  rememberConnectionFeatures,
} from './rpc/connection-features.ts';
import type { RpcSocketOptions } from './rpc/rpc-handler.ts';
import { RpcSocket } from './rpc/rpc-socket.ts';
import type { FrameSocket } from './socket.ts';
import { webSocketLimitOptions, webSocketMaskOptions } from './ws-limits.ts';

const MAX_REASON_LENGTH = 1_024;
const FORBIDDEN = 403;

export interface WebSocketDialOptions {
  /** URL of the node to connect to: `ws://HOST:PORT/` or `wss://HOST:PORT/`. */
  readonly url: string;
  readonly token: string;
  readonly headers?: Readonly<Record<string, string>>;
  /**
   * PEM texts for a `wss:` URL: the certificate authority to trust, and the certificate and key
   * that a peer presents.
   */
  readonly tls?: { readonly ca?: string; readonly cert?: string; readonly key?: string } | null;
  /** Id of the node that must answer. Its certificate may name this id instead of the address. */
  readonly node?: NodeId;
  /**
   * Timeout in milliseconds for opening the connection, from the DNS lookup to the WebSocket
   * upgrade.
   */
  readonly timeoutMs?: number;
  readonly signal?: AbortSignal;
  /** Called with the node's reason if it refuses with HTTP 403, before the promise rejects. */
  readonly onRefused?: (reason: string, headers: IncomingHttpHeaders) => void;
}

/**
 * How a program reaches nodes: `dialWebSocket` in real time, or the sockets and the clock of a
 * simulated machine.
 */
export interface DialHost {
  readonly clock: Clock;
  readonly dial: <Taken>(
    options: WebSocketDialOptions,
    take: (socket: FrameSocket) => Taken,
  ) => Promise<Taken>;
}

export const REAL_DIAL_HOST: DialHost = { clock: realClock, dial: dialWebSocket };

/**
 * Opens a connection to a node. The RpcSocket listens before the first frame can arrive. Rejects
 * with an RpcError: UNAUTHENTICATED or FORBIDDEN if the node refused, OVERLOADED if it accepts no
 * more connections, NO_QUORUM if it cannot be reached. No request was sent, so the failure is
 * always definite.
 */
export function connectRpcSocket(
  options: WebSocketDialOptions,
  rpc: Omit<RpcSocketOptions, 'role' | 'clock'> & { role?: RpcSocketOptions['role'] },
  { clock, dial }: DialHost,
): Promise<RpcSocket> {
  return dial(options, (socket) => new RpcSocket(socket, { role: 'server', clock, ...rpc }));
}

/**
 * Opens a WebSocket to a node and passes it to `take` before any frame is read. Resolves with the
 * result of `take`.
 */
export function dialWebSocket<Taken>(
  options: WebSocketDialOptions,
  take: (socket: WebSocket) => Taken,
): Promise<Taken> {
  const { url, tls, node, timeoutMs = LIMITS.handshakeMs, signal, onRefused } = options;
  return new Promise((resolve, reject) => {
    let socket: WebSocket;
    try {
      socket = new WebSocket(url, {
        ...webSocketLimitOptions(LIMITS.replyFrameBytes),
        ...webSocketMaskOptions(url),
        lookup,
        ...tls,
        ...(node === undefined ? {} : { checkServerIdentity: createCertificateVerifier(node) }),
        headers: handshakeHeadersOf(options),
        followRedirects: false,
        minVersion: 'TLSv1.3',
      });
    } catch (error) {
      reject(connectError(url, error));
      return;
    }

    const abort = (): void => socket.terminate();
    // One timeout covers the DNS lookup, the connection, TLS and the WebSocket upgrade.
    const limit = setTimeout(() => {
      settled();
      reject(dialTimeoutError(url, timeoutMs));
      socket.terminate();
    }, timeoutMs);

    const settled = (): void => {
      clearTimeout(limit);
      signal?.removeEventListener('abort', abort);
    };

    signal?.addEventListener('abort', abort, { once: true });
    socket.once('upgrade', (response) =>
      rememberConnectionFeatures(socket, response.socket, response.headers),
    );

    let status = 0;
    socket.once('unexpected-response', (request, response) => {
      status = response.statusCode ?? 0;
      const end = (reason?: string): void => {
        request.destroy();
        settled();
        const limit = response.headers[LIMIT_HEADER]?.toString();
        reject(
          relayError(url, response.headers) ??
            replacedError(url, response.headers) ??
            refusalError(url, status, limit, reason),
        );
      };

      if (status !== FORBIDDEN) {
        end();
      } else if (onRefused !== undefined) {
        readReason(response, (reason) => {
          onRefused(reason, response.headers);
          end();
        });
      } else if (response.headers['content-type']?.startsWith('text/plain')) {
        readReason(response, (reason) => end(escapeForTerminal(reason.trim()) || undefined));
      } else {
        end();
      }
    });

    socket.on('error', (error) => {
      settled();
      // If the error comes after the connection has opened, this has no effect: the promise is
      // already resolved, and the socket's new owner listens for errors.
      reject(status === 0 ? connectError(url, error) : refusalError(url, status));
    });

    socket.once('open', () => {
      settled();
      resolve(take(socket));
    });
  });
}

export function handshakeHeadersOf({
  headers,
  token,
}: WebSocketDialOptions): Readonly<Record<string, string>> {
  return { ...CLIENT_FEATURE_HEADERS, ...headers, Authorization: `Bearer ${token.trim()}` };
}

/**
 * Reads the first line of a node's refusal. If the response never ends, the timeout of the
 * handshake ends the connection.
 */
function readReason(response: IncomingMessage, done: (reason: string) => void): void {
  let text = '';
  response.setEncoding('utf8');
  response.on('data', (part: string) => {
    text = `${text}${part}`.slice(0, MAX_REASON_LENGTH);
  });
  response.once('end', () => done(text.split('\n')[0] ?? ''));
}

export function unreachableNode(
  url: string,
  problem: string,
  failureCause: ConnectFailureCause,
): RpcError {
  return new RpcError('NO_QUORUM', { detail: `cannot reach ${url}: ${problem}`, failureCause });
}

export function dialTimeoutError(url: string, timeoutMs: number): RpcError {
  const detail = `cannot reach ${url}: no answer within ${timeoutMs} ms`;
  return new RpcError('NO_QUORUM', { detail, ...NO_ANSWER });
}

/** `error` is from the system, from TLS or from the HTTP parser. */
export const connectError = (url: string, error: unknown): RpcError =>
  unreachableNode(url, describeConnectError(url, error), causeOfConnectError(error));

/**
 * The error for a handshake that a node was asked to relay, and could not; null for any other
 * refusal.
 */
export function relayError(url: string, headers: IncomingHttpHeaders): RpcError | null {
  if (parseRelayPath(/\/members\/[^/]*$/.exec(url)?.[0]) === null) return null;
  const failure = headers[RELAY_FAILURE_HEADER]?.toString().slice(0, MAX_REASON_LENGTH);
  if (failure === undefined) return null;
  return new RpcError('NO_QUORUM', {
    detail: `cannot reach ${url}: ${failure}`,
    reason: RELAY_FAILED,
    ...defined({ failureCause: toKnownCause(headers[RELAY_CAUSE_HEADER]) }),
    ...(headers[RELAY_TIMEOUT_HEADER] !== undefined && NO_ANSWER),
  });
}

/**
 * The error for a handshake that a node of a replaced cluster has refused; null for any other
 * refusal.
 */
export function replacedError(url: string, headers: IncomingHttpHeaders): RpcError | null {
  if (headers[REPLACED_HEADER] === undefined) return null;
  return unreachableNode(
    url,
    describeReplacedNode(headers[CLUSTER_HEADER]?.toString().slice(0, MAX_REASON_LENGTH)),
    'replaced',
  );
}

const KIND_BY_STATUS: ReadonlyMap<number, ErrorKind> = new Map([
  [401, 'UNAUTHENTICATED'],
  [403, 'FORBIDDEN'],
  [503, 'OVERLOADED'],
]);

const REASON_BY_STATUS: ReadonlyMap<number, string> = new Map([
  [401, 'it does not accept this token; use the token file of the same cluster'],
  [503, 'it cannot accept more connections'],
]);

export function refusalError(
  url: string,
  status: number,
  limit?: string,
  givenReason?: string,
): RpcError {
  const kind = KIND_BY_STATUS.get(status) ?? 'NO_QUORUM';
  const reason = limit?.slice(0, MAX_REASON_LENGTH) ?? givenReason ?? REASON_BY_STATUS.get(status);
  const detail = `${url} refused the connection (HTTP ${status})${reason === undefined ? '' : `: ${reason}`}`;
  return new RpcError(kind, {
    detail,
    ...(limit !== undefined && { reason: 'client-limit' }),
    ...(kind === 'UNAUTHENTICATED' && { failureCause: 'token' }),
  });
}
