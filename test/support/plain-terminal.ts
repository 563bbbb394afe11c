/**
 * A second terminal beside xterm, with a width table of the test's choice: real ones disagree about
 * Hindi, Thai and emoji.
 */

/** Cells that a code point takes. */
export type WidthTable = (codePoint: number) => number;

const MARK = /\p{M}|\p{Cf}|\p{Emoji_Modifier}/u;

/** Marks and emoji modifiers have no cell of their own, all else has one. */
export const NARROW: WidthTable = (codePoint) =>
  MARK.test(String.fromCodePoint(codePoint)) ? 0 : 1;
/** Whatever is not of Latin script or ours takes two cells, marks included. */
export const WIDE: WidthTable = (codePoint) =>
  codePoint < 0x900 || (codePoint >= 0x2000 && codePoint < 0x2e80) ? 1 : 2;

// biome-ignore lint/suspicious/noControlCharactersInRegex: escape sequences are what it looks for
const PIECES = /\x1b\[([?0-9;]*)([@-~])|\x1b\][^\x1b\x07]*(?:\x07|\x1b\\)|[\s\S]/gu;

/** Obeys what Ink and the console write, and fails at any other sequence. */
export class PlainTerminal {
  readonly #cells: string[][];
  readonly #widthOf: WidthTable;
  #x = 0;
  #y = 0;
  #wraps = true;

  constructor(columns: number, rows: number, widthOf: WidthTable) {
    this.#cells = Array.from({ length: rows }, () => Array.from({ length: columns }, () => ' '));
    this.#widthOf = widthOf;
  }

  /** One string for each cell of a row; the second cell of a wide character is empty. */
  get cells(): readonly (readonly string[])[] {
    return this.#cells;
  }

  write(output: string): this {
    for (const [piece, parameters, final] of output.matchAll(PIECES)) {
      if (final !== undefined) this.#obey(parameters ?? '', final);
      else if (piece === '\n') this.#newLine();
      else if (piece === '\r') this.#x = 0;
      else if (piece.length === 1 || !piece.startsWith('\x1b')) this.#print(piece);
    }
    return this;
  }

  #obey(parameters: string, final: string): void {
    const count = Number(parameters.split(';')[0] || 1);
    const last = this.#cells.length - 1;
    if (final === 'm') return;

    if (final === 'A') {
      this.#y = Math.max(0, this.#y - count);
    } else if (final === 'B') {
      this.#y = Math.min(last, this.#y + count);
    } else if (final === 'E') {
      this.#x = 0;
      this.#y = Math.min(last, this.#y + count);
    } else if (final === 'G') {
      this.#x = Math.min(count, this.#row.length) - 1;
    } else if (final === 'H') {
      this.#x = Number(parameters.split(';')[1] || 1) - 1;
      this.#y = count - 1;
    } else if (final === 'K') {
      this.#erase(this.#y, parameters === '2' ? 0 : this.#x);
    } else if (final === 'J') {
      for (let y = this.#y; y <= last; y += 1) this.#erase(y, y === this.#y ? this.#x : 0);
    } else if (parameters === '?7') {
      this.#wraps = final === 'h';
    } else if (parameters === '?1049' && final === 'h') {
      for (let y = 0; y <= last; y += 1) this.#erase(y, 0);
    } else if (!parameters.startsWith('?')) {
      throw new Error(`this terminal does not know CSI ${parameters} ${final}`);
    }
  }

  get #row(): string[] {
    return this.#cells[this.#y] ?? [];
  }

  #erase(y: number, from: number): void {
    this.#cells[y]?.fill(' ', from);
  }

  #newLine(): void {
    this.#x = 0;
    if (this.#y < this.#cells.length - 1) this.#y += 1;
    else this.#cells.push((this.#cells.shift() ?? []).fill(' '));
  }

  #print(character: string): void {
    const width = this.#widthOf(character.codePointAt(0) ?? 0);
    if (width === 0) return;
    if (this.#x + width > this.#row.length) {
      if (this.#wraps) this.#newLine();
      else this.#x = this.#row.length - width;
    }
    // Half of a wide character that is overwritten cannot stay.
    if (this.#row[this.#x] === '') this.#row[this.#x - 1] = ' ';
    if (this.#row[this.#x + width] === '') this.#row[this.#x + width] = ' ';
    this.#row.splice(this.#x, width, character, ...Array.from({ length: width - 1 }, () => ''));
    this.#x += width;
  }
}
