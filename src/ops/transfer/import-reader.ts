/** Chooses the decoder and the parser for an import file, from its beginning and the flags. */

import { basename } from 'node:path';
import { detectEncoding, type TextEncoding } from '../../base/text/edited-text.ts';
import { UsageError } from '../../base/usage-error.ts';
import { findKeyProblem } from '../../store/kv/key-order.ts';
import type { Dialect } from '../cluster/driver.ts';
import type { ProgramFlags } from '../commands/program-commands.ts';
import { identifyBinary, isBackup } from './formats/binary.ts';
import { decode, findInvalidUtf8 } from './formats/decode.ts';
import { detectFormat } from './formats/detect.ts';
import { isSequence } from './formats/detect-json.ts';
import { envParser } from './formats/env.ts';
import { readFlatJson } from './formats/flat-json.ts';
import { findWarning, hasNames, mayHaveHeader, type TableOptions } from './formats/header.ts';
import {
  type Advice,
  fatal,
  type ImportFormat,
  type ImportWarning,
  type Item,
  problem,
  type Sample,
  UnreadableError,
} from './formats/items.ts';
import { parseRecord, readJson } from './formats/json.ts';
import { type LineParser, readLines } from './formats/lines.ts';
import { propertiesParser } from './formats/properties.ts';
import { sampleTsv, tsvParser } from './formats/tsv.ts';
import { readYaml } from './formats/yaml-worker.ts';
import { chooseZeroCheck, refuseZeros, withRemarksOnZeros } from './formats/zeros.ts';
import { GzipError } from './gzip.ts';
import { formatAdvice, unpackedName } from './import-advice.ts';
import type { ImportByteSource } from './import-source.ts';

type Batches = AsyncIterable<readonly Item[]> | Iterable<readonly Item[]>;

/** Null means that it is detected. */
export interface ReadOptions extends TableOptions {
  readonly format: ImportFormat | null;
  readonly encoding: string | null;
  readonly separator: string | null;
  readonly raw: boolean;
  readonly flatten: boolean;
  /** The number of the YAML document. Null if the file must have only one. */
  readonly document: number | null;
  readonly prunes: boolean;
  readonly prefix: string;
  /** The flags of the command, which advice repeats. */
  readonly flagWords?: readonly string[];
}

export interface ImportReader {
  readonly format: ImportFormat;
  readonly encoding: string;
  /** All that decides how the file becomes records, as checkpoints store it. */
  readonly settings: string;
  /** Whether 0.1.0, whose checkpoints have no settings, can have read the file in this way. */
  readonly isPlain: boolean;
  /**
   * After a warning, the only item is a problem. A resumed import has already written those rows,
   * and continues.
   */
  items(isResumed: boolean, dialect: Dialect | undefined): Batches;
}

export function readOptions(flags: ProgramFlags['import']): ReadOptions {
  const { format, raw, flatten, document, skipBad, headerRows } = flags;
  const separator = flags.separator?.replace(/^(\\t|tab)$/i, '\t') ?? null;
  if (separator !== null && !/^[^"\r\n]$/u.test(separator)) {
    throw new UsageError(`--separator cannot be "${separator}"`, {
      next: 'write one character, or tab',
    });
  }

  const columns = { key: flags.keyColumn, value: flags.valueColumn };
  if (headerRows === 0 && hasNames(columns)) {
    throw new UsageError('--key-column and --value-column need a header', {
      next: 'remove --header-rows 0',
    });
  }

  const encoding = flags.encoding === null ? null : encodingName(flags.encoding);
  const prefix = flags.fullKeys ? '' : (flags.prefix ?? '');
  return {
    format,
    encoding,
    separator,
    raw,
    flatten,
    document,
    prunes: flags.prune,
    prefix,
    columns,
    headerRows,
    skipBad,
  };
}

function encodingName(label: string): string {
  try {
    return new TextDecoder(label.replace(/^cp936$/i, 'gbk').replace(/^utf16/i, 'utf-16')).encoding;
  } catch {
    throw new UsageError(`--encoding cannot be "${label}"`, {
      next: 'for example utf-8, utf-16le, gbk, gb18030, big5, shift_jis, euc-kr or windows-1252',
    });
  }
}

/**
 * Throws a UsageError if the file is not text, its format is unclear, or a flag does not apply to
 * the format.
 */
export async function openReader(
  path: string,
  source: ImportByteSource,
  options: ReadOptions,
): Promise<ImportReader> {
  const { head, isComplete } = source;
  const name = path === '-' ? 'standard input' : path;
  const advise = (advice: Advice): string => formatAdvice(advice, source, options.flagWords ?? []);
  const { markBytes, encoding: detected } = detectEncoding(head);
  const encoding = markBytes > 0 ? detected : (options.encoding ?? detected);
  const given = options.format ?? (isBackup(head) ? 'backup' : null);
  const binary = given === 'backup' ? null : identifyBinary(head, encoding);
  if (binary !== null) {
    throw new UsageError(`${name} is not text: it is ${binary[0]}`, { next: advise(binary[1]) });
  }

  const sample = { text: new TextDecoder(encoding).decode(head, { stream: true }), isComplete };
  const baseName = source.isGzipped ? unpackedName(path) : basename(path);
  const format = given ?? detectFormat({ name, baseName }, sample, advise);
  refuseUnusedOptions(format, options);
  const parser = await openParser(format, { source, sample, encoding, markBytes }, options);
  const guessesUtf8 =
    format !== 'backup' && encoding === 'utf-8' && options.encoding === null && !options.skipBad;
  const warning =
    (guessesUtf8 ? findInvalidUtf8(head, isComplete) : null) ?? parser.warning ?? null;
  const { raw, columns, separator, prefix, headerRows } = options;

  // Without these two flags, the settings equal those that 0.2.0 stores.
  const extra = prefix === '' && headerRows === null ? [] : [prefix, headerRows];
  // Release 0.3.0 counted such a header as a record, so its checkpoints do not apply.
  if (parser.hasPlainHeader === true && headerRows === null && !hasNames(columns)) {
    extra.push('header');
  }

  if (options.flatten) extra.push('flatten');
  if (options.document !== null) extra.push(`document ${options.document}`);
  return {
    format,
    encoding,
    settings: JSON.stringify([format, encoding, raw, columns, separator, ...extra]),
    isPlain:
      ['ndjson', 'tsv', 'json'].includes(format) && encoding === 'utf-8' && extra.length === 0,
    items: (isResumed, { hasByteKeys = false } = {}) =>
      warning === null || isResumed
        ? finish(parser.batches, prefix, hasByteKeys)
        : [[stopAt(warning)]],
  };
}

function refuseUnusedOptions(format: ImportFormat, options: ReadOptions): void {
  const { raw, flatten, document, columns, separator, headerRows } = options;
  const rules: readonly (readonly [boolean, readonly ImportFormat[], string])[] = [
    [raw, ['tsv', 'env'], '--raw is for TSV and .env'],
    [flatten, ['yaml', 'json'], '--flatten is for YAML and JSON'],
    [document !== null, ['yaml'], '--document is for YAML'],
    [hasNames(columns), ['csv', 'tsv'], '--key-column and --value-column are for CSV and TSV'],
    [headerRows !== null, ['csv', 'tsv'], '--header-rows is for CSV and TSV'],
    [separator !== null, ['csv'], '--separator is for CSV'],
  ];

  const violated = rules.find(([isGiven, formats]) => isGiven && !formats.includes(format));
  if (violated !== undefined) {
    throw new UsageError(violated[2], {
      next: `the file is read as ${format}; use --format to change that`,
    });
  }
}

interface Input extends TextEncoding {
  readonly source: ImportByteSource;
  readonly sample: Sample;
}

async function openParser(
  format: ImportFormat,
  { source, sample, encoding, markBytes }: Input,
  options: ReadOptions,
): Promise<{
  readonly batches: Batches;
  readonly warning?: ImportWarning | null;
  readonly hasPlainHeader?: boolean;
}> {
  const bytes = source.bytes(markBytes);
  const zeroCheck = chooseZeroCheck(format, options.prunes);
  const decoded = decode(bytes, encoding);
  const text = zeroCheck === null ? decoded : refuseZeros(decoded, zeroCheck);
  const lineEnd = sample.text.includes('\r') && !sample.text.includes('\n') ? '\r' : '\n';
  const lines = (parser: LineParser): Batches =>
    readLines(
      encoding === 'utf-8' && zeroCheck === null ? bytes : toUtf8(text),
      parser,
      lineEnd,
      markBytes,
    );

  switch (format) {
    case 'backup':
      return { batches: (await import('./formats/backup.ts')).readBackup(source.bytes(0)) };
    case 'ndjson':
      return { batches: lines({ parse: parseRecord }) };
    case 'env':
    case 'properties':
      return {
        batches: readLines(
          toUtf8(withLineFeeds(text)),
          withRemarksOnZeros(format === 'env' ? envParser(options.raw) : propertiesParser),
        ),
      };
    case 'tsv': {
      const table = sampleTsv(sample, options.raw);
      return {
        batches: lines(tsvParser(table, options, options.raw)),
        warning: findWarning(table, options),
        hasPlainHeader: mayHaveHeader(table),
      };
    }
    case 'csv': {
      // csv-parse is loaded only for CSV files.
      const { readCsv, sampleCsv } = await import('./formats/csv.ts');
      const table = sampleCsv(sample, options.separator, options);
      if (typeof table === 'string') return { batches: [[stopAt({ line: 1, message: table })]] };
      return { batches: readCsv(text, table, options), warning: findWarning(table, options) };
    }
    case 'yaml':
      return { batches: readYaml(withLineFeeds(text), options) };
    default:
      if (options.flatten) return { batches: readFlatJson(text) };
      return { batches: readJson(text, format, format !== 'json' && isSequence(sample)) };
  }
}

const stopAt = ({ line, message }: ImportWarning): Item => ({ ...fatal(message), line, end: 0 });

async function* toUtf8(pieces: AsyncIterable<string>): AsyncGenerator<Uint8Array> {
  for await (const piece of pieces) yield Buffer.from(piece);
}

async function* withLineFeeds(pieces: AsyncIterable<string>): AsyncGenerator<string> {
  let previous = '';
  for await (const piece of pieces) {
    yield piece
      .slice(previous.endsWith('\r') && piece.startsWith('\n') ? 1 : 0)
      .replace(/\r\n?/g, '\n');
    previous = piece || previous;
  }
}

/**
 * Adds the prefix, admits records beyond this store's limits if the target takes them, and ends an
 * unreadable file with a problem.
 */
async function* finish(
  batches: Batches,
  prefix: string,
  hasByteKeys: boolean,
): AsyncGenerator<readonly Item[]> {
  let lastLine = 0;
  try {
    for await (const read of batches) {
      lastLine = read.at(-1)?.line ?? lastLine;
      const batch = hasByteKeys ? read.map(admitBeyondLimits) : read;
      yield prefix === '' ? batch : batch.map((item) => withPrefix(item, prefix, hasByteKeys));
    }
  } catch (error) {
    if (error instanceof UnreadableError) {
      yield [stopAt(error)];
    } else if (error instanceof GzipError) {
      yield [stopAt({ line: lastLine + 1, message: error.message })];
    } else {
      throw error;
    }
  }
}

function admitBeyondLimits(item: Item): Item {
  return item.type === 'problem' && item.forEtcd !== undefined
    ? { ...item.forEtcd, line: item.line, end: item.end }
    : item;
}

function withPrefix(item: Item, prefix: string, hasByteKeys: boolean): Item {
  if (item.type !== 'record') return item;
  const { key, line, end } = item;
  const refusal = hasByteKeys ? null : findKeyProblem(prefix + key);
  return refusal === null
    ? { ...item, key: prefix + key }
    : { ...problem(`with the prefix, ${refusal.detail}`, key), line, end };
}
