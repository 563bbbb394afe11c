/** Frames with a title, and the small shapes that the widgets share. */

import { clamp } from '../../base/numbers.ts';
import {
  measureTextWidth,
  padEndToWidth,
  truncateTextToWidth,
} from '../../base/text/cell-width.ts';
import {
  dim,
  fitRow,
  fitRows,
  type Row,
  rowWidth,
  type Span,
  type Style,
  span,
  truncateRow,
} from '../drawing/rows.ts';
import type { Glyphs } from '../drawing/theme.ts';

/** A frame is its four corners, then its horizontal and its vertical line. */
const SHAPES = {
  unicode: {
    light: '╭╮╰╯─│',
    heavy: '┏┓┗┛━┃',
    wall: '╳',
    yes: '●',
    no: '○',
    from: '◂',
    lasting: '╌',
    unsure: '╌',
    paused: '┆',
    down: '▼',
    gap: '━',
    foot: '┴',
  },
  ascii: {
    light: '++++-|',
    heavy: '####=#',
    wall: 'X',
    yes: '*',
    no: 'o',
    from: '<',
    lasting: '-',
    unsure: '?',
    paused: ':',
    down: 'v',
    gap: '!',
    foot: '+',
  },
} as const;

export const shapesOf = (glyphs: Glyphs): (typeof SHAPES)[keyof typeof SHAPES] =>
  SHAPES[glyphs.isUnicode ? 'unicode' : 'ascii'];

export interface Box {
  readonly width: number;
  readonly height: number;
  readonly title: Row;
  /** At the right of the title, if there is room. */
  readonly remark?: Row;
  /** In the bottom line. */
  readonly note?: Row;
  readonly style?: Style;
  readonly isHeavy?: boolean;
}

/** Draws a frame around `rows`, which get `width - 2` cells. */
export function drawBox(box: Box, rows: readonly Row[], glyphs: Glyphs): readonly Row[] {
  const { width, height, title, remark = [], note = [], style = 'dim' } = box;
  if (height < 2) return [];

  const [topLeft, topRight, bottomLeft, bottomRight, line = '', side = ''] =
    shapesOf(glyphs)[box.isHeavy ? 'heavy' : 'light'];
  const ink = (text: string): Span => span(text, style);
  const edge = (start: string, left: Row, right: Row, end: string): Row => {
    const head =
      left.length === 0
        ? []
        : [ink(`${line} `), ...truncateRow(left, width - 5, glyphs.ellipsis), ink(' ')];

    const room = width - 2 - rowWidth(head);
    const tail =
      right.length > 0 && rowWidth(right) + 4 <= room ? [ink(' '), ...right, ink(` ${line}`)] : [];
    return [
      ink(start),
      ...head,
      ink(line.repeat(Math.max(0, room - rowWidth(tail)))),
      ...tail,
      ink(end),
    ];
  };

  return [
    edge(`${topLeft}`, title, remark, `${topRight}`),
    ...fitRows(rows, height - 2).map((row) => [
      ink(side),
      ...fitRow(row, width - 2, glyphs.ellipsis),
      ink(side),
    ]),
    edge(`${bottomLeft}`, note, [], `${bottomRight}`),
  ];
}

/** Joins blocks of rows from left to right. All rows of a block have the same width. */
export function beside(blocks: readonly (readonly Row[])[]): readonly Row[] {
  return Array.from({ length: Math.max(0, ...blocks.map(({ length }) => length)) }, (_, y) =>
    blocks.flatMap((rows) => rows[y] ?? []),
  );
}

export const blanks = (cells: number): Span => span(' '.repeat(Math.max(0, cells)));

/** Text on a background in the colour of `style`. It stays solid without colours. */
export const solid = (text: string, style: Style): Span => ({
  ...span(text, style),
  inverse: true,
});

/** The first of `texts` that fits; empty if none does. */
export const firstFitting = (texts: readonly string[], width: number): string =>
  texts.find((text) => measureTextWidth(text) <= width) ?? '';

export function centre(text: string, width: number, glyphs: Glyphs): string {
  const cut = truncateTextToWidth(text, width, glyphs.ellipsis);
  return padEndToWidth(
    ' '.repeat(Math.max(0, Math.floor((width - measureTextWidth(cut)) / 2))) + cut,
    width,
  );
}

export interface Label {
  readonly x: number;
  readonly text: Span;
}

/** Puts labels on a row. Of two that would touch, the earlier in the list stays. */
export function placeLabels(labels: readonly Label[], width: number): Row {
  const placed: Label[] = [];
  for (const { text, x: wanted } of labels) {
    const x = clamp(wanted, 0, width - text.cells);
    if (placed.every((other) => x > other.x + other.text.cells || other.x > x + text.cells)) {
      placed.push({ x, text });
    }
  }

  placed.sort((a, b) => a.x - b.x);
  return placed.flatMap(({ x, text }, i) => [
    blanks(x - (placed[i - 1]?.x ?? 0) - (placed[i - 1]?.text.cells ?? 0)),
    text,
  ]);
}

/**
 * Frames rows of `width - 2` cells. The rules of their titles become the top line, and lines
 * across.
 */
export function framePanel(
  rows: readonly Row[],
  width: number,
  height: number,
  glyphs: Glyphs,
): readonly Row[] {
  if (height < 2) return [];
  const [topLeft, topRight, bottomLeft, bottomRight, line = '', side] = shapesOf(glyphs).light;
  const ink = (text = ''): Span => dim(text);
  const inner = fitRows(rows, height - 1).map((row) => fitRow(row, width - 2, glyphs.ellipsis));
  const framed = inner.map((row, y) => {
    const first = row[0];
    const last = row.at(-1);
    const [leftJoint, rightJoint] =
      y === 0 ? [topLeft, topRight] : [glyphs.junctions.toRight, glyphs.junctions.toLeft];
    const left = first?.style === 'dim' && first.text === `${line} ` ? leftJoint : side;
    const right = last?.style === 'dim' && last.text.endsWith(line) ? rightJoint : side;
    return [ink(left), ...row, ink(right)];
  });

  const bottom = (inner.at(-1) ?? []).map(({ text, cells, style }) =>
    style === 'dim' && text === ` ${side} `
      ? `${line}${shapesOf(glyphs).foot}${line}`
      : line.repeat(cells),
  );

  return [...framed, [ink(`${bottomLeft}${bottom.join('')}${bottomRight}`)]];
}

/**
 * Stacks framed panels so that the top line of each is also the bottom line of the one above it.
 */
export function joinFrames(panels: readonly (readonly Row[])[], glyphs: Glyphs): readonly Row[] {
  const [topLeft, topRight] = shapesOf(glyphs).light;
  const { toRight, toLeft, top } = glyphs.junctions;
  const join = (row: Row): Row =>
    row.map((each, x) => {
      if (each.text !== topLeft && each.text !== topRight) return each;
      if (x === 0) return dim(toRight);
      return dim(x === row.length - 1 ? toLeft : top);
    });

  return panels.flatMap(([first = [], ...rows], i) => [
    i === 0 ? first : join(first),
    ...(i === panels.length - 1 ? rows : rows.slice(0, -1)),
  ]);
}
