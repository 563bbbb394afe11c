/**
 * The page of one key: its versions, the selected value with its changes, and its value on each
 * node.
 */

import { canChange, copiedValue, ownActionOf } from '../../actions/keys.ts';
import { moveByKey, moveHint, pageKey } from '../../actions/list.ts';
import { type OpenPager, scrollList, searchKey, withSearchHints } from '../../actions/pager.ts';
import { countMatchesBefore, findMatches } from '../../drawing/text-search.ts';
import { keyName } from '../../input/key-input.ts';
import { keyFor } from '../../input/keymap.ts';
import { findDetail, loadDetail } from '../../state/key-detail.ts';
import { NEW_PAGER } from '../../state/pager.ts';
import {
  type Hint,
  type List,
  type Overlay,
  type Requests,
  show,
  viewArea,
} from '../../state/pane.ts';
import { notify, type State, withOverlay } from '../../state/state.ts';
import { renderSearchLine } from '../../widgets/pager.ts';
import { type OpenKey, readOpenValue, renderKeyDetailView, versionsOf } from './view.ts';

export const keyPage: Overlay<OpenKey> = {
  type: 'value',
  kind: 'page',
  isFull: true,
  isField: ({ pager }) => pager.field !== null,
  opens: {
    key: (state, { key, kv }) =>
      withOverlay<OpenKey>(state, { type: 'value', key, kv, selected: null, pager: NEW_PAGER }),
  },
  render: renderKeyDetailView,
  statusLine: (_, { pager }, width, glyphs) => renderSearchLine(pager, width, glyphs),
  load: (state, { key }) => loadDetail(state, key),
  list: versionList,
  copy: (state, own) => {
    const { all, cursor } = versionsOf(state, own);
    const version = all[cursor];
    return copiedValue(version?.type === 'put' ? version.kv.value : undefined);
  },
  onKey: (state, own, key) => {
    const open = openPager(state, own);
    const searched = open && searchKey(state, open, key);
    if (searched !== null) return searched;

    const name = keyName(key) ?? '';
    const edit = state.keymap.find(({ action, keys }) => EDITS.has(action) && keys.includes(name));
    if (edit !== undefined) return editOpenKey(state, own, edit.action);

    const moved = scrollsValue(state, name)
      ? null
      : moveByKey(state, versionList(state, own), name);
    const nothing: List = { cursor: 0, count: 0, select: () => state };
    return moved ?? pageKey(state, open === null ? nothing : scrollList(open), key);
  },
  hints: (state, { pager }) => {
    const edits = [...EDITS].map(([action, text]): Hint => [keyFor(state.keymap, action), text]);
    const usual: readonly Hint[] = [
      moveHint(state, 'versions'),
      ['PgDn', 'scroll'],
      ...(canChange(state) ? edits : []),
    ];
    return withSearchHints(state, pager, usual, ['Esc', 'close']);
  },
};

const EDITS = new Map([
  ['restore-version', 'restore'],
  ['edit-key', 'edit'],
  ['edit-in-editor', 'editor'],
]);
const PAGE_KEYS = ['page-down', 'page-up', 'ctrl-d', 'ctrl-u'];

/** The other keys that move select a version. */
const scrollsValue = (state: State, name: string): boolean =>
  PAGE_KEYS.includes(name) ||
  ((name === 'home' || name === 'end') && ownActionOf(state, name) === undefined);

/** A version that the user reads must not be replaced by a newer one, so it becomes selected. */
function openPager(state: State, own: OpenKey): OpenPager | null {
  const reading = readOpenValue(state, own, viewArea(state));
  const { all, cursor } = versionsOf(state, own);
  const selected = all[cursor] ?? null;
  return reading && { ...reading, set: (pager) => withOverlay(state, { ...own, selected, pager }) };
}

/** The search stays for the next version. A move above the newest follows new writes again. */
function versionList(state: State, own: OpenKey): List {
  const { all, cursor } = versionsOf(state, own);
  const pager = { ...NEW_PAGER, search: own.pager.search };
  const select = (index: number, isPastEnd: boolean): State => {
    if (index !== cursor) {
      return withOverlay(state, { ...own, selected: all[index] ?? null, pager });
    }

    const followsAgain = index === 0 && !isPastEnd && own.selected !== null;
    return followsAgain ? withOverlay(state, { ...own, selected: null, pager }) : state;
  };

  return { cursor, count: all.length, select };
}

/** The editor has no removed lines, so their matches are not counted. */
function findShownMatch(state: State, own: OpenKey): Pick<Requests['edit'], 'match'> {
  const { search, match } = own.pager;
  const text = readOpenValue(state, own, viewArea(state))?.text;
  if (text === undefined || match === null) return {};

  const kept = findMatches(text, search).filter(({ line }) => text.marks?.[line] !== '-');
  return { match: { search, index: countMatchesBefore(kept, match) } };
}

function editOpenKey(state: State, own: OpenKey, action: string): State {
  const [newest] = findDetail(state, own.key)?.history?.versions ?? [];
  const { all, cursor } = versionsOf(state, own);
  const chosen = newest && all[cursor];
  const current = newest?.type === 'put' ? newest.kv : null;
  if (chosen === undefined) return notify(state, 'The versions of this key are not loaded.');
  if (action !== 'restore-version') {
    return current === null
      ? notify(state, 'This key is deleted.')
      : show(state, 'edit', {
          kv: current,
          inEditor: action === 'edit-in-editor',
          ...findShownMatch(state, own),
        });
  }
  if (chosen.type === 'delete') {
    return notify(state, 'This is a deletion. Select a version with a value.');
  }
  if (chosen === newest) return notify(state, 'This is the current version. Select an older one.');

  return show(state, 'restore', { current, old: chosen.kv });
}
