/** The Keys view: the sorted keys of the store, and the value under the cursor. */

import { quoteWordIfNeeded } from '../../../base/text/quote.ts';
import type { KeyValue } from '../../../store/kv/commands.ts';
import { openCommandLine } from '../../actions/commands.ts';
import {
  bind,
  COPY,
  canChange,
  copiedValue,
  FILTER,
  HEAL_KEYS,
  LAST_VIEW,
  OPEN,
  QUIET_FAULT_MENU,
  WHY_PROBLEM,
} from '../../actions/keys.ts';
import { MOVE_KEYS } from '../../actions/list.ts';
import { RATE_KEYS } from '../../actions/traffic.ts';
import { TRAVEL_KEYS } from '../../actions/travel.ts';
import { sizeClass } from '../../drawing/layout.ts';
import { loadDetail } from '../../state/key-detail.ts';
import { canReadKeys } from '../../state/key-moment.ts';
import { loadLeases } from '../../state/leases.ts';
import { isStoreNewer } from '../../state/load.ts';
import { type Binding, type Filter, show, type View } from '../../state/pane.ts';
import { isRewound, notify, refuseChange, type State } from '../../state/state.ts';
import { keyList, keyUnderCursor, loadPage, moveToKey, restartList } from './pages.ts';
import { keysOfThePast, layoutOf, renderKeysView } from './view.ts';

const nameFilter = (label: 'prefix' | 'search'): Filter => ({
  label,
  get: (state) => keyList.get(state)[label],
  set: (state, text) => (keyList.get(state)[label] === text ? state : restartList(state, { [label]: text })),
});

const SEARCH = nameFilter('search');

function onKey(state: State, run: (kv: KeyValue) => State): State {
  const kv = keyUnderCursor(state);
  return kv === undefined ? notify(state, 'No key under the cursor.') : run(kv);
}

const changing =
  (run: (state: State, kv: KeyValue) => State) =>
  (state: State): State =>
    refuseChange(state) ?? onKey(state, (kv) => run(state, kv));

const openKey = (state: State, kv: KeyValue): State => show(state, 'key', { key: kv.key, kv });

function newKey(state: State): State {
  const { prefix } = keyList.get(state);
  return refuseChange(state) ?? openCommandLine(state, `put ${prefix === '' ? '' : quoteWordIfNeeded(prefix)}`);
}

const OWN_KEYS: readonly Binding[] = [
  {
    action: 'search-keys',
    keys: ['s'],
    hint: null,
    summary: 'Search within the names of the keys below the prefix, by words. !word excludes.',
    run: (state) => show(state, 'filter', { filter: SEARCH }),
  },
  { ...bind('new-key', 'n', 'Add a key: opens the command line with put.', newKey), hint: 'new', isOffered: canChange },
  {
    action: 'edit-key',
    keys: ['e'],
    hint: 'edit',
    summary: 'Edit the value under the cursor. It is saved only if no other client has changed the key.',
    isOffered: canChange,
    run: changing((state, kv) => show(state, 'edit', { kv, inEditor: false })),
  },
  {
    action: 'edit-in-editor',
    keys: ['E'],
    hint: null,
    summary: 'Edit the value in $VISUAL or $EDITOR.',
    run: changing((state, kv) => show(state, 'edit', { kv, inEditor: true })),
  },
  {
    action: 'restore-version',
    keys: ['r'],
    hint: null,
    summary: 'In an open key: write the selected old version as a new one.',
    run: changing((state, kv) => notify(openKey(state, kv), 'Select the version to restore, then press the key again.')),
  },
  {
    action: 'delete-key',
    keys: ['x'],
    hint: 'delete',
    summary: 'Delete the key under the cursor: opens the command line with its del. In the lease list: revoke the lease.',
    isOffered: canChange,
    run: changing((state, { key }) => openCommandLine(state, `del ${quoteWordIfNeeded(key)}`)),
  },
  {
    action: 'key-usage',
    keys: ['t'],
    hint: 'tree',
    summary: 'Open the tree of keys below the filter, with the keys, bytes and writers of each prefix.',
    run: (state) => show(state, 'usage', { prefix: keyList.get(state).prefix }),
  },
  {
    action: 'leases',
    keys: ['L'],
    hint: 'leases',
    summary: 'Show the leases with the time left, and the locks with their holders and waiters.',
    run: (state) => ({ ...state, view: 'leases' }),
  },
];

const hasLeases = (state: State): boolean =>
  state.moment === null && keyList.get(state).rows.some(({ lease }) => lease !== undefined);

export const keysView: View = {
  id: 'keys',
  title: 'Keys',
  key: '4',
  isMain: true,
  keys: [
    ...RATE_KEYS,
    OPEN,
    FILTER,
    ...OWN_KEYS,
    COPY,
    QUIET_FAULT_MENU,
    WHY_PROBLEM,
    ...HEAL_KEYS,
    ...MOVE_KEYS,
    ...TRAVEL_KEYS,
    LAST_VIEW,
  ],
  filters: [nameFilter('prefix'), SEARCH],
  isLong: true,
  list: (state) => {
    const { pendingCursor, cursor, total } = keyList.get(state);
    return {
      cursor: pendingCursor ?? cursor,
      count: total,
      page: layoutOf(state.size).list - 2,
      select: (to) => moveToKey(state, to),
    };
  },
  open: (state) => onKey(state, (kv) => openKey(state, kv)),
  copy: (state) => copiedValue(keyUnderCursor(state)?.value),
  render: (state, area, glyphs) =>
    canReadKeys(state) ? renderKeysView(state, area, glyphs) : keysOfThePast(state, area.width, glyphs),
  load: (before) => {
    const state = loadPage(hasLeases(before) ? loadLeases(before, false) : before);
    const kv = state.overlay === null && sizeClass(state.size) === 'L' ? keyUnderCursor(state) : undefined;
    return kv === undefined ? state : loadDetail(state, kv.key);
  },
  dueInMs: (state) => {
    const { failure, revision } = keyList.get(state);
    return failure !== null || isStoreNewer(state, revision) || hasLeases(state) ? 1_000 : null;
  },
  update: (state, _, before) => (isRewound(state, before) ? restartList(state) : state),
};
