/** Serves etcd's methods as JSON over HTTP/1, as etcd's gateway does. */

import type { IncomingMessage, ServerResponse } from 'node:http';
import { LIMITS } from '../../../base/limits.ts';
import { CLIENT_NAME_HEADER } from '../../../protocol/connection/client-name.ts';
import { METHODS } from '../../../protocol/etcd/generated/methods.ts';
import {
  MalformedJsonError,
  messageFromJson,
  messageToJson,
  parseExactJson,
} from '../../../protocol/etcd/json.ts';
import {
  type MethodName,
  methodOfGatewayPath,
  type RequestOf,
} from '../../../protocol/etcd/services.ts';
import type { HandshakeAuthenticator } from '../handshake-authenticator.ts';
import { type HttpPage, type HttpPageHandler, sendHttpPage } from '../http-pages.ts';
import type { EtcdApi } from './api.ts';
import {
  type Call,
  countError,
  type Exchange,
  expiryOf,
  isStream,
  type StreamMethod,
} from './call.ts';
import { ETCD_MINOR_VERSION, ETCD_VERSION } from './cluster.ts';
import { type EtcdConnection, MAX_LOGIN_BYTES } from './connection.ts';
import { CODES, cancelledError, type EtcdError, etcdError, ownError } from './errors.ts';
import { ObjectScanner, splitObjects } from './object-scanner.ts';
import { answerProbe, type ProbedNode } from './probes.ts';
import type { RequestBudget, Reservation } from './request-budget.ts';
import { answerUnary } from './unary-call.ts';

const HTTP_STATUS: Readonly<Record<number, number>> = {
  3: 400,
  4: 504,
  5: 404,
  7: 403,
  8: 429,
  9: 400,
  11: 400,
  12: 501,
  14: 503,
  16: 401,
};
const HEADERS = {
  'Content-Type': 'application/json',
  'Cache-Control': 'no-store',
  'X-Content-Type-Options': 'nosniff',
};
/** The largest request as base64. */
const MAX_BODY_BYTES = (4 / 3) * LIMITS.recordBytes + LIMITS.syntaxBytes;

export interface GatewayParts {
  readonly api: EtcdApi;
  readonly budget: RequestBudget;
  readonly authenticator: Pick<HandshakeAuthenticator, 'judgePage'>;
  readonly pages: HttpPageHandler;
  readonly node: ProbedNode;
  readonly isStopping: () => boolean;
}

export async function serveGateway(
  parts: GatewayParts,
  connection: EtcdConnection,
  request: IncomingMessage,
  response: ServerResponse,
): Promise<void> {
  const exchange: Exchange = { link: null, isCounted: false };
  let isAnswered = false;
  const reply = (bytes: number, write: () => void): void => {
    if (isAnswered) return;
    isAnswered = true;
    // The client's next call then fails to connect, which leaves no doubt about its outcome.
    if (parts.isStopping() && !response.headersSent) response.setHeader('Connection', 'close');
    if (exchange.link?.isFaulty) exchange.link.pass('replies', bytes, write);
    else write();
  };

  const send = (status: number, json: object): void => {
    if (isAnswered || response.destroyed) return;
    const body = Buffer.isBuffer(json) ? json : toBytes(json);
    connection.bufferedBytes += body.length;
    response.once('close', () => {
      connection.bufferedBytes -= body.length;
    });
    reply(body.length, () =>
      response.writeHead(status, { ...HEADERS, 'Content-Length': body.length }).end(body),
    );
  };

  const fail = ({ code, message }: EtcdError): void => {
    const status = HTTP_STATUS[code] ?? 500;
    // etcd 3.6 calls the field `code`, and earlier releases `grpc_code`.
    const line = `${JSON.stringify({ error: { code, grpc_code: code, http_code: status, message } })}\n`;
    if (!response.headersSent) send(status, { error: message, message, code });
    else if (!response.writableEnded) reply(0, () => response.end(line));
  };

  response.once('close', connection.track(fail));
  try {
    const answer = await route(parts, connection, request, response, exchange);
    if (answer === null) reply(0, () => response.end());
    else if (!('contentType' in answer)) send(...answer);
    else if (!isAnswered) sendHttpPage(response, answer);
  } catch (error) {
    if (response.destroyed) return;
    countError(exchange);
    fail(
      error instanceof MalformedJsonError
        ? ownError('invalid', error.message)
        : parts.api.explain(error),
    );
  }

  // The rest of the body is dropped, so that the client can finish sending and read the response.
  request.resume();
}

/** Resolves with a page, or with the status and JSON of the response; with null after a stream. */
async function route(
  { api, authenticator, budget, node, pages }: GatewayParts,
  connection: EtcdConnection,
  request: IncomingMessage,
  response: ServerResponse,
  exchange: Exchange,
): Promise<HttpPage | readonly [number, object] | null> {
  const access = authenticator.judgePage(request);
  if (!access.ok) throw ownError('denied', access.hint);

  const [path = '', query] = (request.url ?? '').split('?');
  if (path === '/version') {
    return [
      200,
      { etcdserver: ETCD_VERSION, etcdcluster: ETCD_MINOR_VERSION, storage: ETCD_MINOR_VERSION },
    ];
  }
  if (path === '/metrics') return readMetrics(pages, connection, request.headers.authorization);

  const probe = await answerProbe(node, path, new URLSearchParams(query));
  if (probe !== null) return probe;

  const method = methodOf(path);
  if (request.method !== 'POST') {
    const message = `raftkv-tui: ${path} takes a POST with a JSON body${request.headers.upgrade === undefined ? '' : ', not a WebSocket'}`;
    return [405, { error: message, message, code: CODES.unimplemented }];
  }
  if (method === 'Authenticate') {
    const { password } = decode(method, await readJson(request, MAX_LOGIN_BYTES));
    return [
      200,
      messageToJson('AuthenticateResponse', {
        header: api.header(),
        token: connection.authenticate(password),
      }),
    ];
  }

  const { authorization, host, 'grpc-metadata-hasleader': hasLeader } = request.headers;
  // Patroni asks for the members before it logs in. It learns only the address that it has used.
  if (method === 'MemberList' && connection.loginOrNull(authorization) === null) {
    return [
      200,
      { members: [{ clientURLs: [`${connection.isPlain ? 'http' : 'https'}://${host}`] }] },
    ];
  }

  const caller = connection.login(authorization);
  const link = connection.linkOf(caller, request.headers[CLIENT_NAME_HEADER]);
  exchange.link = link;
  const call: Call = {
    clock: api.clock,
    connection,
    caller,
    link,
    expiresAt: expiryOf(request.headers['grpc-timeout']?.toString(), api.clock),
    needsLeader: hasLeader === 'true',
    isCancelled: () => !connection.isOpen,
    onClose: (listener) => response.once('close', listener),
    onCount: () => {
      exchange.isCounted = true;
    },
  };
  if (isStream(method)) return serveStream(api, method, call, request, response);

  const { body, reservation } = await readReserved(budget, connection, request);
  let json: Buffer = Buffer.of();
  await answerUnary(api, call, {
    method,
    reservation,
    decode: () => decode(method, body),
    encode: (part) => toBytes(messageToJson(METHODS[method].response, part)),
    send: (parts) => {
      json = joinParts(parts);
    },
  });

  return [200, json];
}

/** Reads a body once the budget has room for it. Until then, TCP's window holds the client back. */
async function readReserved(
  budget: RequestBudget,
  connection: EtcdConnection,
  request: IncomingMessage,
): Promise<{ readonly body: Buffer; readonly reservation: Reservation }> {
  const bytes = Number(request.headers['content-length'] ?? MAX_BODY_BYTES);
  if (bytes > MAX_BODY_BYTES) throw etcdError('tooLarge');

  const granted = Promise.withResolvers<void>();
  const reservation = budget.reserve(connection, bytes, granted.resolve);
  try {
    if (!reservation.isGranted) {
      request.once('close', () => granted.reject(cancelledError()));
      await granted.promise;
    }
    const body = await readJson(request);
    reservation.complete(body.length);
    return { body, reservation };
  } catch (error) {
    reservation.release();
    throw error;
  }
}

/**
 * The metrics need the login of this port, unless `openMetrics` is set. Scrapers may send the token
 * as a password.
 */
async function readMetrics(
  pages: HttpPageHandler,
  connection: EtcdConnection,
  authorization: string | undefined,
): Promise<HttpPage | null> {
  const basic = /^basic (.*)/i.exec(authorization ?? '')?.[1];
  const token =
    basic === undefined
      ? authorization
      : Buffer.from(basic, 'base64')
          .toString()
          .replace(/^[^:]*:/, '');
  const open = await pages('/metrics', null);
  return open?.status === 200 ? open : pages('/metrics', connection.login(token).role);
}

const toBytes = (json: object): Buffer => Buffer.from(JSON.stringify(json));

/** Joins `{HEAD}` and any number of `{"kvs":[ROWS]}` into one object. */
function joinParts([head = Buffer.of(), ...slices]: readonly Buffer[]): Buffer {
  if (slices.length === 0) return head;
  const open = '{"kvs":[';
  const close = ']}';
  const rows = slices.flatMap((slice, at) => [
    Buffer.from(at === 0 ? ',"kvs":[' : ','),
    slice.subarray(open.length, -close.length),
  ]);
  return Buffer.concat([head.subarray(0, -1), ...rows, Buffer.from(close)]);
}

function methodOf(path: string): MethodName {
  const method = methodOfGatewayPath(path);
  if (method !== null) return method;
  throw ownError(
    'notFound',
    "this port serves etcd's v3 API, at paths such as /v3/kv/range; see docs/etcd/serve.md",
  );
}

async function serveStream(
  api: EtcdApi,
  method: StreamMethod,
  call: Call,
  request: IncomingMessage,
  response: ServerResponse,
): Promise<null> {
  let hasEnded = false;
  const stream = {
    requests: (async function* () {
      for await (const text of splitObjects(chunksOf(request))) yield decode(method, text);
    })(),
    get bufferedBytes() {
      return response.writableLength + call.link.heldBytes;
    },
    send(message: object): void {
      if (hasEnded || response.destroyed) return;
      if (!response.headersSent) response.writeHead(200, HEADERS);
      // Some clients parse each chunk as one message.
      const line = `${JSON.stringify({ result: messageToJson(METHODS[method].response, message) })}\n`;
      // The headers leave with the first chunk.
      call.link.pass('replies', line.length, () => response.write(line));
    },
  };

  await api.streams.serve(method, stream, call).finally(() => {
    hasEnded = true;
  });

  return null;
}

function decode<M extends MethodName>(method: M, body: Buffer): RequestOf<M> {
  const text = body.toString();
  return messageFromJson(
    METHODS[method].request,
    (text.trim() === '' ? null : parseExactJson(text)) ?? {},
  ) as RequestOf<M>;
}

async function* chunksOf(request: IncomingMessage): AsyncIterable<Buffer> {
  try {
    yield* request.iterator({ destroyOnReturn: false });
  } catch {
    throw ownError('invalid', 'the connection closed within the request');
  }
}

/**
 * Returns the body up to the end of its first JSON object. etcd ignores the rest, such as one brace
 * too many.
 */
async function readJson(
  request: IncomingMessage,
  maxBytes: number = MAX_BODY_BYTES,
): Promise<Buffer> {
  const body = await readBody(request, maxBytes);
  return body.subarray(0, new ObjectScanner().findEnd(body) ?? body.length);
}

async function readBody(request: IncomingMessage, maxBytes: number): Promise<Buffer> {
  if (Number(request.headers['content-length']) > maxBytes) throw etcdError('tooLarge');
  const chunks: Buffer[] = [];
  let bytes = 0;
  for await (const chunk of chunksOf(request)) {
    bytes += chunk.length;
    if (bytes > maxBytes) throw etcdError('tooLarge');
    chunks.push(chunk);
  }
  return Buffer.concat(chunks);
}
