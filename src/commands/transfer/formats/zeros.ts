/**
 * Finds the runs of zero bytes that a crash or an unfinished download leaves in a file, where they
 * hide its records.
 */
import { countLineEnds } from '../../../base/text/decoding.ts';
import { type ImportFormat, UnreadableError } from './items.ts';

/** A single zero cannot hide a record. */
export const ZERO_RUN = '\0\0';
export const ZERO_SECTOR = '\0'.repeat(512);

/** Where a run of zeros proves that the file is damaged. */
export type ZeroCheck = 'anywhere' | 'at-end';

/**
 * The parsers of JSON and backups refuse zeros themselves. An exported table may have zeros in its
 * cells, but it ends with a line end.
 */
export function chooseZeroCheck(format: ImportFormat, prunes: boolean): ZeroCheck | null {
  if (format === 'yaml' || format === 'env' || format === 'properties') return 'anywhere';
  return prunes && (format === 'csv' || format === 'tsv') ? 'at-end' : null;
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
    if (runAt >= 0) {
      throw new UnreadableError(ZERO_DAMAGE, lineOfTail + countLineEnds(text.slice(0, runAt)));
    }

    line = lineOfTail + countLineEnds(text);
    tail = text.slice(-ZERO_RUN.length);
    yield piece;
  }
  if (tail === ZERO_RUN) throw new UnreadableError(ZERO_DAMAGE, line);
}

export const ZERO_DAMAGE =
  'the file is damaged: it has a run of zero bytes, as a crash or an unfinished download leaves';
