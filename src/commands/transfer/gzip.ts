/** Recognises a gzipped stream by its first bytes, and unpacks it. */
import { createGunzip, type Gunzip } from 'node:zlib';
import { errorMessageOf, systemErrorCodeOf } from '../../base/cluster-error.ts';
import { identifyCompression } from './formats/binary.ts';

const SIGNATURE_BYTES = 2;
const CHUNK_BYTES = 65_536;

export class GzipError extends Error {
  override readonly name = 'GzipError';
}

export interface Unpacked {
  readonly isGzipped: boolean;
  /** Throws a GzipError where the compressed data are cut off or damaged. */
  readonly chunks: AsyncIterable<Buffer>;
}

export async function unpackIfGzipped(source: AsyncGenerator<Buffer>): Promise<Unpacked> {
  let head = Buffer.alloc(0);
  while (head.length < SIGNATURE_BYTES) {
    const next = await source.next();
    if (next.done === true) break;
    head = Buffer.concat([head, next.value]);
  }

  async function* whole(): AsyncGenerator<Buffer> {
    yield head;
    yield* source;
  }

  const isGzipped = identifyCompression(head)?.name === 'gzip';
  return { isGzipped, chunks: isGzipped ? gunzip(whole()) : whole() };
}

async function* gunzip(source: AsyncIterable<Buffer>): AsyncGenerator<Buffer> {
  const unpacker = createGunzip({ chunkSize: CHUNK_BYTES });
  const feeding = feed(source, unpacker);
  // The iteration gets this error too, unless the output has already ended.
  feeding.catch((error: Error) => unpacker.destroy(error));

  try {
    yield* unpacker;
    await feeding;
  } catch (error) {
    if (systemErrorCodeOf(error)?.startsWith('Z_') !== true) throw error;
    throw damageError(errorMessageOf(error));
  }
}

/**
 * zlib takes a zero byte after a member for the padding at the end of the file, and silently
 * ignores the rest. So this watches how much of each chunk zlib consumes, and checks that the rest
 * is only zeros.
 */
async function feed(source: AsyncIterable<Buffer>, unpacker: Gunzip): Promise<void> {
  let isPadding = false;
  for await (const chunk of source) {
    const rest: Buffer = isPadding ? chunk : await consume(chunk, unpacker);
    if (rest.some((byte) => byte !== 0)) throw damageError('more data follow after zero bytes');
    isPadding ||= rest.length > 0;
  }
  unpacker.end();
}

/** Resolves with the bytes that zlib has left over. */
async function consume(chunk: Buffer, unpacker: Gunzip): Promise<Buffer> {
  const before = unpacker.bytesWritten;
  await new Promise<void>((resolve, reject) =>
    unpacker.write(chunk, (error) => (error ? reject(error) : resolve())),
  );
  return chunk.subarray(unpacker.bytesWritten - before);
}

const damageError = (cause: string): GzipError =>
  new GzipError(`the gzip file is cut off or damaged (${cause})`);
