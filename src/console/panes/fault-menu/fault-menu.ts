/**
 * The fault menu: a list of what each item does, or columns where it does not fit. The selected
 * item's effect is below.
 */

import type { NodeId } from '../../../base/brand.ts';
import { escapeForTerminal } from '../../../base/safe.ts';
import {
  padEndToWidth,
  sanitizeUntrustedText,
  wrapTextByWord,
} from '../../../base/text/cell-width.ts';
import type { LineEditorInputEvent } from '../../../shell/line-editor.ts';
import { act, openCommandLine } from '../../actions/commands.ts';
import { ownActionOf, perform } from '../../actions/keys.ts';
import { moveByKey } from '../../actions/list.ts';
import { type Area, scrollTop } from '../../drawing/layout.ts';
import { panelTitle } from '../../drawing/panel.ts';
import {
  clickable,
  dim,
  fitRow,
  fitRows,
  highlight,
  type Row,
  span,
  textRow,
} from '../../drawing/rows.ts';
import type { Glyphs } from '../../drawing/theme.ts';
import { keyName } from '../../input/key-input.ts';
import { keyFor } from '../../input/keymap.ts';
import type { List, Overlay } from '../../state/pane.ts';
import { closed, notify, type State, withOverlay } from '../../state/state.ts';
import { beside, firstFitting } from '../../widgets/box.ts';
import { buildFaultMenu, type FaultMenuItem, faultMenuCursor } from './items.ts';

interface Menu {
  readonly type: 'menu';
  readonly nodes: readonly NodeId[];
  readonly client?: string | undefined;
  /** The letter of the item under the cursor. */
  readonly selected: string;
}

/** For each action that moves, the key that does the same in the menu. */
const MOVE_KEYS: Partial<Record<string, string>> = {
  ...Object.fromEntries(
    ['up', 'down', 'left', 'right', 'page-up', 'page-down'].map((name) => [name, name]),
  ),
  first: 'home',
  last: 'end',
};

/** Every item can be reached with these, whatever the user has bound to them. */
const FIXED_KEYS = ['enter', 'up', 'down', 'left', 'right'];

export const faultMenu: Overlay<Menu> = {
  type: 'menu',
  kind: 'menu',
  opens: {
    faults: (state, { client, nodes }) => {
      const [first] = buildFaultMenu(state, nodes, client);
      if (first === undefined) {
        return notify(
          state,
          'No faults can be injected: this cluster does not run on this machine.',
        );
      }

      return withOverlay<Menu>(state, {
        type: 'menu',
        nodes,
        ...(client !== undefined && { client }),
        selected: first.key,
      });
    },
  },
  render: renderFaultMenu,
  statusLine: (state, own) => {
    const item = buildFaultMenu(state, own.nodes, own.client).find(
      ({ key }) => key === own.selected,
    );
    return item === undefined
      ? []
      : [dim(' Command: '), span(escapeForTerminal(item.line), 'bold')];
  },
  list,
  onKey,
  hints: () => [
    ['letter', 'choose'],
    ['arrows', 'move'],
    ['Enter', 'choose'],
    ['Esc', 'close'],
  ],
};

const listRows = (
  state: State,
  { nodes, client }: { nodes: Menu['nodes']; client?: string | undefined },
): readonly FaultMenuItem[] =>
  buildFaultMenu(state, nodes, client).filter(({ isHidden }) => !isHidden);

function list(state: State, own: Menu, items = listRows(state, own)): List {
  const select = (to: number): State =>
    withOverlay(state, { ...own, selected: items[to]?.key ?? own.selected });
  return { cursor: faultMenuCursor(items, own.selected), count: items.length, select };
}

function onKey(state: State, own: Menu, key: LineEditorInputEvent): State {
  const pressed = keyName(key) ?? '';
  const items = buildFaultMenu(state, own.nodes, own.client);

  // A key of the user keeps its action. The item that has it as its letter is chosen with the
  // cursor.
  const action = FIXED_KEYS.includes(pressed) ? undefined : ownActionOf(state, pressed);
  const name = action === undefined ? pressed : MOVE_KEYS[action];
  if (name === undefined) return perform(closed(state), action ?? '');
  if (name === 'escape' || name === 'q') return closed(state);
  if (items.length === 0) {
    return notify(closed(state), 'The members have changed. Nothing was done.', 'warn');
  }

  const chosen = items.find((item) => item.key === (name === 'enter' ? own.selected : name));
  if (chosen !== undefined) {
    return chosen.action === null
      ? openCommandLine(state, chosen.line)
      : act(closed(state), chosen.line, chosen.action);
  }

  const rows = list(state, own);
  if (name === 'left' || name === 'right') {
    const firsts = items.filter(({ group }, i) => group !== items[i - 1]?.group);
    const next =
      firsts[
        firsts.findIndex(({ group }) => group === items[rows.cursor]?.group) +
          (name === 'left' ? -1 : 1)
      ];
    return next === undefined ? state : rows.select(items.indexOf(next), false);
  }

  // If the menu stayed open, the user's next key would inject a fault.
  if (name.length === 1) {
    return notify(
      closed(state),
      `Closed: the menu has no ${name}. Press ${keyFor(state.keymap, 'fault-menu')} again, and move with the arrow keys.`,
      'warn',
    );
  }
  if (name === 'tab') return moveByKey(state, rows, 'down') ?? state;

  return moveByKey(state, rows, name === 'shift-tab' ? 'up' : name) ?? state;
}

const COLUMN_WIDTH = 19;

const PREVIEW_ROWS = 2;

const GROUP_WIDTH = 16;

/** The cursor, the letter and the blanks around a label. */
const MARGIN_CELLS = 7;

/** Columns with descriptions leave this many rows for the names and roles of the nodes. */
const CARD_ROWS = 3;

function renderFaultMenu(
  state: State,
  { client, nodes, selected }: Menu,
  { width, height }: Area,
  glyphs: Glyphs,
): readonly Row[] {
  const items = listRows(state, { nodes, client });
  const subject = client === undefined ? '' : `${sanitizeUntrustedText(client, 24)} AT `;
  const title = (remark: string): Row =>
    panelTitle(`FAULT ON ${subject}${nodes.join(' ')}`, width, glyphs, [dim(remark)]);
  if (items.length === 0) {
    return [title(''), textRow(' The members have changed. Esc closes this menu.', 'warn')];
  }

  const labels = Math.max(8, ...items.map(({ label }) => label.length));
  const draw = (item: FaultMenuItem, cells: number, rest: Row = []): Row => {
    const row = [
      span(item.key === selected ? `${glyphs.cursor} ` : '  ', 'key'),
      span(ownActionOf(state, item.key) === undefined ? item.key : ' ', 'key'),
      span(`  ${padEndToWidth(item.label, labels)}  `, item.level > 0 ? 'warn' : 'bold'),
      ...rest,
    ];
    const fitted = (item.key === selected ? highlight : fitRow)(row, cells, glyphs.ellipsis);
    return clickable(fitted, { type: 'item', index: items.indexOf(item) });
  };

  const groups = [...Map.groupBy(items, ({ group }) => group)];
  const hint = 'press a letter, or use the arrow keys and Enter';
  const chosen = items[faultMenuCursor(items, selected)];
  const effect =
    chosen === undefined
      ? ''
      : escapeForTerminal(`${chosen.label}: ${chosen.about}; ${chosen.preview}`);

  const words = wrapTextByWord(effect, width - 2, glyphs.ellipsis).map((text) =>
    textRow(` ${text}`, chosen?.level ? 'warn' : 'plain'),
  );

  const below = [...fitRows([], PREVIEW_ROWS - words.length), ...words].slice(
    0,
    Math.max(0, height - 2),
  );

  const abouts = Math.max(...items.map(({ about }) => about.length));
  const itemCells = MARGIN_CELLS + labels + abouts;
  const inColumns = (count: number, cells: number): readonly Row[] => {
    const blocks = groups.map(([group, own]) => [
      textRow(`  ${group.toUpperCase()}`, 'dim'),
      ...own.map((item) => draw(item, cells, cells < itemCells ? [] : [dim(item.about)])),
    ]);

    const columns = [
      ...Map.groupBy(blocks, (_, i) => Math.floor((i * count) / blocks.length)).values(),
    ].map((own) => own.flat());

    const length = Math.max(...columns.map((rows) => rows.length));
    return [
      title(hint),
      ...beside(
        columns.map((rows) =>
          fitRows(rows, length).map((row) => fitRow(row, cells, glyphs.ellipsis)),
        ),
      ),
    ];
  };

  // The nodes stay visible above the list.
  if (client === undefined && items.length + state.status.nodes.length + 3 > height) {
    const described = inColumns(2, Math.floor(width / 2));
    if (2 * itemCells <= width && described.length + PREVIEW_ROWS + CARD_ROWS <= height) {
      return [...described, ...below];
    }
    const named = inColumns(groups.length, COLUMN_WIDTH);
    if (groups.length * COLUMN_WIDTH <= width && named.length <= height) {
      return [...named, ...(named.length + below.length <= height ? below : words)];
    }
  }

  const groupWidth = width >= 110 ? GROUP_WIDTH : 0;
  const rows = items.map((item, i) => {
    const group =
      groupWidth === 0 || item.group === items[i - 1]?.group ? '' : ` ${item.group.toUpperCase()}`;
    const preview = firstFitting(
      [`  ${escapeForTerminal(item.preview)}`],
      width - groupWidth - itemCells,
    );
    const about = span(preview === '' ? item.about : item.about.padEnd(abouts));
    return [
      dim(padEndToWidth(group, groupWidth)),
      ...draw(item, width - groupWidth, [about, span(preview, item.level > 0 ? 'warn' : 'dim')]),
    ];
  });

  const room = Math.max(1, height - 1 - below.length);
  const cursor = faultMenuCursor(items, selected);
  const top = scrollTop(rows.length, cursor, room);
  return [
    title(rows.length > room ? `${cursor + 1} of ${rows.length}` : hint),
    ...rows.slice(top, top + room),
    ...below,
  ];
}
