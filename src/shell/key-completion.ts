/** Completes keys folder by folder. A folder ends with `/` or `:`. */

import { quoteWordIfNeeded } from '../base/text/quote.ts';
import type { KvClient } from '../client/kv-client.ts';
import { prefixRangeEnd, smallestKeyAfter } from '../protocol/keys/key-order.ts';

export interface CompletionCandidate {
  readonly text: string;
  readonly summary: string;
  /** The word continues after a folder, so no space follows it. */
  readonly isFolder?: true;
  /** The candidates are only a part of all that match. */
  readonly isOneOfMore?: true;
}

const MAX_CANDIDATES = 50;
const PAGE_KEYS = 200;
/** Each large folder takes one read. This bounds the wait after Tab. */
const MAX_READS = 16;
const READ = { consistency: 'stale', deadlineMs: 400 } as const;

/**
 * If there are too many candidates, the last one is still among them, so their common prefix is
 * that of all matching keys.
 */
export async function completeKey(
  kv: KvClient,
  typed: string,
): Promise<readonly CompletionCandidate[]> {
  const folderOf = (key: string): string | null => {
    const at = key.slice(typed.length).search(/[/:]/);
    return at < 0 ? null : key.slice(0, typed.length + at + 1);
  };

  const found = new Map<string, CompletionCandidate>();
  const add = (key: string): void => {
    const text = quoteWordIfNeeded(folderOf(key) ?? key);
    found.set(text, { text, summary: '', ...(folderOf(key) !== null && { isFolder: true }) });
  };

  try {
    let start: string | null = typed;
    for (
      let reads = 0;
      start !== null && reads < MAX_READS && found.size < MAX_CANDIDATES;
      reads += 1
    ) {
      const { kvs, more } = await kv.range(
        { prefix: typed, start, limit: PAGE_KEYS, keysOnly: true },
        READ,
      );
      for (const { key } of kvs) add(key);
      const last: string | undefined = kvs.at(-1)?.key;
      if (!more || last === undefined) return [...found.values()];
      const folder = folderOf(last);
      start = folder === null ? smallestKeyAfter(last) : prefixRangeEnd(folder);
    }
    const { kvs } = await kv.range(
      { prefix: typed, limit: 1, reverse: true, keysOnly: true },
      READ,
    );
    for (const { key } of kvs) add(key);
    return [...found.values()].map((candidate) => ({ ...candidate, isOneOfMore: true }));
  } catch {
    // If the cluster does not respond, completion offers no keys.
    return [];
  }
}
