/**
 * The port for etcd's clients. The first bytes of a connection show whether it is TLS, gRPC or
 * HTTP/1.
 */

import { once } from 'node:events';
import { type AddressInfo, createServer, type Socket } from 'node:net';
import {
  createServer as createTlsServer,
  type TLSSocket,
  type Server as TlsServer,
} from 'node:tls';
import { LIMITS } from '../../../base/limits.ts';
import { pause } from '../../../base/wait.ts';
import { noteClientWork } from '../../../protocol/connection/long-turn.ts';
import { isLoopbackHost } from '../../../protocol/connection/ws-limits.ts';
import type { EtcdApiStatus } from '../../../protocol/status/status.ts';
import type { CallAdmission } from '../call-admission.ts';
import type { ClientTable } from '../clients/client-table.ts';
import type { ConnectionTable } from '../connection-table.ts';
import type { HandshakeAuthenticator } from '../handshake-authenticator.ts';
import type { HttpPageHandler } from '../http-pages.ts';
import { backlogFor, type TlsCredentials } from '../server.ts';
import { EtcdApi, type EtcdApiOptions } from './api.ts';
import { alarmsOf } from './cluster.ts';
import { EtcdConnection } from './connection.ts';
import { etcdError } from './errors.ts';
import { type GatewayParts, serveGateway } from './gateway.ts';
import { GrpcServer } from './grpc-server.ts';
import type { GrpcSession } from './grpc-session.ts';
import { RefusedClients } from './refused-clients.ts';
import { RequestBudget } from './request-budget.ts';

export interface EtcdPortOptions extends EtcdApiOptions {
  readonly connections: ConnectionTable;
  readonly clients: Pick<ClientTable, 'join'>;
  readonly host: string;
  readonly port: number;
  /** Where clients reach this port. */
  readonly url: string;
  readonly tls: TlsCredentials | null;
  readonly authenticator: Pick<
    HandshakeAuthenticator,
    'roleOf' | 'nameOf' | 'limitsOf' | 'judgePage'
  >;
  readonly admission: CallAdmission;
  /** The pages of the node's first port. This port serves their `/metrics`. */
  readonly pages: HttpPageHandler;
}

/**
 * Time for a connection to log in. Clients log in with their first call, and keep idle connections
 * to other members.
 */
export const LOGIN_MS = 30_000;
const KEEP_ALIVE_MS = 30_000;
const CHECK_EVERY_MS = 500;
/** Time for the last frames to reach the system before the sockets close. */
const FLUSH_MS = 10;
const TLS_HANDSHAKE = 0x16;
const HTTP2_PREFACE = 'PRI';

export class EtcdPort {
  readonly #options: EtcdPortOptions;
  readonly #api: EtcdApi;
  readonly #listener = createServer(
    { noDelay: true, keepAlive: true, keepAliveInitialDelay: KEEP_ALIVE_MS },
    (socket) => this.#accept(socket),
  );
  readonly #tls: TlsServer | null;
  readonly #grpc: GrpcServer;
  readonly #http;
  /** By remote `address:port`, which TLS and HTTP/2 keep. */
  readonly #connections = new Map<string, EtcdConnection>();
  readonly #budget: RequestBudget;
  readonly #refused: RefusedClients;
  readonly #closed = new AbortController();
  readonly #sessions = new Set<GrpcSession>();
  /** Set once the port accepts no more connections. */
  #listenerClosed: Promise<unknown> | null = null;
  #timer: NodeJS.Timeout | undefined;

  constructor(options: EtcdPortOptions) {
    this.#options = options;
    const api = new EtcdApi(options);
    this.#api = api;
    this.#refused = new RefusedClients(options.log);
    this.#budget = new RequestBudget(options.log);
    this.#grpc = new GrpcServer(api, this.#budget);
    this.#http = process
      .getBuiltinModule('node:http')
      .createServer({ maxHeaderSize: LIMITS.headerBytes, keepAliveTimeout: 0 });

    const { authenticator, pages, service } = options;
    const node = {
      alarms: () => alarmsOf(service.status()),
      hasLeader: () => service.leader() !== null,
      isLearner: () =>
        service.members().some(({ id, role }) => id === options.self && role === 'learner'),
      canRead: () => api.isHealthy(),
    };

    const gateway: GatewayParts = {
      api,
      authenticator,
      budget: this.#budget,
      pages,
      node,
      isStopping: () => this.#listenerClosed !== null,
    };

    this.#http.on('request', (request, response) => {
      noteClientWork();
      const connection = this.#connections.get(peerOf(request.socket));
      if (connection === undefined) response.destroy();
      else void serveGateway(gateway, connection, request, response);
    });

    // A client that offers both is not a gRPC client, and the gateway speaks HTTP/1 only.
    const choice = {
      ALPNProtocols: ['http/1.1', 'h2'],
      requestCert: true,
      rejectUnauthorized: false,
    };

    this.#tls =
      options.tls &&
      createTlsServer({ ...options.tls, ...choice }, (socket) => this.#onSecure(socket));

    this.#tls?.on('tlsClientError', (_, socket) => socket.destroy());
  }

  /** Rejects with the system's error, such as EADDRINUSE. */
  async listen(): Promise<void> {
    const { host, port, log, tls } = this.#options;
    await once(
      this.#listener.listen({ ...(host === '::' ? {} : { host }), port, backlog: backlogFor(tls) }),
      'listening',
    );
    this.#listener.on('error', (error) => log('error', 'server error', { error: error.message }));
    this.#timer = setInterval(() => {
      this.#refused.checkAll();
      this.#budget.closeStalled(performance.now());
    }, CHECK_EVERY_MS);
    void this.#api.start(this.#closed.signal);
  }

  get port(): number {
    return (this.#listener.address() as AddressInfo).port;
  }

  status(): EtcdApiStatus {
    const { calls, streams } = this.#api;
    return {
      url: this.#options.url,
      connections: this.#connections.size,
      watches: streams.watches,
      calls: { ...calls },
      ...this.#refused.status(),
    };
  }

  /** Call it after the authenticator has the new tokens. */
  replaceCredentials(tls: TlsCredentials | null): void {
    if (tls !== null) this.#tls?.setSecureContext(tls);
    for (const connection of this.#connections.values()) {
      if (connection.hasOutdatedToken) connection.destroy();
    }
  }

  /** Accepts no more connections, sends GOAWAY, and ends the streams. Other calls finish. */
  announceStop(): void {
    if (this.#listenerClosed !== null) return;
    this.#listenerClosed = new Promise((resolve) => this.#listener.close(resolve));
    for (const session of this.#sessions) session.announceStop();
    this.#api.endStreams();
  }

  get isDrained(): boolean {
    return ![...this.#connections.values()].some(({ isActive }) => isActive);
  }

  /**
   * Calls that are still open get a status before their connection closes. They may have been
   * proposed.
   */
  async close(): Promise<void> {
    clearInterval(this.#timer);
    this.#closed.abort();
    this.announceStop();
    if (this.#connections.size > 0) {
      // The calls that the stopped replica has failed report their own errors first.
      await new Promise(setImmediate);
      for (const connection of this.#connections.values()) {
        connection.failOpenCalls(etcdError('timedOut'));
      }
      await pause(FLUSH_MS);
    }

    for (const connection of this.#connections.values()) connection.destroy();
    await this.#listenerClosed;
  }

  #accept(socket: Socket): void {
    const {
      authenticator: tokens,
      admission,
      clients,
      clock,
      connections,
      host,
      needsLogin,
    } = this.#options;

    const peer = peerOf(socket);
    const rules = { tokens, clients, clock, needsLogin, needsTls: !isLoopbackHost(host) };
    admission.accepted();
    connections.add(socket, LOGIN_MS, () => connection.healthWatches > 0);
    const connection = new EtcdConnection<Socket>(socket, rules, admission, connections);
    this.#connections.get(peer)?.socket.destroy();
    this.#connections.set(peer, connection);
    socket.on('error', noteClientWork);
    socket.once('close', () => {
      if (this.#connections.get(peer) === connection) this.#connections.delete(peer);
    });

    this.#detectProtocol(socket);
  }

  #detectProtocol(socket: Socket): void {
    socket.once('readable', () => {
      const first: Buffer | null = socket.read(HTTP2_PREFACE.length);
      if (first === null) return this.#detectProtocol(socket);
      if (first.length < HTTP2_PREFACE.length) return void socket.destroy();
      socket.unshift(first);
      if (first[0] !== TLS_HANDSHAKE) {
        this.#serve(socket, first.toString('latin1') === HTTP2_PREFACE);
      } else if (this.#tls === null) {
        socket.destroy();
      } else {
        this.#tls.emit('connection', socket);
      }
    });
  }

  #onSecure(socket: TLSSocket): void {
    socket.on('error', noteClientWork);
    this.#connections.get(peerOf(socket))?.secured(socket);
    this.#serve(socket, socket.alpnProtocol === 'h2');
  }

  #serve(socket: Socket, isGrpc: boolean): void {
    noteClientWork();
    const peer = peerOf(socket);
    const connection = this.#connections.get(peer);
    if (connection === undefined) {
      socket.destroy();
    } else if (isGrpc) {
      this.#refused.observe(peer, socket);
      const session = this.#grpc.serve(socket, connection, () => this.#refused.noteCall(peer));
      this.#sessions.add(session);
      connection.socket.once('close', () => this.#sessions.delete(session));
      if (this.#listenerClosed !== null) session.announceStop();
    } else {
      this.#http.emit('connection', socket);
    }
  }
}

function peerOf({ remoteAddress, remotePort }: Socket): string {
  return `${remoteAddress}:${remotePort}`;
}
