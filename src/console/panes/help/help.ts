/**
 * The help is a cheat sheet of the keys, followed by a list of the commands. With a filter, and as
 * the palette, it is one list.
 */

import {
  measureTextWidth,
  padEndToWidth,
  sanitizeUntrustedText,
  wrapTextByWord,
} from '../../../base/text/cell-width.ts';
import { editAtEnd } from '../../../shell/line-editor.ts';
import { bind } from '../../actions/keys.ts';
import { moveHint, pageKey } from '../../actions/list.ts';
import { SEARCH_KEYS, scrollByKey } from '../../actions/pager.ts';
import { type Area, clampIndex, scrollTop } from '../../drawing/layout.ts';
import { panelTitle, paragraph } from '../../drawing/panel.ts';
import {
  clickable,
  dim,
  fitRows,
  highlight,
  type Row,
  span,
  TEXT_CURSOR,
  textRow,
} from '../../drawing/rows.ts';
import { type Glyphs, UTF8_GLYPHS } from '../../drawing/theme.ts';
import { keyName } from '../../input/key-input.ts';
import { keyFor } from '../../input/keymap.ts';
import {
  type HelpEntry,
  type List,
  type Overlay,
  type PageKey,
  viewArea,
} from '../../state/pane.ts';
import { closed, type OverlayState, type State, withOverlay } from '../../state/state.ts';
import { textBeforeCursor } from '../../widgets/prompt.ts';
import { listHelp, listPageHelp } from './entries.ts';
import {
  drawPage,
  entriesOf,
  findNeighbour,
  GAP,
  heading,
  type Line,
  layOutSheet,
  type Page,
} from './sheet.ts';

interface Help {
  readonly type: 'help';
  readonly palette: boolean;
  /** For the help of a page of text. It lists only the keys of that page, and runs none of them. */
  readonly page: {
    readonly overlay: OverlayState | null;
    readonly keys: readonly PageKey[];
  } | null;
  readonly filter: string;
  readonly filtering: boolean;
  readonly cursor: number;
  /** The entry under the cursor. Keys come and go with the cluster's state, so its row can change. */
  readonly entryId: string | null;
}

/** With fewer rows for the keys, the help is a list. */
const MIN_SHEET_ROWS = 5;
const SHEET_MOVES = ['left', 'right', 'page-up', 'page-down'];

const idOf = ({ group, left, right }: HelpEntry): string => `${group} ${left} ${right}`;

const listEntries = (state: State, { page, filter, palette }: Help): readonly HelpEntry[] =>
  page === null ? listHelp(state, filter, palette) : listPageHelp(page.keys, filter);

function select(state: State, own: Help, cursor = 0): State {
  const entry = listEntries(state, own)[cursor];
  return withOverlay(state, { ...own, cursor, entryId: entry === undefined ? null : idOf(entry) });
}

/** The row of the selected entry. If that entry is gone, it is the row that it had. */
function findCursor(entries: readonly HelpEntry[], { cursor, entryId }: Help): number {
  const ids: readonly (string | null)[] = entries.map(idOf);
  const found = ids[cursor] === entryId ? cursor : ids.indexOf(entryId);
  return found >= 0 ? found : clampIndex(cursor, ids.length);
}

const open = (state: State, palette = false, page: Help['page'] = null): State =>
  select(state, {
    type: 'help',
    palette,
    page,
    filter: '',
    filtering: palette,
    cursor: 0,
    entryId: null,
  });

function list(state: State, own: Help): List {
  const entries = listEntries(state, own);
  return {
    cursor: findCursor(entries, own),
    count: entries.length,
    // Many entries take two rows.
    page: Math.floor((state.size.rows - 8) / 2),
    select: (cursor) => select(state, own, cursor),
  };
}

export const helpPage: Overlay<Help> = {
  type: 'help',
  kind: 'menu',
  isField: ({ filtering }) => filtering,
  isReading: ({ page, filtering }) => page !== null && !filtering,
  isFull: true,
  opens: { pageHelp: (state, { keys }) => open(state, false, { overlay: state.overlay, keys }) },
  globalKeys: [
    {
      ...bind(
        'help',
        '?',
        'this help',
        'Show all keys and commands; Enter runs the chosen one.',
        open,
      ),
      group: 'basics',
      hint: 'help',
      chineseHint: '帮助',
      isPinned: true,
      leavesPage: true,
    },
    {
      ...bind(
        'palette',
        'ctrl-p',
        'find a command',
        'Find any command or key by a few of its letters; Enter runs it.',
        (state) => open(state, true),
      ),
      group: 'console',
    },
  ],
  render: helpView,
  list,
  onKey: (state, own, key) => {
    const name = keyName(key);
    if (own.page !== null) {
      const next = onPageHelpKey(state, own, name ?? '');
      if (next !== null) return next;
    }
    if (name === 'enter') {
      const entries = listEntries(state, own);
      return entries[findCursor(entries, own)]?.run(closed(state)) ?? closed(state);
    }
    if (name === 'escape' || (!own.filtering && (name === 'q' || name === '?'))) {
      return own.filter === '' || own.palette ? closed(state) : open(state);
    }
    if (!own.filtering && name === '/') return withOverlay(state, { ...own, filtering: true });

    const filter = own.filtering ? editAtEnd(own.filter, key) : null;
    if (filter === null) {
      return moveInSheet(state, own, name ?? '') ?? pageKey(state, list(state, own), key);
    }

    return select(state, { ...own, filter });
  },
  hints: (state, { page }) =>
    page === null
      ? [['Enter', 'run'], ['/', 'filter'], moveHint(state), ['Esc', 'close']]
      : [['/', 'filter'], moveHint(state), ['Esc', 'back to the page']],
};

/** Null if the key belongs to the filter that is being typed. */
function onPageHelpKey(state: State, own: Help, name: string): State | null {
  if (name === 'enter') return withOverlay(state, { ...own, filtering: false });
  if (name === 'escape' || (name === 'q' && !own.filtering)) {
    return own.filter === '' && !own.filtering
      ? { ...state, overlay: own.page?.overlay ?? null }
      : open(state, false, own.page);
  }
  if (own.filtering) return null;
  if (SEARCH_KEYS.has(name)) return withOverlay(state, { ...own, filtering: true });

  return scrollByKey(state, list(state, own), name) ?? state;
}

/** `room` is the height of a page. Below it are a rule and the sentence of the selected key. */
function planSheet(
  entries: readonly HelpEntry[],
  { palette, filter, page }: Help,
  { width, height }: Area,
): { readonly pages: readonly Page[]; readonly room: number } {
  if (palette || page !== null || filter.trim() !== '') return { pages: [], room: 0 };
  const keys = entries.slice(
    0,
    entries.findIndex(({ short }) => short === undefined),
  );
  const room =
    height -
    2 -
    Math.max(...keys.map(({ right }) => paragraph(right, width, 'plain', UTF8_GLYPHS).length));
  return { pages: room < MIN_SHEET_ROWS ? [] : layOutSheet(keys, { width, height: room }), room };
}

/** Moves by a column or a page of the cheat sheet. Null for other keys, and in the list. */
function moveInSheet(state: State, own: Help, name: string): State | null {
  const bound = state.keymap.filter(({ keys }) => keys.includes(name));
  const binding =
    bound.find(({ isOwn }) => isOwn) ?? bound.find(({ action }) => SHEET_MOVES.includes(action));
  const move = binding?.action ?? (name === 'space' ? 'page-down' : name);
  if (!SHEET_MOVES.includes(move)) return null;

  const entries = listEntries(state, own);
  const cursor = findCursor(entries, own);
  const { pages } = planSheet(entries, own, viewArea(state));
  const shown = pages.map((page) => entriesOf(page.flat()));
  const at = shown.findIndex((page) => page.includes(cursor));
  if (at < 0) return null;

  if (move === 'page-up') return select(state, own, shown[at - 1]?.[0]);
  if (move === 'page-down') return select(state, own, (shown[at]?.at(-1) ?? 0) + 1);

  return select(state, own, findNeighbour(pages, cursor, move === 'left' ? -1 : 1));
}

function helpRow(lead: string, name: string, nameWidth: number, summary: string): Row {
  return [
    span(lead, 'key'),
    span(
      padEndToWidth(sanitizeUntrustedText(name, nameWidth).slice(0, nameWidth), nameWidth),
      'key',
    ),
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
    const row = helpRow(
      isChosen && index === 0 ? ` ${glyphs.cursor} ` : '   ',
      index === 0 ? left : '',
      nameWidth,
      part,
    );
    return isChosen ? highlight(row, width, glyphs.ellipsis) : row;
  });
}

/** The entries from position `first` on, each with its whole sentence. */
function listLines(
  entries: readonly HelpEntry[],
  first: number,
  overlay: Help,
  width: number,
  glyphs: Glyphs,
): readonly Line[] {
  // Each group has its own column, since keys are much shorter than commands. The palette shows no
  // groups.
  const columnOf = ({ group }: HelpEntry): string => (overlay.palette ? '' : group);
  const widest = new Map<string, number>();
  for (const entry of entries) {
    widest.set(
      columnOf(entry),
      Math.max(widest.get(columnOf(entry)) ?? 10, measureTextWidth(entry.left)),
    );
  }

  const nameWidthOf = (entry: HelpEntry): number =>
    Math.min(34, Math.floor(width * 0.45), widest.get(columnOf(entry)) ?? 0);
  const lines: Line[] = [];
  let group = '';
  for (const [index, entry] of [...entries.entries()].slice(first)) {
    if (!overlay.palette && entry.group !== group) {
      if (group !== '') lines.push(GAP);
      lines.push(heading(entry.group));
      group = entry.group;
    }
    for (const row of entryRows(
      entry,
      index === overlay.cursor,
      nameWidthOf(entry),
      width,
      glyphs,
    )) {
      lines.push({ row: clickable(row, { type: 'item', index }), entry: index });
    }
  }

  return lines;
}

function drawEntries(
  state: State,
  overlay: Help,
  { width, height }: Area,
  glyphs: Glyphs,
): readonly Row[] {
  const entries = listEntries(state, overlay);
  const cursor = findCursor(entries, overlay);
  const selected = entries[cursor];
  if (entries.length === 0) return [textRow(' Nothing matches.', 'dim')];

  const { pages, room } = planSheet(entries, overlay, { width, height });
  const lines = listLines(
    entries,
    entriesOf(pages.flat(2)).length,
    { ...overlay, cursor },
    width,
    glyphs,
  );
  const rows = lines.map(({ row }) => row);
  const page = pages.find((each) => entriesOf(each.flat()).includes(cursor));
  if (page === undefined || selected === undefined) {
    const at = lines.findLastIndex(({ entry }) => entry === cursor);
    return rows.slice(cursor === 0 ? 0 : scrollTop(lines.length, at, Math.max(1, height - 1)));
  }

  const isLast = page === pages.at(-1);
  const more = [
    span(keyFor(state.keymap, 'page-down'), 'key'),
    dim(isLast ? ' more commands' : ' more keys, and the commands'),
  ];

  const sheet = drawPage(page, cursor, width, glyphs);
  return [
    ...(pages.length === 1 ? sheet : fitRows(sheet, room)),
    panelTitle(selected.left, width, glyphs, more),
    ...fitRows(paragraph(selected.right, width, 'plain', glyphs), height - 2 - room),
    ...(isLast && room - sheet.length >= MIN_SHEET_ROWS
      ? [panelTitle('COMMANDS', width, glyphs), ...rows]
      : []),
  ];
}

function helpView(state: State, overlay: Help, area: Area, glyphs: Glyphs): readonly Row[] {
  const note: Row = overlay.filtering
    ? [
        dim('filter '),
        span(textBeforeCursor(overlay.filter, 20, glyphs), 'key'),
        TEXT_CURSOR,
        span('_', 'key'),
      ]
    : [
        span('/', 'key'),
        dim(' filter  '),
        ...(overlay.page === null ? [span('Enter', 'key'), dim(' run  ')] : []),
        span('Esc', 'key'),
        dim(' close'),
      ];

  const title = panelTitle(overlay.palette ? 'PALETTE' : 'HELP', area.width, glyphs, note);
  return [title, ...drawEntries(state, overlay, area, glyphs)].slice(0, area.height);
}
