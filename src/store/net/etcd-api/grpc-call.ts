/**
 * One gRPC call on an HTTP/2 stream: the framing of its messages, and its status (grpc/grpc,
 * doc/PROTOCOL-HTTP2.md).
 */

import type { IncomingHttpHeaders, OutgoingHttpHeaders, ServerHttp2Stream } from 'node:http2';
import { gunzipSync, inflateSync } from 'node:zlib';
import type { ClientLink } from '../../../protocol/connection/client-link.ts';
import { CODES, cancelledError, EtcdError, ownError } from './errors.ts';

/** A flag for compression, and the length of the message. */
const PREFIX_BYTES = 5;
const EMPTY_PREFIX = Buffer.alloc(PREFIX_BYTES);
const HEADERS = { ':status': 200, 'content-type': 'application/grpc' };
/** For a client that names an encoding. */
const HEADERS_WITH_ENCODINGS = { ...HEADERS, 'grpc-accept-encoding': 'identity,deflate,gzip' };
const OK = { 'grpc-status': '0' };
const DECOMPRESS = new Map([
  ['gzip', gunzipSync],
  ['deflate', inflateSync],
]);

const notOneRequestError = (): EtcdError =>
  ownError('unimplemented', 'this method takes exactly one request');

export class GrpcCall {
  readonly stream: ServerHttp2Stream;
  readonly headers: IncomingHttpHeaders;
  /** Set once the caller is known. All that is sent from then on passes through it. */
  link: ClientLink | null = null;
  isCounted = false;
  /** The start of a message that is not complete yet, and how many bytes it needs. */
  #chunks: Buffer[] = [];
  #bytes = 0;
  #neededBytes = PREFIX_BYTES;
  /**
   * The progress of `readOne`: it reserves room when the prefix is complete, and then collects the
   * message.
   */
  #isReserved = false;
  #onlyMessage: Buffer | null = null;
  #status: OutgoingHttpHeaders | null = null;

  constructor(stream: ServerHttp2Stream, headers: IncomingHttpHeaders) {
    this.stream = stream;
    this.headers = headers;
  }

  get isOpen(): boolean {
    return this.#status === null && !this.stream.closed && !this.stream.destroyed;
  }

  /** Runs `listener` once when the call has ended or was cancelled. */
  onClose(listener: () => void): void {
    let isCalled = false;
    const run = (): void => {
      if (!isCalled) listener();
      isCalled = true;
    };
    // A cancelled stream closes only after its requests were read, but is aborted immediately.
    this.stream.on('aborted', run).on('close', run);
  }

  /**
   * Resolves with the message of a call that has only one. `reserve` gets the size that the message
   * can have. If it returns false, reading pauses until `stream.resume()`, so that the stream's
   * window holds the client back.
   */
  readOne(maxBytes: number, reserve: (bytes: number) => boolean = () => true): Promise<Buffer> {
    return new Promise((resolve, reject) => {
      this.stream.on('data', (chunk: Buffer) => {
        if (!this.isOpen) return;
        if (!this.#reserveOnce(chunk, maxBytes, reserve)) {
          return void this.stream.pause().unshift(chunk);
        }
        try {
          this.#collectOnlyMessage(chunk, maxBytes);
        } catch (error) {
          reject(error);
        }
      });

      this.stream.on('end', () =>
        this.#onlyMessage === null ? reject(notOneRequestError()) : resolve(this.#onlyMessage),
      );

      this.stream.on('aborted', () => reject(cancelledError()));
    });
  }

  /** Yields the messages of a stream. The client is slowed down while they are not taken. */
  async *readAll<Request>(
    maxBytes: number,
    decode: (message: Buffer) => Request,
  ): AsyncIterable<Request> {
    try {
      for await (const chunk of this.stream.iterator({ destroyOnReturn: false })) {
        for (const message of this.#split(chunk, maxBytes)) yield decode(message);
      }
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

  /** Answers a request that is not gRPC with an HTTP status. */
  refuse(status: number): void {
    this.stream.respond({ ':status': status }, { endStream: true });
    this.#stopReading();
  }

  get #responseHeaders(): OutgoingHttpHeaders {
    return this.headers['grpc-encoding'] === undefined ? HEADERS : HEADERS_WITH_ENCODINGS;
  }

  #sendHeaders(): void {
    if (this.stream.headersSent || !this.isOpen) return;
    this.stream.respond(this.#responseHeaders, { waitForTrailers: true });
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
      error === undefined
        ? OK
        : { 'grpc-status': error.code, 'grpc-message': encodeURI(error.message.toWellFormed()) };
    if (this.stream.headersSent) return void this.stream.end();
    this.stream.respond({ ...this.#responseHeaders, ...this.#status }, { endStream: true });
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

  /**
   * Calls `reserve` if `chunk` completes the first prefix. Returns false if the chunk must wait for
   * room.
   */
  #reserveOnce(chunk: Buffer, maxBytes: number, reserve: (bytes: number) => boolean): boolean {
    if (this.#isReserved || this.#bytes + chunk.length < PREFIX_BYTES) return true;
    this.#isReserved = true;
    const prefix =
      this.#bytes === 0 ? chunk : Buffer.concat([...this.#chunks, chunk], PREFIX_BYTES);
    const size = prefix.readUInt32BE(1);
    // A message that is too large needs no room, because `#split` refuses it.
    if (size > maxBytes) return true;
    const isCompressed = prefix[0] !== 0;
    return reserve(isCompressed ? maxBytes : size);
  }

  /** Throws if anything follows the first message. */
  #collectOnlyMessage(chunk: Buffer, maxBytes: number): void {
    for (const message of this.#split(chunk, maxBytes)) {
      if (this.#onlyMessage !== null) throw notOneRequestError();
      this.#onlyMessage = message;
    }
    if (this.#onlyMessage !== null && this.#bytes > 0) throw notOneRequestError();
  }

  *#split(chunk: Buffer, maxBytes: number): Iterable<Buffer> {
    this.#chunks.push(chunk);
    this.#bytes += chunk.length;
    if (this.#bytes < this.#neededBytes) return;

    // A chunk is part of all that the connection has just read, so a message that is kept must not
    // share its memory.
    let rest = Buffer.concat(this.#chunks);
    for (;;) {
      const size = rest.length < PREFIX_BYTES ? 0 : rest.readUInt32BE(1);
      if (size > maxBytes) {
        throw new EtcdError(
          CODES.exhausted,
          `grpc: received message larger than max (${size} vs. ${maxBytes})`,
        );
      }
      this.#neededBytes = PREFIX_BYTES + size;
      if (rest.length < this.#neededBytes) break;
      const message = rest.subarray(PREFIX_BYTES, this.#neededBytes);
      yield rest[0] === 0 ? message : this.#decompress(rest[0], message, maxBytes);
      rest = rest.subarray(this.#neededBytes);
    }

    this.#chunks = rest.length === 0 ? [] : [rest];
    this.#bytes = rest.length;
  }

  #decompress(flag: number | undefined, message: Buffer, maxBytes: number): Buffer {
    const encoding = String(this.headers['grpc-encoding'] ?? 'identity');
    if (flag !== 1 || encoding === 'identity') {
      throw ownError(
        'internal',
        `the compressed flag ${flag} is not valid with the encoding "${encoding}"`,
      );
    }

    const decompress = DECOMPRESS.get(encoding);
    if (decompress === undefined) {
      throw ownError(
        'unimplemented',
        `the compression "${encoding}" is not supported; use gzip, deflate or none`,
      );
    }

    try {
      return decompress(message, { maxOutputLength: maxBytes });
    } catch (error) {
      if (error instanceof RangeError) {
        throw new EtcdError(
          CODES.exhausted,
          `grpc: received message larger than max (${maxBytes})`,
        );
      }
      throw ownError('internal', `the request is not valid ${encoding}`);
    }
  }
}
