/**
 * Plans of changes to keys. Those of copies and renames are made in copy-plan.ts. A plan selects its
 * keys at one revision, and can be shown before executor.ts applies it. Each write of a single key
 * holds only if that key is still as the plan saw it.
 */

import type { ClusterTime } from '../../../base/brand.ts';
import { LIMITS } from '../../../base/limits.ts';
import { formatByteSize } from '../../../base/text/byte-size.ts';
import { storedByteLength } from '../../../base/text/stored-value.ts';
import { UsageError } from '../../../base/usage-error.ts';
import type { CallOptions, KvClient } from '../../../client/kv-client.ts';
import { readRangePages } from '../../../client/reading/range-reader.ts';
import type { KeyRange } from '../../../client/transaction.ts';
import type { WireExpiry } from '../../../client/transaction-codec.ts';
import { resolveKeyRange } from '../../../protocol/keys/key-range.ts';
import type { KeyValue } from '../../../protocol/keys/key-value.ts';
import { type KeySelection, visitSelection } from './selection.ts';

export type Verb = 'delete' | 'copy' | 'rename' | 'revert' | 'prune';

/** A write that a revert can take back. */
export interface PastWrite {
  readonly key: string;
  /** The key returns to how it was before this revision. */
  readonly revision: number;
  /** The revision that the key has unless it was changed since; 0 if the write deleted it. */
  readonly expected: number;
  /** The new name, if the write renamed the key. */
  readonly movedTo?: string;
  /** The version before the write, once it has been read; null if there was none. */
  readonly before?: KeyValue | null;
}

/**
 * A key that a revert leaves as it is. `only-copy`: it holds a renamed value that cannot return to
 * its old name.
 */
export interface KeptKey {
  readonly key: string;
  readonly reason: 'written' | 'deleted' | 'lease-expired' | 'compacted' | 'only-copy';
}

export type Step =
  { readonly delete: string } | ({ readonly put: string; readonly value: string } & WireExpiry);

/** What happens to one key, or to one range. Its steps are never split between transactions. */
export interface PlannedChange {
  readonly key: string;
  /** The new name, for a copy or a rename. For a prune, the key that is written. */
  readonly target?: string;
  /** Whether `target` exists and would be replaced. */
  readonly overwrites?: boolean;
  /** The revision of `key`, if it is newer than what the user has seen. */
  readonly unseenRevision?: number;
  /** The revisions that the keys must still have; 0 for a key that must not exist. */
  readonly expected: readonly { readonly key: string; readonly modRevision: number }[];
  readonly steps: readonly Step[];
  /** Instead of steps, deletes whatever this range holds by then. */
  readonly range?: KeyRange;
  readonly reverts?: readonly PastWrite[];
  /** For a preview, the versions that its steps replace; absent if the plan does not hold them. */
  readonly replaced?: readonly KeyValue[];
  /** The lease or the deadline of each key that has one. */
  readonly leases: readonly number[];
  readonly keyCount: number;
  /** The size of the versions that it deletes or replaces. */
  readonly replacedBytes: number;
}

export interface Plan {
  readonly verb: Verb;
  readonly changes: readonly PlannedChange[];
  /** The revision at which it was read; 0 if nothing was read. */
  readonly revision: number;
  readonly selections?: readonly KeySelection[];
  /** The clock of the cluster whose deadlines the written keys get, if they get any. */
  readonly clock?: ClusterTime | undefined;
  /** Copies get no lease. A revert restores a key without its lease if that has expired. */
  readonly dropsLeases?: boolean;
  /** The number of keys that are left out, because they are already as they should be. */
  readonly unchanged?: number;
  /** The number of keys that the user has left out of a copy, by name and because they expire. */
  readonly leftOut?: number;
  readonly skippedLeased?: number;
  /** The number of keys that a copy's new folder has and its old one lacks, if they were counted. */
  readonly targetOnly?: number | undefined;
  readonly kept?: readonly KeptKey[];
  /** The writes that were taken back already. `expected` is the revision that their key has. */
  readonly alreadyReverted?: readonly PastWrite[];
  /** The history has lost even the names of some keys that a revert should restore. */
  readonly hasLostKeys?: boolean;
}

export interface CopyRequest {
  readonly verb: 'copy' | 'rename';
  readonly selections: readonly KeySelection[];
  /** The text that replaces the name of a selection. */
  newName(selection: KeySelection): string;
  readonly dropsLeases: boolean;
  /** Whether a copy leaves out the keys that already have its value and its lease. */
  readonly skipsEqual: boolean;
  /**
   * The revision of a plan for the same request that stopped halfway. What that plan has written is
   * left out.
   */
  readonly resumes: number | null;

  /** The cluster that has the selected keys, if it is not the one that is written. */
  readonly fromCluster?: string | null;
  /** The names of `--except`, for a request with one selection. */
  readonly except?: readonly string[];
  readonly skipsLeased?: boolean;
  /** Whether the plan gets `targetOnly`, which costs further reads. */
  readonly countsTargetOnly?: boolean;
}

export type Batch = readonly PlannedChange[];

/**
 * A plan is held in memory. Each key counts with `KEY_OVERHEAD_BYTES` more than its name and value.
 */
export const MAX_PLAN_BYTES = 128 * 1_024 * 1_024;
export const KEY_OVERHEAD_BYTES = 512;

/**
 * Half of the limit per revision, since other clients may add keys between the count and the
 * deletion.
 */
const RANGE_BATCH_KEYS = LIMITS.changesPerRevision / 2;

type Pair = Pick<KeyValue, 'key' | 'value'>;

/**
 * Returns a function that adds a key to the size of a plan. It throws a UsageError once the plan is
 * too large.
 */
export function createPlanBudget(
  next = 'select fewer, or use export, import and del --prefix',
): (kv: Pair) => void {
  let bytes = 0;
  return ({ key, value }) => {
    bytes += key.length + value.length + KEY_OVERHEAD_BYTES;
    if (bytes > MAX_PLAN_BYTES) {
      throw new UsageError(
        `these keys need more than ${formatByteSize(MAX_PLAN_BYTES)} of memory`,
        { next },
      );
    }
  };
}

export const sumOf = <T>(items: readonly T[], count: (item: T) => number): number =>
  items.reduce((sum, item) => sum + count(item), 0);
export const countKeys = (changes: Batch): number => sumOf(changes, ({ keyCount }) => keyCount);
export const sizeOf = (kv: Pair | undefined): number =>
  kv ? Buffer.byteLength(kv.key) + storedByteLength(kv.value) : 0;
export const keyOfStep = (step: Step): string => ('put' in step ? step.put : step.delete);
export const writtenBytesOf = ({ steps }: PlannedChange): number =>
  sumOf(steps, (step) => ('put' in step ? sizeOf({ key: step.put, value: step.value }) : 0));

export const putStep = (key: string, { value, lease }: KeyValue, dropsLease: boolean): Step => ({
  put: key,
  value,
  ...(lease !== undefined && !dropsLease && { lease }),
});

/** Whether the key is as the step would leave it. A time to live may have made any deadline. */
export function isResultOf(step: Step, kv: KeyValue | undefined): boolean {
  if (!('put' in step)) return kv === undefined;
  if (kv?.value !== step.value) return false;
  return step.ttlMs === undefined ? kv.lease === step.lease : kv.lease !== undefined;
}

export function deletionOf(
  kv: KeyValue,
  { seenRevision = kv.modRevision }: KeySelection,
): PlannedChange {
  const { key, modRevision, lease } = kv;
  return {
    key,
    ...(modRevision > seenRevision && { unseenRevision: modRevision }),
    expected: [{ key, modRevision }],
    steps: [{ delete: key }],
    leases: lease === undefined ? [] : [lease],
    keyCount: 1,
    replacedBytes: sizeOf(kv),
  };
}

export async function planDelete(
  kv: KvClient,
  selections: readonly KeySelection[],
  options: CallOptions,
): Promise<Plan> {
  const changes: PlannedChange[] = [];
  const spend = createPlanBudget();
  const revision = await visitSelection(kv, selections, options, (each, from) => {
    spend({ key: each.key, value: '' });
    changes.push(deletionOf(each, from));
  });
  return { verb: 'delete', changes, revision, selections };
}

/**
 * Holds no keys, so a range may have any size. `reads` is what it counts: a plan that is not shown
 * needs no sizes.
 */
export async function planRangeDelete(
  kv: KvClient,
  range: KeyRange,
  {
    inBatches,
    reads,
    onRead,
  }: {
    readonly inBatches: boolean;
    readonly reads: 'nothing' | 'count' | 'keys' | 'values';
    /** Gets the number of keys that were read so far, if more follow. */
    readonly onRead?: (keys: number) => void;
  },
  options: CallOptions,
): Promise<Plan> {
  const partFrom = (key: string) => ({
    key,
    leases: [] as number[],
    keyCount: 0,
    replacedBytes: 0,
  });

  let part = partFrom(resolveKeyRange(range).start);
  let revision = 0;
  const parts = [part];
  const query = { ...range, keysOnly: reads === 'keys', countOnly: reads === 'count' };
  for await (const page of reads === 'nothing'
    ? []
    : readRangePages(kv, query, { ...options, isPinned: false })) {
    revision = page.revision;
    if (reads === 'count') part.keyCount = page.count;
    for (const each of page.kvs) {
      if (inBatches && part.keyCount === RANGE_BATCH_KEYS) {
        part = partFrom(each.key);
        parts.push(part);
      }
      part.keyCount += 1;
      part.replacedBytes += sizeOf(each);
      if (each.lease !== undefined) part.leases.push(each.lease);
    }
    if (page.more) onRead?.(sumOf(parts, ({ keyCount }) => keyCount));
  }

  const changes = parts.map((each, i): PlannedChange => {
    const end = parts[i + 1]?.key;
    const bounds = { ...(i > 0 && { start: each.key }), ...(end !== undefined && { end }) };
    return { ...each, expected: [], steps: [], range: { ...range, ...bounds } };
  });

  return { verb: 'delete', changes, revision };
}

/** Each batch fits into one transaction, here and on an etcd with its default limits. */
export function splitIntoBatches(changes: Batch): readonly Batch[] {
  const batches: PlannedChange[][] = [];
  let comparisons = Number.POSITIVE_INFINITY;
  let bytes = 0;
  for (const change of changes) {
    const ownBytes =
      writtenBytesOf(change) + sumOf(change.expected, ({ key }) => 2 * Buffer.byteLength(key));
    comparisons += change.expected.length;
    bytes += ownBytes;
    if (
      change.range !== undefined ||
      comparisons > LIMITS.transactionComparisons ||
      bytes > LIMITS.valueBytes
    ) {
      batches.push([]);
      comparisons = change.expected.length;
      bytes = ownBytes;
    }
    batches.at(-1)?.push(change);
  }

  return batches;
}
