/** Finds the key and value columns of an import table, and converts its rows to import records. */
import { createImportProblem, createImportRecord, type ParsedImportRecord } from './import-items.ts';

/** Names of the columns to import as keys and values, from --key-column and --value-column; null stands for `key` and `value`. */
export interface ImportColumnNames {
  readonly key: string | null;
  readonly value: string | null;
}

export interface ImportColumnIndexes {
  readonly key: number;
  readonly value: number;
  /** Index of the CSV column that lists which cells of the row `export` protected with an apostrophe; -1 if there is none. */
  readonly apostrophe: number;
  readonly names: readonly string[];
}

/** Name of the third column of an exported CSV file. It lists the cells that `export` protected with an apostrophe. */
export const CSV_ESCAPED_CELLS_COLUMN_NAME = 'apostrophe';

const WITHOUT_HEADER: ImportColumnIndexes = { key: 0, value: 1, apostrophe: -1, names: ['key', 'value'] };

export const hasExplicitImportColumns = (names: ImportColumnNames): boolean => names.key !== null || names.value !== null;

/**
 * Finds the key and value columns of an import table by its first row. Null if that row is data and no header; an error text if
 * the wanted columns are missing or ambiguous.
 */
export function findImportTableColumns(row: readonly string[], wanted: ImportColumnNames): ImportColumnIndexes | string | null {
  const names = row.map((name) => name.trim().toLowerCase());
  const find = (name: string): readonly number[] => {
    const exact = row.flatMap((cell, i) => (cell.trim() === name ? [i] : []));
    return exact.length > 0 ? exact : names.flatMap((cell, i) => (cell === name.toLowerCase() ? [i] : []));
  };
  const keys = find(wanted.key ?? 'key');
  const values = find(wanted.value ?? 'value');
  const [key, secondKey] = keys;
  const [value, secondValue] = values;
  if (key === undefined || value === undefined) {
    if (!hasExplicitImportColumns(wanted)) return null;
    const missing = key === undefined ? (wanted.key ?? 'key') : (wanted.value ?? 'value');
    return `the first row has no column "${missing}"; it has ${row.map((name) => `"${name}"`).join(', ')}`;
  }
  const doubled = secondKey !== undefined ? key : secondValue !== undefined ? value : null;
  if (doubled !== null) return `two columns are named "${row[doubled]}"`;
  return { key, value, apostrophe: names.indexOf(CSV_ESCAPED_CELLS_COLUMN_NAME), names: row };
}

/** Whether a row of an import table is empty. Spreadsheets write an empty row as separators only. */
export function isEmptyImportTableRow(row: readonly string[]): boolean {
  return row.every((cell) => cell === '') || (row.length === 1 && row[0]?.trim() === '');
}

/** Converts a row of an import table to a record. `columns` null: the table has no header, and its columns are key and value. */
export function parseImportRow(row: readonly string[], columns: ImportColumnIndexes | null): ParsedImportRecord {
  const { key, value, apostrophe, names } = columns ?? WITHOUT_HEADER;
  const keyText = row[key];
  const valueText = row[value];
  if (keyText === undefined || valueText === undefined)
    return createImportProblem(`the row has ${cells(row.length)}; a key and a value are needed`);
  if (row.slice(names.length).some((cell) => cell !== '')) {
    const header = columns === null ? 'a key and a value without a header' : `a header of ${names.length}`;
    return createImportProblem(`the row has ${cells(row.length)}, for ${header}; put text with separators in quotes`);
  }
  const protectedCells = apostrophe < 0 ? [] : (row[apostrophe] ?? '').split(' ');
  const text = (name: string, cell: string): string =>
    protectedCells.includes(name) && cell.startsWith("'") ? cell.slice(1) : cell;
  const hasSpaces = [key, value].some((column) => /^ ./.test(names[column] ?? '') && row[column]?.startsWith(' ') === true);
  return createImportRecord(text('key', keyText), text('value', valueText), hasSpaces ? 'spaces' : undefined);
}

function cells(count: number): string {
  return count === 1 ? '1 cell' : `${count} cells`;
}
