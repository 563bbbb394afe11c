/**
 * The colours of the rows of change-rows.ts. A row has its mark before any stored text, so the rows
 * can travel as plain lines, and a key or a value cannot choose their colour.
 */

export type ChangeStyle = 'good' | 'bad' | 'warn' | 'key';

const MARK = /^(?:rev \d+ {2}| {2})?([-+~@]) /;
const STYLES: Readonly<Record<string, ChangeStyle>> = {
  '+': 'good',
  '-': 'bad',
  '~': 'warn',
  '@': 'key',
};

/** Null for an unchanged line, and for a sentence among the rows. */
export const findChangeStyle = (row: string): ChangeStyle | null =>
  STYLES[MARK.exec(row)?.[1] ?? ''] ?? null;
