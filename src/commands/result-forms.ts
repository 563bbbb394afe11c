/**
 * A result has up to four forms, and only one is printed. A command whose output can be large
 * describes each form by a function, and only the printed one is called.
 */
import type { CommandContext, CommandResult, CommandResultTable, ResultForm } from './command.ts';

export type ShownLines = Pick<CommandResult, 'lines' | 'showsChanges'>;

export interface FormBuilders {
  readonly lines: () => readonly string[] | Promise<ShownLines>;
  readonly json: () => object;
  readonly raw?: () => string;
  readonly table?: () => CommandResultTable;
}

export type ResultForms = ShownLines &
  Pick<CommandResult, 'raw' | 'table'> & { readonly json: object };

/** The form that is printed of a result that has these forms; null if the caller needs them all. */
export function findPrintedForm(
  { printedForms }: Pick<CommandContext, 'printedForms'>,
  available: Partial<Record<ResultForm, unknown>>,
): ResultForm | null {
  if (printedForms === undefined) return null;
  return printedForms.find((form) => available[form] !== undefined) ?? 'lines';
}

/** The other forms are left empty. */
export async function buildForms(
  context: Pick<CommandContext, 'printedForms'>,
  builders: FormBuilders,
): Promise<ResultForms> {
  const printed = findPrintedForm(context, builders);
  const needs = (form: ResultForm): boolean => printed === null || printed === form;
  const raw = needs('raw') ? builders.raw?.() : undefined;
  const table = needs('table') ? builders.table?.() : undefined;
  // If a pipe gets nothing, the lines may say why on standard error.
  const shown = needs('lines') || raw === '' ? await builders.lines() : [];

  return {
    ...('lines' in shown ? shown : { lines: shown }),
    json: needs('json') ? builders.json() : {},
    ...(raw !== undefined && { raw }),
    ...(table !== undefined && { table }),
  };
}
