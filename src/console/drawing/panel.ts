/** The parts of a panel: its title, and labelled values. */

import {
  sanitizeUntrustedText,
  truncateTextToWidth,
  wrapMultilingualText,
} from '../../base/text/cell-width.ts';
import { dim, type Row, rowWidth, type Span, type Style, span, truncateRow } from './rows.ts';
import type { Glyphs } from './theme.ts';

/** Draws a panel title across the whole width: `── NODES 4/5 ─────────── remark ──`. */
export function panelTitle(title: string, width: number, glyphs: Glyphs, remark: Row = []): Row {
  const line = glyphs.horizontal;
  const head: Row = [
    dim(`${line} `),
    span(truncateTextToWidth(title, Math.max(0, width - 4), glyphs.ellipsis), 'title'),
    dim(' '),
  ];

  const room = width - rowWidth(head);
  const note =
    rowWidth(remark) > 0 && rowWidth(remark) + 4 <= room
      ? [span(' '), ...remark, dim(` ${line}`)]
      : [];

  return truncateRow(
    [...head, span(line.repeat(Math.max(0, room - rowWidth(note))), 'dim'), ...note],
    width,
    glyphs.ellipsis,
  );
}

/** Draws the filter of a list for the list's title: `filter n2  `. Empty without a filter. */
export function filterRemark(filter: string): Row {
  if (filter === '') return [];
  return [dim('filter '), span(`${sanitizeUntrustedText(filter, 24)}  `, 'key')];
}

type LabelValuePair = readonly [label: string, value: string, style?: Style];

/** Draws pairs of a label and its value in as many indented rows as `width` requires. */
export function wrapLabelled(width: number, pairs: readonly LabelValuePair[]): readonly Row[] {
  if (pairs.length === 0) return [];
  const row = (count: number): Row =>
    labelled(
      pairs.slice(0, count).map(([label, ...rest], i) => [i === 0 ? ` ${label}` : label, ...rest]),
    );
  let count = pairs.length;
  while (count > 1 && rowWidth(row(count)) > width) count -= 1;
  return [row(count), ...wrapLabelled(width, pairs.slice(count))];
}

export function labelled(pairs: readonly LabelValuePair[]): Row {
  return pairs.flatMap(([label, value, style], i): readonly Span[] => [
    span(i === 0 ? '' : '  '),
    dim(`${label} `),
    span(value, style ?? 'plain'),
  ]);
}

/** Wraps a text between words, with a margin of one cell on each side. */
export const paragraph = (
  text: string,
  width: number,
  style: Style,
  glyphs: Glyphs,
): readonly Row[] =>
  wrapMultilingualText(sanitizeUntrustedText(text, width * 8), width - 2, glyphs.ellipsis).map(
    (line) => [span(` ${line}`, style)],
  );
