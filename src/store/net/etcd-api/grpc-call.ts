/** One gRPC call on an HTTP/2 stream: the framing of its messages, and its status (grpc/grpc, doc/PROTOCOL-HTTP2.md). */

import type { IncomingHttpHeaders, OutgoingHttpHeaders, ServerHttp2Stream } from 'node:http2';
import { gunzipSync, inflateSync } from 'node:zlib';
import type { ClientLink } from '../clients/client-link.ts';
import { CODES, EtcdError, ownError } from './errors.ts';

/** A flag for compression, and the length of the message. */
const PREFIX_BYTES = 5;
const EMPTY_PREFIX = Buffer.alloc(PREFIX_BYTES);
const HEADERS = { ':status': 200, 'content-type': 'application/grpc' };
const OK = { 'grpc-status': '0' };
const DECOMPRESS = new Map([
  ['gzip', gunzipSync],
  ['deflate', inflateSync],
]);
const UNIT_MS: Readonly<Record<string, number>> = { H: 3_600_000, M: 60_000, S: 1_000, m: 1, u: 1e-3, n: 1e-6 };

export class GrpcCall {
  readonly stream: ServerHttp2Stream;
  readonly headers: IncomingHttpHeaders;
  /** Set once the caller is known. All that is sent from then on passes through it. */
  link: ClientLink | null = null;
  /** The start of a message that is not complete yet, and how many bytes it needs. */
  #chunks: Buffer[] = [];
  #bytes = 0;
  #neededBytes = PREFIX_BYTES;
  #status: OutgoingHttpHeaders | null = null;

  constructor(stream: ServerHttp2Stream, headers: IncomingHttpHeaders) {
    this.stream = stream;
    this.headers = headers;
  }

  get isOpen(): boolean {
    return this.#status === null && !this.stream.closed && !this.stream.destroyed;
  }

  /** The time that the client waits, from the start of the call. */
  get timeoutMs(): number {
    const text = String(this.headers['grpc-timeout'] ?? '');
    const ms = Number(text.slice(0, -1)) * (UNIT_MS[text.slice(-1)] ?? Number.NaN);
    return ms >= 0 ? ms : Number.POSITIVE_INFINITY;
  }

  /** Resolves with the message of a call that has only one. Never settles if the client cancels before its end. */
  readOne(maxBytes: number): Promise<Buffer> {
    return new Promise((resolve, reject) => {
      const messages: Buffer[] = [];
      const refuse = (): void => reject(ownError('unimplemented', 'this method takes exactly one request'));
      this.stream.on('data', (chunk: Buffer) => {
        if (!this.isOpen) return;
        try {
          for (const message of this.#split(chunk, maxBytes)) if (messages.push(message) > 1) return refuse();
        } catch (error) {
          reject(error);
        }
      });
      this.stream.on('end', () => (messages[0] === undefined ? refuse() : resolve(messages[0])));
    });
  }

  /** Yields the messages of a stream. The client is slowed down while they are not taken. */
  async *readAll<Request>(maxBytes: number, decode: (message: Buffer) => Request): AsyncIterable<Request> {
    try {
      for await (const chunk of this.stream.iterator({ destroyOnReturn: false }))
        for (const message of this.#split(chunk, maxBytes)) yield decode(message);
    } catch (error) {
      if (this.isOpen) throw error;
    }
  }

  sendHeaders(): void {
    if (this.link?.isFaulty) this.link.pass('replies', 0, () => this.#sendHeaders());
    else this.#sendHeaders();
  }

  /** Sends one message. Protocol buffers in a row are one message, so it may come in parts. */
  send(parts: readonly Buffer[]): void {
    if (!this.isOpen) return;
    const framed = Buffer.concat([EMPTY_PREFIX, ...parts]);
    framed.writeUInt32BE(framed.length - PREFIX_BYTES, 1);
    if (this.link?.isFaulty) this.link.pass('replies', framed.length, () => this.#write(framed));
    else this.#write(framed);
  }

  end(error?: Pick<EtcdError, 'code' | 'message'>): void {
    if (this.link?.isFaulty && this.isOpen) this.link.pass('replies', 0, () => this.#end(error));
    else this.#end(error);
  }

  #sendHeaders(): void {
    if (this.stream.headersSent || !this.isOpen) return;
    this.stream.respond(HEADERS, { waitForTrailers: true });
    this.stream.once('wantTrailers', () => {
      this.stream.sendTrailers(this.#status ?? OK);
      this.#stopReading();
    });
  }

  #write(framed: Buffer): void {
    if (!this.isOpen) return;
    this.#sendHeaders();
    this.stream.write(framed);
  }

  #end(error?: Pick<EtcdError, 'code' | 'message'>): void {
    if (this.#status !== null) return;
    if (!this.isOpen) return void this.stream.destroy();
    this.#status =
      error === undefined ? OK : { 'grpc-status': error.code, 'grpc-message': encodeURI(error.message.toWellFormed()) };
    if (this.stream.headersSent) return void this.stream.end();
    this.stream.respond({ ...HEADERS, ...this.#status }, { endStream: true });
    this.#stopReading();
  }

  /** Frees the stream of a client that has not ended its side. The status leaves first. */
  #stopReading(): void {
    if (this.stream.readableEnded) return;
    setImmediate(() => {
      this.stream.close();
      // Node frees a stream only when all its data has been read.
      const drain = (): void => {
        while (this.stream.read() !== null);
      };
      this.stream.on('readable', drain);
      drain();
    });
  }

  *#split(chunk: Buffer, maxBytes: number): Iterable<Buffer> {
    this.#chunks.push(chunk);
    this.#bytes += chunk.length;
    if (this.#bytes < this.#neededBytes) return;
    // A chunk is part of all that the connection has just read, so a message that is kept must not share its memory.
    let rest = Buffer.concat(this.#chunks);
    for (;;) {
      const size = rest.length < PREFIX_BYTES ? 0 : rest.readUInt32BE(1);
      if (size > maxBytes)
        throw new EtcdError(CODES.exhausted, `grpc: received message larger than max (${size} vs. ${maxBytes})`);
      this.#neededBytes = PREFIX_BYTES + size;
      if (rest.length < this.#neededBytes) break;
      const message = rest.subarray(PREFIX_BYTES, this.#neededBytes);
      yield rest[0] === 0 ? message : this.#decompress(message, maxBytes);
      rest = rest.subarray(this.#neededBytes);
    }
    this.#chunks = rest.length === 0 ? [] : [rest];
    this.#bytes = rest.length;
  }

  #decompress(message: Buffer, maxBytes: number): Buffer {
    const encoding = String(this.headers['grpc-encoding']);
    const decompress = DECOMPRESS.get(encoding);
    if (decompress === undefined)
      throw ownError('unimplemented', `the compression "${encoding}" is not supported; use gzip or none`);
    try {
      return decompress(message, { maxOutputLength: maxBytes });
    } catch (error) {
      if (error instanceof RangeError)
        throw new EtcdError(CODES.exhausted, `grpc: received message larger than max (${maxBytes})`);
      throw ownError('internal', `the request is not valid ${encoding}`);
    }
  }
}
