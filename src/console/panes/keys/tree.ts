/** The rows of the key list as the user sees them: the cursor, folders that open and close, and marks. */

import { quoteWordIfNeeded } from '../../../base/text/quote.ts';
import type { KeySelection } from '../../../ops/commands/keys/change-plan.ts';
import type { KeyValue } from '../../../store/kv/commands.ts';
import type { List } from '../../state/pane.ts';
import { slot } from '../../state/slot.ts';
import { notify, type State } from '../../state/state.ts';
import { isKey, type TreeRow, toTreeRows } from './folders.ts';
import { isScanned, keyList, moveToKey } from './pages.ts';
import { showResults } from './results.ts';

export interface Tree {
  readonly rows: readonly TreeRow[];
  /** A position in `rows`. */
  readonly cursor: number;
}

export function treeOf(state: State): Tree {
  const { rows: items, prefix, order, cursor, first, openFolder } = keyList.get(state);
  const rows = toTreeRows(items, order === 'name' ? prefix : null);
  const folder = rows.findIndex(({ item, key, index }) => item === null && key === openFolder && index === cursor - first);
  return { rows, cursor: folder >= 0 ? folder : rows.findIndex(({ item, index }) => item !== null && index === cursor - first) };
}

export function rowUnderCursor(state: State): TreeRow | undefined {
  const { rows, cursor } = treeOf(state);
  return rows[cursor];
}

const keyOf = (row: TreeRow | undefined): KeyValue | undefined => (row?.item && isKey(row.item) ? row.item : undefined);

export const keyUnderCursor = (state: State): KeyValue | undefined => keyOf(rowUnderCursor(state));

const moveToRow = (state: State, { index, item, key }: TreeRow): State =>
  keyList.set(moveToKey(state, keyList.get(state).first + index), { openFolder: item === null ? key : null });

/** Positions count the loaded open folders too, which the loader does not know. */
export function treeList(state: State): Omit<List, 'page'> {
  const { first, total, pendingCursor, rows: items } = keyList.get(state);
  const { rows, cursor } = treeOf(state);
  const folders = rows.length - items.length;
  return {
    cursor: pendingCursor === null ? first + Math.max(0, cursor) : pendingCursor + (pendingCursor < first ? 0 : folders),
    count: total + folders,
    select: (to) => {
      const row = rows[to - first];
      if (row !== undefined) return moveToRow(state, row);
      return moveToKey(keyList.set(state, { openFolder: null }), to < first ? to : to - folders);
    },
  };
}

export function toggleFolder(state: State, { key, item, index }: TreeRow): State {
  const keys = keyList.get(state);
  const toggled = new Set(keys.toggled);
  if (!toggled.delete(key)) toggled.add(key);
  const next = keyList.set(state, { toggled, openFolder: item === null ? null : key });
  if (isScanned(keys)) return showResults(next);
  const reloaded = keyList.set(next, { isOutdated: true, loading: null, deletedKey: null });
  if (item !== null) return reloaded;
  const inside = keys.rows.filter((each) => each.key.startsWith(key)).length;
  const rows = keys.rows.toSpliced(index, inside, { key, keyCount: inside });
  return keyList.set(reloaded, { rows, total: keys.total - inside + 1 });
}

export function openFolder(state: State): State {
  const row = rowUnderCursor(state);
  return row?.item && !isKey(row.item) ? toggleFolder(state, row) : notify(state, 'No closed folder under the cursor.');
}

/** Closes the open folder under the cursor, or else the one around it. */
export function closeFolder(state: State): State {
  const { rows, cursor } = treeOf(state);
  const row = rows[cursor];
  const folder = row?.item === null ? row : rows.find(({ key, item }) => item === null && key === row?.parent);
  return folder === undefined ? notify(state, 'No open folder at the cursor.') : toggleFolder(moveToRow(state, folder), folder);
}

export interface ListSelection extends KeySelection {
  /** The folder of a search through which this key was selected. */
  readonly folder?: string;
  /** That folder may have matches which the search has not listed. */
  readonly isPartial?: boolean;
}

export const marks = slot<{ readonly selections: readonly ListSelection[] }>({ selections: [] });

/** In the results of a search, a folder stands only for the keys that were found in it. */
function selectionsOf(state: State, row: TreeRow): readonly ListSelection[] {
  const { search, found, scan, hasAllResults, revision } = keyList.get(state);
  const isPrefix = keyOf(row) === undefined;
  if (!isPrefix || search === '') return [{ name: row.key, isPrefix, seenRevision: keyOf(row)?.modRevision ?? revision }];
  const isPartial = !hasAllResults || (scan !== null && scan.found.length < scan.matched);
  return found
    .filter(({ key }) => key.startsWith(row.key))
    .map(({ key, modRevision }) => ({ name: key, isPrefix: false, seenRevision: modRevision, folder: row.key, isPartial }));
}

export const isMarked = (state: State, row: TreeRow): boolean =>
  marks.get(state).selections.some(({ name, isPrefix }) => (isPrefix ? row.key.startsWith(name) : name === keyOf(row)?.key));

export function toggleMark(state: State): State {
  const row = rowUnderCursor(state);
  if (row === undefined) return notify(state, 'No key under the cursor.');
  const [own, { selections }] = [selectionsOf(state, row), marks.get(state)];
  const around = selections.find(({ name, isPrefix }) => isPrefix && row.parent.startsWith(name));
  if (around !== undefined)
    return notify(state, `The whole folder ${quoteWordIfNeeded(around.name)} is marked. Unmark it first.`);
  const others = selections.filter((each) => !own.some(({ name, isPrefix }) => name === each.name && isPrefix === each.isPrefix));
  const wasMarked = selections.length - others.length === own.length;
  const next = marks.set(state, { selections: wasMarked ? others : [...others, ...own] });
  const { cursor, count, select } = treeList(next);
  return select(Math.min(cursor + 1, count - 1), false);
}

/** What an action applies to: the marks, or else the row under the cursor. */
export function selectedKeys(state: State): readonly ListSelection[] {
  const [{ selections }, row] = [marks.get(state), rowUnderCursor(state)];
  return selections.length > 0 || row === undefined ? selections : selectionsOf(state, row);
}
