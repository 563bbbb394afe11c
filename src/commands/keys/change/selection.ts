/** Reads the keys that a change applies to. */

import { RpcError } from '../../../base/errors.ts';
import type { KvClient, ReadOptions } from '../../../client/kv-client.ts';
import { readRangePages } from '../../../client/range-pages.ts';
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

export const isCompacted = (error: unknown): boolean =>
  error instanceof RpcError && error.kind === 'COMPACTED';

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
  const visited = new Set<string>();
  let reading = options;
  for (const from of selections.toSorted(
    (a, b) => compareKeys(a.name, b.name) || Number(b.isPrefix) - Number(a.isPrefix),
  )) {
    const { match, prefix } = parseListSearch(from.search ?? '');
    const range = from.isPrefix && prefix.startsWith(from.name) ? { prefix } : rangeOf(from);
    for await (const page of readRangePages(kv, range, reading)) {
      reading = { ...options, revision: page.revision };
      for (const each of page.kvs) {
        if (visited.has(each.key) || match(each) === null || from.except?.includes(each.key)) {
          continue;
        }
        if (selections.length > 1) visited.add(each.key);
        visit(each, from);
      }
    }
  }

  return reading.revision ?? 0;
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
