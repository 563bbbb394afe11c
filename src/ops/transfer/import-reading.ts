/** Converts the bytes of an import file to records: detects encoding and format, and applies options and start position. */

import { UsageError } from '../../base/usage-error.ts';
import type { ProgramFlags } from '../commands/program-commands.ts';
import type { ImportPosition } from './checkpoint.ts';
import { hasExplicitImportColumns, type ImportColumnNames } from './import-columns.ts';
import { detectImportFormat } from './import-detect.ts';
import { createFatalImportProblem, type ImportFormat, type LocatedImportRecord } from './import-items.ts';
import { readJsonImportRecords } from './import-json.ts';
import { readImportRecordsByLine } from './import-lines.ts';
import type { ImportByteSource } from './import-source.ts';
import {
  type DetectedTextEncoding,
  decodeTextChunks,
  detectTextEncoding,
  ImportTextDecodingError,
  nonTextFileReason,
} from './import-text.ts';

/** Import settings given by the caller; null where they are detected from the file. */
export interface ImportReaderOptions {
  readonly format: ImportFormat | null;
  readonly raw: boolean;
  readonly columns: ImportColumnNames;
  readonly separator: string | null;
}

export interface ImportRecordReader {
  readonly format: ImportFormat;
  /**
   * Whether a resumed import can start reading at a byte offset. If not, the file is read from its beginning and finished records
   * are skipped.
   */
  readonly canSeek: boolean;
  /**
   * Settings that determine how the import file is split into records, as JSON. An import can be resumed only with the same
   * settings.
   */
  readonly settings: string;
  items(start: ImportPosition): AsyncIterable<readonly LocatedImportRecord[]>;
}

export function parseImportReaderOptions(flags: ProgramFlags['import']): ImportReaderOptions {
  const separator = flags.separator?.replace(/^(\\t|tab)$/i, '\t') ?? null;
  if (separator !== null && !/^[^"\r\n]$/u.test(separator)) {
    throw new UsageError(`--separator cannot be "${separator}"`, { next: 'write one character, or tab' });
  }
  const columns = { key: flags.keyColumn, value: flags.valueColumn };
  return { format: flags.format, raw: flags.raw, columns, separator };
}

/**
 * Selects the decoder and parser for an import file. Throws a UsageError if the file is not text, its format is
 * ambiguous, or an option does not apply to the format.
 */
export function createImportRecordReader(
  name: string,
  source: ImportByteSource,
  options: ImportReaderOptions,
): ImportRecordReader {
  const reason = nonTextFileReason(source.head);
  if (reason !== null) throw new UsageError(`${name} is not text`, { next: reason });
  const start = detectTextEncoding(source.head);
  const beginning = new TextDecoder(start.encoding, { ignoreBOM: true }).decode(source.head.subarray(start.markBytes));
  const format = options.format ?? detectImportFormat(name, beginning, source.isWhole);
  if (format === null) {
    throw new UsageError(`${name} can be read as JSON and as TSV`, { next: 'say which with --format json, ndjson or tsv' });
  }
  refuseMisfits(format, options);
  const settings = JSON.stringify([format, start.encoding, options.raw, options.columns, options.separator]);
  const canSeek =
    start.encoding === 'utf-8' && (format === 'ndjson' || (format === 'tsv' && !hasExplicitImportColumns(options.columns)));
  const items = (from: ImportPosition): AsyncIterable<readonly LocatedImportRecord[]> =>
    untilUnreadable(itemsOf(source, format, options, { start, beginning }, canSeek && from.offset > 0 ? from : null));
  return { format, canSeek, settings, items };
}

function refuseMisfits(format: ImportFormat, { raw, columns, separator }: ImportReaderOptions): void {
  const misfit =
    raw && format !== 'tsv'
      ? '--raw is for TSV'
      : hasExplicitImportColumns(columns) && format !== 'tsv' && format !== 'csv'
        ? '--key-column and --value-column are for CSV and TSV'
        : separator !== null && format !== 'csv'
          ? '--separator is for CSV'
          : null;
  if (misfit !== null) throw new UsageError(misfit, { next: `this is read as ${format}; --format says otherwise` });
}

async function* itemsOf(
  source: ImportByteSource,
  format: ImportFormat,
  options: ImportReaderOptions,
  { start, beginning }: { readonly start: DetectedTextEncoding; readonly beginning: string },
  from: ImportPosition | null,
): AsyncGenerator<readonly LocatedImportRecord[]> {
  const { encoding, markBytes } = start;
  const bytes = source.bytes(from?.offset ?? markBytes);
  if (format === 'ndjson' || format === 'tsv') {
    const lineEnd = beginning.includes('\r') && !beginning.includes('\n') ? '\r' : '\n';
    const utf8 = encoding === 'utf-8' ? bytes : asUtf8(decodeTextChunks(bytes, encoding));
    yield* readImportRecordsByLine(utf8, { ...options, format, lineEnd }, from ?? { offset: markBytes, line: 0 });
  } else if (format === 'csv') {
    // The CSV parser is loaded only for the import of CSV files.
    const { readCsvRecords } = await import('./import-csv.ts');
    yield* readCsvRecords(decodeTextChunks(bytes, encoding), options, { text: beginning, isWhole: source.isWhole });
  } else yield* readJsonImportRecords(decodeTextChunks(bytes, encoding), format);
}

async function* asUtf8(pieces: AsyncIterable<string>): AsyncGenerator<Uint8Array> {
  for await (const piece of pieces) yield Buffer.from(piece);
}

/** Passes on imported records. Bytes that are invalid in the file's encoding become an import problem, which is the last item. */
async function* untilUnreadable(
  items: AsyncIterable<readonly LocatedImportRecord[]>,
): AsyncGenerator<readonly LocatedImportRecord[]> {
  try {
    yield* items;
  } catch (error) {
    if (!(error instanceof ImportTextDecodingError)) throw error;
    yield [{ ...createFatalImportProblem(error.message), line: error.line, end: 0 }];
  }
}
