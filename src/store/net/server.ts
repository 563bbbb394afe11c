/**
 * The WebSocket server of a node: one port for clients, admins and peers. It limits the number and
 * duration of handshakes, and refuses web pages of other origins.
 */

import type { IncomingMessage, Server, ServerOptions, ServerResponse } from 'node:http';
import type { Server as HttpsServer } from 'node:https';
import type { AddressInfo, Socket } from 'node:net';
import type { Duplex } from 'node:stream';
import { type WebSocket, WebSocketServer } from 'ws';
import { asNodeId, type NodeId } from '../../base/brand.ts';
import { realClock } from '../../base/clock.ts';
import { LIMITS } from '../../base/limits.ts';
import { noteClientWork } from '../../protocol/connection/long-turn.ts';
import { parseRelayPath } from '../../protocol/connection/relay-protocol.ts';
import { rememberConnectionFeatures } from '../../protocol/connection/rpc/connection-features.ts';
import { flushQueuedWebSocketFrames } from '../../protocol/connection/rpc/frame-writer.ts';
import { isLoopbackHost, webSocketLimitOptions } from '../../protocol/connection/ws-limits.ts';
import { ConnectionGate, type ConnectionGateOptions } from './connection-gate.ts';
import { ConnectionTable } from './connection-table.ts';
import type {
  AccessToken,
  AuthenticatedCaller,
  HandshakeAuthenticator,
} from './handshake-authenticator.ts';
import { createTextHttpPage, type HttpPageHandler, sendHttpPage } from './http-pages.ts';
import { MemberRelay } from './member-relay.ts';
import { PROTOCOL_HEADERS } from './peers/protocol.ts';

// Loads node:http with `getBuiltinModule` instead of an import statement, which would read every
// export. One of them is a getter that loads an HTTP client, which takes 40 ms at each start.
const { createServer, STATUS_CODES } = process.getBuiltinModule('node:http');

export interface TlsCredentials {
  /**
   * Certificate of this node, as PEM text. Peers must present one that the authority `ca` has
   * signed.
   */
  readonly cert: string;
  readonly key: string;
  readonly ca: string;
}

export interface NodeWebSocketServerOptions
  extends Omit<ConnectionGateOptions, 'peerCertificates'> {
  readonly host: string;
  /** The port on which this node listens; 0 chooses a free one. */
  readonly port: number;
  readonly tls: TlsCredentials | null;
  /** Default: a new table. */
  readonly connections?: ConnectionTable | undefined;
  readonly handshakeMs?: number | undefined;
  readonly onAccept?: () => void;
  /** Answers plain HTTP requests to this node. Without it, the port serves no pages. */
  readonly pages?: HttpPageHandler;
  /**
   * Returns the URL of a member, to which clients may be relayed; null for any other name. Without
   * it, nothing is relayed.
   */
  readonly memberUrl?: (member: NodeId) => string | null;
  /** Rejects if no client may be relayed to this member now. */
  readonly checkMember?: (member: NodeId) => Promise<void>;
  /**
   * Must add its listeners to the socket before it returns, because frames may arrive immediately.
   */
  readonly onConnection: (
    socket: WebSocket,
    identity: AuthenticatedCaller,
    isInternal: boolean,
  ) => void;
}

/** Thrown if a node without TLS is to listen on an address that other machines can reach. */
export class InsecureListenError extends Error {
  override readonly name = 'InsecureListenError';
}

const GOING_AWAY = 1001;
const CLOSE_MS = 1_000;

/**
 * Connections that may wait to be accepted: as many as a node takes in about a second, since
 * clients give up after two.
 */
export const backlogFor = (tls: TlsCredentials | null): number => (tls === null ? 4_096 : 1_024);

/**
 * Resolves once the server listens. Rejects with InsecureListenError or a system error, such as
 * EADDRINUSE.
 */
export async function startWebSocketServer(
  options: NodeWebSocketServerOptions,
): Promise<NodeWebSocketServer> {
  if (options.tls === null && !isLoopbackHost(options.host)) {
    throw new InsecureListenError(
      `refusing to listen on ${options.host} without TLS: give certFile, keyFile and caFile`,
    );
  }
  const server = new NodeWebSocketServer(options);
  await server.start();
  return server;
}

export class NodeWebSocketServer {
  readonly #options: NodeWebSocketServerOptions;
  readonly #connections: ConnectionTable;
  readonly #handshakeMs: number;
  readonly #gate: ConnectionGate;
  readonly #handshake: HandshakeAuthenticator;
  readonly #http: Server;
  readonly #clients = new WebSocketServer({
    noServer: true,
    clientTracking: false,
    ...webSocketLimitOptions(LIMITS.frameBytes),
  });
  readonly #peers = new WebSocketServer({
    noServer: true,
    clientTracking: false,
    ...webSocketLimitOptions(LIMITS.peerFrameBytes),
  });
  readonly #open = new Map<
    WebSocket,
    { readonly identity: AuthenticatedCaller; readonly authorization: string | undefined }
  >();
  /**
   * Sockets in their handshake, by remote address and port: under TLS, a request has another socket
   * than the accepted one.
   */
  readonly #pending = new Map<string, Socket>();
  readonly #relay: MemberRelay;
  #authority: string | null;
  #port = 0;
  #closing = false;

  constructor(options: NodeWebSocketServerOptions) {
    this.#options = options;
    const { tls } = options;
    this.#connections = options.connections ?? new ConnectionTable();
    this.#handshakeMs = options.handshakeMs ?? LIMITS.handshakeMs;
    const hostNames = [...options.hostNames, this.#listenName];
    this.#gate = new ConnectionGate(
      { ...options, hostNames, peerCertificates: tls !== null },
      realClock,
    );

    this.#handshake = this.#gate.authenticator;
    this.#relay = new MemberRelay(options.self, this.#connections, options.checkMember);
    this.#authority = tls?.ca ?? null;
    this.#http = this.#createHttp(tls);
    this.#clients.on('headers', (headers) =>
      headers.push(...headerLinesOf(this.#gate.clientHeaders)),
    );
    this.#peers.on('headers', (headers) => headers.push(...headerLinesOf(PROTOCOL_HEADERS)));
  }

  /**
   * The listening address of this node as clients write it in the Host header: IPv6 in brackets,
   * names in lower case.
   */
  get #listenName(): string {
    const { host } = this.#options;
    return host.includes(':') ? `[${host}]` : host.toLowerCase();
  }

  /** The port on which this node listens; 0 before it is bound. */
  get port(): number {
    return this.#port;
  }

  get authenticator(): Pick<
    HandshakeAuthenticator,
    'roleOf' | 'nameOf' | 'limitsOf' | 'judgePage'
  > {
    return this.#handshake;
  }

  start(): Promise<void> {
    return new Promise((resolve, reject) => {
      this.#http.once('error', reject);
      const { host, port } = this.#options;

      // Without a host, Node listens on `::`, or on 0.0.0.0 where the machine has no IPv6.
      this.#http.listen(
        { ...(host === '::' ? {} : { host }), port, backlog: backlogFor(this.#options.tls) },
        () => {
          this.#http.off('error', reject);
          this.#port = (this.#http.address() as AddressInfo).port;
          this.#http.on('error', (error) =>
            this.#options.log('error', 'server error', { error: error.message }),
          );
          resolve();
        },
      );
    });
  }

  replaceMembers(members: readonly NodeId[], hostNames: readonly string[]): void {
    this.#handshake.replaceMembers(members, [...hostNames, this.#listenName]);
  }

  /**
   * Replaces the access tokens and certificates of this node, and ends the connections of tokens
   * whose rights have changed.
   */
  replaceCredentials(tokens: readonly AccessToken[], tls: TlsCredentials | null): void {
    this.#handshake.replaceTokens(tokens);
    for (const [socket, { identity, authorization }] of this.#open) {
      const { limits, ...caller } = { limits: undefined, ...identity };
      const hasRole = this.#handshake.roleOf(authorization) === identity.role;
      if (hasRole && this.#handshake.limitsOf(authorization)?.version === limits?.version) continue;
      // The field `node` of a log line names the node that writes it.
      const detail =
        caller.role === 'peer'
          ? { role: caller.role, peer: caller.node, address: caller.route.ip }
          : caller;
      this.#options.log(
        'info',
        `connection closed: its token ${hasRole ? 'has other rules' : 'was removed'}`,
        detail,
      );
      // During a closing handshake, the other end could still send calls.
      socket.terminate();
    }

    this.#relay.close((authorization, role) => this.#handshake.roleOf(authorization) !== role);
    this.#authority = tls?.ca ?? this.#authority;
    if (tls !== null && 'setSecureContext' in this.#http) {
      (this.#http as HttpsServer).setSecureContext({ ...tls, minVersion: 'TLSv1.3' });
    }
  }

  /**
   * Closes all connections and the port. Terminates those that do not complete the closing
   * handshake in time.
   */
  async close(): Promise<void> {
    this.#closing = true;
    const closed = new Promise<void>((resolve) => this.#http.close(() => resolve()));
    for (const socket of this.#pending.values()) socket.destroy();
    this.#relay.close();
    flushQueuedWebSocketFrames();
    for (const socket of this.#open.keys()) socket.close(GOING_AWAY, 'the node is shutting down');
    const cut = setTimeout(() => {
      for (const socket of this.#open.keys()) socket.terminate();
      this.#http.closeAllConnections();
    }, CLOSE_MS);

    await closed;
    clearTimeout(cut);
  }

  #createHttp(tls: TlsCredentials | null): Server {
    const handshakeMs = this.#handshakeMs;
    const httpOptions: ServerOptions = {
      maxHeaderSize: LIMITS.headerBytes,
      headersTimeout: handshakeMs,
      requestTimeout: handshakeMs,
      connectionsCheckingInterval: Math.min(1_000, handshakeMs),
      // The handshake checks the Host header, and admits health probes without one.
      requireHostHeader: false,
      keepAlive: true,
      noDelay: true,
    };

    const answer = (request: IncomingMessage, response: ServerResponse) =>
      void this.#serveHttp(request, response);
    const http =
      tls === null
        ? createServer(httpOptions, answer)
        : process.getBuiltinModule('node:https').createServer(
            {
              ...httpOptions,
              ...tls,
              minVersion: 'TLSv1.3',
              requestCert: true,
              rejectUnauthorized: false,
            },
            answer,
          );

    http.on('connection', (socket: Socket) => this.#onSocket(socket));
    http.on('upgrade', (request, socket, head) => this.#upgrade(request, socket, head));
    http.on('clientError', (_error, socket) => socket.destroy());
    return http;
  }

  #onSocket(socket: Socket): void {
    // Errors of an unauthenticated socket are ignored: the other end has reset the connection.
    socket.on('error', noteClientWork);
    if (this.#closing) {
      socket.destroy();
      return;
    }

    this.#options.onAccept?.();
    const address = addressOf(socket);
    this.#pending.set(address, socket);
    socket.once(
      'close',
      () => this.#pending.get(address) === socket && this.#pending.delete(address),
    );

    this.#connections.add(socket, this.#handshakeMs);
  }

  async #serveHttp(request: IncomingMessage, response: ServerResponse): Promise<void> {
    noteClientWork();
    const access = this.#handshake.judgePage(request);
    if (!access.ok) {
      return sendHttpPage(response, createTextHttpPage(access.status, `${access.hint}\n`));
    }

    const { pathname } = new URL(request.url ?? '/', 'http://node');
    const isRead = request.method === 'GET' || request.method === 'HEAD';
    const page = isRead
      ? ((await this.#options
          .pages?.(pathname, access.role)
          .catch(() => createTextHttpPage(500, 'internal error\n'))) ?? null)
      : null;
    if (page !== null) {
      return sendHttpPage(
        response,
        page,
        page.status === 401 ? { 'WWW-Authenticate': 'Bearer' } : {},
      );
    }

    const hint =
      'this port speaks JSON-RPC 2.0 over WebSocket: connect with ws:// or wss:// (docs/reference/protocol.md)\n';
    sendHttpPage(response, createTextHttpPage(426, hint), { Upgrade: 'websocket' });
  }

  #upgrade(request: IncomingMessage, socket: Duplex, head: Buffer): void {
    // Ignores errors of the socket during the handshake, until the WebSocket adds its own listener.
    // Under TLS, this socket is not the accepted one, which already has a listener.
    socket.on('error', noteClientWork);
    noteClientWork();
    const address = addressOf(request.socket);
    const accepted = this.#pending.get(address);
    const member = this.#relayTargetOf(request);
    if (member !== null) request.url = '/';
    const verdict = this.#gate.judge(request, {
      isClosing: this.#closing || accepted === undefined,
      takePlace: (role) =>
        accepted === undefined ? null : this.#connections.admit(accepted, role),
    });
    if (!verdict.ok) {
      refuseHttp(socket, verdict.status, verdict.hint, verdict.headers);
      return;
    }

    const { role } = verdict.identity;
    if (member !== null && member !== this.#options.self && role !== 'peer') {
      this.#pending.delete(address);
      const refuse = refuseHttp.bind(null, socket);
      const url = this.#options.memberUrl?.(member) ?? null;
      this.#relay.open({
        member,
        url,
        ca: this.#authority,
        role,
        headers: request.headers,
        socket,
        head,
        refuse,
      });
      return;
    }

    (role === 'peer' ? this.#peers : this.#clients).handleUpgrade(
      request,
      socket,
      head,
      (webSocket) => {
        this.#pending.delete(address);
        if (role !== 'peer') socket.on('data', noteClientWork).on('end', noteClientWork);
        rememberConnectionFeatures(webSocket, socket, request.headers, { isServer: true });
        this.#admit(webSocket, verdict.identity, request.headers.authorization, verdict.isInternal);
      },
    );
  }

  /**
   * The member that a client asks to be connected with, which may be this node; null for an
   * ordinary handshake.
   */
  #relayTargetOf({ headers, url }: IncomingMessage): NodeId | null {
    const member = this.#options.memberUrl === undefined ? null : parseRelayPath(url);
    return member === null || this.#handshake.roleOf(headers.authorization) === 'peer'
      ? null
      : asNodeId(member);
  }

  #admit(
    webSocket: WebSocket,
    identity: AuthenticatedCaller,
    authorization: string | undefined,
    isInternal: boolean,
  ): void {
    this.#open.set(webSocket, { identity, authorization });
    webSocket.once('close', () => this.#open.delete(webSocket));
    this.#options.onConnection(webSocket, identity, isInternal);
  }
}

function addressOf({ remoteAddress, remotePort }: Socket): string {
  return `${remoteAddress} ${remotePort}`;
}

function headerLinesOf(headers: Readonly<Record<string, string>>): readonly string[] {
  return Object.entries(headers).map(([name, value]) => `${name}: ${value}`);
}

function refuseHttp(
  socket: Duplex,
  status: number,
  hint: string,
  headers: Readonly<Record<string, string>> = {},
): void {
  const body = `${hint}\n`;
  const lines = [
    `HTTP/1.1 ${status} ${STATUS_CODES[status] ?? ''}`,
    'Connection: close',
    'Content-Type: text/plain; charset=utf-8',
    `Content-Length: ${Buffer.byteLength(body)}`,
    ...headerLinesOf(headers),
  ];
  socket.end(`${lines.join('\r\n')}\r\n\r\n${body}`);
}
