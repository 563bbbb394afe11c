/**
 * format.json names the format of a data directory, so that a release which cannot read it refuses
 * it untouched. format-marker.ts writes it. A directory without the file is readable.
 */

import { z } from 'zod';
import { type ClusterLevel, NEWEST_LEVEL, toClusterLevel } from '../../protocol/raft/level.ts';
import { StorageError } from './storage-error.ts';

export const FORMAT_FILE = 'format.json';
/** The newest format that this release reads; see the table in docs/internals/formats.md. */
export const STORED_FORMAT: number = NEWEST_LEVEL;

export interface MarkedFormat {
  readonly format: number;
  /** The first release that opens a directory with this mark. */
  readonly release: string;
}

const FIRST_READERS: readonly MarkedFormat[] = [
  { format: 5, release: '0.5.0' },
  { format: 6, release: '0.6.0' },
  { format: 7, release: '0.16.0' },
];
/** The mark of format 5 names no release. */
const MARKS = FIRST_READERS.map((mark) => (mark.format === 5 ? { format: 5 } : mark));

/**
 * Decodes a mark that `checkFormatMark` has accepted. Null if the directory has none that keeps a
 * release from opening it.
 */
export function decodeFormatMark(bytes: Buffer): MarkedFormat | null {
  const marked = formatOfMark(bytes);
  return FIRST_READERS.find(({ format }) => format === marked) ?? null;
}

/** Null if the mark is missing, or from before the first level. */
export function levelOfMark(bytes: Buffer): ClusterLevel | null {
  return toClusterLevel(formatOfMark(bytes));
}

export function encodeFormatMark(format: number): Buffer {
  return Buffer.from(`${JSON.stringify(MARKS.find((mark) => mark.format === format))}\n`);
}

function formatOfMark(bytes: Buffer): number {
  return (
    MARKS.find(({ format }) => isMarkWithFlippedBit(bytes, format))?.format ??
    parseMark(bytes)?.format ??
    0
  );
}

function parseMark(
  bytes: Buffer,
): { readonly format: number; readonly release?: string | undefined } | null {
  try {
    return z
      .object({ format: z.int(), release: z.string().max(64).optional() })
      .parse(JSON.parse(bytes.toString()));
  } catch {
    return null;
  }
}

/**
 * A flipped bit must not keep a node from starting. Later marks name their release, so none is this
 * close to one of ours.
 */
function isMarkWithFlippedBit(bytes: Buffer, format: number): boolean {
  const own = encodeFormatMark(format);
  const [difference, ...others] = [...own]
    .map((byte, at) => byte ^ (bytes[at] ?? 0))
    .filter((bits) => bits !== 0);
  const isOneBit = difference !== undefined && (difference & (difference - 1)) === 0;
  return bytes.length === own.length && isOneBit && others.length === 0;
}

/** Without a mark, a node takes the format from its data. */
export const REWRITE_MARK = `unless a newer release has run on these data, delete ${FORMAT_FILE}, which the node then writes again`;

export class UnreadableMarkError extends StorageError {
  constructor(file: string) {
    const detail =
      'this file is damaged, or a newer release has marked these data and this one cannot read the mark';
    super({
      kind: 'version',
      file,
      offset: null,
      detail,
      nextStep: `Keep the folder, and ${REWRITE_MARK}`,
    });
  }
}

/** Returns why this release must not open a directory with this mark; null if it may. */
export function checkFormatMark(bytes: Buffer, file: string): StorageError | null {
  if (MARKS.some(({ format }) => isMarkWithFlippedBit(bytes, format))) return null;
  const refuse = (detail: string): StorageError =>
    new StorageError({ kind: 'version', file, offset: null, detail });
  const mark = parseMark(bytes);
  if (mark === null) return new UnreadableMarkError(file);
  if (mark.format <= STORED_FORMAT) return null;
  const writer = mark.release === undefined ? 'a newer release' : `release ${mark.release}`;
  return refuse(
    `${writer} has stored data of format ${mark.format} here, and this release reads formats up to ${STORED_FORMAT}`,
  );
}
