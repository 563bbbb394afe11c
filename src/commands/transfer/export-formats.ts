/** The file formats of an export: how each begins, separates and ends. */

import { isNonUtf8ByteText, textToBytes } from '../../base/byte-text.ts';
import { beginsLikeUtf16 } from '../../base/text/decoding.ts';
import { quoteConsoleShellWord } from '../../base/text/quote.ts';
import { describeStoredBinaryValue } from '../../base/text/stored-value.ts';
import { formatExportedTsvRow, unescapeTsvCell } from '../../base/text/tsv.ts';
import { UsageError } from '../../base/usage-error.ts';
import { encodeWireValue } from '../../client/values.ts';
import type { KeyValue } from '../../protocol/keys/key-value.ts';
import type { EXPORT_FORMATS } from '../programs/data.ts';
import { identifyBinary, isBackup } from './formats/binary.ts';
import { isDetectedAsTsv } from './formats/detect.ts';
import { isDataRow, parseHeader, repeats } from './formats/header.ts';
import {
  againstAnyChange,
  againstFormulas,
  MARK_COLUMN,
  MAX_CELL_LENGTH,
  type Protection,
  protect,
} from './formats/spreadsheet.ts';

export type ExportFormat = (typeof EXPORT_FORMATS)[number];

/** `ttlMs` is the time to live of the key's lease, or without `lease` the time that it has left. */
export type ExportedKey = KeyValue & { readonly ttlMs?: number };

export const keepsLeases = (format: ExportFormat): boolean => format === 'ndjson';

export interface ExportFileSyntax {
  /** A function gets the text of the first rows. */
  readonly head: string | ((rows: string) => string);
  readonly row: (kv: ExportedKey) => string;
  readonly between: string;
  readonly tail: string;
}

const COLUMNS = ['key', 'value'];

const SHAPES: Readonly<Record<ExportFormat, ExportFileSyntax>> = {
  ndjson: { head: '', row: (kv) => `${jsonRecordOf(kv)}\n`, between: '', tail: '' },
  tsv: { head: tsvHead, row: tsvRow, between: '', tail: '' },
  csv: { head: 'key,value\n', row: csvRow, between: '', tail: '' },
  spreadsheet: {
    // Excel reads UTF-8 only after a byte-order mark.
    head: `\ufeffkey,value,${MARK_COLUMN}\n`,
    row: (kv) => protectedRow(kv, againstAnyChange, MAX_CELL_LENGTH),
    between: '',
    tail: '',
  },
  json: {
    head: '{',
    row: (kv) => `\n${JSON.stringify(kv.key)}: ${JSON.stringify(textOf(kv, 'such a JSON object'))}`,
    between: ',',
    tail: '\n}\n',
  },
};

/** Used if a value is not UTF-8: a plain object of keys and values could not mark it as base64. */
const JSON_ARRAY: ExportFileSyntax = {
  // The space tells an import that the values are not base64, whatever they look like.
  head: '[ ',
  row: (kv) => `\n${jsonRecordOf(kv)}`,
  between: ',',
  tail: '\n]\n',
};

/**
 * `key` has lone surrogates for bytes that are not UTF-8. Tools such as jq replace those, so
 * `keyBase64` has the bytes too.
 */
function jsonRecordOf({ key, value, lease, ttlMs }: ExportedKey): string {
  const bytes = isNonUtf8ByteText(key) && { keyBase64: textToBytes(key).toString('base64') };
  return JSON.stringify({
    key,
    ...bytes,
    ...encodeWireValue(value),
    ...(ttlMs !== undefined && { lease, ttlMs }),
  });
}

/**
 * Returns a value as text for an export format without binary values. Throws a UsageError if it is
 * not UTF-8.
 */
function textOf({ key, value }: KeyValue, format: string): string {
  if (isNonUtf8ByteText(key)) {
    throw new UsageError(
      `the key ${quoteConsoleShellWord(key)} is not text, and ${format} holds only text`,
      {
        next: 'add --format ndjson, which holds any key',
      },
    );
  }
  if (!isNonUtf8ByteText(value)) return value;

  throw new UsageError(
    `the value of ${quoteConsoleShellWord(key)} is not text (${describeStoredBinaryValue(value)}), and ${format} holds only text`,
    {
      next: 'add --format ndjson, which writes such values in base64',
    },
  );
}

/**
 * A third column marks the cells that are protected with an apostrophe, so that an import removes
 * only those.
 */
const PROTECTED_CSV: ExportFileSyntax = {
  ...SHAPES.csv,
  head: `key,value,${MARK_COLUMN}\n`,
  row: (kv) => protectedRow(kv, againstFormulas),
};

/** `isSpecial`: at least one key or value needs the protected layout (`needsEscaping`). */
export function selectExportLayout(format: ExportFormat, isSpecial: boolean): ExportFileSyntax {
  if (!isSpecial) return SHAPES[format];
  if (format === 'csv') return PROTECTED_CSV;
  return format === 'json' ? JSON_ARRAY : SHAPES[format];
}

/**
 * Whether an export in this format must read all keys before it writes the first: the beginning of
 * the file depends on them.
 */
export function needsAllKeysBeforeExport(format: ExportFormat): boolean {
  return format === 'csv' || format === 'json';
}

export function needsEscaping(format: ExportFormat, { key, value }: KeyValue): boolean {
  if (format === 'csv') {
    const cells = [key, value];
    return repeats(cells, COLUMNS) || cells.some((cell) => againstFormulas(cell) !== 'none');
  }
  return format === 'json' && (isNonUtf8ByteText(value) || isNonUtf8ByteText(key));
}

/** TSV has a header only if an import would not read its first rows as data. */
function tsvHead(text: string): string {
  const bytes = Buffer.from(text);
  const rows = text.split('\n').map((line) => line.split('\t'));
  const isPlainText =
    !text.startsWith('\ufeff') &&
    !beginsLikeUtf16(bytes) &&
    !isBackup(bytes) &&
    identifyBinary(bytes, 'utf-8') === null;
  const isData =
    isDetectedAsTsv({ text, isComplete: true }) &&
    isDataRow(rows[0]?.map(unescapeTsvCell) ?? []) &&
    rows.every((row) => parseHeader(row, { key: null, value: null }) === null);
  return text === '' || (isPlainText && isData) ? '' : `${COLUMNS.join('\t')}\n`;
}

/** An empty third cell tells the record `key`, `value` from a repeated header. */
function tsvRow(kv: KeyValue): string {
  const cells = [kv.key, textOf(kv, 'TSV')];
  return `${formatExportedTsvRow(repeats(cells, COLUMNS) ? [...cells, ''] : cells)}\n`;
}

function csvRow(kv: KeyValue): string {
  return `${cellOf(kv.key)},${cellOf(textOf(kv, 'CSV'))}\n`;
}

function protectedRow(
  kv: KeyValue,
  against: (text: string) => Protection,
  maxLength = Number.POSITIVE_INFINITY,
): string {
  const text = textOf(kv, 'CSV');
  const key = protect('key', kv.key, against(kv.key));
  const value = protect('value', text, against(text));
  if (value.cell.length > maxLength) {
    throw new UsageError(
      `the value of ${quoteConsoleShellWord(kv.key)} exceeds the ${maxLength} characters of a spreadsheet's cell`,
      {
        next: 'choose other keys with --prefix, or use --format csv',
      },
    );
  }

  return `${cellOf(key.cell)},${cellOf(value.cell)},${`${key.mark} ${value.mark}`.trim()}\n`;
}

function cellOf(text: string): string {
  return /[",;\t\r\n]|^\s|\s$/.test(text) ? quoted(text) : text;
}

const quoted = (text: string): string => `"${text.replaceAll('"', '""')}"`;
