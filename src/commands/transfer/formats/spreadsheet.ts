/**
 * Protects CSV cells from spreadsheets, which run formulas and rewrite what looks like a number or
 * date. A protected cell begins with an apostrophe. A third column marks these cells, so that an
 * import removes no apostrophe of the user's.
 */
import { ZERO_RUN } from './zeros.ts';

export const MARK_COLUMN = 'apostrophe';

type Column = 'key' | 'value';
export type Protection = 'none' | 'apostrophe' | 'json';

/** Excel cuts longer cells. */
export const MAX_CELL_LENGTH = 32_767;

/**
 * Words, and names such as `user:1`. Other text with a digit may be a date or a price in some
 * language: `Mar 3`, `R5`.
 */
const PLAIN = /^\p{L}(?:\P{N}*$|\p{L}*[:_])/u;
const BOOLEAN_OR_DATE =
  /^(?:true|false|wahr|falsch|vrai|faux|verdadei?ro|vero|falso|(?:on)?waar|prawda|fałsz|истина|ложь)$|[〇一二三四五六七八九十][年月日时時]/iu;

/** Plain numbers are not formulas. An import would take a run of zero bytes for damage. */
export function againstFormulas(text: string): Protection {
  if (text.includes(ZERO_RUN)) return 'json';
  return /^[=+\-@\t\r\n\uff1d\uff0b\uff0d\uff20]/.test(text) && !/^[+-]\d+(?:[.,]\d+)?$/.test(text)
    ? 'apostrophe'
    : 'none';
}

/**
 * Spreadsheets drop or replace control characters even in text, so such a cell is written as a JSON
 * string.
 */
export function againstAnyChange(text: string): Protection {
  if (/\p{Cc}/u.test(text)) return 'json';
  return text === '' || (PLAIN.test(text) && !BOOLEAN_OR_DATE.test(text.trim()))
    ? 'none'
    : 'apostrophe';
}

export function protect(
  column: Column,
  text: string,
  how: Protection,
): { readonly cell: string; readonly mark: string } {
  if (how === 'none') return { cell: text, mark: '' };
  return how === 'json'
    ? { cell: `'${JSON.stringify(text)}`, mark: `${column}-json` }
    : { cell: `'${text}`, mark: column };
}

export const looksProtected = (cell: string): boolean =>
  /^'[^']*$/.test(cell) && againstAnyChange(cell.slice(1)) !== 'none';

/**
 * Null if a cell that is marked as JSON is not a JSON string. Editing a cell may remove its
 * apostrophe.
 */
export function unprotect(column: Column, cell: string, marks: readonly string[]): string | null {
  const bare = cell.startsWith("'") ? cell.slice(1) : cell;
  if (!marks.includes(`${column}-json`)) return marks.includes(column) ? bare : cell;
  try {
    return bare.startsWith('"') ? String(JSON.parse(bare)) : null;
  } catch {
    return null;
  }
}
