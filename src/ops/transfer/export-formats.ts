/** The file formats of an export: how each begins, separates and ends. */

import { isNonUtf8ByteText } from '../../base/byte-text.ts';
import { quoteConsoleShellWord } from '../../base/text/quote.ts';
import { describeStoredBinaryValue } from '../../base/text/stored-value.ts';
import { formatTsvRow } from '../../base/text/tsv.ts';
import { UsageError } from '../../base/usage-error.ts';
import { encodeWireValue } from '../../client/values.ts';
import type { KeyValue } from '../../store/kv/commands.ts';
import type { EXPORT_FORMATS } from '../commands/program-commands.ts';
import { CSV_ESCAPED_CELLS_COLUMN_NAME } from './import-columns.ts';

export type ExportFormat = (typeof EXPORT_FORMATS)[number];

export interface ExportFileSyntax {
  readonly head: string;
  readonly row: (kv: KeyValue) => string;
  readonly between: string;
  readonly tail: string;
}

const SHAPES: Readonly<Record<ExportFormat, ExportFileSyntax>> = {
  ndjson: { head: '', row: (kv) => `${jsonRecordOf(kv)}\n`, between: '', tail: '' },
  tsv: { head: '', row: (kv) => `${formatTsvRow([kv.key, textOf(kv, 'TSV')])}\n`, between: '', tail: '' },
  csv: { head: 'key,value\n', row: (kv) => `${cellOf(kv.key)},${cellOf(textOf(kv, 'CSV'))}\n`, between: '', tail: '' },
  json: {
    head: '{',
    row: (kv) => `\n${JSON.stringify(kv.key)}: ${JSON.stringify(textOf(kv, 'such a JSON object'))}`,
    between: ',',
    tail: '\n}\n',
  },
};

/**
 * JSON export as an array of records, used if a value is not UTF-8: a plain object of keys and values could not mark it as
 * base64.
 */
const JSON_ARRAY: ExportFileSyntax = { head: '[', row: (kv) => `\n${jsonRecordOf(kv)}`, between: ',', tail: '\n]\n' };

function jsonRecordOf({ key, value }: KeyValue): string {
  return JSON.stringify({ key, ...encodeWireValue(value) });
}

/** Returns a value as text for an export format without binary values. Throws a UsageError if it is not UTF-8. */
function textOf({ key, value }: KeyValue, format: string): string {
  if (!isNonUtf8ByteText(value)) return value;
  throw new UsageError(
    `the value of ${quoteConsoleShellWord(key)} is not text (${describeStoredBinaryValue(value)}), and ${format} holds only text`,
    {
      next: 'add --format ndjson, which writes such values in base64',
    },
  );
}

/**
 * Layout of a CSV export in which a third column marks the cells that were protected with an apostrophe, so that an import
 * removes only those.
 */
const PROTECTED_CSV: ExportFileSyntax = {
  ...SHAPES.csv,
  head: `key,value,${CSV_ESCAPED_CELLS_COLUMN_NAME}\n`,
  row: protectedRow,
};

/**
 * Selects the layout of an export. `isSpecial`: at least one key or value needs the protected layout
 * (`needsEscapingInExportFormat`).
 */
export function selectExportLayout(format: ExportFormat, isSpecial: boolean): ExportFileSyntax {
  if (!isSpecial) return SHAPES[format];
  return format === 'csv' ? PROTECTED_CSV : format === 'json' ? JSON_ARRAY : SHAPES[format];
}

/** Whether an export in this format must read all keys before it writes the first: the beginning of the file depends on them. */
export function needsAllKeysBeforeExport(format: ExportFormat): boolean {
  return format === 'csv' || format === 'json';
}

export function needsEscapingInExportFormat(format: ExportFormat, { key, value }: KeyValue): boolean {
  if (format === 'csv') return isSpreadsheetFormula(key) || isSpreadsheetFormula(value);
  return format === 'json' && isNonUtf8ByteText(value);
}

/** Whether a spreadsheet would evaluate an exported text as a formula. Plain numbers are not formulas. */
function isSpreadsheetFormula(text: string): boolean {
  return /^[=+\-@\t\r\n\uff1d\uff0b\uff0d\uff20]/.test(text) && !/^[+-]\d+(?:[.,]\d+)?$/.test(text);
}

function protectedRow(kv: KeyValue): string {
  const { key } = kv;
  const value = textOf(kv, 'CSV');
  const marked = [isSpreadsheetFormula(key) ? 'key' : '', isSpreadsheetFormula(value) ? 'value' : ''].filter(Boolean).join(' ');
  return `${protectedCell(key)},${protectedCell(value)},${marked}\n`;
}

function protectedCell(text: string): string {
  return cellOf(isSpreadsheetFormula(text) ? `'${text}` : text);
}

function cellOf(text: string): string {
  return /[",;\t\r\n]|^\s|\s$/.test(text) ? `"${text.replaceAll('"', '""')}"` : text;
}
