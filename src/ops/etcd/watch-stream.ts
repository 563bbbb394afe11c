/**
 * Opens a watch on one etcd member: over a WebSocket, which supports progress requests. With a login, it uses a streamed POST,
 * since many gateways do not forward the token of a WebSocket.
 */
import { on } from 'node:events';
import { WebSocket } from 'ws';
import { errorMessageOf } from '../../base/cluster-error.ts';
import { EtcdCallError } from './gateway-errors.ts';
import { describeEtcdConnectionFailure, type EtcdTransport } from './http-transport.ts';
import { type EtcdWatchReply, parseEtcdReply } from './replies.ts';

export interface EtcdWatchRequest {
  readonly key: string;
  readonly range_end?: string;
  readonly start_revision?: string;
  readonly prev_kv: boolean;
  readonly progress_notify: boolean;
}

/**
 * Interval in milliseconds at which the etcd member is probed during a watch, since a stream whose connection is dead reports no
 * error.
 */
const PROBE_EVERY_MS = 10_000;
const PROBE_MS = 3_000;
/**
 * Maximum number of unread messages of an etcd watch. At this number, the connection is paused until the caller has read them.
 */
const WAITING_MESSAGES = 64;

/** Yields the replies of an etcd watch until `signal` is aborted. Throws an EtcdCallError if the connection is lost. */
export function openEtcdWatchStream(
  transport: EtcdTransport,
  url: string,
  request: EtcdWatchRequest,
  { signal, timeoutMs }: { readonly signal: AbortSignal; readonly timeoutMs: number },
): AsyncGenerator<EtcdWatchReply> {
  return transport.hasLogin
    ? overHttp(transport, url, request, signal, timeoutMs)
    : overWebSocket(transport, url, request, signal, timeoutMs);
}

async function* overHttp(
  transport: EtcdTransport,
  url: string,
  request: EtcdWatchRequest,
  signal: AbortSignal,
  timeoutMs: number,
): AsyncGenerator<EtcdWatchReply> {
  const lost = new AbortController();
  const probe = setInterval(() => {
    transport.read(url, '/version', { timeoutMs: PROBE_MS }).catch(() => lost.abort());
  }, PROBE_EVERY_MS);
  try {
    const either = AbortSignal.any([signal, lost.signal]);
    for await (const line of transport.stream(url, 'watch', { create_request: request }, { signal: either, timeoutMs }))
      yield replyIn(line);
    if (!signal.aborted) throw new EtcdCallError(`${url}: the watch ended`, { wasSent: true });
  } finally {
    clearInterval(probe);
  }
}

async function* overWebSocket(
  transport: EtcdTransport,
  url: string,
  request: EtcdWatchRequest,
  signal: AbortSignal,
  timeoutMs: number,
): AsyncGenerator<EtcdWatchReply> {
  const socket = new WebSocket(`${url.replace(/^http/, 'ws')}/v3/watch`, { ...transport.tls, handshakeTimeout: timeoutMs });
  transport.meter.count(url, performance.now());
  socket.once('open', () => socket.send(JSON.stringify({ create_request: request })));
  let heardAt = performance.now();
  const probe = setInterval(() => {
    if (performance.now() - heardAt > 2 * PROBE_EVERY_MS) return socket.terminate();
    if (socket.readyState === WebSocket.OPEN) socket.send(JSON.stringify({ progress_request: {} }));
  }, PROBE_EVERY_MS);
  try {
    for await (const [data] of on(socket, 'message', { signal, close: ['close'], highWaterMark: WAITING_MESSAGES })) {
      heardAt = performance.now();
      yield replyIn(JSON.parse(String(data)));
    }
    throw new EtcdCallError(`${url}: the watch ended`, { wasSent: true });
  } catch (error) {
    if (signal.aborted) return;
    if (error instanceof EtcdCallError) throw error;
    throw new EtcdCallError(`${url}: ${describeEtcdConnectionFailure(url, error)}`, { wasSent: false, cause: error });
  } finally {
    clearInterval(probe);
    // Closing the watch's socket during its handshake emits an error, which would be thrown if there were no listener.
    socket.on('error', () => {});
    socket.terminate();
  }
}

function replyIn(line: unknown): EtcdWatchReply {
  const whole = typeof line === 'object' && line !== null ? line : {};
  if ('error' in whole) {
    const { error } = whole;
    const text = typeof error === 'object' && error !== null && 'message' in error ? error.message : error;
    const code = typeof error === 'object' && error !== null && 'grpc_code' in error ? Number(error.grpc_code) : undefined;
    throw new EtcdCallError(errorMessageOf(text), { wasSent: true, ...(code === undefined ? {} : { grpcCode: code }) });
  }
  return parseEtcdReply('watch', 'result' in whole ? whole.result : whole);
}
