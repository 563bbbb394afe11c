/**
 * Changes to several keys, in two steps. A plan is read at one revision, so that it can be shown. It is then applied in as few
 * transactions as fit, and each write holds only if its key is still as the plan saw it.
 */

import { RpcError } from '../../../base/errors.ts';
import { LIMITS } from '../../../base/limits.ts';
import { formatByteSize } from '../../../base/text/byte-size.ts';
import { quoteConsoleShellWord } from '../../../base/text/quote.ts';
import { storedByteLength } from '../../../base/text/stored-value.ts';
import { formatCountWithNoun, formatWithCommas } from '../../../base/text/wording.ts';
import { UsageError } from '../../../base/usage-error.ts';
import type { CallOptions, KvClient, ReadOptions } from '../../../client/kv-client.ts';
import { readRangePages } from '../../../client/range-pages.ts';
import type { TransactionStep } from '../../../client/transaction.ts';
import type { KeyValue } from '../../../store/kv/commands.ts';
import { compareKeys, findKeyProblem, singleKeyRange, smallestKeyAfter } from '../../../store/kv/key-order.ts';
import type { WrittenKeys } from '../command.ts';
import { commandResultFromError } from '../failure.ts';

/** One key, or with `isPrefix` all keys that begin with `name`. */
export interface KeySelection {
  readonly name: string;
  readonly isPrefix: boolean;
  /** The user has seen no change to these keys after this revision. */
  readonly seenRevision?: number;
}

/** What happens to one key. Its steps are never split between transactions. */
export interface PlannedChange {
  readonly key: string;
  /** The new name, for a copy or a rename. */
  readonly target?: string;
  /** Whether `target` exists and would be replaced. */
  readonly overwrites?: boolean;
  /** The revision of `key`, if it is newer than what the user has seen. */
  readonly unseenRevision?: number;
  /** The revisions that the keys must still have; 0 for a key that must not exist. */
  readonly expected: readonly { readonly key: string; readonly modRevision: number }[];
  readonly steps: readonly ({ readonly delete: string } | Extract<TransactionStep, { put: string }>)[];
  readonly bytes: number;
}

export type ChangePlan = readonly PlannedChange[];

/** A plan is held in memory. Each key counts with `KEY_OVERHEAD_BYTES` more than its name and value. */
const MAX_PLAN_BYTES = 128 * 1_024 * 1_024;
const KEY_OVERHEAD_BYTES = 512;

/** Returns a function that adds a key to the size of a plan. It throws a UsageError once the plan is too large. */
export function createPlanBudget(): (kv: KeyValue) => void {
  let bytes = 0;
  return ({ key, value }) => {
    bytes += key.length + value.length + KEY_OVERHEAD_BYTES;
    if (bytes > MAX_PLAN_BYTES)
      throw new UsageError(`these keys need more than ${formatByteSize(MAX_PLAN_BYTES)} of memory`, {
        next: 'select fewer, or use export, import and del --prefix',
      });
  };
}

export interface SelectedKeys<Selection> {
  /** In the order of their names, each once, with the selection that it belongs to. */
  readonly keys: readonly { readonly kv: KeyValue; readonly from: Selection }[];
  readonly revision: number;
}

export async function readSelection<Selection extends KeySelection>(
  kv: KvClient,
  selections: readonly Selection[],
  options: ReadOptions,
  keysOnly = false,
): Promise<SelectedKeys<Selection>> {
  const keys: SelectedKeys<Selection>['keys'][number][] = [];
  const spend = createPlanBudget();
  let [reading, folder]: [ReadOptions, string | null] = [options, null];
  for (const from of selections.toSorted((a, b) => compareKeys(a.name, b.name) || Number(b.isPrefix) - Number(a.isPrefix))) {
    if ((folder !== null && from.name.startsWith(folder)) || from.name === keys.at(-1)?.kv.key) continue;
    if (from.isPrefix) folder = from.name;
    const range = from.isPrefix ? { prefix: from.name } : singleKeyRange(from.name);
    for await (const page of readRangePages(kv, { ...range, keysOnly }, reading)) {
      reading = { ...options, revision: page.revision };
      page.kvs.forEach(spend);
      keys.push(...page.kvs.map((each) => ({ kv: each, from })));
    }
  }
  return { keys, revision: reading.revision ?? 0 };
}

export const deleteChange = (key: string, modRevision: number): PlannedChange => ({
  key,
  expected: [{ key, modRevision }],
  steps: [{ delete: key }],
  bytes: 2 * Buffer.byteLength(key),
});

/** Writes the value and the lease of `source` to `key`. */
export const putChange = (key: string, modRevision: number, { value, lease }: KeyValue): PlannedChange => ({
  key,
  expected: [{ key, modRevision }],
  steps: [{ put: key, value, ...(lease !== undefined && { lease }) }],
  bytes: 2 * Buffer.byteLength(key) + storedByteLength(value),
});

const unseenChangeOf = (
  { modRevision }: KeyValue,
  { seenRevision = modRevision }: KeySelection,
): Pick<PlannedChange, 'unseenRevision'> => (modRevision > seenRevision ? { unseenRevision: modRevision } : {});

export async function planDelete(kv: KvClient, selections: readonly KeySelection[], options: CallOptions): Promise<ChangePlan> {
  const { keys } = await readSelection(kv, selections, options, true);
  return keys.map(({ kv: each, from }) => ({ ...deleteChange(each.key, each.modRevision), ...unseenChangeOf(each, from) }));
}

/** `newName` gives the name that replaces the name of a selection. Throws a UsageError if the new names cannot work. */
export async function planCopy<Selection extends KeySelection>(
  kv: KvClient,
  verb: 'copy' | 'rename',
  selections: readonly Selection[],
  newName: (selection: Selection) => string,
  options: CallOptions,
): Promise<ChangePlan> {
  const { keys, revision } = await readSelection(kv, selections, options);
  const moves = keys.map(({ kv: source, from }) => ({
    source,
    from,
    target: newName(from) + source.key.slice(from.name.length),
  }));
  const sources = new Set(keys.map((each) => each.kv.key));
  const revisions = new Map<string, number>();
  for (const { target } of moves) {
    const name = quoteConsoleShellWord(target);
    if (findKeyProblem(target) !== null)
      throw new UsageError(`a new name must have 1 to ${formatWithCommas(LIMITS.keyBytes)} bytes`);
    if (sources.has(target)) throw new UsageError(`${name} is both an old and a new name`, { next: 'choose another name' });
    if (revisions.has(target)) throw new UsageError(`two keys would get the name ${name}`, { next: `${verb} them separately` });
    revisions.set(target, 0);
  }
  const targets = [...revisions.keys()].sort(compareKeys);
  const [start, last] = [targets[0], targets.at(-1)];
  if (start === undefined || last === undefined) return [];
  for await (const page of readRangePages(kv, { start, end: smallestKeyAfter(last), keysOnly: true }, { ...options, revision })) {
    for (const { key, modRevision } of page.kvs) if (revisions.has(key)) revisions.set(key, modRevision);
  }
  return moves.map(({ source, from, target }) => {
    const [put, remove] = [putChange(target, revisions.get(target) ?? 0, source), deleteChange(source.key, source.modRevision)];
    return {
      key: source.key,
      target,
      overwrites: revisions.get(target) !== 0,
      ...unseenChangeOf(source, from),
      expected: [...remove.expected, ...put.expected],
      steps: verb === 'rename' ? [...put.steps, ...remove.steps] : put.steps,
      bytes: put.bytes + remove.bytes,
    };
  });
}

/** Each batch fits into one transaction, here and on an etcd with its default limits. */
export function splitIntoBatches(plan: ChangePlan): readonly ChangePlan[] {
  const batches: PlannedChange[][] = [];
  let [comparisons, bytes] = [Number.POSITIVE_INFINITY, 0];
  for (const change of plan) {
    comparisons += change.expected.length;
    bytes += change.bytes;
    if (comparisons > LIMITS.transactionComparisons || bytes > LIMITS.valueBytes) {
      batches.push([]);
      [comparisons, bytes] = [change.expected.length, change.bytes];
    }
    batches.at(-1)?.push(change);
  }
  return batches;
}

export type BatchOutcome =
  | { readonly type: 'applied'; readonly written: WrittenKeys }
  | { readonly type: 'conflict' | 'failed' | 'unknown'; readonly problem: string };

/** Never rejects. */
export async function applyBatch(kv: KvClient, batch: ChangePlan, options: CallOptions = {}): Promise<BatchOutcome> {
  const [compare, success] = [batch.flatMap(({ expected }) => expected), batch.flatMap(({ steps }) => steps)];
  try {
    const failure = compare.map(({ key }) => ({ range: { ...singleKeyRange(key), keysOnly: true } }));
    const { succeeded, revision, results } = await kv.transaction({ compare, success, failure }, options);
    const keys = batch.flatMap(({ steps, target }) =>
      steps.map((step) =>
        'put' in step
          ? { key: step.put, exists: true }
          : { key: step.delete, exists: false, ...(target !== undefined && { movedTo: target }) },
      ),
    );
    if (succeeded) return { type: 'applied', written: { revision, keys } };
    const changed = compare.find(({ modRevision }, i) => (results[i]?.kvs?.[0]?.modRevision ?? 0) !== modRevision);
    return {
      type: 'conflict',
      problem: `${changed === undefined ? 'a key' : quoteConsoleShellWord(changed.key)} was changed meanwhile`,
    };
  } catch (error) {
    const type = error instanceof RpcError && error.outcome === 'unknown' ? 'unknown' : 'failed';
    return { type, problem: (commandResultFromError(error, true).lines[0] ?? 'the write failed').replace(/\.$/, '') };
  }
}

/** Compares the keys of all batches, and writes nothing. Resolves with the first problem, or null. */
export async function checkBatches(kv: KvClient, batches: readonly ChangePlan[]): Promise<string | null> {
  for (const batch of batches) {
    const outcome = await applyBatch(
      kv,
      batch.map((change) => ({ ...change, steps: [] })),
    );
    if (outcome.type !== 'applied') return outcome.problem;
  }
  return null;
}

/** Says how far a plan got. `done` changes were applied, and the outcome of the next `unknown` ones is not known. */
export function describeProgress(pastVerb: string, plan: ChangePlan, done: number, unknown = 0): string {
  const nameAt = (index: number): string => quoteConsoleShellWord(plan[index]?.key ?? '');
  if (done === plan.length) return `${pastVerb} ${done === 1 ? nameAt(0) : formatCountWithNoun(done, 'key')}.`;
  if (done + unknown === 0) return 'Nothing was changed.';
  const part = `${pastVerb} ${formatWithCommas(done)} of ${formatCountWithNoun(plan.length, 'key')}${done === 0 ? '' : `, up to ${nameAt(done - 1)}`}.`;
  return unknown === 0 ? part : `${part} The outcome is unknown for ${nameAt(done)} to ${nameAt(done + unknown - 1)}.`;
}
