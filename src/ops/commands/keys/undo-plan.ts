/** Takes back writes, with the values that the store's history has from just before them. */

import { RpcError } from '../../../base/errors.ts';
import { quoteConsoleShellWord } from '../../../base/text/quote.ts';
import { UsageError } from '../../../base/usage-error.ts';
import type { CallOptions, KvClient } from '../../../client/kv-client.ts';
import { readRangePages } from '../../../client/range-pages.ts';
import type { KeyRange } from '../../../client/transaction.ts';
import type { KeyValue } from '../../../store/kv/commands.ts';
import { type ChangePlan, createPlanBudget, deleteChange, type PlannedChange, putChange } from './change-plan.ts';

export interface UndoableWrite {
  readonly key: string;
  readonly revision: number;
  /** The revision that the key has as long as no one else changes it; 0 if the write deleted it. */
  readonly expected: number;
  /** The new name, if the write renamed the key. */
  readonly movedTo?: string;
}

export interface UndoableChange {
  readonly writes: readonly UndoableWrite[];
  /** The keys of these ranges are known only from the history. */
  readonly deletedRanges: readonly { readonly range: KeyRange; readonly revision: number }[];
  /** An undo of this change has stopped halfway. */
  readonly isPartlyUndone?: boolean;
}

const PARALLEL_KEYS = 32;

export interface UndoPlan {
  readonly plan: ChangePlan;
  /** All writes that the plan takes back, including the keys of deleted ranges. */
  readonly writes: readonly UndoableWrite[];
  /** By key, the revision of the version that returns; 0 for a key that did not exist. */
  readonly restored: ReadonlyMap<string, number>;
  /** The keys that stay as they are. */
  readonly skipped: readonly string[];
}

/**
 * Throws a UsageError if a key was changed since, if its old version is compacted, or if that version's lease has expired.
 * The rest of a partly undone change skips the keys that were changed, since refusing would leave it half done.
 */
export async function planUndo(kv: KvClient, change: UndoableChange, options: CallOptions): Promise<UndoPlan> {
  const writes = await listWrites(kv, change, options);
  const leases = new Map<number, string>();
  const plan: PlannedChange[] = [];
  const restored = new Map<string, number>();
  const spend = createPlanBudget();
  const skipped = new Set<string>();
  const conflicts: string[] = [];
  const planOne = async ({ key, revision, expected, movedTo }: UndoableWrite): Promise<PlannedChange | null> => {
    const [{ kv: current }, old] = await Promise.all([kv.get(key, options), readBefore(kv, key, revision, options)]);
    if ((current?.modRevision ?? 0) !== expected) {
      const what = current === null ? 'deleted since' : `changed since, at rev ${current.modRevision}`;
      const conflict = `${quoteConsoleShellWord(key)} was ${what}`;
      if (!change.isPartlyUndone) throw new UsageError(conflict);
      conflicts.push(conflict);
      skipped.add(key);
      // A value that cannot return to its old name must stay under the new one.
      if (movedTo !== undefined && current?.value !== old?.value) skipped.add(movedTo);
      return null;
    }
    restored.set(key, old?.modRevision ?? 0);
    if (old === null) return deleteChange(key, expected);
    spend(old);
    if (old.lease !== undefined) leases.set(old.lease, key);
    return putChange(key, expected, old);
  };
  for (let at = 0; at < writes.length; at += PARALLEL_KEYS) {
    plan.push(...(await Promise.all(writes.slice(at, at + PARALLEL_KEYS).map(planOne))).filter((each) => each !== null));
  }
  const isUndone = ({ key }: { readonly key: string }): boolean => !skipped.has(key);
  if (conflicts[0] !== undefined && !plan.some(isUndone)) throw new UsageError(conflicts[0]);
  for (const [lease, key] of leases) await requireLease(kv, lease, key, options);
  // Values return before keys are deleted, so an undo of a rename that stops halfway loses nothing.
  const isDeletion = ({ key }: PlannedChange): number => Number(restored.get(key) === 0);
  return {
    plan: plan.filter(isUndone).sort((a, b) => isDeletion(a) - isDeletion(b)),
    writes: writes.filter(isUndone),
    restored,
    skipped: [...skipped],
  };
}

async function listWrites(
  kv: KvClient,
  { writes, deletedRanges }: UndoableChange,
  options: CallOptions,
): Promise<readonly UndoableWrite[]> {
  const byKey = new Map(writes.map((write) => [write.key, write]));
  const spend = createPlanBudget();
  for (const { range, revision } of deletedRanges) {
    await explainCompaction(revision, async () => {
      for await (const page of readRangePages(kv, { ...range, keysOnly: true }, { ...options, revision: revision - 1 })) {
        page.kvs.forEach(spend);
        for (const { key } of page.kvs) if (!byKey.has(key)) byKey.set(key, { key, revision, expected: 0 });
      }
    });
  }
  return [...byKey.values()];
}

async function readBefore(kv: KvClient, key: string, revision: number, options: CallOptions): Promise<KeyValue | null> {
  if (revision <= 1) return null;
  return (await explainCompaction(revision, () => kv.get(key, { ...options, revision: revision - 1 }))).kv;
}

async function explainCompaction<T>(revision: number, read: () => Promise<T>): Promise<T> {
  try {
    return await read();
  } catch (error) {
    if (error instanceof RpcError && error.kind === 'COMPACTED')
      throw new UsageError(`the history before rev ${revision} is compacted`);
    throw error;
  }
}

async function requireLease(kv: KvClient, lease: number, key: string, options: CallOptions): Promise<void> {
  try {
    await kv.leaseTimeToLive(lease, options);
  } catch (error) {
    if (error instanceof RpcError && error.kind === 'LEASE_NOT_FOUND')
      throw new UsageError(`the lease of ${quoteConsoleShellWord(key)} has expired`);
    throw error;
  }
}
