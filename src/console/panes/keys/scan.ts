/**
 * Reads all keys of one revision, for a search or for an order that the store does not have. Each
 * step reads a few pages and keeps only the first matches, so the console stays responsive and its
 * memory does not grow with the store.
 */

import { storedByteLength } from '../../../base/text/stored-value.ts';
import type { KvClient, ReadOptions } from '../../../client/kv-client.ts';
import { parseListSearch } from '../../../commands/keys/key-search.ts';
import { smallestKeyAfter } from '../../../protocol/keys/key-order.ts';
import type { KeyValue } from '../../../protocol/keys/key-value.ts';

const KEY_ORDERS = ['name', 'size', 'last change'] as const;
export type KeyOrder = (typeof KEY_ORDERS)[number];

export const nextOrderAfter = (order: KeyOrder): KeyOrder =>
  KEY_ORDERS[KEY_ORDERS.indexOf(order) + 1] ?? 'name';

interface Found {
  readonly kv: KeyValue;
  /** The highest rank comes first. */
  readonly rank: number;
}

export interface Scan {
  /** Where the next step begins; null at the end. */
  readonly next: string | null;
  /** Null before the first step. */
  readonly revision: number | null;
  readonly total: number;
  readonly scanned: number;
  readonly matched: number;
  readonly found: readonly Found[];
}

export const NEW_SCAN: Scan = {
  next: '',
  revision: null,
  total: 0,
  scanned: 0,
  matched: 0,
  found: [],
};

export const MAX_FOUND = 1_000;
export const MAX_FOUND_UNITS = 32 * 1_024 * 1_024;
const PAGE_KEYS = 1_000;
const PAGES_PER_STEP = 8;

const RANKS: Readonly<Record<KeyOrder, (kv: KeyValue) => number>> = {
  name: () => 0,
  size: ({ value }) => storedByteLength(value),
  'last change': ({ modRevision }) => modRevision,
};

/**
 * The first step reads one page, which gives the revision. The caller must read later steps at that
 * revision.
 */
export async function continueScan(
  kv: KvClient,
  {
    prefix,
    search,
    order,
  }: { readonly prefix: string; readonly search: string; readonly order: KeyOrder },
  before: Scan,
  options: ReadOptions,
): Promise<Scan> {
  const { match, prefix: searchPrefix } = parseListSearch(search);
  let scan = before;
  for (
    let pages = before.revision === null ? 1 : PAGES_PER_STEP;
    pages > 0 && scan.next !== null;
    pages -= 1
  ) {
    const page = await kv.range(
      { prefix: prefix || searchPrefix, start: scan.next, limit: PAGE_KEYS },
      options,
    );
    const matches = page.kvs
      .filter((each) => match(each) !== null)
      .map((each) => ({ kv: each, rank: RANKS[order](each) }));
    // Once a match was dropped, nothing that ranks after it may be kept.
    const least = scan.found.length < scan.matched ? (scan.found.at(-1)?.rank ?? 0) : -1;
    const last = page.kvs.at(-1);
    scan = {
      next: page.more && last !== undefined ? smallestKeyAfter(last.key) : null,
      revision: scan.revision ?? page.revision,
      total: scan.revision === null ? page.count : scan.total,
      scanned: scan.scanned + page.kvs.length,
      matched: scan.matched + matches.length,
      found: keepFirst([...scan.found, ...matches.filter(({ rank }) => rank > least)]),
    };
  }

  return scan;
}

function keepFirst(found: Found[]): readonly Found[] {
  let units = 0;
  return found
    .sort((a, b) => b.rank - a.rank)
    .slice(0, MAX_FOUND)
    .filter(({ kv }) => {
      units += kv.value.length;
      return units <= MAX_FOUND_UNITS;
    });
}
