/**
 * Reads import files with one record per line: NDJSON and TSV. The line length is limited: an endless line is reported as a
 * problem and does not fill the memory.
 */
import { parseTsvRow } from '../../base/text/tsv.ts';
import {
  findImportTableColumns,
  hasExplicitImportColumns,
  type ImportColumnIndexes,
  type ImportColumnNames,
  isEmptyImportTableRow,
  parseImportRow,
} from './import-columns.ts';
import {
  createFatalImportProblem,
  createImportProblem,
  type LocatedImportRecord,
  MAX_IMPORT_RECORD_LENGTH,
  type ParsedImportRecord,
} from './import-items.ts';
import { parseNdjsonRecord } from './import-json.ts';
import { invalidImportEncodingMessage } from './import-text.ts';

export interface LineImportOptions {
  readonly format: 'ndjson' | 'tsv';
  /** The character that ends a line of the import file: LF, or CR in files that have no LF. */
  readonly lineEnd: '\n' | '\r';
  /** Whether backslashes in an imported TSV file are read literally instead of as escapes. */
  readonly raw: boolean;
  readonly columns: ImportColumnNames;
}

/** The position after which a resumed import continues: byte offset and line number. */
export interface LineImportResumePosition {
  readonly offset: number;
  readonly line: number;
}

/**
 * Parses an import file line by line. Yields one array of records per chunk of the file, so that the reader awaits once for many
 * records.
 */
export async function* readImportRecordsByLine(
  source: AsyncIterable<Uint8Array>,
  options: LineImportOptions,
  from: LineImportResumePosition = { offset: 0, line: 0 },
): AsyncGenerator<readonly LocatedImportRecord[]> {
  const splitter = new LineSplitter(from, options.lineEnd.charCodeAt(0));
  const parse = options.format === 'ndjson' ? parseNdjsonRecord : tsvParser(options);
  for await (const chunk of source) yield itemsOf(splitter.push(chunk), parse);
  yield itemsOf(splitter.end(), parse);
}

interface RawLine {
  /** The bytes of a line in the import file; null if it exceeded the maximum length. */
  readonly bytes: Uint8Array | null;
  readonly line: number;
  readonly end: number;
}

class LineSplitter {
  readonly #lineEnd: number;
  #parts: Uint8Array[] = [];
  #kept = 0;
  #tooLong = false;
  #offset: number;
  #line: number;

  constructor({ offset, line }: LineImportResumePosition, lineEnd: number) {
    this.#offset = offset;
    this.#line = line;
    this.#lineEnd = lineEnd;
  }

  push(chunk: Uint8Array): readonly RawLine[] {
    const lines: RawLine[] = [];
    let from = 0;
    for (let at = chunk.indexOf(this.#lineEnd); at >= 0; at = chunk.indexOf(this.#lineEnd, from)) {
      this.#keep(chunk.subarray(from, at));
      this.#offset += at + 1 - from;
      lines.push(this.#take());
      from = at + 1;
    }
    this.#keep(chunk.subarray(from));
    this.#offset += chunk.length - from;
    return lines;
  }

  end(): readonly RawLine[] {
    return this.#kept > 0 || this.#tooLong ? [this.#take()] : [];
  }

  #keep(part: Uint8Array): void {
    if (part.length === 0 || this.#tooLong) return;
    this.#kept += part.length;
    if (this.#kept > MAX_IMPORT_RECORD_LENGTH) {
      this.#tooLong = true;
      this.#parts = [];
    } else this.#parts.push(part);
  }

  #take(): RawLine {
    const bytes = this.#tooLong ? null : this.#parts.length === 1 ? (this.#parts[0] ?? null) : Buffer.concat(this.#parts);
    this.#parts = [];
    this.#kept = 0;
    this.#tooLong = false;
    this.#line += 1;
    return { bytes, line: this.#line, end: this.#offset };
  }
}

/** Parses one line of an import file; null for a line without a record, such as a header. */
type LineParser = (text: string) => ParsedImportRecord | null;

const decoder = new TextDecoder('utf-8', { fatal: true, ignoreBOM: true });

function itemsOf(lines: readonly RawLine[], parse: LineParser): readonly LocatedImportRecord[] {
  return lines.flatMap(({ bytes, line, end }): LocatedImportRecord[] => {
    const parsed = bytes === null ? createImportProblem('the line is too long') : parseBytes(bytes, parse);
    return parsed === null ? [] : [{ ...parsed, line, end }];
  });
}

function parseBytes(bytes: Uint8Array, parse: LineParser): ParsedImportRecord | null {
  let text: string;
  try {
    text = decoder.decode(bytes);
  } catch {
    return createImportProblem(invalidImportEncodingMessage('utf-8'));
  }
  const line = text.endsWith('\r') ? text.slice(0, -1) : text;
  return line === '' ? null : parse(line);
}

function tsvParser({ raw, columns: wanted }: LineImportOptions): LineParser {
  let columns: ImportColumnIndexes | null = null;
  let isFirst = hasExplicitImportColumns(wanted);
  return (text) => {
    if (text.trim() === '' && !text.includes('\t')) return null;
    const row = raw ? text.split('\t') : parseTsvRow(text);
    if (isFirst) {
      isFirst = false;
      const header = findImportTableColumns(row, wanted);
      if (typeof header === 'string') return createFatalImportProblem(header);
      columns = header;
      return null;
    }
    if (isEmptyImportTableRow(row)) return null;
    if (columns === null && row.length !== 2) return createImportProblem(notTwoCells(row.length));
    const record = parseImportRow(row, columns);
    const hasEscape = !raw && text.includes('\\') && row.join('\t') !== text;
    const remark = hasEscape ? 'escape' : /^".*"(?:\t|$)/.test(text) ? 'quotes' : null;
    return record.type === 'record' && remark !== null ? { ...record, remark } : record;
  };
}

function notTwoCells(count: number): string {
  return `not a key, a tab and a value${count > 2 ? `, but ${count} cells: --key-column and --value-column name two of them` : ''}`;
}
