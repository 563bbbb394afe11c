/**
 * Builds the result of a command that reads its rows in pages. The command passes the pages to
 * `read`, and returns the forms of `finish`.
 *
 * For a pipe and for JSON, each page is written when the next one has arrived, and the result has
 * only the last page. So a listing of one page is an ordinary result. Tables and numbered lines
 * need all rows to align them, but a table keeps only its cells.
 */
import { asRevision } from '../base/brand.ts';
import { isCompacted } from '../base/errors.ts';
import { OutputError } from '../base/output-error.ts';
import {
  type PageOptions,
  RangeReader,
  retryReadWhenCompacted,
} from '../client/reading/range-reader.ts';
import type { KeyValue, RangeQuery, RangeResult } from '../protocol/keys/key-value.ts';
import type { CommandContext, CommandResultTable, ListWriter } from './command.ts';
import { buildForms, findPrintedForm, type ResultForms } from './result-forms.ts';

export interface ListingLayout<Row> {
  /** The field of the JSON document that has the rows. */
  readonly field: string;
  readonly json: (row: Row) => unknown;
  /** One line for a pipe, without its end. */
  readonly raw: (row: Row) => string;
  readonly lines: (rows: readonly Row[]) => readonly string[];
  readonly table: (rows: readonly Row[]) => CommandResultTable;
  /** The last line for a pipe if the listing fails after its first rows. */
  readonly failureLine?: string;
}

export type KeyPages = AsyncIterable<readonly KeyValue[]>;
type RangeSummary = Pick<RangeResult, 'count' | 'more' | 'revision'>;

export class Listing<Row> {
  readonly #context: CommandContext;
  readonly #layout: ListingLayout<Row>;
  readonly #isJson: boolean;
  readonly #isTable: boolean;
  /** Null if all rows are kept. */
  readonly #writer: ListWriter | null;
  #kept: Row[] = [];
  #tableRows: CommandResultTable['rows'][number][] = [];
  #written = 0;

  constructor(context: CommandContext, layout: ListingLayout<Row>) {
    const form = findPrintedForm(context, layout);
    this.#context = context;
    this.#layout = layout;
    this.#isJson = form === 'json';
    this.#isTable = form === 'table';
    this.#writer = form === 'json' || form === 'raw' ? (context.listWriter ?? null) : null;
  }

  get length(): number {
    return this.#written + this.#kept.length + this.#tableRows.length;
  }

  /** Replaces the rows of an earlier call, unless they have been written. */
  async read(pages: AsyncIterable<readonly Row[]>): Promise<void> {
    this.#kept = [];
    this.#tableRows = [];
    try {
      for await (const rows of pages) {
        if (rows.length > 0) await this.#writeKept();
        // A cell that is a slice would keep its whole value in memory, so the cells are copied.
        if (this.#isTable) this.#tableRows.push(...structuredClone(this.#layout.table(rows).rows));
        else this.#kept.push(...rows);
      }
    } catch (error) {
      // A reader that leaves, such as `head`, cancels the next request. The owner of the output
      // decides whether that is a failure.
      if (this.#written > 0 && this.#context.signal.reason instanceof OutputError) return;

      const { failureLine } = this.#layout;
      if (this.#written > 0 && !this.#isJson && failureLine !== undefined) {
        await this.#writer?.writeText(`${failureLine}\n`);
      }
      throw error;
    }
  }

  /**
   * Reads the rows that `toRows` makes of a range of keys. If its revision is lost before any row
   * is written, the listing starts again.
   */
  readRange(
    query: Partial<RangeQuery>,
    options: PageOptions,
    toRows: (pages: KeyPages) => AsyncIterable<readonly Row[]>,
  ): Promise<RangeSummary> {
    // The reader of a pipe may take any time. A stale read must not wait for the leader.
    const view = this.#writer !== null && options.consistency !== 'stale' ? 'yielding' : undefined;
    return retryReadWhenCompacted(async () => {
      await using reader = new RangeReader(this.#context.driver.kv, query, { ...options, view });
      let summary: RangeSummary | undefined;
      async function* pages(): KeyPages {
        for await (const { count, kvs, more, revision } of reader.pages()) {
          summary = { count: summary?.count ?? count, more, revision };
          yield kvs;
        }
      }

      await this.read(toRows(pages())).catch((error: unknown) => {
        if (this.#written === 0 || !isCompacted(error)) throw error;
        throw new Error(`the output is incomplete: ${error.message}; write it to a file first`);
      });
      return summary ?? { count: 0, more: false, revision: asRevision(0) };
    });
  }

  /** `summary` has the other fields of the JSON document. */
  finish(summary: object): Promise<ResultForms> {
    const { field, json, lines, table } = this.#layout;
    return buildForms(this.#context, {
      lines: () => lines(this.#kept),
      raw: () => this.#formatKept(),
      json: () => ({ [field]: this.#kept.map(json), ...summary }),
      table: () => (this.#isTable ? { ...table([]), rows: this.#tableRows } : table(this.#kept)),
    });
  }

  async #writeKept(): Promise<void> {
    if (this.#writer === null || this.#kept.length === 0) return;

    const { field, json } = this.#layout;
    await (this.#isJson
      ? this.#writer.writeItems(field, this.#kept.map(json))
      : this.#writer.writeText(this.#formatKept()));
    this.#written += this.#kept.length;
    this.#kept = [];
  }

  #formatKept(): string {
    return this.#kept.map((row) => `${this.#layout.raw(row)}\n`).join('');
  }
}
