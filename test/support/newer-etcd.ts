/**
 * Makes the installed etcd answer like 3.6 and 3.7. The differences come from the source and the
 * changelogs of 3.6.10 and 3.7.1.
 */
import { once } from 'node:events';
import { connect, createServer, type Http2Session } from 'node:http2';
import type { AddressInfo } from 'node:net';
import { Transform } from 'node:stream';
import {
  grpcMethod,
  METHOD_NAMES,
  type MethodName,
  type RequestOf,
  type ResponseOf,
} from '../../src/protocol/etcd/services.ts';
import type { Relay } from './slow-relay.ts';

const PREFIX_BYTES = 5;

/** 3.7 serves a range without values from its index, which holds no leases. */
const range = (
  request: RequestOf<'Range'> | undefined,
  response: ResponseOf<'Range'>,
): ResponseOf<'Range'> =>
  request?.keys_only === true && request.sort_target !== 'VALUE'
    ? { ...response, kvs: response.kvs.map((kv) => ({ ...kv, lease: 0 })) }
    : response;

const DIFFERENCES: {
  [M in MethodName]?: (request: RequestOf<M>, response: ResponseOf<M>) => ResponseOf<M>;
} = {
  Range: range,
  Txn: ({ success, failure }, response) => ({
    ...response,
    responses: response.responses.map((each, at) =>
      each.response_range === undefined
        ? each
        : {
            response_range: range(
              (response.succeeded ? success : failure)[at]?.request_range,
              each.response_range,
            ),
          },
    ),
  }),
  // The protobuf library of 3.7 may put two spaces between the fields of an alarm.
  Status: (_, response) => ({
    ...response,
    version: '3.7.1',
    storageVersion: '3.7.0',
    dbSizeQuota: 2 ** 31,
    errors: response.errors.map((text) => text.replace(' alarm:', '  alarm:').trim()),
  }),
  HashKV: ({ revision }, response) => ({
    ...response,
    hash_revision: revision || (response.header?.revision ?? 0),
  }),
};

/** Changes the one message of a response. */
function rewrite<M extends MethodName>(name: M, request: readonly Buffer[]): Transform {
  const { requestDeserialize, responseDeserialize, responseSerialize } = grpcMethod(name);
  const messageOf = (parts: readonly Buffer[]) => Buffer.concat(parts).subarray(PREFIX_BYTES);
  const change = DIFFERENCES[name];
  const parts = [] as Buffer[];
  return new Transform({
    transform(part, _, done) {
      parts.push(part);
      done();
    },
    flush(done) {
      if (change === undefined || parts.length === 0) return done();
      const message = responseSerialize(
        change(requestDeserialize(messageOf(request)), responseDeserialize(messageOf(parts))),
      );
      const prefix = Buffer.alloc(PREFIX_BYTES);
      prefix.writeUInt32BE(message.length, 1);
      done(null, Buffer.concat([prefix, message]));
    },
  });
}

/** Opens a gRPC port in front of `endpoint`. */
export async function imitateNewerEtcd(endpoint: string): Promise<Relay> {
  const member = connect(`http://${endpoint}`).on('error', () => {});
  const sessions = new Set<Http2Session>([member]);
  const server = createServer((near, reply) => {
    const name = METHOD_NAMES.find(
      (each) => each in DIFFERENCES && grpcMethod(each).path === near.url,
    );

    const request: Buffer[] = [];
    const far = member.request(near.headers).on('error', () => reply.destroy());
    near.on('data', (part: Buffer) => request.push(part)).pipe(far);
    reply.writeHead(200, { 'content-type': 'application/grpc' });
    reply.on('close', () => far.destroy());

    // A refusal has its status in the headers.
    const passStatus = (fields: object) =>
      reply.addTrailers(
        Object.fromEntries(Object.entries(fields).filter(([field]) => field.startsWith('grpc-'))),
      );

    far.on('response', passStatus).on('trailers', passStatus);
    (name === undefined ? far : far.pipe(rewrite(name, request))).pipe(reply);
  });

  server.on('session', (session) => sessions.add(session));
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const close = () => {
    server.close();
    for (const session of sessions) session.destroy();
  };

  return { endpoint: `127.0.0.1:${(server.address() as AddressInfo).port}`, close };
}
