/** Reads the keys that a change applies to. */

import type { KvClient, ReadOptions } from '../../../client/kv-client.ts';
import { pinRanges, readRangePages } from '../../../client/reading/range-reader.ts';
import type { KeyRange } from '../../../client/transaction.ts';
import { compareKeys, singleKeyRange, smallestKeyAfter } from '../../../protocol/keys/key-order.ts';
import type { KeyValue } from '../../../protocol/keys/key-value.ts';
import { parseListSearch } from '../key-search.ts';

/** One key, or with `isPrefix` all keys that begin with `name`. */
export interface KeySelection {
  readonly name: string;
  readonly isPrefix: boolean;
  /** Selects only the keys that match this search. */
  readonly search?: string;
  /** Keys that are left out. */
  readonly except?: readonly string[];
  /** The user has seen no change to these keys after this revision. */
  readonly seenRevision?: number;
}

export const rangeOf = ({ name, isPrefix }: KeySelection): KeyRange =>
  isPrefix ? { prefix: name } : singleKeyRange(name);

/**
 * Calls `visit` once for each key, with the outermost selection that has it. Resolves with the
 * revision of all these reads.
 */
export async function visitSelection(
  kv: KvClient,
  selections: readonly KeySelection[],
  options: ReadOptions,
  visit: (kv: KeyValue, from: KeySelection) => void,
): Promise<number> {
  const parts = selections
    .toSorted((a, b) => compareKeys(a.name, b.name) || Number(b.isPrefix) - Number(a.isPrefix))
    .map((from) => {
      const { match, prefix } = parseListSearch(from.search ?? '');
      const range = from.isPrefix && prefix.startsWith(from.name) ? { prefix } : rangeOf(from);
      return { from, match, range };
    });

  const isSeveral = parts.length > 1;
  const ranges = parts.map(({ range }) => range);
  const pins = isSeveral ? await pinRanges(kv, ranges, options) : [];
  const visited = new Set<string>();
  let revision = options.revision ?? 0;
  for (const [at, { from, match, range }] of parts.entries()) {
    for await (const page of readRangePages(kv, range, { ...options, ...pins[at] })) {
      ({ revision } = page);
      for (const each of page.kvs) {
        if (visited.has(each.key) || match(each) === null || from.except?.includes(each.key)) {
          continue;
        }
        if (isSeveral) visited.add(each.key);
        visit(each, from);
      }
    }
  }

  return revision;
}

/**
 * The keys that differ between two revisions, each with its `modRevision` at the later one, or 0 if
 * it is deleted there.
 */
export async function listChangedKeys(
  kv: KvClient,
  selections: readonly KeySelection[],
  [earlier, later]: readonly [number, number],
  options: ReadOptions,
): Promise<ReadonlyMap<string, number>> {
  const changed = new Map<string, number>();
  for (const selection of selections) {
    const range = { ...rangeOf(selection), keysOnly: true };
    let start = selection.name;
    // A store is empty at revision 0, which cannot be read.
    const pages =
      earlier === 0
        ? [{ kvs: [], more: false }]
        : readRangePages(kv, range, { ...options, revision: earlier });
    for await (const { kvs, more } of pages) {
      const missing = new Set(kvs.map(({ key }) => key));
      const end = smallestKeyAfter(kvs.at(-1)?.key ?? '');
      for await (const page of readRangePages(
        kv,
        { ...range, start, ...(more && { end }) },
        { ...options, revision: later },
      )) {
        for (const { key, modRevision } of page.kvs) {
          missing.delete(key);
          if (modRevision > earlier) changed.set(key, modRevision);
        }
      }
      for (const key of missing) changed.set(key, 0);
      start = end;
    }
  }

  return changed;
}
