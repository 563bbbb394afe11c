/**
 * Finds the runs of zero bytes that a crash or an unfinished download leaves in a file, where they
 * hide its records.
 */
import { countLineEnds } from './decode.ts';
import { type ImportFormat, UnreadableError } from './items.ts';
import type { LineParser } from './lines.ts';
import { type Remark, remarkIf } from './remarks.ts';

/** A single zero cannot hide a record. */
const ZERO_RUN = '\0\0';

/** Where a run of zeros proves that the file is damaged. */
export type ZeroCheck = 'anywhere' | 'at-end';

/**
 * The parsers of JSON and backups refuse zeros themselves. Other formats of lines are checked only
 * for --prune, so that a plain import can still save what is left of a file. A table may have zeros
 * in its cells, but an export ends with a line end.
 */
export function chooseZeroCheck(format: ImportFormat, prunes: boolean): ZeroCheck | null {
  if (format === 'yaml') return 'anywhere';
  if (!prunes) return null;
  if (format === 'env' || format === 'properties') return 'anywhere';
  return isTable(format) ? 'at-end' : null;
}

export const isTable = (format: ImportFormat): boolean => format === 'csv' || format === 'tsv';

export const remarkOnZeros = (...texts: readonly string[]): Remark[] =>
  remarkIf(
    texts.some((text) => text.includes(ZERO_RUN)),
    'zeros',
  );

/** Also remarks on a comment, since zeros can join it with the records that follow. */
export function withRemarksOnZeros(parser: LineParser): LineParser {
  return {
    ...parser,
    parse: (text) => {
      const parsed = parser.parse(text);
      const remarks = remarkOnZeros(text);
      if (remarks.length === 0 || parsed?.type === 'problem') return parsed;
      if (parsed === null) return { type: 'note', remarks };
      return { ...parsed, remarks: [...(parsed.remarks ?? []), ...remarks] };
    },
  };
}

/** Passes the text on, and throws an UnreadableError if it is damaged. */
export async function* refuseZeros(
  pieces: AsyncIterable<string>,
  check: ZeroCheck,
): AsyncGenerator<string> {
  let line = 1;
  let tail = '';
  for await (const piece of pieces) {
    // A run, or a CRLF, may be split between two pieces.
    const text = tail + piece;
    const lineOfTail = line - countLineEnds(tail);
    const runAt = check === 'anywhere' ? text.indexOf(ZERO_RUN) : -1;
    if (runAt >= 0) throw damageError(lineOfTail + countLineEnds(text.slice(0, runAt)));

    line = lineOfTail + countLineEnds(text);
    tail = text.slice(-ZERO_RUN.length);
    yield piece;
  }
  if (tail === ZERO_RUN) throw damageError(line);
}

function damageError(line: number): UnreadableError {
  return new UnreadableError(
    'the file is damaged: it has a run of zero bytes, as a crash or an unfinished download leaves',
    line,
  );
}
