import { type Row, type Span, type Style, span } from './rows.ts';

/** A grid of cells to draw on. Every character must be one cell wide. */
export class Canvas {
  readonly #rows: { character: string; style: Style }[][];

  constructor(width: number, height: number) {
    this.#rows = Array.from({ length: height }, () => Array.from({ length: width }, () => ({ character: ' ', style: 'plain' })));
  }

  /** Text outside of the grid is cut off. */
  write(x: number, y: number, text: string, style: Style): void {
    for (const [i, character] of [...text].entries()) {
      const cell = this.#rows[Math.round(y)]?.[Math.round(x) + i];
      if (cell !== undefined) Object.assign(cell, { character, style });
    }
  }

  rows(): readonly Row[] {
    return this.#rows.map((cells) => {
      const spans: Span[] = [];
      let text = '';
      for (const [x, { character, style }] of cells.entries()) {
        text += character;
        if (cells[x + 1]?.style === style) continue;
        spans.push(span(text, style));
        text = '';
      }
      return spans;
    });
  }
}
