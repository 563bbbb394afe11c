/** Reads Java's .properties files with dot-properties, one entry at a time. */
import { parseLines } from 'dot-properties';
import { fatal, findEscapeProblem, type Parsed, problem, record } from './items.ts';
import type { LineParser } from './lines.ts';
import { PLACEHOLDER, remarkIf } from './remarks.ts';

/** Java reads this line as a comment, but Spring begins another document there. */
const DOCUMENT_SEPARATOR = /^[#!]---\s*$/;

const LATER_PROFILE =
  'a line "#---" above this key begins another profile of Spring: give each profile its own file, or delete that line if it is only a comment';

export function propertiesParser(): LineParser {
  let hasEntries = false;
  let isInLaterProfile = false;
  return {
    continues: (line, isFirst) => {
      let backslashes = 0;
      while (line.at(-1 - backslashes) === '\\') backslashes += 1;
      return backslashes % 2 === 1 && !(isFirst && /^[ \t\f]*[#!]/.test(line));
    },
    parse: (text) => {
      isInLaterProfile ||= hasEntries && DOCUMENT_SEPARATOR.test(text);
      const entry = parseEntry(text);
      hasEntries ||= entry !== null;
      return entry !== null && isInLaterProfile ? fatal(LATER_PROFILE, entry.key) : entry;
    },
  };
}

/** Null for a comment. */
function parseEntry(text: string): Parsed | null {
  const refusal = findEscapeProblem(text);
  if (refusal !== null) return refusal;

  const [entry] = parseLines(text);
  if (!Array.isArray(entry)) return null;

  const [key = '', value = ''] = entry;
  if (/^\[[^=:]*\]$/.test(text.trim())) {
    return problem('this is an INI section header: add its name to the keys below it', key);
  }

  const escapes = text.replaceAll('\\\\', '');
  if (/\\u(?![0-9a-fA-F]{4})/.test(escapes)) {
    return problem('\\u needs four hexadecimal digits; write \\\\ for a backslash', key);
  }

  return record(key, value, [
    ...remarkIf(/\\[^u\n:=#! ]|\\ *$/.test(escapes), 'backslash', key),
    ...remarkIf(/[ \t]$/.test(value), 'spaces'),
    ...remarkIf(/^(["']).*\1$/.test(value), 'quoted-value', key),
    ...remarkIf(value === '' && !/[=:]/.test(text), 'no-value'),
    ...remarkIf(PLACEHOLDER.test(value), 'variable', key),
  ]);
}
