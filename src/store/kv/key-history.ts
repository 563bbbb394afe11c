/** Lists the versions of one key, in pages. */
import type { Revision } from '../../base/brand.ts';
import { LIMITS } from '../../base/limits.ts';
import type { HistoryResult, KeyVersion } from '../../protocol/keys/history.ts';
import type { StoredKeyValue } from './commands.ts';
import type { ReadonlyRevisionHistory } from './history.ts';
import type { StoredValue } from './memory/value-bytes.ts';
import { DEFAULT_RANGE_LIMITS, maxJsonKeyBytes, type RangeLimits, responseBytes } from './range.ts';

export interface KeyHistoryQuery {
  readonly key: string;
  /** Maximum number of the key's versions to return; 0 means as many as fit into one response. */
  readonly limit: number;
  /** Returns only versions of the key older than this revision; null: starts with the newest. */
  readonly before: Revision | null;
}

/**
 * Default limits of one response that lists a key's versions: their number, and their size in bytes
 * as JSON.
 */
const DEFAULT_KEY_HISTORY_LIMITS: RangeLimits = {
  rows: LIMITS.historyRows,
  bytes: DEFAULT_RANGE_LIMITS.bytes,
};

/**
 * Newest first, and at least one even if it exceeds the size limit. `now` is the key's current
 * version.
 */
export function readKeyHistory(
  history: ReadonlyRevisionHistory,
  now: StoredKeyValue | null,
  { key, limit, before }: KeyHistoryQuery,
  limits: RangeLimits = DEFAULT_KEY_HISTORY_LIMITS,
): HistoryResult<StoredValue> {
  const maxRows = Math.min(limits.rows, limit === 0 ? limits.rows : limit);
  const versions: KeyVersion<StoredValue>[] = [];
  let bytes = 0;
  let more = false;
  for (const version of history.versions.versionsOf(key, now, before)) {
    bytes += version.type === 'put' ? responseBytes(version.kv) : maxJsonKeyBytes(key);
    more = versions.length >= maxRows || (bytes > limits.bytes && versions.length > 0);
    if (more) break;
    versions.push(version);
  }
  return { versions, more, compactedBelow: history.compactedBelow, revision: history.newest };
}
