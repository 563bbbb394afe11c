/**
 * Ink writes only the changed end of a row, but measures the old and the new row to find it. For a row with a frame that takes
 * longer than everything else, and gains nothing if little more than the frame is unchanged. Such a row therefore gets a mark
 * at its start, or loses it, so that Ink writes it whole. The mark is a text style that is removed from Ink's output.
 * Without the marks, a key that opens another view takes longer (bench/README.md has the figure).
 */
const MARK = '\x1b[8m';
const MARK_OR_ITS_END = /\x1b\[2?8m/g;

export const removeMarks = (output: string): string => output.replace(MARK_OR_ITS_END, '');

export class RowMarks {
  #rows: readonly { readonly line: string; readonly isMarked: boolean }[] = [];

  /** Takes the rows of the next frame. */
  add(lines: readonly string[]): readonly string[] {
    this.#rows = lines.map((line, y) => {
      const before = this.#rows[y];
      if (before === undefined) return { line, isMarked: false };
      const keepsFirstHalf = before.line.startsWith(line.slice(0, line.length / 2));
      return { line, isMarked: keepsFirstHalf ? before.isMarked : !before.isMarked };
    });
    return this.#rows.map(({ line, isMarked }) => (isMarked ? MARK + line : line));
  }
}
