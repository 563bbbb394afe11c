/**
 * Applies a plan, for commands and for the keys of the console alike. A caller begins with
 * `startRun`, calls `advance` until `isOver`, and ends with `conclude`. It can show the progress,
 * or stop, between any two transactions.
 *
 * A delete, copy or rename stops at a key that another client has changed. A revert leaves that key
 * as it is and continues, because its own writes push the values that it still needs out of the
 * history.
 */

import { isCompacted } from '../../../base/errors.ts';
import { quoteConsoleShellWord } from '../../../base/text/quote.ts';
import { formatWithCommas } from '../../../base/text/wording.ts';
import type { CallOptions, KvClient } from '../../../client/kv-client.ts';
import { singleKeyRange } from '../../../protocol/keys/key-order.ts';
import type { CommandContext } from '../../command.ts';
import { commandResultFromError, failureOf } from '../../failure.ts';
import {
  type AppliedBatch,
  applyBatch,
  findConflicts,
  inquiryOptions,
  isUnknownOutcome,
} from './batch.ts';
import type { JournalEntry, JournalUpdate } from './journal.ts';
import {
  type Batch,
  countKeys,
  type KeptKey,
  type PastWrite,
  type Plan,
  splitIntoBatches,
  sumOf,
} from './plan.ts';
import { isExpiredLease, planWrites } from './revert-plan.ts';
import { visitSelection } from './selection.ts';

export interface Stop {
  /** With `unknown`, the first pending batch may have been applied. */
  readonly type: 'conflict' | 'failed' | 'unknown';
  readonly problem: string;
  readonly error?: unknown;
}

export interface Run {
  readonly plan: Plan;
  readonly pending: readonly Batch[];
  readonly applied: readonly (AppliedBatch & { readonly batch: Batch })[];
  readonly kept: readonly KeptKey[];
  /** How often a revert has planned its next batch again. */
  readonly replans: number;
  readonly stop: Stop | null;
}

export interface Outcome extends Run {
  /**
   * Whether the history has the keys from before the first write. Null if nothing was written, or
   * the store did not answer.
   */
  readonly isInHistory: boolean | null;
  /** Keys that joined the selection after the plan was read. */
  readonly newKeys: readonly string[];
}

/**
 * Each new plan of a batch leaves out a key, unless other clients keep creating and deleting it.
 */
const MAX_REPLANS = 128;
const TRANSACTIONS_PER_REPORT = 100;

export function startRun(plan: Plan): Run {
  return {
    plan,
    pending: splitIntoBatches(plan.changes),
    applied: [],
    kept: plan.kept ?? [],
    replans: 0,
    stop: null,
  };
}

export const isOver = ({ pending, stop }: Run): boolean => pending.length === 0 || stop !== null;
export const countDone = ({ applied }: Run): number => sumOf(applied, ({ keyCount }) => keyCount);
export const lastRevisionOf = ({ applied, plan }: Run): number =>
  applied.at(-1)?.revision ?? plan.revision;
export const interrupt = (run: Run): Run =>
  isOver(run) ? run : { ...run, stop: { type: 'failed', problem: 'it was interrupted' } };

function stopAtError(run: Run, type: Stop['type'], error: unknown): Run {
  const message = failureOf(commandResultFromError(error, true))?.message ?? 'the write failed';
  const problem =
    type === 'failed' && isUnknownOutcome(error)
      ? 'the cluster did not answer'
      : message.replace(/\.$/, '');
  return { ...run, stop: { type, problem, error } };
}

function stopAtConflict(run: Run, [key]: readonly string[]): Run {
  const problem = `${key === undefined ? 'a key' : quoteConsoleShellWord(key)} was changed meanwhile`;
  return { ...run, stop: { type: 'conflict', problem } };
}

/**
 * Applies the next transaction. Before the first of several, it checks the whole plan. Never
 * rejects.
 */
export async function advance(kv: KvClient, run: Run, options: CallOptions): Promise<Run> {
  const { plan, applied } = run;
  const [batch = [], ...pending] = run.pending;
  try {
    const needsCheck = applied.length === 0 && pending.length > 0 && run.replans === 0;
    const conflicts = needsCheck ? await findConflicts(kv, plan.changes, options) : [];
    if (conflicts.length > 0) {
      return plan.verb === 'revert'
        ? await replan(kv, run, run.pending.length, options)
        : stopAtConflict(run, conflicts);
    }
    if (options.signal?.aborted) return interrupt(run);
    try {
      const done = await applyBatch(kv, { batch, after: lastRevisionOf(run) }, options);
      if (done !== null) {
        return { ...run, pending, applied: [...applied, { ...done, batch }], replans: 0 };
      }
    } catch (error) {
      if (isUnknownOutcome(error)) return stopAtError(run, 'unknown', error);
      if (!isExpiredLease(error)) throw error;
    }
    if (plan.verb === 'revert' && run.replans < MAX_REPLANS) {
      return await replan(kv, run, 1, options);
    }
    return stopAtConflict(run, await findConflicts(kv, batch, options).catch(() => []));
  } catch (error) {
    return options.signal?.aborted ? interrupt(run) : stopAtError(run, 'failed', error);
  }
}

export const revertsOf = (changes: Batch): readonly PastWrite[] =>
  changes.flatMap(({ reverts = [] }) => reverts);

async function replan(kv: KvClient, run: Run, batches: number, options: CallOptions): Promise<Run> {
  const writes = revertsOf(run.pending.slice(0, batches).flat());
  const { changes, kept = [] } = await planWrites(
    kv,
    writes,
    run.plan.dropsLeases === true,
    options,
  );
  const pending = [...splitIntoBatches(changes), ...run.pending.slice(batches)];
  return { ...run, pending, kept: [...run.kept, ...kept], replans: run.replans + 1 };
}

/** Whether the store can be read at `revision`; null if it does not answer. */
export function hasRevision(
  kv: KvClient,
  { changes: [first] }: Plan,
  revision: number,
  options: CallOptions,
): Promise<boolean | null> {
  const query = {
    ...(first?.range ?? singleKeyRange(first?.target ?? first?.key ?? '')),
    countOnly: true,
  };
  return kv.range(query, { ...inquiryOptions(options), revision }).then(
    () => true,
    (error: unknown) => (isCompacted(error) ? false : null),
  );
}

/** Reads what the result may promise, and what it must mention. Never rejects. */
export async function conclude(kv: KvClient, run: Run, options: CallOptions): Promise<Outcome> {
  const { plan, applied, stop } = run;
  const first = applied.find(({ keyCount }) => keyCount > 0);
  const newKeys: string[] = [];
  if (first === undefined || stop?.type === 'unknown') {
    return { ...run, isInHistory: null, newKeys };
  }

  const hasOtherWrites = lastRevisionOf(run) - plan.revision > applied.length;
  if (stop === null && hasOtherWrites) {
    const own = new Set(plan.changes.map(({ target }) => target));
    await visitSelection(kv, plan.selections ?? [], options, ({ key, createRevision }) => {
      if (createRevision > plan.revision && !own.has(key)) newKeys.push(key);
    }).catch(() => null);
  }

  return { ...run, isInHistory: await hasRevision(kv, plan, first.revision - 1, options), newKeys };
}

/** Runs the whole plan for a command. */
export async function execute(
  { driver: { kv }, emit, isInteractive, startProgress }: CommandContext,
  plan: Plan,
  options: CallOptions,
): Promise<Outcome> {
  const total = countKeys(plan.changes);
  const progress = startProgress?.();
  let run = startRun(plan);
  for (let sent = 1; !isOver(run); sent += 1) {
    run = await advance(kv, run, options);
    if (isOver(run)) break;

    const done = countDone(run);
    if (progress !== undefined) {
      progress.update({ done, total, count: done, noun: 'keys' });
    } else if (isInteractive && sent % TRANSACTIONS_PER_REPORT === 0) {
      const line = `${formatWithCommas(done)} of ${formatWithCommas(total)} done`;
      await emit?.({ lines: [line], json: null, raw: '' });
    }
  }

  progress?.end();
  return conclude(kv, run, options);
}

/** Whether a revert has found keys to restore, and can restore none of them. */
export const isRefused = ({ plan, applied, pending, kept }: Run): boolean =>
  applied.length +
    pending.length +
    (plan.alreadyReverted?.filter(({ before }) => before).length ?? 0) ===
    0 &&
  (kept.length > 0 || plan.hasLostKeys === true);

/** `entry` is the change that the run has taken back, if any. */
export function journalUpdateOf(run: Run, entry?: JournalEntry): JournalUpdate {
  const { plan, applied, pending, stop } = run;
  if (entry === undefined) {
    const written = applied
      .filter(({ keyCount }) => keyCount > 0)
      .map(({ batch: _, ...keys }) => keys);
    return {
      written,
      ...(stop?.type === 'unknown' && {
        unsettled: { batch: pending[0] ?? [], after: lastRevisionOf(run) },
      }),
    };
  }
  if (isRefused(run)) return { refused: entry.id };
  if (applied.length === 0 && stop?.type === 'failed') return {};

  const done = applied.flatMap(({ batch, revision }) =>
    revertsOf(batch).map((write) => ({ ...write, expected: revision })),
  );

  return {
    reverted: {
      id: entry.id,
      done: [...done, ...(plan.alreadyReverted ?? [])],
      left: revertsOf(pending.flat()),
    },
  };
}
