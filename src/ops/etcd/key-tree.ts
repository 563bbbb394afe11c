/**
 * Reads one level of the key hierarchy in etcd, with the number of keys below each prefix. It skips from prefix to prefix, so the
 * cost depends on prefixes, not keys.
 */

import type { KvClient } from '../../client/kv-client.ts';
import { prefixRangeEnd, smallestKeyAfter } from '../../store/kv/key-order.ts';
import { prefixFinder } from '../../store/kv/prefix-usage.ts';
import type { KeyStorageUsageByPrefix } from '../cluster/driver.ts';

/** Characters that separate the levels of the hierarchy of etcd keys, as in the usage report of raftkv-tui's own store. */
const SEPARATORS = '/:';
/**
 * Maximum number of key prefixes in one report, since each one costs a request to etcd. All later keys are counted together in
 * one last row.
 */
const MAX_PREFIXES = 100;
/** Number of keys that one request to etcd reads while it searches the next prefix. */
const PAGE_KEYS = 50;

export async function readEtcdKeyTreeLevel(kv: Pick<KvClient, 'range'>, parent: string): Promise<KeyStorageUsageByPrefix> {
  const end = prefixRangeEnd(parent);
  const found: { readonly prefix: string; readonly keysFrom: number }[] = [];
  let start: string | null = parent;
  let total: number | null = null;
  let behind = 0;
  while (start !== null && found.length < MAX_PREFIXES) {
    const page = await kv.range({ start, end, limit: PAGE_KEYS, keysOnly: true }, { consistency: 'stale' });
    total ??= page.count;
    behind = page.count;
    start = null;
    for (const [place, { key }] of page.kvs.entries()) {
      if (found.length === MAX_PREFIXES) {
        behind = page.count - place;
        break;
      }
      const prefix = prefixFinder(parent, SEPARATORS)(key);
      found.push({ prefix, keysFrom: page.count - place });
      behind = 0;
      // If more keys can share the found prefix, the search continues after all of them; otherwise with the next key.
      const isBranch = prefix !== parent && SEPARATORS.includes(prefix.at(-1) ?? '');
      if (isBranch) start = prefixRangeEnd(prefix);
      else if (place === page.kvs.length - 1 && page.more) start = smallestKeyAfter(key);
      if (start !== null) break;
    }
  }
  const rows = found.map(({ keysFrom, prefix }, i) => ({ prefix, keys: keysFrom - (found[i + 1]?.keysFrom ?? behind) }));
  const rest = behind > 0 ? [{ prefix: parent, keys: behind }] : [];
  const all = [...rows, ...rest].map((row) => ({ ...row, bytes: null, writes: 0, writers: [] }));
  return { keys: total ?? 0, rows: all, recentWrites: 0, since: null };
}
