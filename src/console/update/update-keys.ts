/** Loads the console's key list page by page, so that it works for a store of any size. */
import { prefixRangeEnd } from '../../store/kv/key-order.ts';
import { canReadKeysAtShownMoment, findRevisionsAtDisplayedMoment } from '../state/key-moment.ts';
import type { ConsoleKeyPageRequest, ConsoleKeyPageResult, ConsoleUpdateResult } from '../state/messages.ts';
import type { ConsoleKeyListState, ConsoleState } from '../state/state.ts';
import { EMPTY_CONSOLE_KEY_LIST } from '../state/state.ts';

const PAGE = 100;
const MAX_ROWS = 400;
/** The console requests the next page of the key list when the cursor is within this many rows of the last loaded one. */
const AHEAD = 40;
const RELOAD_MS = 1_000;
/**
 * Rows per page of the key list in clusters that are polled. Shorter pages, reloaded less often, limit the load on such a
 * cluster.
 */
const POLLED_PAGE = 40;
const POLLED_RELOAD_MS = 5_000;

const isPolled = ({ status }: ConsoleState): boolean => status.polling !== undefined;
const pageRows = (state: ConsoleState): number => (isPolled(state) ? POLLED_PAGE : PAGE);
/** A search is repeated less often the more keys it reads. */
const reloadMs = (state: ConsoleState): number =>
  (isPolled(state) ? POLLED_RELOAD_MS : RELOAD_MS) + (state.keys.searched?.keys ?? 0) / 2;

export function moveKeyListCursor(state: ConsoleState, to: number): ConsoleState {
  const { keys } = state;
  const last = keys.first + keys.rows.length - 1;
  const target = Math.max(0, Math.min(keys.total - 1, to));
  const cursor = Math.max(0, keys.first, Math.min(last, target));
  return { ...state, keys: { ...keys, cursor, wish: cursor === target ? null : target, deletedKey: null } };
}

export function moveConsoleCursorToFirstKey(state: ConsoleState): ConsoleState {
  const { keys } = state;
  if (keys.first === 0) return { ...state, keys: { ...keys, cursor: 0, wish: null, deletedKey: null } };
  return { ...state, keys: { ...EMPTY_CONSOLE_KEY_LIST, prefix: keys.prefix, total: keys.total, at: keys.at } };
}

export function moveConsoleCursorToLastKey(state: ConsoleState): ConsoleUpdateResult<ConsoleState> {
  const { keys } = state;
  if (keys.first + keys.rows.length >= keys.total) return { state: moveKeyListCursor(state, keys.total - 1), effects: [] };
  return request(
    { ...state, keys: { ...keys, cursor: Math.max(0, keys.total - 1), wish: null, deletedKey: null } },
    'end',
    prefixRangeEnd(keys.prefix) ?? '',
    pageRows(state),
  );
}

export function setKeyListPrefix(state: ConsoleState, prefix: string): ConsoleState {
  return state.keys.prefix === prefix
    ? state
    : { ...state, keys: { ...EMPTY_CONSOLE_KEY_LIST, prefix, search: state.keys.search, at: state.keys.at } };
}

export function setKeyListSearch(state: ConsoleState, search: string): ConsoleState {
  return { ...state, keys: { ...EMPTY_CONSOLE_KEY_LIST, prefix: state.keys.prefix, search, at: state.keys.at } };
}

/** Requests what the displayed key list lacks: its first page, the next page near the cursor, or a reload after writes. */
export function requestNeededKeyListPage(shown: ConsoleState): ConsoleUpdateResult<ConsoleState> {
  if (shown.view !== 'keys' || !canReadKeysAtShownMoment(shown)) return { state: shown, effects: [] };
  const state = atMoment(shown);
  const { keys } = state;
  if (keys.loading !== null) return { state, effects: [] };
  if (keys.loadedAt === null) return request(state, 'from', keys.prefix, pageRows(state));
  const first = keys.rows[0];
  const last = keys.rows.at(-1);
  const age = state.now - keys.loadedAt;
  if (keys.problem !== null || first === undefined || last === undefined) {
    return age < reloadMs(state) || (keys.problem === null && !hasChanged(state))
      ? { state, effects: [] }
      : request(state, 'from', keys.prefix, pageRows(state));
  }
  const end = keys.first + keys.rows.length;
  // Number of keys to request. If fast scrolling has moved the cursor far beyond the loaded rows, a larger page is requested.
  const limit = keys.wish === null ? pageRows(state) : MAX_ROWS / 2;
  if (end < keys.total && keys.cursor >= end - AHEAD) return request(state, 'after', last.key, limit);
  if (keys.first > 0 && keys.cursor < keys.first + AHEAD) return request(state, 'before', first.key, limit);
  if (!hasChanged(state) || age < reloadMs(state)) return { state, effects: [] };
  return request(
    state,
    'around',
    keys.first === 0 ? keys.prefix : first.key,
    Math.max(pageRows(state), isPolled(state) ? keys.cursor - keys.first + POLLED_PAGE : keys.rows.length),
  );
}

/** Reloads the key list if the console has moved to another moment, and keeps the cursor position if possible. */
function atMoment(state: ConsoleState): ConsoleState {
  const at = findRevisionsAtDisplayedMoment(state)?.revision ?? null;
  const { keys } = state;
  if (keys.at === at) return state;
  const place = keys.wish ?? keys.cursor;
  return {
    ...state,
    keys: { ...EMPTY_CONSOLE_KEY_LIST, prefix: keys.prefix, search: keys.search, at, wish: place === 0 ? null : place },
  };
}

/** Whether the displayed key list may be outdated, because the store has a newer revision. Past moments never change. */
function hasChanged({ status, keys }: ConsoleState): boolean {
  if (keys.at !== null) return false;
  return status.nodes.some((node) => (node.status?.revision ?? 0) > keys.revision);
}

function request(
  state: ConsoleState,
  kind: ConsoleKeyPageRequest['kind'],
  key: string,
  limit: number,
): ConsoleUpdateResult<ConsoleState> {
  const { prefix, search, at } = state.keys;
  const wanted: ConsoleKeyPageRequest = { id: state.nextId, prefix, search, kind, key, limit, at };
  return {
    state: { ...state, nextId: state.nextId + 1, keys: { ...state.keys, loading: wanted.id } },
    effects: [{ type: 'load-keys', request: wanted }],
  };
}

export function applyKeyPageToConsoleState(
  state: ConsoleState,
  wanted: ConsoleKeyPageRequest,
  page: ConsoleKeyPageResult,
): ConsoleState {
  const { keys } = state;
  if (keys.loading !== wanted.id) return state;
  if (!page.ok) return { ...state, keys: { ...keys, loading: null, loadedAt: state.now, problem: page.problem } };
  const { kvs, count, revision } = page.result;
  const placed = place(keys, wanted.kind, kvs, count);
  const { found, deletedKey } = wanted.kind === 'around' ? followKey(keys, placed.rows) : { ...keys, found: -1 };
  const wanting = found >= 0 ? placed.first + found : (keys.wish ?? keys.cursor);
  const cursor = Math.max(0, placed.first, Math.min(wanting, placed.first + placed.rows.length - 1, placed.total - 1));
  const isOnTheWay = keys.wish !== null && keys.wish !== cursor && keys.wish < placed.total && page.result.kvs.length > 0;
  const wish = isOnTheWay ? keys.wish : null;
  const fresh = {
    revision,
    loadedAt: state.now,
    stale: page.stale,
    searched: page.searched ?? null,
    loading: null,
    problem: null,
  };
  return { ...state, keys: { ...keys, ...placed, ...fresh, cursor, wish, deletedKey } };
}

/** Finds the cursor's key in reloaded rows; `found` is -1 if it is gone. */
function followKey(
  { rows, cursor, first, deletedKey }: ConsoleKeyListState,
  reloaded: ConsoleKeyListState['rows'],
): { readonly found: number; readonly deletedKey: string | null } {
  const recreated = reloaded.findIndex(({ key }) => key === deletedKey);
  if (recreated >= 0) return { found: recreated, deletedKey: null };
  const anchor = rows[cursor - first]?.key ?? null;
  const found = reloaded.findIndex(({ key }) => key === anchor);
  return { found, deletedKey: found < 0 ? anchor : deletedKey };
}

type Placed = Pick<ConsoleKeyListState, 'rows' | 'first' | 'total'>;

/** Computes the position of newly loaded rows in the whole key list. `count`: number of keys in the requested range. */
function place(
  keys: ConsoleKeyListState,
  kind: ConsoleKeyPageRequest['kind'],
  kvs: ConsoleKeyListState['rows'],
  count: number,
): Placed {
  switch (kind) {
    case 'from':
      return { rows: kvs, first: 0, total: count };
    case 'end':
      return { rows: kvs.toReversed(), first: Math.max(0, count - kvs.length), total: count };
    case 'around':
      return { rows: kvs, first: keys.first, total: keys.first + count };
    case 'after': {
      const rows = [...keys.rows, ...kvs];
      const cut = Math.max(0, rows.length - MAX_ROWS);
      return { rows: rows.slice(cut), first: keys.first + cut, total: keys.first + keys.rows.length + count };
    }
    case 'before': {
      const first = Math.max(0, count - kvs.length);
      return { rows: [...kvs.toReversed(), ...keys.rows].slice(0, MAX_ROWS), first, total: keys.total - keys.first + count };
    }
  }
}
