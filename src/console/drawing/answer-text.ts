/** The answer of a command as a paged text. */

import { looksLikeJson } from '../../base/text/json-escapes.ts';
import { escapeLines, type PagedText } from '../../base/text/paged-text.ts';
import { layOutValue } from '../../base/text/value-text.ts';
import type { CommandResult } from '../../ops/commands/command.ts';

/** An answer with more lines is a list or a table, unless it is prose or a value. */
const MAX_WRAPPED_LINES = 3;

function chooseWrapping(
  lines: readonly string[],
  prose: boolean | undefined,
): PagedText['wrapping'] {
  return prose === true || lines.length <= MAX_WRAPPED_LINES ? 'prose' : 'list';
}

export function layOutAnswer({
  lines,
  prose,
  storedValue,
}: Pick<CommandResult, 'lines' | 'prose' | 'storedValue'>): PagedText {
  if (storedValue === undefined) {
    return { lines: escapeLines(lines), wrapping: chooseWrapping(lines, prose) };
  }

  // Any other value is shown as in the shell, with its quotes or its description.
  const json = looksLikeJson(storedValue) ? layOutValue(storedValue, Infinity) : null;
  return json?.kind === 'JSON' || json?.kind === 'text'
    ? json
    : { lines: escapeLines(lines), wrapping: 'value' };
}
