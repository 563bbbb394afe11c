/**
 * Serves etcd's methods over gRPC, directly on Node's HTTP/2. @grpc/grpc-js hides the session,
 * whose limits on open and on cancelled streams would break programs that work with etcd. Messages
 * are decoded only after their admission.
 */

import type { IncomingHttpHeaders, ServerHttp2Stream } from 'node:http2';
import type { Socket } from 'node:net';
import { LIMITS } from '../../../base/limits.ts';
import { CLIENT_NAME_HEADER } from '../../../protocol/connection/client-name.ts';
import { noteClientWork } from '../../../protocol/connection/long-turn.ts';
import {
  grpcMethod,
  METHOD_NAMES,
  type MethodName,
  type RequestOf,
} from '../../../protocol/etcd/services.ts';
import type { EtcdApi } from './api.ts';
import {
  type Call,
  countError,
  expiryOf,
  isStream,
  type StreamMethod,
  waitsForTurn,
} from './call.ts';
import { type EtcdConnection, MAX_LOGIN_BYTES } from './connection.ts';
import { etcdError, ownError } from './errors.ts';
import { GrpcCall } from './grpc-call.ts';
import { checkHealth, watchHealth } from './grpc-health.ts';
import { GrpcSession } from './grpc-session.ts';
import type { RequestBudget } from './request-budget.ts';
import { answerUnary } from './unary-call.ts';

/**
 * As in etcd: a little more than a request may have, so that most oversized ones get etcd's own
 * error.
 */
const MAX_MESSAGE_BYTES = LIMITS.recordBytes + 512 * 1_024;
const SMALL_RESPONSE_BYTES = 16 * 1_024;
/**
 * When connections without a login have too many calls open together, one that has more than its
 * share is closed.
 */
const PENDING_CALLS = { all: 4_096, each: 16 };

const CODECS = new Map(METHOD_NAMES.map((method) => [method, grpcMethod(method)]));
const METHOD_BY_PATH = new Map([...CODECS].map(([method, { path }]) => [path, method]));
const codecOf = (method: MethodName) => CODECS.get(method) ?? grpcMethod(method);
const ignore = (): void => {};

export class GrpcServer {
  readonly #api: EtcdApi;
  readonly #budget: RequestBudget;
  readonly #unread = { calls: 0 };
  #pendingCalls = 0;

  constructor(api: EtcdApi, budget: RequestBudget) {
    this.#api = api;
    this.#budget = budget;
  }

  /** `socket` is the connection's TCP or TLS socket. `onCall` runs before a call's body is read. */
  serve(socket: Socket, connection: EtcdConnection, onCall: () => void): GrpcSession {
    const session = new GrpcSession(socket, connection, this.#budget, this.#unread);
    let pending = 0;
    session.http2.on('stream', (stream: ServerHttp2Stream, headers: IncomingHttpHeaders) => {
      noteClientWork();
      stream.on('error', ignore).on('close', noteClientWork);
      onCall();
      if (session.refusesStream(stream)) return;

      const call = new GrpcCall(stream, headers);
      this.#respond(call, connection, session).catch((error) => {
        if (call.isOpen) countError(call);
        call.end(this.#api.explain(error));
      });

      if (connection.isAdmitted) return;
      pending += 1;
      this.#pendingCalls += 1;
      stream.once('close', () => {
        pending -= 1;
        this.#pendingCalls -= 1;
      });

      if (this.#pendingCalls > PENDING_CALLS.all && pending > PENDING_CALLS.each) {
        connection.socket.destroy();
      }
    });

    return session;
  }

  async #respond(call: GrpcCall, connection: EtcdConnection, session: GrpcSession): Promise<void> {
    const { ':path': path = '', ':method': verb, 'content-type': type } = call.headers;
    if (type?.startsWith('application/grpc') !== true) return call.refuse(415);
    if (verb !== 'POST') return call.refuse(405);
    if (path === '/grpc.health.v1.Health/Check') return checkHealth(call);
    if (path === '/grpc.health.v1.Health/Watch') return watchHealth(call, connection);

    const method = METHOD_BY_PATH.get(path);
    // Kubernetes falls back from RangeStream to Range on this code.
    if (method === undefined) throw ownError('unimplemented', `there is no method ${path}`);

    if (method === 'Authenticate') {
      await this.#authenticate(call, connection);
    } else {
      const context = contextOf(call, connection, this.#api.clock);
      call.stream.on(
        'close',
        connection.track((error) => call.end(error)),
      );
      if (isStream(method) || waitsForTurn(method)) session.addLongLived(call);
      await (isStream(method)
        ? this.#serveStream(method, call, context)
        : this.#serveUnary(method, call, context, session));
    }

    call.end();
  }

  async #authenticate(call: GrpcCall, connection: EtcdConnection): Promise<void> {
    const request = await call.readOne(MAX_LOGIN_BYTES);
    const token = await connection.admit(request.length, async () =>
      connection.authenticate(decode('Authenticate', request).password),
    );
    call.send([codecOf('Authenticate').responseSerialize({ header: this.#api.header(), token })]);
  }

  async #serveUnary(
    method: MethodName,
    call: GrpcCall,
    context: Call,
    session: GrpcSession,
  ): Promise<void> {
    const { connection } = context;
    const { message, reservation } = await session.read(call, MAX_MESSAGE_BYTES);
    const send = (parts: readonly Buffer[]): void => {
      const bytes = parts.reduce((sum, { length }) => sum + length, 0);
      if (bytes > SMALL_RESPONSE_BYTES && call.isOpen) {
        connection.bufferedBytes += bytes;
        call.stream.once('close', () => {
          connection.bufferedBytes -= bytes;
        });
      }
      call.send(parts);
    };

    const encode = codecOf(method).responseSerialize;
    await answerUnary(this.#api, context, {
      method,
      reservation,
      decode: () => decode(method, message),
      encode,
      send,
    });
  }

  async #serveStream(method: StreamMethod, call: GrpcCall, context: Call): Promise<void> {
    const stream = {
      requests: call.readAll(MAX_MESSAGE_BYTES, (message) => decode(method, message)),
      get bufferedBytes() {
        return call.stream.writableLength + context.link.heldBytes;
      },
      send: (response: object) => call.send([codecOf(method).responseSerialize(response)]),
    };
    // etcd's clients take the headers as the sign that the stream is open.
    call.sendHeaders();
    await this.#api.streams.serve(method, stream, context);
  }
}

function contextOf(call: GrpcCall, connection: EtcdConnection, clock: Call['clock']): Call {
  const { headers } = call;
  // Node joins the values of a repeated header with commas.
  const first = (name: string): string | undefined => headers[name]?.toString().split(',', 1)[0];
  const caller = connection.login(first('token') ?? first('authorization'));
  call.link = connection.linkOf(caller, headers[CLIENT_NAME_HEADER]);
  return {
    clock,
    connection,
    caller,
    link: call.link,
    expiresAt: expiryOf(first('grpc-timeout'), clock),
    needsLeader: first('hasleader') === 'true',
    isCancelled: () => !call.isOpen,
    onClose: (listener) => call.onClose(listener),
    onCount: () => {
      call.isCounted = true;
    },
  };
}

function decode<M extends MethodName>(method: M, bytes: Buffer): RequestOf<M> {
  if (bytes.length > LIMITS.recordBytes) throw etcdError('tooLarge');
  try {
    return codecOf(method).requestDeserialize(bytes) as RequestOf<M>;
  } catch (error) {
    throw ownError('invalid', `the request of ${method} is malformed: ${(error as Error).message}`);
  }
}
