/** Reads CSV files for an import with csv-parse, after detecting their separator and header. */
import { type CsvError, type Options, parse } from 'csv-parse';
import { parse as parseWhole } from 'csv-parse/sync';
import { propertiesOf } from '../../../base/properties.ts';
import { countLineEnds } from './decode.ts';
import {
  type Cells,
  isComment,
  isHeader,
  parseHeader,
  type Row,
  type TableOptions,
  type TableSample,
} from './header.ts';
import { fatal, type Item, MAX_RECORD_LENGTH, type Sample } from './items.ts';
import { isEmptyRow, MAX_CELLS, Table } from './table.ts';

export interface CsvSample extends TableSample {
  readonly separator: string;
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
export function sampleCsv(
  sample: Sample,
  separator: string | null,
  { columns, headerRows }: TableOptions,
): CsvSample | string {
  const names = (row?: Row): boolean =>
    row !== undefined && isHeader(parseHeader(row.cells, columns));
  const declared = /^sep=(.)[\r\n]/i.exec(sample.text)?.[1];
  if (declared !== undefined && (separator ?? declared) === declared) {
    const found = split(sample, declared);
    const rows = found.rows.slice(1);
    if (headerRows !== null || rows.some(names)) return { ...found, rows, hasDeclaration: true };
    if (separator === null) {
      return `no header with the columns key and value follows "sep=${declared}": add --header-rows`;
    }
  }

  if (separator !== null) return split(sample, separator);
  const samples = SEPARATORS.map((each) => split(sample, each));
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
function split({ text, isComplete }: Sample, separator: string): CsvSample {
  const beginning = text.slice(0, SAMPLE_UNITS);
  const isCut = !isComplete || text.length > SAMPLE_UNITS;
  const { rows, isInvalid } = parseRows(beginning, separator, isCut);
  const found = { format: 'csv', rows, separator, hasDeclaration: false, comments: '' } as const;
  const comments = isInvalid ? (LEADING_COMMENTS.exec(beginning)?.[0] ?? '') : '';
  if ((rows.at(-1)?.line ?? 0) >= countLineEnds(comments)) return found;
  const quoted = quoteComments(comments) + beginning.slice(comments.length);
  return { ...found, rows: parseRows(quoted, separator, isCut).rows, comments };
}

/** Turns each comment that has a quote into one cell. */
const quoteComments = (lines: string): string =>
  lines.replace(/[^\r\n]+/g, (line) =>
    isComment(line) && line.includes('"') ? `"${line.replaceAll('"', '""')}"` : line,
  );

function parseRows(
  text: string,
  separator: string,
  isCut: boolean,
): { readonly rows: readonly Row[]; readonly isInvalid: boolean } {
  const rows: Row[] = [];
  const on_record = (cells: string[], { lines }: { readonly lines: number }): null => {
    if (!isEmptyRow(cells)) rows.push({ cells, line: lines });
    return null;
  };

  try {
    parseWhole(text, { ...OPTIONS, delimiter: separator, on_record });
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

  constructor({ separator, hasDeclaration }: CsvSample, table: Table) {
    this.#table = table;
    this.#skipsRow = hasDeclaration;
    const on_record = (
      row: string[],
      { empty_lines: emptyLines }: { readonly empty_lines: number },
    ): null => {
      this.#take(row, emptyLines);
      return null;
    };
    this.#parser = parse({ ...OPTIONS, delimiter: separator, on_record });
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

  #take(row: Cells, emptyLines: number): void {
    const line = this.#lines + emptyLines + 1;
    this.#lines += row.reduce((sum, cell) => sum + countLineEnds(cell), 1);
    const parsed = this.#skipsRow || this.#failed ? null : this.#table.read(row);
    this.#skipsRow = false;
    if (parsed !== null) this.#items.push({ ...parsed, line, end: 0 });
    this.#failed ||= parsed?.type === 'problem' && parsed.isFatal === true;
  }

  #fail({ code }: CsvError): void {
    if (this.#failed) return;
    this.#failed = true;
    const line = this.#lines + this.#parser.info.empty_lines + 1;
    this.#items.push({ ...fatal(MESSAGES[code] ?? `not CSV (${code})`), line, end: 0 });
  }
}
