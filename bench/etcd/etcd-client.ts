/**
 * A client of etcd's own protocol, gRPC over HTTP/2, for comparisons: as little work per call as
 * Node allows, so that the generator costs etcd no more than it costs us. The messages are those of
 * etcd's rpc.proto, version 3.
 */
import { type ClientHttp2Session, type ClientHttp2Stream, connect } from 'node:http2';
import { RpcError } from '../../src/base/errors.ts';
import type { TransactionRequest, TransactionStep } from '../../src/client/transaction.ts';
import type { BenchmarkTarget } from '../../src/lab/bench/load.ts';
import { bytesField, fieldsOf, varintField } from './protobuf.ts';

const WINDOW_BYTES = 1 << 24;
const FRAME_PREFIX_BYTES = 5;
const MAX_LEASE_ID = 2 ** 48;

export class EtcdClient implements BenchmarkTarget {
  readonly #session: ClientHttp2Session;
  #keepAlives: KeepAliveStream | null = null;

  /** @param url `http://127.0.0.1:PORT` of a member's client port */
  constructor(url: string) {
    this.#session = connect(url, {
      settings: { initialWindowSize: WINDOW_BYTES, enablePush: false },
    });
    this.#session.once('connect', () => this.#session.setLocalWindowSize(WINDOW_BYTES));
    this.#session.on('error', () => {});
  }

  close(): void {
    this.#session.destroy();
  }

  async put(key: string, value: string | Uint8Array): Promise<void> {
    await this.#call(
      '/etcdserverpb.KV/Put',
      Buffer.concat([bytesField(1, key), bytesField(2, value)]),
    );
  }

  /** All of them in one transaction (at most 128, etcd's own limit): the quick way to many keys. */
  async putAll(pairs: readonly (readonly [key: string, value: string])[]): Promise<void> {
    const puts = pairs.map(([key, value]) =>
      bytesField(2, bytesField(2, Buffer.concat([bytesField(1, key), bytesField(2, value)]))),
    );
    await this.#call('/etcdserverpb.KV/Txn', Buffer.concat(puts));
  }

  /** Conditions on the existence of keys, puts and gets: what the load generator asks for. */
  async transaction({
    compare = [],
    failure = [],
    success = [],
  }: TransactionRequest): Promise<void> {
    // Compare: result 1 (GREATER), target 0 (VERSION), version 0.
    const compares = compare.map(({ key }) =>
      bytesField(1, Buffer.concat([varintField(1, 1), bytesField(3, key)])),
    );

    const steps = (field: number, list: readonly TransactionStep[]): readonly Buffer[] =>
      list.map((step) => {
        if ('put' in step) {
          const put = Buffer.concat([bytesField(1, step.put), bytesField(2, String(step.value))]);
          return bytesField(field, bytesField(2, put));
        }
        if ('get' in step) return bytesField(field, bytesField(1, bytesField(1, step.get)));
        throw new TypeError('the benchmark has no such step');
      });

    await this.#call(
      '/etcdserverpb.KV/Txn',
      Buffer.concat([...compares, ...steps(2, success), ...steps(3, failure)]),
    );
  }

  async grantLease(ttlMs: number): Promise<{ readonly id: number }> {
    // Ids that etcd chooses itself do not fit a double.
    const id = 1 + Math.floor(Math.random() * MAX_LEASE_ID);
    await this.#call(
      '/etcdserverpb.Lease/LeaseGrant',
      Buffer.concat([varintField(1, ttlMs / 1_000), varintField(2, id)]),
    );
    return { id };
  }

  /**
   * Over one stream for all calls, as etcd's own client does it; replies come in the order of the
   * requests.
   */
  keepLeasesAlive(ids: readonly number[]): Promise<void> {
    this.#keepAlives ??= new KeepAliveStream(
      this.#session.request(headersOf('/etcdserverpb.Lease/LeaseKeepAlive')),
    );
    return this.#keepAlives.send(ids.map((id) => framed(varintField(1, id))));
  }

  /** Watches each key over one stream. Resolves when etcd has created all the watches. */
  watch(keys: readonly string[], onEvent: () => void): Promise<void> {
    return new Promise((resolve, reject) => {
      const stream = this.#session.request(headersOf('/etcdserverpb.Watch/Watch'));
      let created = 0;
      stream.on('error', reject);
      stream.on('close', () => reject(new Error('the stream of watches was closed')));
      onMessages(stream, (response) => {
        // WatchResponse: `created` is field 3, the reason of a refusal field 6, an event field 11.
        for (const [number, content] of fieldsOf(response)) {
          if (number === 3) created += 1;
          if (number === 6) reject(new Error(`a watch was refused: ${content}`));
          if (number === 11 && typeof content !== 'number' && valuesOf(content).length > 0) {
            onEvent();
          }
        }
        if (created === keys.length) resolve();
      });

      stream.write(Buffer.concat(keys.map((key) => framed(bytesField(1, bytesField(1, key))))));
    });
  }

  async get(
    key: string,
    options: { readonly consistency?: 'linearizable' | 'stale' } = {},
  ): Promise<string | null> {
    const request = [bytesField(1, key), varintField(7, options.consistency === 'stale' ? 1 : 0)];
    const [first] = valuesOf(await this.#call('/etcdserverpb.KV/Range', Buffer.concat(request)));
    return first ?? null;
  }

  async range(query: {
    readonly start?: string;
    readonly limit?: number;
  }): Promise<readonly string[]> {
    const toTheEnd = Buffer.from([0]);
    const request = [
      bytesField(1, query.start ?? '\0'),
      bytesField(2, toTheEnd),
      varintField(3, query.limit ?? 0),
    ];
    return valuesOf(await this.#call('/etcdserverpb.KV/Range', Buffer.concat(request)));
  }

  /**
   * One unary call: a message with a prefix of five bytes each way, the verdict in the trailers.
   */
  #call(path: string, message: Buffer): Promise<Buffer> {
    return new Promise((resolve, reject) => {
      const stream = this.#session.request(headersOf(path));
      const chunks: Buffer[] = [];
      let status = '';
      const judge = (headers: Record<string, unknown>): void => {
        if (headers['grpc-status'] !== undefined) {
          status = `${String(headers['grpc-status'])} ${String(headers['grpc-message'] ?? '')}`;
        }
      };

      stream.on('response', judge);
      stream.on('trailers', judge);
      stream.on('data', (chunk: Buffer) => chunks.push(chunk));
      stream.on('error', reject);
      stream.on('close', () => {
        const [chunk] = chunks;
        if (status.startsWith('0 ') && chunk !== undefined) {
          resolve(
            (chunks.length === 1 ? chunk : Buffer.concat(chunks)).subarray(FRAME_PREFIX_BYTES),
          );
        } else {
          reject(
            new RpcError('UNKNOWN_OUTCOME', {
              detail: `etcd answered ${status === '' ? 'nothing' : status}`,
            }),
          );
        }
      });

      stream.end(framed(message));
    });
  }
}

class KeepAliveStream {
  readonly #stream: ClientHttp2Stream;
  readonly #waiting: (PromiseWithResolvers<void> & { missing: number })[] = [];

  constructor(stream: ClientHttp2Stream) {
    this.#stream = stream;
    onMessages(stream, () => {
      const [oldest] = this.#waiting;
      if (oldest === undefined) return;
      oldest.missing -= 1;
      if (oldest.missing === 0) this.#waiting.shift()?.resolve();
    });

    stream.on('error', () => {});
    stream.on('close', () => {
      for (const { reject } of this.#waiting.splice(0)) {
        reject(new RpcError('UNKNOWN_OUTCOME', { detail: 'etcd closed the stream' }));
      }
    });
  }

  /** Resolves when all of them are answered. */
  send(messages: readonly Buffer[]): Promise<void> {
    const replies = { ...Promise.withResolvers<void>(), missing: messages.length };
    this.#waiting.push(replies);
    this.#stream.write(Buffer.concat(messages));
    return replies.promise;
  }
}

function onMessages(stream: ClientHttp2Stream, onMessage: (message: Buffer) => void): void {
  let bytes: Buffer = Buffer.alloc(0);
  stream.on('data', (chunk: Buffer) => {
    bytes = bytes.length === 0 ? chunk : Buffer.concat([bytes, chunk]);
    while (
      bytes.length >= FRAME_PREFIX_BYTES &&
      bytes.length >= FRAME_PREFIX_BYTES + bytes.readUInt32BE(1)
    ) {
      const end = FRAME_PREFIX_BYTES + bytes.readUInt32BE(1);
      onMessage(bytes.subarray(FRAME_PREFIX_BYTES, end));
      bytes = bytes.subarray(end);
    }
  });
}

function headersOf(path: string): Record<string, string> {
  return { ':method': 'POST', ':path': path, 'content-type': 'application/grpc', te: 'trailers' };
}

function framed(message: Buffer): Buffer {
  const prefix = Buffer.alloc(FRAME_PREFIX_BYTES);
  prefix.writeUInt32BE(message.length, 1);
  return Buffer.concat([prefix, message]);
}

/** The values of a RangeResponse or an Event: a KeyValue is field 2, the value in it field 5. */
function valuesOf(response: Buffer): readonly string[] {
  const values: string[] = [];
  for (const [number, content] of fieldsOf(response)) {
    if (number !== 2 || typeof content === 'number') continue;
    for (const [inner, value] of fieldsOf(content)) {
      if (inner === 5 && typeof value !== 'number') values.push(value.toString());
    }
  }
  return values;
}
