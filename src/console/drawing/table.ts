/**
 * Tables, and lists with a cursor. Where a table is too wide, its least important columns are left
 * out.
 */
import { type Area, scrollTop } from './layout.ts';
import { clickable, dim, fitRow, highlight, type Row, rowWidth, type Style, span } from './rows.ts';
import type { Glyphs } from './theme.ts';

export interface Column<T> {
  readonly title: string;
  readonly align: 'left' | 'right';
  /** The column with the lowest value is left out first. */
  readonly keep: number;
  readonly cell: (item: T, isSelected: boolean) => Row | string;
  /** For cells that are strings. */
  readonly style?: Style;
  /** The width to which the column may be cut; by default it never is. */
  readonly shrinkTo?: number;
  /** Keeps the following columns in place when the contents change. */
  readonly minWidth?: number;
  readonly growTo?: number;
}

type Options = Pick<Column<unknown>, 'style' | 'shrinkTo' | 'minWidth' | 'growTo'>;

export function column<T>(
  title: string,
  keep: number,
  cell: Column<T>['cell'],
  options?: Options,
): Column<T> {
  return { title, align: 'left', keep, cell, ...options };
}

export function rightColumn<T>(
  title: string,
  keep: number,
  cell: Column<T>['cell'],
  options?: Options,
): Column<T> {
  return { title, align: 'right', keep, cell, ...options };
}

export const DIM: Options = { style: 'dim' };

/** `false` represents a column that is not needed. */
export type Columns<T> = readonly (Column<T> | false)[];

/**
 * Draws the header, and then one row for each item. With a `cursor`, the first column marks that
 * item.
 */
export function table<T>(
  items: readonly T[],
  columns: Columns<T>,
  width: number,
  glyphs: Glyphs,
  cursor?: number,
): readonly Row[] {
  let visible = columns
    .filter((each) => each !== false)
    .map(
      (
        { title, cell, style, minWidth = 0, growTo = Infinity, shrinkTo = Infinity, ...rest },
        x,
      ) => {
        const isMarked = x === 0 && cursor !== undefined;
        const cells = items.map((item, y): Row => {
          const drawn = cell(item, y === cursor);
          const row = typeof drawn === 'string' ? [span(drawn, style)] : drawn;
          return isMarked ? [span(y === cursor ? `${glyphs.cursor} ` : '  ', 'key'), ...row] : row;
        });
        cells.unshift([dim(isMarked ? `  ${title}` : title)]);
        const natural = Math.min(growTo, Math.max(minWidth, ...cells.map(rowWidth)));
        return { ...rest, cells, natural, least: Math.min(natural, shrinkTo) };
      },
    );

  const needed = (): number => visible.reduce((sum, { least }) => sum + least + 2, -2);
  while (visible.length > 1 && needed() > width) {
    const lowest = Math.min(...visible.map(({ keep }) => keep));
    visible = visible.filter(({ keep }) => keep !== lowest);
  }

  let spare = width - needed();
  const widths = visible.map(({ least, natural }) => {
    const more = Math.min(spare, natural - least);
    spare -= more;
    return least + more;
  });

  return Array.from({ length: items.length + 1 }, (_, y) =>
    visible.flatMap(({ cells, align }, x) => [
      ...(x === 0 ? [] : [span('  ')]),
      ...alignCell(cells[y] ?? [], widths[x] ?? 0, align, glyphs),
    ]),
  );
}

function alignCell(cell: Row, width: number, align: 'left' | 'right', glyphs: Glyphs): Row {
  const missing = width - rowWidth(cell);
  if (align === 'right' && missing > 0) return [span(' '.repeat(missing)), ...cell];
  return fitRow(cell, width, glyphs.ellipsis);
}

export interface ListPosition {
  readonly cursor: number;
  /** The position of `items[0]`, if the list is longer than `items`. */
  readonly first?: number;
  /** `item` for the list of an overlay. */
  readonly target?: 'row' | 'item';
}

/** Draws a table of at most `height` rows, scrolled to the cursor. A click selects a row. */
export function listTable<T>(
  items: readonly T[],
  columns: Columns<T>,
  { cursor, first = 0, target = 'row' }: ListPosition,
  { width, height }: Area,
  glyphs: Glyphs,
): readonly Row[] {
  const room = Math.max(1, height - 1);
  const top = scrollTop(items.length, cursor - first, room);
  return table(items.slice(top, top + room), columns, width, glyphs, cursor - first - top).map(
    (row, y) => {
      const index = first + top + y - 1;
      return y === 0
        ? row
        : clickable(index === cursor ? highlight(row, width, glyphs.ellipsis) : row, {
            type: target,
            index,
          });
    },
  );
}
