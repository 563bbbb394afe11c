/** Sends one transaction of a plan, and finds out what became of it if its reply is lost. */

import { isCompacted, RpcError } from '../../../base/errors.ts';
import type { CallOptions, KvClient } from '../../../client/kv-client.ts';
import { readRangePages } from '../../../client/reading/range-reader.ts';
import type { KeyRange, TransactionResult } from '../../../client/transaction.ts';
import { singleKeyRange } from '../../../protocol/keys/key-order.ts';
import { type Batch, countKeys, createPlanBudget, isResultOf, keyOfStep } from './plan.ts';
import { readKeys } from './read-keys.ts';

/** The keys that one revision changed. */
export interface WrittenKeys {
  readonly revision: number;
  readonly keys: readonly {
    readonly key: string;
    readonly exists: boolean;
    readonly movedTo?: string;
  }[];
  /** Ranges in which the revision deleted every key. */
  readonly deletedRanges?: readonly KeyRange[];
}

export interface AppliedBatch extends WrittenKeys {
  readonly keyCount: number;
}

/** A transaction that was sent after revision `after`. */
export interface SentBatch {
  readonly batch: Batch;
  readonly after: number;
}

/** The calls that look for an outcome ignore an interruption, so each must end soon. */
const MAX_INQUIRY_MS = 5_000;

export const inquiryOptions = ({ deadlineMs = MAX_INQUIRY_MS }: CallOptions): CallOptions => ({
  deadlineMs: Math.min(deadlineMs, MAX_INQUIRY_MS),
});

export const isUnknownOutcome = (error: unknown): boolean =>
  error instanceof RpcError && error.outcome === 'unknown';

function appliedAt(batch: Batch, revision: number, keyCount = countKeys(batch)): AppliedBatch {
  const keys = batch.flatMap(({ steps, target }) =>
    steps.map((step) => ({
      key: keyOfStep(step),
      exists: 'put' in step,
      ...('delete' in step && target !== undefined && { movedTo: target }),
    })),
  );
  return { revision, keys, deletedRanges: batch.flatMap(({ range }) => range ?? []), keyCount };
}

/**
 * Resolves with null if a key is not as the plan saw it. Rejects with an unknown outcome only if
 * the store cannot tell.
 */
export async function applyBatch(
  kv: KvClient,
  sent: SentBatch,
  options: CallOptions,
): Promise<AppliedBatch | null> {
  const { batch } = sent;
  const range = batch[0]?.range;
  const compare = batch.flatMap(({ expected }) => expected);
  const request = {
    compare,
    success: range ? [{ delete: range }] : batch.flatMap(({ steps }) => steps),
  };

  const outcomeOf = ({ succeeded, revision, results }: TransactionResult): AppliedBatch | null =>
    succeeded ? appliedAt(batch, revision, range && (results[0]?.deleted ?? 0)) : null;
  try {
    return outcomeOf(await kv.transaction(request, options));
  } catch (error) {
    if (!(error instanceof RpcError) || error.outcome === 'definite') throw error;
    const inquiry = inquiryOptions(options);
    try {
      if (error.retry !== undefined) {
        return outcomeOf((await error.retry(inquiry)) as TransactionResult);
      }
      // etcd has no sessions. The comparisons let only one of two attempts succeed, but a range has
      // none.
      const found =
        (range ? null : outcomeOf(await kv.transaction(request, inquiry))) ??
        (await findApplied(kv, sent, inquiry));
      if (found !== null || range === undefined) return found;
    } catch {
      // The first error describes the write.
    }
    throw error;
  }
}

/** The keys that are not as the changes expect them. */
export async function findConflicts(
  kv: KvClient,
  changes: Batch,
  options: CallOptions,
): Promise<readonly string[]> {
  const expected = changes.flatMap((change) => change.expected);
  const names = expected.map(({ key }) => key);
  const current = await readKeys(kv, names, options, 'keys');
  return expected
    .filter(({ key, modRevision }) => (current.get(key)?.modRevision ?? 0) !== modRevision)
    .map(({ key }) => key);
}

/**
 * Looks in the history for the revision that did exactly what the batch does. Null if there is none
 * so far.
 */
export async function findApplied(
  kv: KvClient,
  { batch, after }: SentBatch,
  options: CallOptions,
): Promise<AppliedBatch | null> {
  const [first] = batch;
  if (first === undefined || after === 0) return null;

  const { revision: newest } = await kv.range(
    { ...(first.range ?? singleKeyRange(first.target ?? first.key)), countOnly: true },
    options,
  );

  const at = (revision: number) => ({ ...options, revision });
  if (first.range !== undefined) {
    const countAt = async (revision: number) =>
      (await kv.range({ ...first.range, countOnly: true }, at(revision))).count;
    // The range may have new keys by now, but its old ones never return.
    const hasNoOldKey = async (revision: number): Promise<boolean> => {
      for await (const { kvs } of readRangePages(
        kv,
        { ...first.range, keysOnly: true },
        at(revision),
      )) {
        if (kvs.some(({ createRevision }) => createRevision <= after)) return false;
      }
      return true;
    };
    const emptied = await findFirst(after, newest, hasNoOldKey);
    if (emptied === null) return null;
    const count = await countAt(emptied - 1);
    return count > 0 && (await countAt(emptied)) === 0 ? appliedAt(batch, emptied, count) : null;
  }

  const hasChanged = async (revision: number) =>
    (await findConflicts(kv, batch, at(revision))).length > 0;
  const changed = await findFirst(after, newest, hasChanged);
  if (changed === null || (await hasChanged(changed - 1))) return null;

  const steps = batch.flatMap((change) => change.steps);
  const left = await readKeys(kv, steps.map(keyOfStep), at(changed), createPlanBudget());
  const isOwn =
    steps.every((step) => isResultOf(step, left.get(keyOfStep(step)))) &&
    [...left.values()].every(({ modRevision }) => modRevision === changed);

  return isOwn ? appliedAt(batch, changed) : null;
}

/**
 * A binary search of the revisions in (after, newest]. A compacted revision counts as too early.
 */
async function findFirst(
  after: number,
  newest: number,
  holds: (revision: number) => Promise<boolean>,
): Promise<number | null> {
  if (newest <= after || !(await holds(newest))) return null;
  let low = after;
  let high = newest;
  while (high - low > 1) {
    const middle = Math.floor((low + high) / 2);
    if (
      await holds(middle).catch((error: unknown) =>
        isCompacted(error) ? false : Promise.reject(error),
      )
    ) {
      high = middle;
    } else {
      low = middle;
    }
  }

  return high;
}
