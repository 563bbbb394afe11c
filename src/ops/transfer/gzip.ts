/** Recognises a gzipped stream by its first bytes, and unpacks it. */
import { pipeline } from 'node:stream';
import { createGunzip } from 'node:zlib';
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
  try {
    // The iteration gets the errors of the pipeline.
    yield* pipeline(source, createGunzip({ chunkSize: CHUNK_BYTES }), () => {});
  } catch (error) {
    if (systemErrorCodeOf(error)?.startsWith('Z_') !== true) throw error;
    throw new GzipError(`the gzip file is cut off or damaged (${errorMessageOf(error)})`);
  }
}
