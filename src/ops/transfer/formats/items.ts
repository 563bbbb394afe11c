/** What the readers of all formats yield: records, problems and notes, each with its place in the file. */
import { isUtf8 } from 'node:buffer';
import { bytesToText } from '../../../base/byte-text.ts';
import { LIMITS } from '../../../base/limits.ts';
import { quoteConsoleShellWord } from '../../../base/text/quote.ts';
import { findKeyProblem, findValueProblem } from '../../../store/kv/key-order.ts';
import type { IMPORT_FORMATS } from '../../commands/program-commands.ts';
import type { Remark } from './remarks.ts';

export type ImportFormat = (typeof IMPORT_FORMATS)[number];

export interface ImportRecord {
  readonly type: 'record';
  readonly key: string;
  readonly value: string;
  readonly remarks?: readonly Remark[];
}

export interface Problem {
  readonly type: 'problem';
  readonly message: string;
  readonly key?: string;
  /** The rest of the file cannot be read. */
  readonly isFatal?: true;
}

/** Remarks that belong to no record. Checkpoints count records and problems, but not notes. */
export interface Note {
  readonly type: 'note';
  readonly remarks: readonly Remark[];
}

export interface Place {
  /** Counted from 1. */
  readonly line: number;
  /** The byte offset after the record; 0 in formats without offsets. */
  readonly end: number;
}

export type Parsed = ImportRecord | Problem;
export type Item = (Parsed | Note) & Place;

/** A reason to write nothing until an option says how to read the file. */
export interface Doubt {
  readonly line: number;
  readonly message: string;
}

/** The beginning of a file, from which its format and layout are detected. */
export interface Sample {
  readonly text: string;
  readonly isWhole: boolean;
}

/** In UTF-16 units: each byte of key and value may be written as a six-character escape. */
export const MAX_RECORD_LENGTH = 6 * (LIMITS.keyBytes + LIMITS.valueBytes) + 1_024;
const EXCERPT_LENGTH = 80;

export const shorten = (text: string): string =>
  text.length > EXCERPT_LENGTH ? `${text.slice(0, EXCERPT_LENGTH).toWellFormed()}…` : text;

/** Text of the file as a message quotes it. */
export const excerpt = (text: string): string => quoteConsoleShellWord(shorten(text));

export function problem(message: string, key?: unknown): Problem {
  return { type: 'problem', message, ...(typeof key === 'string' && key !== '' && { key: shorten(key) }) };
}

export function fatal(message: string, key?: string): Problem {
  return { ...problem(message, key), isFatal: true };
}

/** A record, or the reason why the store would refuse it. */
export function record(key: string, value: string | Buffer, remarks: readonly Remark[] = []): Parsed {
  if (typeof value !== 'string' && isUtf8(value)) return record(key, value.toString('utf8'), remarks);
  const refusal = findKeyProblem(key) ?? (typeof value === 'string' ? findValueProblem(value) : null);
  if (refusal !== null) return problem(refusal.detail, key);
  if (value.length > LIMITS.valueBytes) return problem(`a value has at most ${LIMITS.valueBytes} bytes`, key);
  return { type: 'record', key, value: typeof value === 'string' ? value : bytesToText(value), remarks };
}

/** Null for anything but base64. */
export function fromBase64(text: unknown): Buffer | null {
  if (typeof text !== 'string' || !/^[A-Za-z0-9+/]*={0,2}$/.test(text) || text.length % 4 !== 0) return null;
  return Buffer.from(text, 'base64');
}

/** Decoding allocates for each backslash escape, so text with more of them than a record has bytes is refused first. */
export function findEscapeProblem(text: string): Problem | null {
  let count = 0;
  for (let at = text.indexOf('\\'); at >= 0; at = text.indexOf('\\', at + 2)) count += 1;
  return count > LIMITS.keyBytes + LIMITS.valueBytes ? problem('the record is too long', text.split(/[\t=]/, 1)[0]) : null;
}
