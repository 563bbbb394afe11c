/** What `history` and `watch` show to a person. They import this file late. */

import { isCompacted } from '../../base/errors.ts';
import { describeChange } from '../../base/text/change-rows.ts';
import type { KvClient, PutOrDeleteEvent, ReadOptions } from '../../client/kv-client.ts';
import type { KeyValue } from '../../protocol/keys/key-value.ts';
import { readKeys } from './change/read-keys.ts';

const PARALLEL_REVISIONS = 50;

/** `key` is the name to show. */
export function describeEvent(
  { revision, kv, previous }: PutOrDeleteEvent,
  key: string,
  remark = '',
): readonly string[] {
  const before = previous === null || kv?.version === 1 ? null : previous?.value;
  const [first, ...others] = describeChange({ key, before, after: kv?.value ?? null, remark });
  return [`rev ${revision}  ${first}`.trimEnd(), ...others];
}

/**
 * Adds the previous version to each change, unless it is compacted. The changes are the newest
 * first, without gaps, so only the oldest one of each key needs a read.
 */
export async function withPreviousVersions(
  kv: KvClient,
  changes: readonly PutOrDeleteEvent[],
  options: ReadOptions,
): Promise<readonly PutOrDeleteEvent[]> {
  const previous = new Map<PutOrDeleteEvent, KeyValue | null>();
  const oldest = new Map<string, PutOrDeleteEvent>();
  for (const change of changes) {
    const newer = oldest.get(change.key);
    if (newer !== undefined) previous.set(newer, change.kv);
    oldest.set(change.key, change);
  }

  const read = async ([revision, group]: [number, PutOrDeleteEvent[]]): Promise<void> => {
    try {
      const keys = group.map(({ key }) => key);
      const found = await readKeys(kv, keys, { ...options, revision }, () => {});
      for (const change of group) previous.set(change, found.get(change.key) ?? null);
    } catch (error) {
      if (!isCompacted(error)) throw error;
    }
  };

  const unread = oldest.values().filter((change) => change.kv?.version !== 1);
  const groups = [...Map.groupBy(unread, ({ revision }) => revision - 1)];
  for (let at = 0; at < groups.length; at += PARALLEL_REVISIONS) {
    await Promise.all(groups.slice(at, at + PARALLEL_REVISIONS).map(read));
  }

  return changes.map((change) =>
    previous.has(change) ? { ...change, previous: previous.get(change) ?? null } : change,
  );
}
