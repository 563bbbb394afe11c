/**
 * Serves etcd's methods over gRPC, directly on Node's HTTP/2. @grpc/grpc-js hides the session, whose limits on open and on
 * cancelled streams would break programs that work with etcd. Messages are decoded only after their admission.
 */

import { type IncomingHttpHeaders, performServerHandshake, type ServerHttp2Stream } from 'node:http2';
import type { Socket } from 'node:net';
import { LIMITS } from '../../../base/limits.ts';
import { clamp } from '../../../base/numbers.ts';
import { grpcMethod, METHOD_NAMES, type MethodName, type RequestOf } from '../../etcd-proto/services.ts';
import { CLIENT_NAME_HEADER } from '../clients/client-name.ts';
import { noteClientWork } from '../long-turn.ts';
import { type Call, type EtcdApi, type StreamMethod, unimplemented } from './api.ts';
import { type EtcdConnection, MAX_LOGIN_BYTES } from './connection.ts';
import { etcdError, ownError } from './errors.ts';
import { GrpcCall } from './grpc-call.ts';
import { checkHealth, watchHealth } from './grpc-health.ts';
import { isWrite } from './writes.ts';

/** As in etcd: a little more than a request may have, so that most oversized ones get etcd's own error. */
const MAX_MESSAGE_BYTES = LIMITS.recordBytes + 512 * 1_024;
const SMALL_RESPONSE_BYTES = 16 * 1_024;
/** Calls that a connection may have open beside its streams of watches and renewals. The client queues further ones. */
const OPEN_CALLS = 1_024;
/** The client is allowed more streams each time that it has opened this many long-lived ones. */
const STREAMS_STEP = 256;
/** When connections without a login have too many calls open together, one that has more than its share is closed. */
const PENDING_CALLS = { all: 4_096, each: 16 };
const UNLIMITED = 2 ** 32 - 1;
const SESSION_OPTIONS = {
  settings: { maxConcurrentStreams: OPEN_CALLS },
  // Go's KeepAliveOnce cancels a stream for each renewal. Admission control bounds the work that such calls cause.
  streamResetBurst: UNLIMITED,
  streamResetRate: UNLIMITED,
  // Node would refuse new streams while large responses wait to be sent. The read pacer bounds those.
  maxSessionMemory: UNLIMITED,
};

const CODECS = new Map(METHOD_NAMES.map((method) => [method, grpcMethod(method)]));
const METHOD_BY_PATH = new Map([...CODECS].map(([method, { path }]) => [path, method]));
const codecOf = (method: MethodName) => CODECS.get(method) ?? grpcMethod(method);
const ignore = (): void => {};

export class GrpcServer {
  readonly #api: EtcdApi;
  #pendingCalls = 0;

  constructor(api: EtcdApi) {
    this.#api = api;
  }

  /** `socket` is the connection's TCP or TLS socket. `onCall` runs before a call's body is read. */
  serve(socket: Socket, connection: EtcdConnection, onCall: () => void): void {
    const session = performServerHandshake(socket, SESSION_OPTIONS);
    const open = { pending: 0, longLived: 0, allowed: 0 };
    session.on('error', ignore).on('ping', noteClientWork).on('goaway', noteClientWork);
    session.on('stream', (stream: ServerHttp2Stream, headers: IncomingHttpHeaders) => {
      noteClientWork();
      stream.on('error', ignore).on('close', noteClientWork);
      onCall();
      const call = new GrpcCall(stream, headers);
      const method = METHOD_BY_PATH.get(headers[':path'] ?? '');
      this.#respond(method, call, connection).catch((error) => {
        if (call.link !== null) call.link.counters.errors += 1;
        call.end(this.#api.explain(error));
      });
      if (!connection.isAdmitted) {
        open.pending += 1;
        this.#pendingCalls += 1;
        stream.once('close', () => {
          open.pending -= 1;
          this.#pendingCalls -= 1;
        });
        if (this.#pendingCalls > PENDING_CALLS.all && open.pending > PENDING_CALLS.each) connection.socket.destroy();
      } else if (isStream(method)) {
        open.longLived += 1;
        stream.once('close', () => {
          open.longLived -= 1;
        });
        if (open.longLived < open.allowed + STREAMS_STEP || session.destroyed) return;
        open.allowed = open.longLived;
        session.settings({ maxConcurrentStreams: OPEN_CALLS + open.allowed });
      }
    });
  }

  async #respond(method: MethodName | undefined, call: GrpcCall, connection: EtcdConnection): Promise<void> {
    const { ':path': path = '', 'content-type': type } = call.headers;
    if (type?.startsWith('application/grpc') !== true) return call.stream.respond({ ':status': 415 }, { endStream: true });
    if (path === '/grpc.health.v1.Health/Check') return checkHealth(call);
    if (path === '/grpc.health.v1.Health/Watch') return watchHealth(call, connection);
    if (method === undefined) {
      const known = /^\/v3(?:lock|election)pb\.\w+\/(\w+)$/.exec(path)?.[1];
      throw known === undefined ? ownError('unimplemented', `there is no method ${path}`) : unimplemented(known);
    }
    if (isStream(method)) await this.#serveStream(method, call, contextOf(call, connection));
    else await this.#serveUnary(method, call, connection);
    call.end();
  }

  async #serveUnary(method: MethodName, call: GrpcCall, connection: EtcdConnection): Promise<void> {
    const api = this.#api;
    const context = method === 'Authenticate' ? null : contextOf(call, connection);
    const request = await call.readOne(context === null ? MAX_LOGIN_BYTES : MAX_MESSAGE_BYTES);
    const { link } = call;
    if (link?.isFaulty) await link.arrival(request.length);
    const outcome = await connection.admit(request.length, async () => {
      if (!call.isOpen) return null;
      const response =
        context === null
          ? { header: api.header(), token: connection.authenticate(decode('Authenticate', request).password) }
          : await api.unary(method, decode(method, request), context);
      const lost = link?.isFaulty && isWrite(method, decode(method, request)) ? link.loseReply() : null;
      // It is awaited outside, where it holds no place in admission control.
      if (lost !== null) return { lost };
      const parts = await api.encode(response, connection, codecOf(method).responseSerialize);
      const bytes = parts.reduce((sum, { length }) => sum + length, 0);
      if (bytes > SMALL_RESPONSE_BYTES && call.isOpen) {
        connection.bufferedBytes += bytes;
        call.stream.once('close', () => {
          connection.bufferedBytes -= bytes;
        });
      }
      call.send(parts);
      return null;
    });
    if (outcome === null) return;
    await outcome.lost;
    throw etcdError('timedOut');
  }

  async #serveStream(method: StreamMethod, call: GrpcCall, context: Call): Promise<void> {
    const closed = new AbortController();
    const abort = (): void => closed.abort(null);
    // A cancelled stream closes only after its requests were read, but is aborted immediately.
    call.stream.once('aborted', abort).once('close', abort);
    const stream = {
      requests: call.readAll(MAX_MESSAGE_BYTES, (message) => decode(method, message)),
      get bufferedBytes() {
        return call.stream.writableLength + context.link.heldBytes;
      },
      closed: closed.signal,
      send: (response: object) => call.send([codecOf(method).responseSerialize(response)]),
    };
    // etcd's clients take the headers as the sign that the stream is open.
    call.sendHeaders();
    await this.#api.stream(method, stream, { ...context, deadlineMs: LIMITS.requestDeadlineMs }).finally(abort);
  }
}

const isStream = (method: MethodName | undefined): method is StreamMethod => method === 'Watch' || method === 'LeaseKeepAlive';

function contextOf(call: GrpcCall, connection: EtcdConnection): Call {
  const { headers, timeoutMs } = call;
  const deadlineMs = clamp(Math.ceil(timeoutMs), 1, LIMITS.requestDeadlineMs);
  // Node joins the values of a repeated header with commas.
  const first = (name: string): string | undefined => headers[name]?.toString().split(',', 1)[0];
  const caller = connection.login(first('token') ?? first('authorization'));
  call.link = connection.linkOf(caller, headers[CLIENT_NAME_HEADER]);
  return { connection, caller, link: call.link, deadlineMs, needsLeader: first('hasleader') === 'true' };
}

function decode<M extends MethodName>(method: M, bytes: Buffer): RequestOf<M> {
  if (bytes.length > LIMITS.recordBytes) throw etcdError('tooLarge');
  try {
    return codecOf(method).requestDeserialize(bytes) as RequestOf<M>;
  } catch (error) {
    throw ownError('invalid', `the request of ${method} is malformed: ${(error as Error).message}`);
  }
}
