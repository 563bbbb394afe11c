import type { KvClient } from '../../client/kv-client.ts';

/**
 * Written and deleted before a compaction, as other applications would write, so that a watch is
 * certain to be behind.
 */
const FILLER_KEY = '~explore/filler';

/**
 * Resolves with the revision, or with null if there is no leader or nothing to compact. A watch of
 * all keys must see no filler.
 */
export async function compactHistory(
  client: KvClient,
  writesFiller: boolean,
): Promise<number | null> {
  try {
    if (writesFiller) await client.put(FILLER_KEY, '');
    const { revision } = await (writesFiller ? client.delete(FILLER_KEY) : client.get(FILLER_KEY));
    await client.compact(revision);
    return revision;
  } catch {
    return null;
  }
}
