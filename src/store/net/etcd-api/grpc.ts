/** Serves etcd's methods over gRPC. Messages pass @grpc/grpc-js as bytes, so that they are decoded only after their admission. */
import * as grpc from '@grpc/grpc-js';
import { LIMITS } from '../../../base/limits.ts';
import { grpcMethod, METHOD_NAMES, type MethodName, type RequestOf } from '../../etcd-proto/services.ts';
import { type Call, type EtcdApi, type StreamMethod, unimplemented } from './api.ts';
import type { EtcdConnection } from './connection.ts';
import { etcdError, ownError } from './errors.ts';
import { addHealthService } from './grpc-health.ts';

type GrpcCall = Pick<grpc.ServerUnaryCall<Buffer, Buffer>, 'metadata' | 'getDeadline'>;
type Duplex = grpc.ServerDuplexStream<Buffer, Buffer>;

/** As in etcd: a little more than a request may have, so that most oversized ones get etcd's own error. */
export const MAX_MESSAGE_BYTES = LIMITS.recordBytes + 512 * 1_024;
const SMALL_RESPONSE_BYTES = 16 * 1_024;
const OTHER_SERVICES = {
  'v3lockpb.Lock': ['Lock', 'Unlock'],
  'v3electionpb.Election': ['Campaign', 'Proclaim', 'Leader', 'Observe', 'Resign'],
};

/** `connectionOf` finds a connection by its remote `address:port`. `onCall` gets that address before a call's body is read. */
export function createGrpcServer(
  api: EtcdApi,
  connectionOf: (peer: string) => EtcdConnection | undefined,
  onCall: (peer: string) => void,
): grpc.Server {
  const noteCall: grpc.ServerInterceptor = (_, call) => {
    onCall(call.getPeer());
    return new grpc.ServerInterceptingCall(call);
  };
  const server = new grpc.Server({
    interceptors: [noteCall],
    'grpc.enable_channelz': 0,
    'grpc.max_receive_message_length': MAX_MESSAGE_BYTES,
    'grpc.max_concurrent_streams': LIMITS.watchesPerConnection,
  });
  const statusOf = (error: unknown) => {
    const { code, message } = api.explain(error);
    return { code, details: message };
  };
  const connect = (call: Pick<Duplex, 'getPeer'>): EtcdConnection => {
    const connection = connectionOf(call.getPeer());
    if (connection === undefined) throw etcdError('stopped');
    return connection;
  };
  const same = (bytes: Buffer): Buffer => bytes;
  const addUnary = (path: string, answer: (call: grpc.ServerUnaryCall<Buffer, Buffer>) => Promise<Buffer>): void => {
    const handler: grpc.handleUnaryCall<Buffer, Buffer> = (call, done) => {
      answer(call).then(
        (bytes) => done(null, bytes),
        (error) => done(statusOf(error)),
      );
    };
    server.register(path, handler, same, same, 'unary');
  };
  for (const method of METHOD_NAMES) {
    const { path } = grpcMethod(method);
    if (method === 'Watch' || method === 'LeaseKeepAlive') {
      const serve = async (call: Duplex): Promise<void> => serveStream(api, method, call, connect(call));
      const handler = (call: Duplex): void =>
        void serve(call).then(
          () => call.end(),
          (error) => call.emit('error', statusOf(error)),
        );
      server.register(path, handler, same, same, 'bidi');
    } else addUnary(path, async (call) => serveUnary(api, method, call, connect(call)));
  }
  for (const [service, methods] of Object.entries(OTHER_SERVICES))
    for (const method of methods) addUnary(`/${service}/${method}`, () => Promise.reject(unimplemented(method)));
  addHealthService(server);
  return server;
}

function serveUnary(api: EtcdApi, method: MethodName, call: grpc.ServerUnaryCall<Buffer, Buffer>, connection: EtcdConnection) {
  const context = method === 'Authenticate' ? null : contextOf(call, connection);
  return connection.admit(call.request.length, async () => {
    const response =
      context === null
        ? { header: api.header(), token: connection.authenticate(decode('Authenticate', call.request).password) }
        : await api.unary(method, decode(method, call.request), context);
    // Protocol buffers in a row are one message.
    const bytes = Buffer.concat(await api.encode(response, connection, codecOf(method).responseSerialize));
    if (bytes.length > SMALL_RESPONSE_BYTES && !call.cancelled) {
      connection.bufferedBytes += bytes.length;
      // The event also ends a call that succeeded.
      call.once('cancelled', () => {
        connection.bufferedBytes -= bytes.length;
      });
    }
    return bytes;
  });
}

async function serveStream(api: EtcdApi, method: StreamMethod, call: Duplex, connection: EtcdConnection): Promise<void> {
  const context = contextOf(call, connection);
  const closed = new AbortController();
  call.once('cancelled', () => closed.abort());
  const stream = {
    requests: (async function* () {
      try {
        for await (const bytes of call.iterator({ destroyOnReturn: false })) yield decode(method, bytes);
      } catch (error) {
        if (!closed.signal.aborted) throw error;
      }
    })(),
    bufferedBytes: 0,
    closed: closed.signal,
    send(response: object): void {
      if (closed.signal.aborted) return;
      const bytes = codecOf(method).responseSerialize(response);
      stream.bufferedBytes += bytes.length;
      call.write(bytes, () => {
        stream.bufferedBytes -= bytes.length;
      });
    },
  };
  // etcd's clients take the headers as the sign that the stream is open.
  call.sendMetadata(new grpc.Metadata());
  await api.stream(method, stream, { ...context, deadlineMs: LIMITS.requestDeadlineMs }).finally(() => closed.abort());
}

function contextOf(call: GrpcCall, connection: EtcdConnection): Call {
  const { metadata } = call;
  const deadlineMs = Math.max(1, Math.min(LIMITS.requestDeadlineMs, Number(call.getDeadline()) - Date.now()));
  const token = metadata.get('token')[0] ?? metadata.get('authorization')[0];
  const needsLeader = metadata.get('hasleader')[0] === 'true';
  return { connection, caller: connection.login(token?.toString()), deadlineMs, needsLeader };
}

const CODECS = new Map(METHOD_NAMES.map((method) => [method, grpcMethod(method)]));
const codecOf = (method: MethodName) => CODECS.get(method) ?? grpcMethod(method);

function decode<M extends MethodName>(method: M, bytes: Buffer): RequestOf<M> {
  if (bytes.length > LIMITS.recordBytes) throw etcdError('tooLarge');
  try {
    return codecOf(method).requestDeserialize(bytes) as RequestOf<M>;
  } catch (error) {
    throw ownError('invalid', `the request of ${method} is malformed: ${(error as Error).message}`);
  }
}
