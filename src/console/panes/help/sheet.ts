/**
 * Lays the keys out as a cheat sheet. Groups fill a column from the top, and columns fill a page
 * from the left.
 */

import { measureTextWidth, padEndToWidth } from '../../../base/text/cell-width.ts';
import type { Area } from '../../drawing/layout.ts';
import {
  clickable,
  fitRow,
  highlight,
  type Row,
  rowWidth,
  span,
  textRow,
} from '../../drawing/rows.ts';
import type { Glyphs } from '../../drawing/theme.ts';
import type { HelpEntry } from '../../state/pane.ts';

/** `entry` is a position in the help, or null for a heading or a gap. */
export interface Line {
  readonly row: Row;
  readonly entry: number | null;
}

type Column = readonly Line[];
export type Page = readonly Column[];

export const GAP: Line = { row: [], entry: null };
export const heading = (group: string): Line => ({
  row: textRow(` ${group}`, 'title'),
  entry: null,
});

export function layOutSheet(
  entries: readonly HelpEntry[],
  { width, height }: Area,
): readonly Page[] {
  const groups = [...Map.groupBy(entries.entries(), ([, { group }]) => group)].map(
    ([name, own]): Column => {
      const keyCells = Math.max(...own.map(([, { short }]) => measureTextWidth(short?.keys ?? '')));
      const lines = own.map(([entry, { short }]) => ({
        entry,
        row: [
          span('  '),
          span(padEndToWidth(short?.keys ?? '', keyCells), 'key'),
          span(`  ${short?.label}`),
        ],
      }));
      return [heading(name), ...lines];
    },
  );

  const count = Math.max(
    1,
    Math.floor(width / Math.max(1, ...groups.flat().map(({ row }) => rowWidth(row)))),
  );

  // A sheet of one page is as low as its groups allow, which leaves room for the commands.
  let rows = Math.min(height, Math.max(...groups.map(({ length }) => length)));
  while (rows < height && fillColumns(groups, rows).length > count) rows += 1;
  const columns = fillColumns(groups, rows);
  return Array.from({ length: Math.ceil(columns.length / count) }, (_, page) =>
    Array.from(
      { length: Math.min(count, columns.length) },
      (_, x) => columns[page * count + x] ?? [],
    ),
  );
}

/** Only a group that is higher than a column is split. */
function fillColumns(groups: readonly Column[], rows: number): readonly Column[] {
  const columns: Line[][] = [];
  for (const [title = GAP, ...lines] of groups) {
    const last = columns.at(-1);
    if (last !== undefined && last.length + lines.length + 2 <= rows) {
      last.push(GAP, title, ...lines);
    } else {
      for (let at = 0; at < lines.length; at += rows - 1) {
        columns.push([title, ...lines.slice(at, at + rows - 1)]);
      }
    }
  }

  return columns;
}

export const entriesOf = (lines: readonly Line[]): readonly number[] =>
  lines.flatMap(({ entry }) => entry ?? []);

/** The entry at about the same height in the next or the previous column. */
export function findNeighbour(pages: readonly Page[], cursor: number, step: 1 | -1): number {
  const columns = pages.flat();
  const x = columns.findIndex((column) => entriesOf(column).includes(cursor));
  const y = columns[x]?.findIndex(({ entry }) => entry === cursor) ?? 0;
  return entriesOf(columns[x + step]?.slice(0, y + 1) ?? []).at(-1) ?? cursor;
}

export function drawPage(
  page: Page,
  cursor: number,
  width: number,
  glyphs: Glyphs,
): readonly Row[] {
  const cells = Math.floor(width / page.length);
  const draw = ({ row, entry }: Line = GAP): Row => {
    const cell =
      entry === cursor
        ? highlight(row.with(0, span(`${glyphs.cursor} `, 'key')), cells, glyphs.ellipsis)
        : fitRow(row, cells, glyphs.ellipsis);
    return entry === null ? cell : clickable(cell, { type: 'item', index: entry });
  };
  const height = Math.max(...page.map(({ length }) => length));
  return Array.from({ length: height }, (_, y) => page.flatMap((column) => draw(column[y])));
}
