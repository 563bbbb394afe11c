/** Turns the pages of an export into its text. */

import { escapeForTerminal } from '../../base/safe.ts';
import { escapeJsonForTerminal } from '../render-result.ts';
import type { ExportedKey, ExportFileSyntax, ExportFormat } from './export-formats.ts';
import { TOP_ROWS } from './formats/header.ts';

/** Holds the first records back, since the beginning of the file depends on all of them. */
export class ExportText {
  readonly #syntax: ExportFileSyntax;
  /** Null once the beginning is written. */
  #top: ExportedKey[] | null = [];

  constructor(syntax: ExportFileSyntax) {
    this.#syntax = syntax;
  }

  add(records: readonly ExportedKey[]): string {
    const { row, between } = this.#syntax;
    if (this.#top === null) return records.map((each) => between + row(each)).join('');

    const later = records.slice(TOP_ROWS - this.#top.length);
    this.#top.push(...records.slice(0, records.length - later.length));
    return this.#top.length < TOP_ROWS ? '' : this.#begin(this.#top) + this.add(later);
  }

  end(): string {
    return (this.#top === null ? '' : this.#begin(this.#top)) + this.#syntax.tail;
  }

  #begin(top: readonly ExportedKey[]): string {
    const { head, row, between } = this.#syntax;
    const rows = top.map(row).join(between);
    this.#top = null;
    return (typeof head === 'string' ? head : head(rows)) + rows;
  }
}

/** Makes the text safe for a terminal. It keeps its lines and tabs, and JSON stays valid. */
export function escapeExport(text: string, format: ExportFormat): string {
  const isJson = format === 'json' || format === 'ndjson';
  return text.replace(/[^\t\n]+/g, isJson ? escapeJsonForTerminal : escapeForTerminal);
}
