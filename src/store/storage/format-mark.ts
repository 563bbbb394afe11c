/**
 * A release that stores something which older ones would skip or take for damage first writes
 * format.json into the data directory, from format 6 on with its `release`. A directory without the
 * file is readable.
 */
import { z } from 'zod';
import { isBatch } from '../kv/batch-text.ts';
import { needsAnyKeysFeature } from '../kv/command-text.ts';
import type { ErrorFirstCallback } from '../replica/ports.ts';
import { StorageError } from './storage-error.ts';

export const FORMAT_FILE = 'format.json';
/** The newest format that this release reads; see the table in docs/internals/formats.md. */
export const STORED_FORMAT = 6;
const BATCH_FORMAT = 5;
export const ANY_KEYS_FORMAT = 6;
export const RECOVERY_FORMAT = 6;
const MARKS = [{ format: BATCH_FORMAT }, { format: ANY_KEYS_FORMAT, release: '0.6.0' }];

export interface MarkedFormat {
  readonly format: number;
  /** The first release that opens a directory with this mark. */
  readonly release: string;
}

const FIRST_READERS: readonly MarkedFormat[] = [
  { format: BATCH_FORMAT, release: '0.5.0' },
  { format: ANY_KEYS_FORMAT, release: '0.6.0' },
];

/**
 * Decodes a mark that `checkFormatMark` has accepted. Null if the directory has none that keeps a
 * release from opening it.
 */
export function decodeFormatMark(bytes: Buffer): MarkedFormat | null {
  const marked = formatOfMark(bytes);
  return FIRST_READERS.find(({ format }) => format === marked) ?? null;
}

export function encodeFormatMark(format: number): Buffer {
  return Buffer.from(`${JSON.stringify(MARKS.find((mark) => mark.format === format))}\n`);
}

/** The mark that a directory needs before it stores this log entry; 0 for none. */
export function formatOfEntry(data: string): number {
  if (needsAnyKeysFeature(data)) return ANY_KEYS_FORMAT;
  return isBatch(data) ? BATCH_FORMAT : 0;
}

/**
 * The mark of an open directory. The log and the snapshots call `raise` before they store anything
 * of a newer format.
 */
export class FormatMark {
  readonly #write: (bytes: Buffer, done: ErrorFirstCallback) => void;
  /** The format of the intact mark on the disk; 0 for none. */
  #stored: number;
  /** The mark never falls below this format, also when it replaces a damaged one. */
  #wanted: number;
  /** The calls that wait for a running write; null if none runs. */
  #waiting: (() => void)[] | null = null;

  /** `found` is the content of the file, which is empty if it is missing. */
  constructor(found: Buffer, write: (bytes: Buffer, done: ErrorFirstCallback) => void) {
    this.#write = write;
    this.#stored = MARKS.find(({ format }) => found.equals(encodeFormatMark(format)))?.format ?? 0;
    this.#wanted = formatOfMark(found);
  }

  raise(format: number, done: ErrorFirstCallback): void {
    if (format <= this.#stored) done(null);
    else if (this.#waiting !== null) this.#waiting.push(() => this.raise(format, done));
    else this.#store(Math.max(format, this.#wanted), done);
  }

  #store(format: number, done: ErrorFirstCallback): void {
    const waiting: (() => void)[] = [];
    this.#waiting = waiting;
    this.#wanted = format;
    this.#write(encodeFormatMark(format), (error) => {
      if (error === null) this.#stored = format;
      this.#waiting = null;
      done(error);
      for (const retry of waiting) retry();
    });
  }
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

/** The newest mark fits all data that this release or an older one has stored. */
export const REWRITE_MARK = `unless a newer release has run on these data, write this line into ${FORMAT_FILE}: ${encodeFormatMark(STORED_FORMAT).toString().trim()}`;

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
