/** Reads CSV files for an import with csv-parse, after detecting their separator and header. */
import { type CsvError, type Options, parse } from 'csv-parse';
import { parse as parseWhole } from 'csv-parse/sync';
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
  type LocatedImportRecord,
  MAX_IMPORT_RECORD_LENGTH,
  type ParsedImportRecord,
} from './import-items.ts';

export interface CsvImportOptions {
  readonly columns: ImportColumnNames;
  /** The separator between the cells of the CSV file; null to detect it from the first rows. */
  readonly separator: string | null;
}

/** The beginning of a CSV file, from which its separator is detected. */
export interface CsvSample {
  readonly text: string;
  readonly isWhole: boolean;
}

const SEPARATORS = [',', ';', '\t', '|'] as const;
/** Separators tried for a CSV file without a header. `|` is not among them: it is more often part of a text. */
const SEPARATORS_OF_DATA: readonly string[] = [',', ';', '\t'];
const SAMPLE_UNITS = 65_536;

const OPTIONS: Options = {
  record_delimiter: ['\r\n', '\n', '\r'],
  relax_column_count: true,
  skip_empty_lines: true,
  max_record_size: MAX_IMPORT_RECORD_LENGTH,
};

/** Error messages for the user about wrong quotes in a CSV file, by error code of csv-parse. */
const MESSAGES: Readonly<Record<string, string>> = {
  INVALID_OPENING_QUOTE: 'a quote stands inside a cell: put the whole cell in quotes, and double those inside',
  CSV_INVALID_CLOSING_QUOTE: 'text follows the closing quote of a cell: double the quotes inside a cell',
  CSV_QUOTE_NOT_CLOSED: 'a quoted cell never ends',
  CSV_MAX_RECORD_SIZE: 'the row is too long',
};

export async function* readCsvRecords(
  source: AsyncIterable<string>,
  { columns: wanted, separator }: CsvImportOptions,
  beginning: CsvSample,
): AsyncGenerator<readonly LocatedImportRecord[]> {
  const found = separator === null ? separatorOf(beginning, wanted) : { separator, isNamed: false };
  if (typeof found === 'string') return yield [{ ...createFatalImportProblem(found), line: 1, end: 0 }];
  const reader = new RowReader(found.separator, wanted, found.isNamed);
  for await (const text of source) yield await reader.push(text);
  yield await reader.end();
}

/**
 * Detects the separator of a CSV file. `isNamed`: the first line declares it, as in `sep=;` from spreadsheets. Returns
 * an error text if none fits or several do.
 */
function separatorOf(beginning: CsvSample, wanted: ImportColumnNames): { separator: string; isNamed: boolean } | string {
  const named = /^sep=(.)(?:\r\n|\r|\n)/i.exec(beginning.text);
  if (named?.[1] !== undefined) {
    const [header] = sampleRows({ ...beginning, text: beginning.text.slice(named[0].length) }, named[1]);
    if (
      header !== undefined &&
      typeof findImportTableColumns(header, wanted) === 'object' &&
      findImportTableColumns(header, wanted) !== null
    ) {
      return { separator: named[1], isNamed: true };
    }
    return `the line "sep=${named[1]}" is a record, unless the next one names the columns key and value`;
  }
  const samples = SEPARATORS.map((separator) => ({ separator, rows: sampleRows(beginning, separator) }));
  const withHeader = samples.filter(({ rows: [first] }) => {
    const header = first === undefined ? null : findImportTableColumns(first, wanted);
    return header !== null && typeof header === 'object';
  });
  if (withHeader[0] !== undefined) return { separator: withHeader[0].separator, isNamed: false };
  const asData = samples.filter(({ separator }) => SEPARATORS_OF_DATA.includes(separator));
  const pairs = asData.filter(({ rows }) => rows[0]?.length === 2);
  const throughout = pairs.filter(({ rows }) => rows.every((row) => row.length === 2));
  const [first, second] = throughout.length > 0 ? throughout : pairs;
  if (first !== undefined && second !== undefined) {
    return `cells may be separated by ${nameOf(first.separator)} or ${nameOf(second.separator)}: say which with --separator`;
  }
  // No separator fits the CSV file: uses the one that gives the widest first row, so that its rows produce the error message.
  const widest = asData.reduce((best, each) => ((each.rows[0]?.length ?? 0) > (best.rows[0]?.length ?? 0) ? each : best));
  return { separator: (first ?? widest).separator, isNamed: false };
}

function nameOf(separator: string): string {
  return separator === '\t' ? 'tabs' : separator;
}

function sampleRows({ text, isWhole }: CsvSample, separator: string): readonly (readonly string[])[] {
  const isCut = !isWhole || text.length > SAMPLE_UNITS;
  const rows: (readonly string[])[] = [];
  const on_record = (row: string[]): null => {
    if (!isEmptyImportTableRow(row)) rows.push(row);
    return null;
  };
  try {
    parseWhole(text.slice(0, SAMPLE_UNITS), { ...OPTIONS, delimiter: separator, on_record });
  } catch {
    // A syntax error in the sample is ignored: the CSV rows before it are enough to detect the separator.
  }
  return isCut && rows.length > 1 ? rows.slice(0, -1) : rows;
}

class RowReader {
  readonly #parser: ReturnType<typeof parse>;
  readonly #wanted: ImportColumnNames;
  #columns: ImportColumnIndexes | null = null;
  #isFirst = true;
  #passesOver: boolean;
  /**
   * Number of lines of the CSV rows read so far, for line numbers in messages. Empty lines are not included: csv-parse counts
   * them separately.
   */
  #lines = 0;
  #items: LocatedImportRecord[] = [];
  #failed = false;

  constructor(separator: string, wanted: ImportColumnNames, passesOver: boolean) {
    this.#wanted = wanted;
    this.#passesOver = passesOver;
    const on_record = (row: string[], { empty_lines: emptyLines }: { readonly empty_lines: number }): null => {
      this.#take(row, emptyLines);
      return null;
    };
    this.#parser = parse({ ...OPTIONS, delimiter: separator, on_record });
    this.#parser.on('error', (error: CsvError) => this.#fail(error)).resume();
  }

  async push(text: string): Promise<readonly LocatedImportRecord[]> {
    if (!this.#failed) await new Promise<void>((resolve) => this.#parser.write(text, () => resolve()));
    return this.#taken();
  }

  async end(): Promise<readonly LocatedImportRecord[]> {
    if (!this.#failed) await new Promise<void>((resolve) => this.#parser.once('close', resolve).end());
    return this.#taken();
  }

  #taken(): readonly LocatedImportRecord[] {
    const items = this.#items;
    this.#items = [];
    return items;
  }

  #take(row: readonly string[], emptyLines: number): void {
    const line = this.#lines + emptyLines + 1;
    this.#lines += 1 + row.reduce((sum, cell) => sum + (cell.match(/\r\n|\r|\n/g)?.length ?? 0), 0);
    if (this.#passesOver) this.#passesOver = false;
    else if (!isEmptyImportTableRow(row)) this.#add(row, line);
  }

  #add(row: readonly string[], line: number): void {
    const parsed = this.#parsed(row);
    if (parsed !== null && !this.#failed) this.#items.push({ ...parsed, line, end: 0 });
    if (parsed?.type === 'problem' && parsed.isLast === true) this.#failed = true;
  }

  #parsed(row: readonly string[]): ParsedImportRecord | null {
    if (!this.#isFirst) return parseImportRow(row, this.#columns);
    this.#isFirst = false;
    const header = findImportTableColumns(row, this.#wanted);
    if (typeof header === 'string') return createFatalImportProblem(header);
    this.#columns = header;
    if (header !== null) return null;
    if (row.length === 2 || hasExplicitImportColumns(this.#wanted)) return parseImportRow(row, null);
    const count = row.length === 1 ? 'one cell' : `${row.length} cells`;
    return createFatalImportProblem(
      `the first row has ${count} and does not name the columns key and value: see --key-column and --value-column`,
    );
  }

  #fail({ code }: CsvError): void {
    if (this.#failed) return;
    this.#failed = true;
    const line = this.#lines + this.#parser.info.empty_lines + 1;
    this.#items.push({ ...createFatalImportProblem(MESSAGES[code] ?? `not CSV (${code})`), line, end: 0 });
  }
}
