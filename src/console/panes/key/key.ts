/**
 * The page of one key: its versions, the selected value with its changes, and its value on each
 * node.
 */

import { canChange, copiedValue } from '../../actions/keys.ts';
import { moveByKey, moveHint, pageKey, scrolling } from '../../actions/list.ts';
import { clampIndex } from '../../drawing/layout.ts';
import { UTF8_GLYPHS } from '../../drawing/theme.ts';
import { keyName } from '../../input/key-input.ts';
import { keyFor } from '../../input/keymap.ts';
import { findDetail, loadDetail } from '../../state/key-detail.ts';
import { type Hint, type List, type Overlay, show, viewArea } from '../../state/pane.ts';
import { notify, type State, withOverlay } from '../../state/state.ts';
import { maxValueScrollOffset, type OpenKey, renderKeyDetailView, versionsOf } from './view.ts';

export const keyPage: Overlay<OpenKey> = {
  type: 'value',
  kind: 'page',
  isFull: true,
  opens: {
    key: (state, { key, kv }) =>
      withOverlay<OpenKey>(state, { type: 'value', key, kv, version: 0, top: 0 }),
  },
  render: renderKeyDetailView,
  load: (state, { key }) => loadDetail(state, key),
  list: versionList,
  copy: (state, own) => {
    const version = versionsOf(own, findDetail(state, own.key))[own.version];
    return copiedValue(version?.type === 'put' ? version.kv.value : undefined);
  },
  // The cursor keys select a version, and the page keys scroll its value.
  onKey: (state, own, key) => {
    const name = keyName(key) ?? '';
    const edit = state.keymap.find(({ action, keys }) => EDITS.has(action) && keys.includes(name));
    if (edit !== undefined) return editOpenKey(state, own, edit.action);

    const moved = PAGE_KEYS.includes(name) ? null : moveByKey(state, versionList(state, own), name);
    return (
      moved ??
      pageKey(
        state,
        scrolling(state, own, maxValueScrollOffset(state, own, viewArea(state), UTF8_GLYPHS)),
        key,
      )
    );
  },
  hints: (state) => [
    moveHint(state, 'versions'),
    ...(canChange(state)
      ? [...EDITS].map(([action, text]): Hint => [keyFor(state.keymap, action), text])
      : []),
    ['PgDn', 'scroll'],
    ['Esc', 'close'],
  ],
};

const EDITS = new Map([
  ['restore-version', 'restore'],
  ['edit-key', 'edit'],
  ['edit-in-editor', 'editor'],
]);
const PAGE_KEYS = ['page-down', 'page-up', 'ctrl-d', 'ctrl-u'];

function versionList(state: State, own: OpenKey): List {
  const count = versionsOf(own, findDetail(state, own.key)).length;
  const select = (version: number): State =>
    version === own.version ? state : withOverlay(state, { ...own, version, top: 0 });
  return { cursor: clampIndex(own.version, count), count, select };
}

function editOpenKey(state: State, own: OpenKey, action: string): State {
  const versions = findDetail(state, own.key)?.history?.versions ?? [];
  const newest = versions[0];
  const chosen = versions[own.version];
  const current = newest?.type === 'put' ? newest.kv : null;
  if (chosen === undefined) return notify(state, 'The versions of this key are not loaded.');
  if (action !== 'restore-version') {
    return current === null
      ? notify(state, 'This key is deleted.')
      : show(state, 'edit', { kv: current, inEditor: action === 'edit-in-editor' });
  }
  if (chosen.type === 'delete') {
    return notify(state, 'This is a deletion. Select a version with a value.');
  }
  if (chosen === newest) return notify(state, 'This is the current version. Select an older one.');

  return show(state, 'restore', { current, old: chosen.kv });
}
