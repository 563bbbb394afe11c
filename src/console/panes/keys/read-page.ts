/** Reads one page of the key list. The store finds only prefixes, so a search reads the names page by page. */

import { asRevision } from '../../../base/brand.ts';
import type { KvClient, ReadOptions } from '../../../client/kv-client.ts';
import { readRangePages } from '../../../client/range-pages.ts';
import type { ClusterDriver } from '../../../ops/cluster/driver.ts';
import type { RangeQuery, RangeResult } from '../../../store/kv/commands.ts';
import { prefixRangeEnd, smallestKeyAfter } from '../../../store/kv/key-order.ts';
import { matchesWords } from '../../state/filter.ts';
import { type ReadFailure, readOrStale } from '../../state/load.ts';

export interface PageRequest {
  readonly prefix: string;
  /** Text that the names of the keys must contain. If not empty, one page has all results. */
  readonly search: string;
  /** The rows relative to `key`. `from` includes it, `end` is the end of the list, and `around` reloads the shown rows. */
  readonly kind: 'from' | 'after' | 'before' | 'end' | 'around';
  readonly key: string;
  readonly limit: number;
  /** Past store revision at which the keys are read; null: the current one. */
  readonly at: number | null;
}

export interface SearchProgress {
  readonly keys: number;
  readonly isComplete: boolean;
}

export type PageResult =
  | { readonly ok: true; readonly result: RangeResult; readonly stale: boolean; readonly searched?: SearchProgress }
  | { readonly ok: false; readonly failure: ReadFailure };

/** An engine may count all remaining keys for each page, so a long search would load it heavily. */
const MAX_SEARCHED_KEYS = { own: 1_000_000, polled: 20_000 };

function queryOf({ prefix, kind, key, limit }: PageRequest): Partial<RangeQuery> {
  const end = prefix === '' ? null : prefixRangeEnd(prefix);
  switch (kind) {
    case 'from':
    case 'around':
      return { start: key, end, limit };
    case 'after':
      return { start: smallestKeyAfter(key), end, limit };
    case 'before':
      return { start: prefix, end: key, limit, reverse: true };
    case 'end':
      return { start: prefix, end, limit, reverse: true };
  }
}

const MAX_MATCHES = 200;
const PAGE_ROWS = 1_000;
const PARALLEL_READS = 16;

/** Stops after `MAX_MATCHES` matches, or after `maxKeys` names. */
async function searchKeys(
  kv: KvClient,
  { prefix, search, maxKeys }: { readonly prefix: string; readonly search: string; readonly maxKeys: number },
  options: ReadOptions,
): Promise<{ readonly result: RangeResult; readonly searched: SearchProgress }> {
  const names: string[] = [];
  let [keys, isComplete] = [0, true];
  let revision: number | null = null;
  for await (const page of readRangePages(kv, { prefix, keysOnly: true, limit: maxKeys }, options, PAGE_ROWS, false)) {
    revision ??= page.revision;
    keys += page.kvs.length;
    names.push(...page.kvs.map(({ key }) => key).filter((key) => matchesWords(key, search)));
    isComplete = !page.more && names.length <= MAX_MATCHES;
    if (names.length >= MAX_MATCHES) break;
  }
  const kvs = [];
  for (let at = 0; at < Math.min(names.length, MAX_MATCHES); at += PARALLEL_READS) {
    const part = names.slice(at, Math.min(at + PARALLEL_READS, MAX_MATCHES));
    kvs.push(...(await Promise.all(part.map((key) => kv.get(key, options)))).flatMap((found) => found.kv ?? []));
  }
  return { result: { kvs, count: kvs.length, more: false, revision: asRevision(revision ?? 0) }, searched: { keys, isComplete } };
}
export async function readPage(driver: ClusterDriver, request: PageRequest, signal: AbortSignal): Promise<PageResult> {
  const maxKeys = driver.status().polling === undefined ? MAX_SEARCHED_KEYS.own : MAX_SEARCHED_KEYS.polled;
  const read = await readOrStale(driver.kv, request.at, async (kv, options) =>
    request.search === ''
      ? { result: await kv.range(queryOf(request), { ...options, signal }) }
      : searchKeys(kv, { ...request, maxKeys }, { ...options, signal }),
  );
  return 'problem' in read ? { ok: false, failure: read } : { ok: true, ...read.result, stale: read.stale };
}
