/** The help, and the palette, which is the help with a fuzzy filter. */

import { measureTextWidth, padEndToWidth, sanitizeUntrustedText, wrapTextByWord } from '../../../base/text/cell-width.ts';
import { bind } from '../../actions/keys.ts';
import { moveHint, pageKey } from '../../actions/list.ts';
import { type Area, scrollTop } from '../../drawing/layout.ts';
import { panelTitle } from '../../drawing/panel.ts';
import { clickable, dim, highlight, type Row, span, textRow } from '../../drawing/rows.ts';
import type { Glyphs } from '../../drawing/theme.ts';
import { keyName } from '../../input/key-input.ts';
import type { HelpEntry, List, Overlay } from '../../state/pane.ts';
import { closed, type State, withOverlay } from '../../state/state.ts';
import { listHelp } from './entries.ts';

interface Help {
  readonly type: 'help';
  readonly palette: boolean;
  readonly filter: string;
  readonly filtering: boolean;
  readonly cursor: number;
}

const open = (state: State, palette = false): State =>
  withOverlay<Help>(state, { type: 'help', palette, filter: '', filtering: palette, cursor: 0 });

const list = (state: State, own: Help): List => ({
  cursor: own.cursor,
  count: listHelp(state, own.filter, own.palette).length,
  // Many entries take two rows.
  page: Math.floor((state.size.rows - 8) / 2),
  select: (cursor) => withOverlay(state, { ...own, cursor }),
});

export const helpPage: Overlay<Help> = {
  type: 'help',
  kind: 'menu',
  isField: ({ filtering }) => filtering,
  isFull: true,
  globalKeys: [
    {
      ...bind('help', '?', 'Show all keys and commands; Enter runs the chosen one.', open),
      hint: 'help',
      isPinned: true,
      leavesPage: true,
    },
    {
      ...bind('palette', 'ctrl-p', 'Find any command or key by a few of its letters; Enter runs it.', (state) =>
        open(state, true),
      ),
    },
  ],
  render: helpView,
  list,
  onKey: (state, own, key) => {
    const name = keyName(key);
    if (name === 'enter') return listHelp(state, own.filter, own.palette)[own.cursor]?.run(closed(state)) ?? closed(state);
    if (name === 'escape' || (!own.filtering && (name === 'q' || name === '?')))
      return own.filter === '' || own.palette ? closed(state) : open(state);
    if (!own.filtering && name === '/') return withOverlay(state, { ...own, filtering: true });
    if (!own.filtering || (key.type !== 'text' && name !== 'backspace')) return pageKey(state, list(state, own), key);
    return withOverlay(state, {
      ...own,
      filter: key.type === 'text' ? own.filter + key.text : own.filter.slice(0, -1),
      cursor: 0,
    });
  },
  hints: (state) => [['Enter', 'run'], ['/', 'filter'], moveHint(state), ['Esc', 'close']],
};

function helpRow(lead: string, name: string, nameWidth: number, summary: string): Row {
  return [
    span(lead, 'key'),
    span(padEndToWidth(sanitizeUntrustedText(name, nameWidth).slice(0, nameWidth), nameWidth), 'key'),
    span(`  ${summary}`),
  ];
}

function entryRows(
  { left, right }: HelpEntry,
  isChosen: boolean,
  nameWidth: number,
  width: number,
  glyphs: Glyphs,
): readonly Row[] {
  const parts = wrapTextByWord(right, Math.max(1, width - nameWidth - 5), glyphs.ellipsis);
  return (parts.length === 0 ? [''] : parts).map((part, index) => {
    const row = helpRow(isChosen && index === 0 ? ` ${glyphs.cursor} ` : '   ', index === 0 ? left : '', nameWidth, part);
    return isChosen ? highlight(row, width, glyphs.ellipsis) : row;
  });
}

function helpView(state: State, overlay: Help, { width, height }: Area, glyphs: Glyphs): readonly Row[] {
  const entries = listHelp(state, overlay.filter, overlay.palette);
  // Each group has its own column, since keys are much shorter than commands. The palette shows no groups.
  const columnOf = ({ group }: HelpEntry): string => (overlay.palette ? '' : group);
  const widest = new Map<string, number>();
  for (const entry of entries)
    widest.set(columnOf(entry), Math.max(widest.get(columnOf(entry)) ?? 10, measureTextWidth(entry.left)));
  const nameWidthOf = (entry: HelpEntry): number => Math.min(34, Math.floor(width * 0.45), widest.get(columnOf(entry)) ?? 0);
  const lines: { readonly row: Row; readonly entry: number | null }[] = [];
  let group = '';
  for (const [i, entry] of entries.entries()) {
    if (!overlay.palette && entry.group !== group) {
      if (group !== '') lines.push({ row: [], entry: null });
      lines.push({ row: [span(` ${entry.group}`, 'title')], entry: null });
      group = entry.group;
    }
    for (const row of entryRows(entry, i === overlay.cursor, nameWidthOf(entry), width, glyphs)) lines.push({ row, entry: i });
  }
  const at = Math.max(
    0,
    lines.findLastIndex(({ entry }) => entry === overlay.cursor),
  );
  const room = Math.max(1, height - 1);
  const top = overlay.cursor === 0 ? 0 : scrollTop(lines.length, at, room);
  const note: Row =
    overlay.filtering || overlay.filter !== ''
      ? [dim('filter '), span(`${sanitizeUntrustedText(overlay.filter, 20)}${overlay.filtering ? '_' : ''}`, 'key')]
      : [span('/', 'key'), dim(' filter  '), span('Enter', 'key'), dim(' run  '), span('Esc', 'key'), dim(' close')];
  const shown = lines
    .slice(top, top + room)
    .map(({ row, entry }) => (entry === null ? row : clickable(row, { type: 'item', index: entry })));
  return [
    panelTitle(overlay.palette ? 'PALETTE' : 'HELP', width, glyphs, note),
    ...(entries.length === 0 ? [textRow(' Nothing matches.', 'dim')] : shown),
  ];
}
