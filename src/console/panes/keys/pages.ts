/** Loads the console's key list page by page, so that it works for a store of any size. */

import { prefixRangeEnd } from '../../../protocol/keys/key-order.ts';
import type { KeyValue } from '../../../protocol/keys/key-value.ts';
import { clampIndex } from '../../drawing/layout.ts';
import { canReadKeys, shownRevisions } from '../../state/key-moment.ts';
import type { ReadFailure } from '../../state/load.ts';
import { isStoreNewer, type Loading, load, NOT_LOADED, reloadMs } from '../../state/load.ts';
import { slot } from '../../state/slot.ts';
import type { State } from '../../state/state.ts';
import { isKey, type ListItem } from './folders.ts';
import { nameAfter, type Page, type PageRequest, readPage } from './read-page.ts';
import type { KeyOrder, Scan } from './scan.ts';

/** A key as it was at `revision`; `kv` is null if it was deleted. */
export interface KeyChange {
  readonly kv: KeyValue | null;
  readonly revision: number;
}

/**
 * The loaded part of the sorted list: `rows[0]` is at position `first` among all keys with the
 * prefix. A closed folder takes one position, so `first` and `total` are upper bounds until the
 * folders outside of `rows` are read.
 */
export interface KeyList extends Loading {
  readonly prefix: string;
  readonly search: string;
  readonly order: KeyOrder;
  /** For a search or another order than by name: its progress, and the keys that are shown. */
  readonly scan: Scan | null;
  readonly found: readonly KeyValue[];
  /** The found keys that have changed since the scan's revision. */
  readonly changed: ReadonlyMap<string, KeyChange>;
  readonly hasAllResults: boolean;
  readonly isStopped: boolean;
  readonly startsClosed: boolean | null;
  readonly toggled: ReadonlySet<string>;
  readonly hasClosedFolders: boolean;
  /** The open folder under the cursor. `cursor` is then the position of its first item. */
  readonly openFolder: string | null;
  /** The rows are read again at once, since the user has changed a key or a folder. */
  readonly isOutdated: boolean;
  readonly keyCount: number;
  readonly rows: readonly ListItem[];
  readonly first: number;
  readonly total: number;
  readonly cursor: number;
  /** Where the cursor moves once the keys there are loaded. */
  readonly pendingCursor: number | null;
  /**
   * The key that was deleted under the cursor. The cursor returns to it if it is created again
   * before the user moves.
   */
  readonly deletedKey: string | null;
  readonly revision: number;
  /** The past revision that is shown; null for the newest. */
  readonly at: number | null;
  /** True if a single node returned the keys, without a quorum. */
  readonly stale: boolean;
  readonly failure: ReadFailure | null;
}

export const keyList = slot<KeyList>({
  ...NOT_LOADED,
  prefix: '',
  search: '',
  order: 'name',
  scan: null,
  found: [],
  changed: new Map(),
  hasAllResults: false,
  isStopped: false,
  startsClosed: null,
  toggled: new Set(),
  hasClosedFolders: false,
  openFolder: null,
  isOutdated: false,
  keyCount: 0,
  rows: [],
  first: 0,
  total: 0,
  cursor: 0,
  pendingCursor: null,
  deletedKey: null,
  revision: 0,
  at: null,
  stale: false,
  failure: null,
});

const PAGE_ROWS = 100;

const MAX_ROWS = 400;

/**
 * The console requests the next page of the key list when the cursor is within this many rows of
 * the last loaded one.
 */
const PREFETCH_ROWS = 40;

/** Shorter pages limit the load on a cluster that is polled. */
const POLLED_ROWS = 40;

const isPolled = ({ status }: State): boolean => status.polling !== undefined;

const pageRows = (state: State): number => (isPolled(state) ? POLLED_ROWS : PAGE_ROWS);

/** The store can list keys only by name, and find them only by prefix. */
export const isScanned = ({ search, order }: KeyList): boolean => search !== '' || order !== 'name';

/** The search as the user has typed it. */
export const searchTextOf = ({ prefix, search }: KeyList): string =>
  prefix === '' ? search : `${prefix}*`;

/** Drops the loaded rows, so that the list is loaded from its start. */
export function restartList(state: State, change: Partial<KeyList> = {}): State {
  const { prefix, search, order, startsClosed, toggled, at } = keyList.get(state);
  return keyList.reset(state, { prefix, search, order, startsClosed, toggled, at, ...change });
}

export function moveToKey(state: State, to: number): State {
  const { first, rows, total, prefix, cursor: from } = keyList.get(state);
  const cursor = first + clampIndex(to - first, rows.length);
  const moved = keyList.set(state, {
    cursor,
    pendingCursor: cursor === to ? null : to,
    deletedKey: null,
  });
  if (cursor === to || to === from) return moved;
  if (to === 0) return restartList(state, { total });
  if (to < total - 1) return moved;

  return request(
    keyList.set(moved, { cursor: to, pendingCursor: null }),
    'end',
    prefixRangeEnd(prefix) ?? '',
    pageRows(state),
  );
}

/**
 * Requests what the list lacks: its first page, the next page near the cursor, or a reload after
 * writes.
 */
export function loadPage(shown: State): State {
  if (!canReadKeys(shown)) return shown;
  const state = atMoment(shown);
  const keys = keyList.get(state);
  if (keys.loading !== null) return state;
  if (keys.loadedAt === null) return request(state, 'from', keys.prefix, pageRows(state));
  if (keys.failure === null && keys.rows.length === 0 && keys.first > 0) {
    return request(state, 'end', prefixRangeEnd(keys.prefix) ?? '', pageRows(state));
  }

  const first = keys.rows[0];
  const last = keys.rows.at(-1);
  const isDue = keys.isOutdated || state.now - keys.loadedAt >= reloadMs(state);
  const hasChanged = keys.isOutdated || (keys.at === null && isStoreNewer(state, keys.revision));
  if (keys.failure !== null || first === undefined || last === undefined) {
    return isDue && (keys.failure !== null || hasChanged)
      ? request(state, 'from', keys.prefix, pageRows(state))
      : state;
  }

  const start = keys.first === 0 ? keys.prefix : first.key;
  if (keys.isOutdated) {
    return request(state, 'around', start, keys.cursor - keys.first + pageRows(state));
  }

  const end = keys.first + keys.rows.length;
  // If fast scrolling has moved the cursor far beyond the loaded rows, a larger page is requested.
  const limit = keys.pendingCursor === null ? pageRows(state) : MAX_ROWS / 2;
  if (end < keys.total && keys.cursor >= end - PREFETCH_ROWS) {
    return request(state, 'after', nameAfter(last), limit);
  }
  if (keys.first > 0 && keys.cursor < keys.first + PREFETCH_ROWS) {
    return request(state, 'before', first.key, limit);
  }
  if (!hasChanged || !isDue) return state;

  const count = Math.max(
    pageRows(state),
    isPolled(state) ? keys.cursor - keys.first + POLLED_ROWS : keys.rows.length,
  );

  return request(state, 'around', start, count);
}

/** At another moment the list is loaded again, with the cursor at the same position. */
export function atMoment(state: State): State {
  const at = shownRevisions(state)?.revision ?? null;
  const keys = keyList.get(state);
  return keys.at === at
    ? state
    : restartList(state, { at, pendingCursor: (keys.pendingCursor ?? keys.cursor) || null });
}

function request(state: State, kind: PageRequest['kind'], key: string, limit: number): State {
  const { prefix, startsClosed, toggled, at } = keyList.get(state);
  return load(keyList.set(state, { isOutdated: false }), keyList, {
    name: 'keys',
    run: ({ driver, signal }) =>
      readPage(driver.kv, { prefix, startsClosed, toggled, kind, key, limit, at }, signal),
    done: (later, read) =>
      keyList.set(
        later,
        'problem' in read
          ? { failure: read }
          : { ...applyPage(keyList.get(later), kind, read.result), stale: read.stale },
      ),
  });
}

function applyPage(keys: KeyList, kind: PageRequest['kind'], page: Page): Partial<KeyList> {
  const { items, count, revision, startsClosed } = page;
  // The keys before the loaded rows may have changed too. With closed folders among them, their
  // number is only a bound.
  const { keysBefore = keys.first } = page;
  const first = keys.hasClosedFolders ? Math.min(keys.first, keysBefore) : keysBefore;
  const placed = positionPage({ ...keys, first }, kind, items, count);
  const { found, deletedKey } =
    kind === 'around' ? followKey(keys, placed.rows) : { ...keys, found: -1 };

  // Rows before the loaded ones, or at the end, correct the positions that were estimated.
  let shift = kind === 'end' ? placed.total - keys.total : first - keys.first;
  if (kind === 'before') shift = placed.first + items.length - keys.first;
  const pending = keys.pendingCursor === null ? null : Math.max(0, keys.pendingCursor + shift);
  const wanted = found >= 0 ? placed.first + found : (pending ?? keys.cursor + shift);
  const cursor = Math.max(
    0,
    placed.first,
    Math.min(wanted, placed.first + placed.rows.length - 1, placed.total - 1),
  );

  const isOnTheWay =
    pending !== null && pending !== cursor && pending < placed.total && items.length > 0;
  return {
    ...placed,
    revision,
    startsClosed,
    keyCount: page.keyCount ?? keys.keyCount,
    hasClosedFolders: keys.hasClosedFolders || !items.every(isKey),
    failure: null,
    cursor,
    pendingCursor: isOnTheWay ? pending : null,
    deletedKey,
  };
}

/** Finds the cursor's key in reloaded rows; `found` is -1 if it is gone. */
function followKey(
  { rows, cursor, first, deletedKey }: KeyList,
  reloaded: KeyList['rows'],
): { readonly found: number; readonly deletedKey: string | null } {
  const recreated = reloaded.findIndex(({ key }) => key === deletedKey);
  if (recreated >= 0) return { found: recreated, deletedKey: null };
  const anchor = rows[cursor - first]?.key ?? null;
  const found = reloaded.findIndex(({ key }) => key === anchor);
  return { found, deletedKey: found < 0 ? anchor : deletedKey };
}

type Viewport = Pick<KeyList, 'rows' | 'first' | 'total'>;

/**
 * Computes the position of newly loaded rows in the whole key list. `count`: number of keys in the
 * requested range.
 */
function positionPage(
  keys: KeyList,
  kind: PageRequest['kind'],
  kvs: KeyList['rows'],
  count: number,
): Viewport {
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
      return {
        rows: rows.slice(cut),
        first: keys.first + cut,
        total: keys.first + keys.rows.length + count,
      };
    }
    case 'before': {
      const first = Math.max(0, count - kvs.length);
      return {
        rows: [...kvs.toReversed(), ...keys.rows].slice(0, MAX_ROWS),
        first,
        total: keys.total - keys.first + count,
      };
    }
  }
}
