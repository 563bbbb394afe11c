/** Aligns columns with names that users have chosen, whose characters may be two cells wide. */

import { alignTextColumns } from '../base/text/columns.ts';

/**
 * The tables of widths would slow the start of every command, so they are loaded only if needed.
 */
export async function alignNames(
  rows: readonly (readonly string[])[],
  right: readonly number[],
): Promise<readonly string[]> {
  const isAscii = rows.every((row) => row.every((cell) => /^[ -~]*$/.test(cell)));
  return alignTextColumns(
    rows,
    right,
    isAscii ? undefined : (await import('../base/text/graphemes.ts')).measureGraphemes,
  );
}
