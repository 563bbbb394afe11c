/** What the parsers of all import formats return: records and problems, each with its position in the file. */

import { isUtf8 } from 'node:buffer';
import { bytesToText } from '../../base/byte-text.ts';
import { LIMITS } from '../../base/limits.ts';
import { findKeyProblem, findValueProblem } from '../../store/kv/key-order.ts';
import type { IMPORT_FORMATS } from '../commands/program-commands.ts';

export type ImportFormat = (typeof IMPORT_FORMATS)[number];

/**
 * Kinds of import data that were stored differently from how they are written; the import's summary names the first line of each.
 */
export type ImportWarningKind = 'escape' | 'quotes' | 'spaces' | 'no-value' | 'lease';

export type ParsedImportRecord =
  | { readonly type: 'record'; readonly key: string; readonly value: string; readonly remark?: ImportWarningKind }
  /** A record of the import file that cannot be imported. `isLast`: the rest of the file cannot be read after this problem. */
  | { readonly type: 'problem'; readonly message: string; readonly isLast?: true };

/**
 * A parsed import record with its position: `line` counts from 1; `end` is the byte offset after the record, 0 for formats
 * without byte offsets.
 */
export type LocatedImportRecord = ParsedImportRecord & { readonly line: number; readonly end: number };

/**
 * Maximum length of one record in an import file, in UTF-16 units: each byte of key and value may be written as a six-character
 * escape.
 */
export const MAX_IMPORT_RECORD_LENGTH = 6 * (LIMITS.keyBytes + LIMITS.valueBytes) + 1_024;

export function createImportProblem(message: string): ParsedImportRecord {
  return { type: 'problem', message };
}

export function createFatalImportProblem(message: string): ParsedImportRecord {
  return { type: 'problem', message, isLast: true };
}

/** Creates an import record, or a problem that says why the store would reject it. */
export function createImportRecord(key: string, value: string, remark?: ImportWarningKind): ParsedImportRecord {
  const refusal = findKeyProblem(key) ?? findValueProblem(value);
  if (refusal !== null) return createImportProblem(refusal.detail);
  return remark === undefined ? { type: 'record', key, value } : { type: 'record', key, value, remark };
}

/** Decodes base64 in an import file to bytes; null for text that is not base64. */
export function decodeBase64OrNull(text: unknown): Buffer | null {
  if (typeof text !== 'string' || !/^[A-Za-z0-9+/]*={0,2}$/.test(text) || text.length % 4 !== 0) return null;
  return Buffer.from(text, 'base64');
}

/** Creates an import record for a value of any bytes, or a problem that says why the store would reject it. */
export function createImportRecordOfBytes(key: string, value: Buffer, remark?: ImportWarningKind): ParsedImportRecord {
  if (isUtf8(value)) return createImportRecord(key, value.toString('utf8'), remark);
  const refusal = findKeyProblem(key);
  if (refusal !== null) return createImportProblem(refusal.detail);
  if (value.length > LIMITS.valueBytes) return createImportProblem(`a value has at most ${LIMITS.valueBytes} bytes`);
  const record = { type: 'record', key, value: bytesToText(value) } as const;
  return remark === undefined ? record : { ...record, remark };
}
