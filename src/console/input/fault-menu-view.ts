/** Draws the fault menu: a list with the effect of each item, or one column for each group where the list does not fit. */
import { escapeForTerminal } from '../../base/safe.ts';
import { padEndToWidth, wrapTextByWord } from '../../base/text/cell-width.ts';
import { type ConsoleViewArea, scrollOffsetForCursor } from '../drawing/layout.ts';
import {
  createTextSpan,
  fitRowsToHeight,
  fitRowToWidth,
  highlightSelectedRow,
  type TerminalRow,
  withClickTarget,
} from '../drawing/rows.ts';
import type { TerminalGlyphs } from '../drawing/theme.ts';
import type { ConsoleOverlay, ConsoleState } from '../state/state.ts';
import { createTableCell, renderPanelTitle } from '../views/parts.ts';
import { buildFaultMenu, type FaultMenuItem, faultMenuCursor } from './fault-menu.ts';

const COLUMN_WIDTH = 19;
const PREVIEW_ROWS = 2;
const GROUP_WIDTH = 16;

export function renderFaultMenu(
  state: ConsoleState,
  { nodes, selected }: ConsoleOverlay & { type: 'menu' },
  { width, height }: ConsoleViewArea,
  glyphs: TerminalGlyphs,
): readonly TerminalRow[] {
  const items = buildFaultMenu(state, nodes);
  const title = (remark: string): TerminalRow =>
    renderPanelTitle(`FAULT ON ${nodes.join(' ')}`, width, glyphs, [createTextSpan(remark, 'dim')]);
  if (items.length === 0) return [title(''), createTableCell(' The members have changed. Esc closes this menu.', 'warn')];
  const labels = Math.max(8, ...items.map(({ label }) => label.length));
  const draw = (item: FaultMenuItem, cells: number, rest: TerminalRow = []): TerminalRow => {
    const row = [
      createTextSpan(item.key === selected ? `${glyphs.cursor} ` : '  ', 'key'),
      createTextSpan(item.key, 'key'),
      createTextSpan(`  ${padEndToWidth(item.label, labels)}  `, item.level > 0 ? 'warn' : 'bold'),
      ...rest,
    ];
    const fitted = (item.key === selected ? highlightSelectedRow : fitRowToWidth)(row, cells, glyphs.ellipsis);
    return withClickTarget(fitted, { type: 'item', index: items.indexOf(item) });
  };
  const groups = [...Map.groupBy(items, ({ group }) => group)];
  const hint = 'press a letter, or j/k and Enter';
  // The node table stays visible above the list.
  if (items.length + state.status.nodes.length + 3 > height && groups.length * COLUMN_WIDTH <= width) {
    const rows = Array.from({ length: Math.max(...groups.map(([, own]) => own.length)) }, (_, y) =>
      groups.flatMap(([, own]) =>
        own[y] === undefined ? [createTextSpan(' '.repeat(COLUMN_WIDTH))] : draw(own[y], COLUMN_WIDTH),
      ),
    );
    const header = groups.map(([group]) => createTextSpan(padEndToWidth(`  ${group.toUpperCase()}`, COLUMN_WIDTH), 'dim'));
    // The status line is too short for most predictions.
    const preview = escapeForTerminal(items[faultMenuCursor(items, selected)]?.preview ?? '');
    const words = wrapTextByWord(preview, width - 2, glyphs.ellipsis).map((text) => createTableCell(` ${text}`, 'dim'));
    const below = fitRowsToHeight(words, Math.max(0, Math.min(PREVIEW_ROWS, height - rows.length - 2)));
    if (rows.length + 2 <= height) return [title(hint), header, ...rows, ...below];
  }
  const groupWidth = width >= 110 ? GROUP_WIDTH : 0;
  const rows = items.map((item, i) => [
    createTextSpan(
      padEndToWidth(groupWidth === 0 || item.group === items[i - 1]?.group ? '' : ` ${item.group.toUpperCase()}`, groupWidth),
      'dim',
    ),
    ...draw(item, width - groupWidth, [createTextSpan(escapeForTerminal(item.preview), item.level > 0 ? 'warn' : 'dim')]),
  ]);
  const room = Math.max(1, height - 1);
  const cursor = faultMenuCursor(items, selected);
  const top = scrollOffsetForCursor(rows.length, cursor, room);
  return [title(rows.length > room ? `${cursor + 1} of ${rows.length}` : hint), ...rows.slice(top, top + room)];
}
