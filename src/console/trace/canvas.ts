import { createTextSpan, type StyledTextSpan, type TerminalRow, type TerminalTextStyle } from '../drawing/rows.ts';

/** A grid of cells to draw on. Every character must be one cell wide. */
export class Canvas {
  readonly #rows: { character: string; style: TerminalTextStyle }[][];

  constructor(width: number, height: number) {
    this.#rows = Array.from({ length: height }, () => Array.from({ length: width }, () => ({ character: ' ', style: 'plain' })));
  }

  /** Text outside of the grid is cut off. */
  write(x: number, y: number, text: string, style: TerminalTextStyle): void {
    for (const [i, character] of [...text].entries()) {
      const cell = this.#rows[Math.round(y)]?.[Math.round(x) + i];
      if (cell !== undefined) Object.assign(cell, { character, style });
    }
  }

  rows(): readonly TerminalRow[] {
    return this.#rows.map((cells) => {
      const spans: StyledTextSpan[] = [];
      let text = '';
      for (const [x, { character, style }] of cells.entries()) {
        text += character;
        if (cells[x + 1]?.style === style) continue;
        spans.push(createTextSpan(text, style));
        text = '';
      }
      return spans;
    });
  }
}
