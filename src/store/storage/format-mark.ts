/**
 * A release that stores something which older ones would skip or take for damage first writes format.json into the data
 * directory: `{"format":5}`, and from format 6 on with its `release`. This release does so before its first batch of writes, which 0.4.0 would
 * skip. A directory without the file is readable.
 */
import { z } from 'zod';
import { StorageError } from './storage-error.ts';

export const FORMAT_FILE = 'format.json';
/** The newest format that this release reads; see the table in docs/internals/formats.md. */
const STORED_FORMAT = 5;

export const encodeFormatMark = (): Buffer => Buffer.from(`${JSON.stringify({ format: STORED_FORMAT })}\n`);

/** A flipped bit must not keep a node from starting. Later marks name their release, so none is this close to ours. */
function isOwnMarkWithFlippedBit(bytes: Buffer): boolean {
  const own = encodeFormatMark();
  const [difference, ...others] = [...own].map((byte, at) => byte ^ (bytes[at] ?? 0)).filter((bits) => bits !== 0);
  const isOneBit = difference !== undefined && (difference & (difference - 1)) === 0;
  return bytes.length === own.length && isOneBit && others.length === 0;
}

/** Returns why this release must not open a directory with this mark; null if it may. */
export function checkFormatMark(bytes: Buffer, file: string): StorageError | null {
  if (isOwnMarkWithFlippedBit(bytes)) return null;
  const refuse = (detail: string): StorageError => new StorageError({ kind: 'version', file, offset: null, detail });
  let mark: { readonly format: number; readonly release?: string | undefined };
  try {
    mark = z.object({ format: z.int(), release: z.string().max(64).optional() }).parse(JSON.parse(bytes.toString()));
  } catch {
    return refuse('a newer release has marked these data, and this one cannot read the mark');
  }
  if (mark.format <= STORED_FORMAT) return null;
  const writer = mark.release === undefined ? 'a newer release' : `release ${mark.release}`;
  return refuse(`${writer} has stored data of format ${mark.format} here, and this release reads formats up to ${STORED_FORMAT}`);
}
