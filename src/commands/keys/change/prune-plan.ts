/**
 * Plans the changes that make the keys of a prefix equal to a set of records. It holds only the
 * keys that differ.
 */

import type { CallOptions, KvClient } from '../../../client/kv-client.ts';
import { readRangePages, retryReadWhenCompacted } from '../../../client/reading/range-reader.ts';
import type { KeyValue } from '../../../protocol/keys/key-value.ts';
import { createPlanBudget, deletionOf, type Plan, type PlannedChange, sizeOf } from './plan.ts';

/** The old values serve only the preview, so their size must not stop a prune. */
const MAX_KEPT_BYTES = 32 * 1_024 * 1_024;

export interface PrunePlan extends Plan {
  readonly unchanged: number;
  /**
   * The keys that stay as they are because of their leases. `hasRecord`: a record has another value
   * for the key.
   */
  readonly leased: readonly { readonly key: string; readonly hasRecord: boolean }[];
}

/**
 * `records` has whole keys. Deletions come last, so a plan that stops halfway has removed nothing
 * that it has not replaced.
 */
export function planPrune(
  kv: KvClient,
  prefix: string,
  records: ReadonlyMap<string, string>,
  options: CallOptions,
): Promise<PrunePlan> {
  const selection = { name: prefix, isPrefix: true };
  return retryReadWhenCompacted(async () => {
    const spend = createPlanBudget(
      'import the file without --prune first, or prune smaller prefixes',
    );

    const puts = [] as PlannedChange[];
    const deletions = [] as PlannedChange[];
    const leased = [] as PrunePlan['leased'][number][];
    const missing = new Set(records.keys());
    let revision = 0;
    let unchanged = 0;
    let keptBytes = 0;
    const withOld = (change: PlannedChange, old: KeyValue): PlannedChange => {
      keptBytes += change.replacedBytes;
      return keptBytes > MAX_KEPT_BYTES ? change : { ...change, replaced: [old] };
    };

    const compare = (stored: KeyValue): void => {
      const { key } = stored;
      const value = records.get(key);
      missing.delete(key);
      if (value === stored.value) {
        unchanged += 1;
        return;
      }
      spend({ key, value: value ?? '' });
      if (stored.lease !== undefined) leased.push({ key, hasRecord: value !== undefined });
      else if (value === undefined) deletions.push(withOld(deletionOf(stored, selection), stored));
      else puts.push(withOld(putOf(key, value, stored), stored));
    };

    for await (const page of readRangePages(kv, { prefix }, options)) {
      revision ||= page.revision;
      page.kvs.forEach(compare);
    }

    for (const key of missing) {
      const value = records.get(key) ?? '';
      spend({ key, value });
      puts.push({ ...putOf(key, value), replaced: [] });
    }

    return {
      verb: 'prune',
      changes: [...puts, ...deletions],
      revision,
      selections: [selection],
      unchanged,
      leased,
    };
  });
}

function putOf(key: string, value: string, old?: KeyValue): PlannedChange {
  return {
    key,
    target: key,
    overwrites: old !== undefined,
    expected: [{ key, modRevision: old?.modRevision ?? 0 }],
    steps: [{ put: key, value }],
    leases: [],
    keyCount: 1,
    replacedBytes: sizeOf(old),
  };
}
