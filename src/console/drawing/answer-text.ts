/** The answer of a command as a paged text. */

import { findChangeStyle } from '../../base/text/change-marks.ts';
import { looksLikeJson } from '../../base/text/json-escapes.ts';
import { escapeLines, type PagedText } from '../../base/text/paged-text.ts';
import { layOutValue } from '../../base/text/value-text.ts';
import type { CommandResult } from '../../commands/command.ts';
import type { Style } from './rows.ts';

/** An answer with more lines is a list or a table, unless it is prose or a value. */
const MAX_WRAPPED_LINES = 3;

function chooseWrapping(
  lines: readonly string[],
  prose: boolean | undefined,
): PagedText['wrapping'] {
  return prose === true || lines.length <= MAX_WRAPPED_LINES ? 'prose' : 'list';
}

/** The rows wrap, since the end of a value may be what differs. `n` stops at each key and group. */
export function layOutChangeRows(rows: readonly string[]): PagedText {
  const isStop = (row: string, line: number): boolean =>
    /^(?:rev \d+ {2})?[-+~=] /.test(row) ||
    (row.startsWith('  @ line ') && rows[line - 1]?.startsWith(' ') === true);

  return {
    lines: escapeLines(rows),
    wrapping: 'value',
    changes: rows.flatMap((row, line) => (isStop(row, line) ? { line, offset: 0, end: 0 } : [])),
    findStyles: (row) => [[0, row.length, findChangeStyle(row) ?? 'plain']],
  };
}

export function layOutAnswer({
  lines,
  prose,
  showsChanges,
  storedValue,
}: Pick<CommandResult, 'lines' | 'prose' | 'showsChanges' | 'storedValue'>): PagedText {
  if (showsChanges) return layOutChangeRows(lines);
  if (storedValue === undefined) {
    return { lines: escapeLines(lines), wrapping: chooseWrapping(lines, prose) };
  }

  // Any other value is shown as in the shell, with its quotes or its description.
  const json = looksLikeJson(storedValue) ? layOutValue(storedValue, Infinity) : null;
  return json?.kind === 'JSON' || json?.kind === 'text'
    ? json
    : { lines: escapeLines(lines), wrapping: 'value' };
}

export function styleAnswerLine(
  { showsChanges }: Pick<CommandResult, 'showsChanges'>,
  line: string,
  exit: number,
): Style {
  if (showsChanges) return findChangeStyle(line) ?? 'plain';
  if (exit === 0) return 'plain';
  return exit === 3 ? 'warn' : 'bad';
}
