/**
 * Measures the number of keys, bytes and recent writes for each key prefix, one level of the key
 * hierarchy at a time.
 */

import { byteTextLength } from '../../base/byte-text.ts';
import { compareKeys, prefixRangeEnd } from '../../protocol/keys/key-order.ts';
import {
  type PrefixUsage,
  type PrefixUsageQuery,
  type PrefixUsageReport,
  prefixFinder,
} from '../../protocol/keys/usage.ts';
import { getChangedKey } from './change.ts';
import type { ReadonlyRevisionHistory } from './history.ts';
import type { KeyRankIndex } from './versions.ts';

/**
 * Maximum number of prefixes in a usage report. Unless the report is a page, all further keys form
 * a last row with the report's own prefix.
 */
export const MAX_PREFIXES = 256;
/**
 * Maximum number of keys measured for each prefix of a usage report. The size of the others is
 * estimated from them.
 */
const SAMPLED_KEYS = 32;
const RECENT_WRITES = 1_000;

/** Names the client that wrote a revision without a session; null if it is unknown. */
export type WriterLookup = (revision: number) => string | null;

export function measurePrefixUsage(
  keys: KeyRankIndex,
  history: ReadonlyRevisionHistory,
  { prefix: parent, separators, start }: PrefixUsageQuery,
  writerOf: WriterLookup = () => null,
): PrefixUsageReport {
  const end = prefixRangeEnd(parent);
  const first = keys.rank(parent);
  const last = end === null ? keys.size : keys.rank(end);
  const prefixOf = prefixFinder(parent, separators);
  const writes = countRecentWrites(history, parent, prefixOf, writerOf);
  const rows: PrefixUsage[] = [];
  const add = (prefix: string, from: number, to: number): void => {
    const { total = 0, sessions = new Map() } = writes.byPrefix.get(prefix) ?? {};
    const writers = [...sessions]
      .map(([writer, count]) =>
        typeof writer === 'string'
          ? { session: null, name: writer, writes: count }
          : { session: writer, writes: count },
      )
      .sort((a, b) => b.writes - a.writes);

    rows.push({
      prefix,
      keys: to - from,
      bytes: estimateBytes(keys, from, to),
      writes: total,
      writers: writers.slice(0, 8),
    });
  };

  let from = Math.max(first, keys.rank(start ?? parent));
  while (from < last && rows.length < MAX_PREFIXES) {
    const prefix = prefixOf(keys.at(from).key);
    const behind = prefixRangeEnd(prefix);
    const isKey = prefix === parent || ![...separators].some((each) => prefix.endsWith(each));
    const to = isKey ? from + 1 : Math.min(last, behind === null ? last : keys.rank(behind));
    add(prefix, from, to);
    from = to;
  }

  const next = from < last ? prefixOf(keys.at(from).key) : undefined;
  if (next !== undefined && start === undefined) add(parent, from, last);
  rows.sort((one, other) => other.bytes - one.bytes || compareKeys(one.prefix, other.prefix));
  const report = { rows, keys: last - first, recentWrites: writes.looked, since: writes.since };
  return next === undefined ? report : { ...report, next };
}

function estimateBytes(keys: KeyRankIndex, from: number, to: number): number {
  const count = to - from;
  const sampled = Math.min(count, SAMPLED_KEYS);
  let bytes = 0;
  for (let i = 0; i < sampled; i += 1) {
    const { key, valueBytes } = keys.at(from + Math.floor((i * count) / sampled));
    bytes += byteTextLength(key) + valueBytes;
  }
  return Math.round((bytes / Math.max(1, sampled)) * count);
}

interface PrefixWrites {
  total: number;
  readonly sessions: Map<number | string | null, number>;
}

function countRecentWrites(
  history: ReadonlyRevisionHistory,
  parent: string,
  prefixOf: (key: string) => string,
  writerOf: WriterLookup,
) {
  const byPrefix = new Map<string, PrefixWrites>();
  let looked = 0;
  let since: number | null = null;
  for (const change of history.recentChanges()) {
    if (looked === RECENT_WRITES) break;
    looked += 1;
    since = change.origin.time;
    const key = getChangedKey(change);
    if (!key.startsWith(parent)) continue;
    const prefix = prefixOf(key);
    const writes = byPrefix.get(prefix) ?? { total: 0, sessions: new Map() };
    writes.total += 1;
    const writer = change.origin.session ?? writerOf(change.revision);
    writes.sessions.set(writer, (writes.sessions.get(writer) ?? 0) + 1);
    byPrefix.set(prefix, writes);
  }

  return { byPrefix, looked, since };
}
