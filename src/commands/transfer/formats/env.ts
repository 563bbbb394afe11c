/**
 * Reads .env files. Node's `parseEnv` decodes quoted values. It gets one at a time, because in a
 * whole file it skips bad lines, merges duplicates and cuts `pass#word` and `"a\"b"` short without
 * an error.
 */
import { parseEnv } from 'node:util';
import { fatal, type Parsed, problem, record } from './items.ts';
import type { LineParser } from './lines.ts';
import { remarkIf, TEMPLATE } from './remarks.ts';

const ASSIGNMENT = /^\s*(?:export\s+)?([^\s=#"']+)(?<!\+)\s*=(.*)$/s;
/** An empty line, a comment, or `export NAME`. */
const NO_VALUE = /^\s*(?:export\s[\w\s]*)?(?:#|$)/;
const EXPANSION = /\$[{(]/;

/** `raw`: the value is everything after the `=`, as `docker run --env-file` reads it. */
export function envParser(raw: boolean): LineParser {
  let quote: string | undefined;
  return {
    continues: (line, isFirst) => {
      if (!isFirst) return !line.includes(quote ?? '');
      const value = raw ? '' : (ASSIGNMENT.exec(line)?.[2]?.trimStart() ?? '');
      quote = /^["'`]/.exec(value)?.[0];
      return quote !== undefined && !value.includes(quote, 1);
    },
    parse: (text) => {
      if (NO_VALUE.test(text)) return null;
      const [, name, value] = ASSIGNMENT.exec(text) ?? [];
      // The line may be a part of a secret, so the message does not quote it.
      if (name === undefined || value === undefined) return problem('not NAME=value');
      if (raw) return record(name, value, remarkIf(/^\s*["']/.test(value), 'raw-quotes', name));
      if (quote !== undefined) return parseQuoted(name, value.trim(), quote);
      return parsePlain(name, value, /^\s*export\s/.test(text));
    },
  };
}

function parsePlain(name: string, source: string, isExported: boolean): Parsed {
  const [value = '', comment] = source.split(/\s#/, 2);
  if (/[\s,:]\\$/.test(value) && !/^\s*[a-z]:\\$/i.test(value)) {
    return fatal(
      'the backslash continues the line only in a shell: join the lines, or put the value in quotes',
      name,
    );
  }
  if (/;\s*export\s/.test(value) || (isExported && /\s\w+=/.test(value.trim()))) {
    return problem('a line holds one assignment: split the line, or put the value in quotes', name);
  }

  return record(name, value.trim(), [
    ...remarkIf(comment !== undefined, 'comment', name),
    ...remarkIf(EXPANSION.test(value) || TEMPLATE.test(value), 'variable', name),
  ]);
}

function parseQuoted(name: string, source: string, quote: string): Parsed {
  const end = source.indexOf(quote, 1) + 1;
  if (end === 0) return fatal(`the quote ${quote} is never closed`, name);
  if (!/^(?:$|\s+#)/.test(source.slice(end))) {
    // The lines in between may be records of their own, which --skip-bad would lose.
    if (source.includes('\n')) {
      return fatal(
        `the quote ${quote} is not closed on this line, and text follows the next one`,
        name,
      );
    }
    return problem(
      'text follows the closing quote: use a kind of quote that the value does not contain, or --raw',
      name,
    );
  }

  const typed = record(name, source.slice(1, end - 1));
  if (typed.type === 'problem') return typed;

  const value = parseEnv(`V=${source.slice(0, end)}\n`)['V'] ?? '';
  return record(name, value, [
    ...remarkIf(value !== typed.value, 'newline', name),
    ...remarkIf((quote !== "'" && EXPANSION.test(value)) || TEMPLATE.test(value), 'variable', name),
  ]);
}
