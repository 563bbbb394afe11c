/**
 * Folders in a sorted list of keys. A folder is a prefix that ends with `/` or `:`; the store knows
 * nothing of it.
 */

import type { KeyValue } from '../../../protocol/keys/key-value.ts';

export interface ClosedFolder {
  readonly key: string;
  readonly keyCount: number;
  /** One of its keys, which stands in its place if it is the only one. */
  readonly first?: KeyValue;
}

/** What the list loads. The rows of open folders are derived from the names. */
export type ListItem = KeyValue | ClosedFolder;

export const isKey = (item: ListItem): item is KeyValue => 'value' in item;

export interface Folding {
  /** Only folders below this prefix count. */
  readonly prefix: string;
  readonly startsClosed: boolean;
  /** The folders that the user has opened or closed. */
  readonly toggled: ReadonlySet<string>;
}

export const SEPARATORS = '/:';

/** Deeper levels stay a part of the name, so that the indentation leaves room for it. */
const MAX_DEPTH = 8;

/**
 * The folders that contain `key`, the outermost first. A leading separator is no folder by itself.
 */
export function foldersOf(key: string, prefix: string): readonly string[] {
  const folders: string[] = [];
  for (let at = prefix.length || 1; at < key.length && folders.length < MAX_DEPTH; at += 1) {
    if (SEPARATORS.includes(key.charAt(at))) folders.push(key.slice(0, at + 1));
  }
  return folders;
}

/**
 * Replaces the keys of each closed folder by one item. Once all keys are counted,
 * `unfoldSingleKeys` follows.
 */
export function foldKeys(
  kvs: readonly KeyValue[],
  { prefix, startsClosed, toggled }: Folding,
): ListItem[] {
  const items: ListItem[] = [];
  for (const kv of kvs) {
    const folder = foldersOf(kv.key, prefix).find((each) => toggled.has(each) !== startsClosed);
    const last = items.at(-1);
    if (folder === undefined) {
      items.push(kv);
    } else if (last?.key === folder && !isKey(last)) {
      items[items.length - 1] = { key: folder, keyCount: last.keyCount + 1 };
    } else {
      items.push({ key: folder, keyCount: 1, first: kv });
    }
  }

  return items;
}

/** A folder with one key would only hide its value. */
export const unfoldSingleKeys = (items: readonly ListItem[]): readonly ListItem[] =>
  items.map((item) => (!isKey(item) && item.keyCount === 1 ? (item.first ?? item) : item));

export interface TreeRow {
  readonly key: string;
  /** Null for an open folder. */
  readonly item: ListItem | null;
  /** The position of the item, or of an open folder's first item. */
  readonly index: number;
  readonly depth: number;
  /** The folder that contains the row; empty at the top. */
  readonly parent: string;
}

/**
 * Puts a row for each open folder before its first item, unless that is its only key. With `prefix`
 * null, the list stays flat.
 */
export function toTreeRows(items: readonly ListItem[], prefix: string | null): readonly TreeRow[] {
  let open: readonly string[] = [];
  return items.flatMap((item, index) => {
    const all = prefix === null ? [] : foldersOf(item.key, prefix);
    const isShared = (folder: string): boolean =>
      [index - 1, index + 1].some((at) => items[at]?.key.startsWith(folder));
    const folders = isKey(item) ? all.filter(isShared) : all.slice(0, -1);
    const rows = [...folders, item.key]
      .map(
        (key, depth): TreeRow => ({
          key,
          item: depth === folders.length ? item : null,
          index,
          depth,
          parent: folders[depth - 1] ?? '',
        }),
      )
      .filter((row) => row.item !== null || open[row.depth] !== row.key);

    open = folders;
    return rows;
  });
}
