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
import { hasNames, styleOfHeader } from './formats/header.ts';
import {
  type Advice,
  type Batches,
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

/** Null means that it is detected. */
export interface ReadOptions extends CsvOptions {
  readonly format: ImportFormat | null;
  readonly encoding: string | null;
  readonly raw: boolean;
  readonly flatten: boolean;
  /** The number of the YAML document. Null if the file must have only one. */
  readonly document: number | null;
  readonly prunes: boolean;
  readonly skipBad: boolean;
  readonly prefix: string;
  /** The flags of the command, which advice repeats. */
  readonly flagWords?: readonly string[];
}

export interface ImportReader {
  readonly format: ImportFormat;
  readonly encoding: string;
  /** What is wrong with the beginning of the file. The only item is then this problem. */
  readonly warning: ImportWarning | null;
  /** Only a regular file can be read more than once. */
  items(dialect: Dialect | undefined): AsyncIterable<readonly Item[]>;
}

export function readOptions(flags: ProgramFlags['import']): ReadOptions {
  const { format, raw, trim, flatten, document, skipBad, headerRows } = flags;
  if (flags.fullKeys && flags.forcePrefix) {
    throw new UsageError('--full-keys and --force-prefix contradict each other', {
      next: 'leave one out',
    });
  }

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
    storesRepeatedHeader: format !== null && headerRows !== null,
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
  const settled = isQuoted ? { ...options, separator: '\t' } : options;
  const parser = await openParser(format, input, settled);
  const invalid = assumesUtf8 && !options.skipBad ? await findInvalidLine(input) : null;
  const warning = invalid ?? parser.warning ?? null;

  let readings = 0;
  async function* read(): AsyncGenerator<readonly Item[]> {
    readings += 1;
    if (warning !== null) return yield [stopAt(warning)];
    if (readings === 1) return yield* parser.batches;

    const again = await source.reopen();
    try {
      yield* (await openParser(format, { ...input, source: again }, settled)).batches;
    } finally {
      again.close();
    }
  }

  return {
    format,
    encoding,
    warning,
    items: ({ hasByteKeys = false } = {}) => finish(read(), options.prefix, hasByteKeys),
  };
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
        batches: lines(tsvParser(table, options)),
        warning: checkFirstRows(table, options),
      };
    }
    case 'csv': {
      // csv-parse is loaded only for CSV files.
      const { readCsv, sampleCsv } = await import('./formats/csv.ts');
      const table = sampleCsv(sample, options);
      if (typeof table === 'string') return { batches: [[stopAt({ line: 1, message: table })]] };
      return { batches: readCsv(text, table, options), warning: checkFirstRows(table, options) };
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

const stopAt = ({ line, message }: ImportWarning): Item => ({ ...fatal(message), line });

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
    ? { ...item.forEtcd, line: item.line }
    : item;
}

function withPrefix(item: Item, prefix: string, hasByteKeys: boolean): Item {
  if (item.type !== 'record') return item;
  const { key, line } = item;
  const refusal = hasByteKeys ? null : findKeyProblem(prefix + key);
  return refusal === null
    ? { ...item, key: prefix + key }
    : { ...problem(`with the prefix, ${refusal.detail}`, key), line };
}
