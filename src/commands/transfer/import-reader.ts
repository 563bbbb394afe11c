/** Chooses the decoder and the parser for an import file, from its beginning and the flags. */

import { basename } from 'node:path';
import { legacyHookDecode, normalizeEncoding, TextDecoder } from '@exodus/bytes/encoding.js';
import {
  beginsLikeUtf16,
  chooseEncoding,
  decodeStream,
  InvalidTextError,
  type TextEncoding,
} from '../../base/text/decoding.ts';
import { UsageError } from '../../base/usage-error.ts';
import type { Dialect } from '../../cluster/driver.ts';
import { findKeyProblem } from '../../protocol/keys/key-order.ts';
import type { ProgramFlags } from '../program-commands.ts';
import { identifyBinary, isBackup } from './formats/binary.ts';
import type { CsvOptions } from './formats/csv.ts';
import { detectFormat } from './formats/detect.ts';
import { findJsonWarning, isSequence } from './formats/detect-json.ts';
import { envParser } from './formats/env.ts';
import { readFlatJson } from './formats/flat-json.ts';
import { hasNames, mayHaveHeader, styleOfHeader } from './formats/header.ts';
import {
  type Advice,
  describeInvalidLine,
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
import { checkFirstRows } from './formats/table.ts';
import { sampleTsv, tsvParser } from './formats/tsv.ts';
import { readYaml } from './formats/yaml-worker.ts';
import { chooseZeroCheck, refuseZeros } from './formats/zeros.ts';
import { GzipError } from './gzip.ts';
import { formatAdvice, unpackedName } from './import-advice.ts';
import type { ImportByteSource } from './import-source.ts';

type Batches = AsyncIterable<readonly Item[]> | Iterable<readonly Item[]>;

/** These can turn out to be unfit far from their beginning, so a file is checked to its end first. */
const CHECKED_FIRST: readonly ImportFormat[] = ['properties', 'etcd', 'consul'];

/** Null means that it is detected. */
export interface ReadOptions extends CsvOptions {
  readonly format: ImportFormat | null;
  readonly encoding: string | null;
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
  const { format, raw, trim, flatten, document, skipBad, headerRows } = flags;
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
    isFormatNamed: format !== null,
    separator,
    raw,
    trim,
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
  const name = normalizeEncoding(
    label
      .replace(/^cp936$/i, 'gbk')
      .replace(/^cp949$/i, 'euc-kr')
      .replace(/^utf16/i, 'utf-16'),
  );

  // The Encoding Standard gives this name to the encodings that it refuses to read.
  if (name !== null && name !== 'replacement') return name;
  throw new UsageError(`--encoding cannot be "${label}"`, {
    next: 'for example utf-8, utf-16le, gbk, gb18030, big5, shift_jis, euc-kr or windows-1252',
  });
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
  const { markBytes, encoding } = chooseEncoding(head, options.encoding);
  const given = options.format ?? (isBackup(head) ? 'backup' : null);
  const assumesUtf8 = given !== 'backup' && encoding === 'utf-8' && options.encoding === null;
  if (assumesUtf8 && beginsLikeUtf16(head)) {
    throw new UsageError(`${name} may be UTF-16 without a byte-order mark`, {
      next: `add --encoding utf-16${head[0] === 0 ? 'be' : 'le'}, or --encoding utf-8 if the zero bytes are text`,
    });
  }

  const binary = given === 'backup' ? null : identifyBinary(head, encoding);
  if (binary !== null) {
    throw new UsageError(`${name} is not text: it is ${binary[0]}`, { next: advise(binary[1]) });
  }

  // Detection must get past a bad line, which --skip-bad can leave out. No record comes from here.
  const sample = { text: legacyHookDecode(head, encoding), isComplete };
  const baseName = source.isGzipped ? unpackedName(path) : basename(path);
  const detected = given ?? detectFormat({ name, baseName }, sample, advise);
  refuseUnusedOptions(detected, options);

  const input = { source, sample, encoding, markBytes };
  const isQuoted = detected === 'tsv' && hasQuotedHeader(sample, options);
  const format = isQuoted ? 'csv' : detected;
  const parser = await openParser(
    format,
    input,
    isQuoted ? { ...options, separator: '\t' } : options,
  );
  const invalid = assumesUtf8 && !options.skipBad ? await findInvalidLine(input) : null;
  const warning = invalid ?? parser.warning ?? null;
  const damage =
    warning === null && CHECKED_FIRST.includes(format) && !options.prunes
      ? await findFatalProblem(format, input, options)
      : null;
  const { raw, columns, separator } = options;
  const extra = listFurtherSettings(options, parser);
  return {
    format,
    encoding,
    settings: JSON.stringify([format, encoding, raw, columns, separator, ...extra]),
    isPlain:
      ['ndjson', 'tsv', 'json'].includes(format) && encoding === 'utf-8' && extra.length === 0,
    items: (isResumed, { hasByteKeys = false } = {}) => {
      const refusal = damage ?? (isResumed ? null : warning);
      return refusal === null
        ? finish(parser.batches, options.prefix, hasByteKeys)
        : [[stopAt(refusal)]];
    },
  };
}

function listFurtherSettings(options: ReadOptions, parser: Parser): readonly unknown[] {
  const { columns, prefix, headerRows } = options;

  // Without these two flags, the settings equal those that 0.2.0 stores.
  const extra = prefix === '' && headerRows === null ? [] : [prefix, headerRows];
  // Release 0.3.0 counted such a header as a record, so its checkpoints do not apply.
  if (parser.hasPlainHeader === true && headerRows === null && !hasNames(columns)) {
    extra.push('header');
  }

  if (parser.trims === true) extra.push('trim');
  if (options.flatten) extra.push('flatten');
  if (options.document !== null) extra.push(`document ${options.document}`);
  return extra;
}

/** Then a spreadsheet has written the table, which is CSV with tabs. */
function hasQuotedHeader(sample: Sample, options: ReadOptions): boolean {
  return !options.isFormatNamed && styleOfHeader(sampleTsv(sample, true), options) === 'quoted';
}

/** Earlier lines may be misread too, since some Chinese words in GBK are valid UTF-8. */
async function findInvalidLine({ source, sample }: Input): Promise<ImportWarning | null> {
  if (!sample.text.includes('\ufffd')) return null;

  // The head may end inside a character.
  const { head, isComplete } = source;
  const whole = isComplete ? head : head.subarray(0, head.findLastIndex((byte) => byte < 0x80) + 1);
  try {
    await Array.fromAsync(decodeStream([whole]));
    return null;
  } catch (error) {
    if (error instanceof InvalidTextError) return warningOf(error);
    throw error;
  }
}

const warningOf = ({ line, fault }: InvalidTextError): ImportWarning => ({
  line,
  message: describeInvalidLine(fault),
});

/** Reads a file to its end without writing. A pipe can be read only once, and is not checked. */
async function findFatalProblem(
  format: ImportFormat,
  input: Input,
  options: ReadOptions,
): Promise<ImportWarning | null> {
  const source = await input.source.reopen?.();
  if (source === undefined) return null;
  try {
    const { batches } = await openParser(format, { ...input, source }, options);
    for await (const batch of finish(batches, '', false)) {
      for (const item of batch) if (item.type === 'problem' && item.isFatal === true) return item;
    }
    return null;
  } finally {
    source.close();
  }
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
    [options.trim, ['csv'], '--trim is for CSV'],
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

interface Parser {
  readonly batches: Batches;
  readonly warning?: ImportWarning | null;
  readonly hasPlainHeader?: boolean;
  readonly trims?: boolean;
}

async function openParser(
  format: ImportFormat,
  { source, sample, encoding, markBytes }: Input,
  options: ReadOptions,
): Promise<Parser> {
  const zeroCheck = chooseZeroCheck(format, options.prunes);
  const decoded = decodeStream(source.bytes(0), { encoding, Decoder: TextDecoder });
  const text = zeroCheck === null ? decoded : refuseZeros(decoded, zeroCheck);
  const lineEnd = sample.text.includes('\r') && !sample.text.includes('\n') ? '\r' : '\n';
  const lines = (parser: LineParser): Batches =>
    readLines(
      encoding === 'utf-8' && zeroCheck === null ? source.bytes(markBytes) : toUtf8(text),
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
          format === 'env' ? envParser(options.raw) : propertiesParser(),
        ),
      };
    case 'tsv': {
      const table = sampleTsv(sample, options.raw);
      return {
        batches: lines(tsvParser(table, options, options.raw)),
        warning: checkFirstRows(table, options),
        hasPlainHeader: mayHaveHeader(table),
      };
    }
    case 'csv': {
      // csv-parse is loaded only for CSV files.
      const { readCsv, sampleCsv } = await import('./formats/csv.ts');
      const table = sampleCsv(sample, options);
      if (typeof table === 'string') return { batches: [[stopAt({ line: 1, message: table })]] };
      const { trims } = table;
      const settled = { ...options, isFormatNamed: options.isFormatNamed || trims };
      return {
        batches: readCsv(text, table, settled),
        warning: checkFirstRows(table, settled),
        trims,
      };
    }
    case 'yaml':
      return { batches: readYaml(withLineFeeds(text), options) };
    case 'json':
      return {
        batches: options.flatten ? readFlatJson(text) : readJson(text, format),
        warning: findJsonWarning(sample, options.isFormatNamed || options.flatten),
      };
    default:
      return { batches: readJson(text, format, isSequence(sample)) };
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
    } else if (error instanceof InvalidTextError) {
      yield [stopAt(warningOf(error))];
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
