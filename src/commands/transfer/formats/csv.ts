/** Reads CSV files for an import with csv-parse, after detecting their separator and header. */
import { type CsvError, type Info, type Options, parse } from 'csv-parse';
import { parse as parseWhole } from 'csv-parse/sync';
import { propertiesOf } from '../../../base/properties.ts';
import { countLineEnds } from '../../../base/text/decoding.ts';
import {
  type Cells,
  isHeader,
  parseHeader,
  type Row,
  type RowStyle,
  styleOfHeader,
  type TableOptions,
  type TableSample,
} from './header.ts';
import { atLine, fatal, type Item, MAX_RECORD_LENGTH, type Sample } from './items.ts';
import { isEmptyRow, MAX_CELLS, Table } from './table.ts';

interface CsvSyntax {
  readonly separator: string;
  /** Whether the spaces around cells are removed. Those within quotes always stay. */
  readonly trims: boolean;
}

export interface CsvOptions extends TableOptions {
  /** Null means that it is detected. */
  readonly separator: string | null;
  readonly trim: boolean;
}

export interface CsvSample extends TableSample, CsvSyntax {
  readonly trims: boolean;
  /** The first line declares the separator, as in `sep=;`. */
  readonly hasDeclaration: boolean;
  /** The comment lines at the top, if their quotes are not valid CSV; otherwise empty. */
  readonly comments: string;
}

const SEPARATORS = [',', ';', '\t', '|'] as const;
/**
 * Separators tried for a CSV file without a header. `|` is not among them: it is more often part of
 * a text.
 */
const SEPARATORS_OF_DATA: readonly string[] = [',', ';', '\t'];
const SAMPLE_UNITS = 65_536;
const HEADER_UNITS = 8_192;
const COMMENT = /^(?:(?:#+|!|\/\/)\s|#\p{L}+ )/u;
const LEADING_COMMENTS = /^(?:(?:(?:[#!;%]|\/\/|--|sep=)[^\r\n]*)?[\r\n])*/i;

const OPTIONS: Options = {
  record_delimiter: ['\r\n', '\n', '\r'],
  relax_column_count: true,
  skip_empty_lines: true,
  max_record_size: MAX_RECORD_LENGTH,
  // The size of a record does not count separators. Beyond this many cells they are text, which it
  // counts.
  ignore_last_delimiters: MAX_CELLS + 1,
};

function parserOptions(
  { separator, trims }: CsvSyntax,
  onRow: (row: Cells, style: RowStyle, info: Info) => void,
): Options {
  // With `raw`, the parser wraps each record, which its types do not know.
  const on_record = (wrapped: unknown, info: Info): null => {
    const { record, raw } = wrapped as { readonly record: Cells; readonly raw: string };
    onRow(record, isSpaced(raw, separator) ? 'spaced' : 'plain', info);
    return null;
  };
  return { ...OPTIONS, delimiter: separator, trim: trims, raw: true, on_record };
}

/** Whether a space follows every separator outside of quotes, apart from empty cells. */
function isSpaced(source: string, separator: string): boolean {
  if (!source.includes(`${separator} `)) return false;
  const [, ...cells] = source.replace(/"[^"]*"/g, '"').split(separator);
  const filled = cells.filter((cell) => cell.trim() !== '');
  return filled.length > 0 && filled.every((cell) => cell.startsWith(' '));
}

const SPACE_BEFORE_QUOTE = 'a space precedes a quoted cell: add --trim to remove such spaces';
const MESSAGES: Readonly<Record<string, string>> = {
  INVALID_OPENING_QUOTE:
    'a cell contains a quote: put the whole cell in quotes, and double the quotes inside it',
  CSV_INVALID_CLOSING_QUOTE:
    'text follows the closing quote of a cell: double the quotes inside a cell',
  CSV_QUOTE_NOT_CLOSED: 'a quoted cell never ends',
  CSV_MAX_RECORD_SIZE: 'the row is too long',
};

export async function* readCsv(
  source: AsyncIterable<string>,
  sample: CsvSample,
  options: TableOptions,
): AsyncGenerator<readonly Item[]> {
  const reader = new RowReader(sample, new Table(sample, options));
  let unread = sample.comments.length;
  if (unread > 0) yield await reader.push(quoteComments(sample.comments));
  try {
    for await (const text of source) {
      yield await reader.push(text.slice(unread));
      unread = Math.max(0, unread - text.length);
    }
  } catch (error) {
    // The parser looks ahead before it ends a row. Spaces release the last complete row, and
    // complete no other.
    yield await reader.push(' '.repeat(8));
    throw error;
  }

  yield await reader.end();
}

/**
 * Splits the first rows by the given separator or by the one that fits. Returns a message if
 * several fit.
 */
export function sampleCsv(sample: Sample, options: CsvOptions): CsvSample | string {
  // Only a parser that trims can read a header such as `"key", "value"`.
  const top = { text: sample.text.slice(0, HEADER_UNITS), isComplete: true };
  const trimmed = findSeparator(top, { ...options, trim: true });
  const isTyped = typeof trimmed !== 'string' && styleOfHeader(trimmed, options) === 'spaced';
  return findSeparator(sample, { ...options, trim: options.trim || isTyped });
}

function findSeparator(
  sample: Sample,
  { separator, trim: trims, columns, headerRows }: CsvOptions,
): CsvSample | string {
  const names = (row?: Row): boolean =>
    row !== undefined && isHeader(parseHeader(row.cells, columns));
  const declared = /^sep=(.)[\r\n]/i.exec(sample.text)?.[1];
  if (declared !== undefined && (separator ?? declared) === declared) {
    const found = split(sample, { separator: declared, trims });
    const rows = found.rows.slice(1);
    if (headerRows !== null || rows.some(names)) return { ...found, rows, hasDeclaration: true };
    if (separator === null) {
      return `no header with the columns key and value follows "sep=${declared}": add --header-rows`;
    }
  }

  if (separator !== null) return split(sample, { separator, trims });
  const samples = SEPARATORS.map((each) => split(sample, { separator: each, trims }));
  const withHeader =
    samples.find(({ rows }) => names(rows[0])) ?? samples.find(({ rows }) => rows.some(names));
  return (
    withHeader ??
    byPairs(
      samples.filter((each) => SEPARATORS_OF_DATA.includes(each.separator)),
      headerRows ?? 0,
    )
  );
}

function byPairs(samples: readonly CsvSample[], top: number): CsvSample | string {
  const width = ({ rows }: CsvSample): number => rows[top]?.cells.length ?? 0;
  const pairs = samples.filter((each) => width(each) === 2);
  const throughout = pairs.filter(({ rows }) =>
    rows.slice(top).every(({ cells }) => cells.length === 2),
  );
  const [first, second] = throughout.length > 0 ? throughout : pairs;
  if (first !== undefined && second !== undefined) {
    return `cells may be separated by ${nameOf(first)} or ${nameOf(second)}: say which with --separator`;
  }
  // If no separator fits, the widest first row gives the best error message.
  return first ?? samples.reduce((best, each) => (width(each) > width(best) ? each : best));
}

const nameOf = ({ separator }: CsvSample): string => (separator === '\t' ? 'tabs' : separator);

/**
 * A quote in a comment above the table counts as text, but only if the comment cannot be read as
 * CSV.
 */
function split({ text, isComplete }: Sample, syntax: CsvSyntax): CsvSample {
  const beginning = text.slice(0, SAMPLE_UNITS);
  const isCut = !isComplete || text.length > SAMPLE_UNITS;
  const { rows, isInvalid } = parseRows(beginning, syntax, isCut);
  const found = { format: 'csv', rows, ...syntax, hasDeclaration: false, comments: '' } as const;
  const comments = isInvalid ? (LEADING_COMMENTS.exec(beginning)?.[0] ?? '') : '';
  if ((rows.at(-1)?.line ?? 0) >= countLineEnds(comments)) return found;
  const quoted = quoteComments(comments) + beginning.slice(comments.length);
  return { ...found, rows: parseRows(quoted, syntax, isCut).rows, comments };
}

/** Turns each comment that has a quote into one cell. */
const quoteComments = (lines: string): string =>
  lines.replace(/[^\r\n]+/g, (line) =>
    COMMENT.test(line) && line.includes('"') ? `"${line.replaceAll('"', '""')}"` : line,
  );

function parseRows(
  text: string,
  syntax: CsvSyntax,
  isCut: boolean,
): { readonly rows: readonly Row[]; readonly isInvalid: boolean } {
  const rows: Row[] = [];
  const options = parserOptions(syntax, (cells, style, { lines }) => {
    if (!isEmptyRow(cells)) rows.push({ cells, style, line: lines });
  });

  try {
    parseWhole(text, options);
    if (isCut && rows.length > 1 && !text.endsWith('\n')) rows.pop();
    return { rows, isInvalid: false };
  } catch (error) {
    // The rows before a syntax error are enough; the import reports it in its place. A cut cell may
    // end after the sample.
    return { rows, isInvalid: !isCut || propertiesOf(error)['code'] !== 'CSV_QUOTE_NOT_CLOSED' };
  }
}

class RowReader {
  readonly #parser: ReturnType<typeof parse>;
  readonly #table: Table;
  #skipsRow: boolean;
  /** Lines of the rows so far. csv-parse counts the empty ones. */
  #lines = 0;
  #items: Item[] = [];
  #failed = false;

  constructor(sample: CsvSample, table: Table) {
    this.#table = table;
    this.#skipsRow = sample.hasDeclaration;
    this.#parser = parse(
      parserOptions(sample, (row, style, info) => this.#take(row, style, info.empty_lines)),
    );
    this.#parser.on('error', (error: CsvError) => this.#fail(error)).resume();
  }

  async push(text: string): Promise<readonly Item[]> {
    if (!this.#failed) {
      await new Promise<void>((resolve) => this.#parser.write(text, () => resolve()));
    }
    return this.#takeItems();
  }

  async end(): Promise<readonly Item[]> {
    if (!this.#failed) {
      await new Promise<void>((resolve) => this.#parser.once('close', resolve).end());
    }
    return this.#takeItems();
  }

  #takeItems(): readonly Item[] {
    const items = this.#items;
    this.#items = [];
    return items;
  }

  #take(row: Cells, style: RowStyle, emptyLines: number): void {
    const line = this.#lines + emptyLines + 1;
    this.#lines += row.reduce((sum, cell) => sum + countLineEnds(cell), 1);
    const parsed = this.#skipsRow || this.#failed ? null : this.#table.read(row, style);
    this.#skipsRow = false;
    if (parsed !== null) this.#items.push(atLine(parsed, line));
    this.#failed ||= parsed?.type === 'problem' && parsed.isFatal === true;
  }

  #fail({ code, field }: CsvError): void {
    if (this.#failed) return;
    this.#failed = true;
    const line = this.#lines + this.#parser.info.empty_lines + 1;
    const isAfterSpaces = code === 'INVALID_OPENING_QUOTE' && String(field).trim() === '';
    const message = isAfterSpaces ? SPACE_BEFORE_QUOTE : MESSAGES[code];
    this.#items.push({ ...fatal(message ?? `not CSV (${code})`), line });
  }
}
