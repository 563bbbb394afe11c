/**
 * Splits the recorded history of a few clients of a busy store into windows that can be checked
 * separately for linearizability. Other clients may write too, the store was not empty when the
 * recording began, and the recording never ends.
 *
 * If a recorded write leads from one revision to the next, no other client wrote in between. A
 * window is a series of such revisions. The earliest responses in a window define its initial
 * state; every later response must follow from that state and the recorded writes.
 *
 * Revisions only assign operations to windows; the check within a window does not use them. Whether
 * revisions respect real time is checked separately, for each response.
 */

import { type RecordedOperation, writtenValue } from './history.ts';
import { isKeyInRecordedRange } from './key-span.ts';
import { checkLinearizability, type LinearizabilityReport } from './linearizability-checker.ts';
import { isSingleKeyOperation, type SingleKeyOperation } from './transactions.ts';

/** Client process name of the synthetic puts that set the initial state of a history window. */
const INITIAL_STATE_PROCESS = 'before';
/**
 * Stands in a history window for the initial value of a key that existed but whose value no
 * response reported.
 */
const SOME_VALUE = '(some value)';

type OfKey = SingleKeyOperation & { readonly revision: number };
type Answered = OfKey | (RecordedOperation & { readonly op: 'range'; readonly revision: number });

export interface HistoryWindow {
  /**
   * Linearizable if the store is. Puts of INITIAL_STATE_PROCESS write the initial state; range
   * reads appear as gets.
   */
  readonly history: readonly RecordedOperation[];
  readonly answers: number;
}

/**
 * Splits a recorded history into windows that can be checked separately. Together they contain
 * every successful single-key operation and range read with a revision, except stale reads and
 * deletes whose effect was not reported.
 */
export function splitHistoryIntoWindows(
  operations: readonly RecordedOperation[],
): readonly HistoryWindow[] {
  const answered = operations.filter((operation): operation is Answered => {
    const hasResult = operation.op !== 'delete' || (operation.result?.deleted ?? null) !== null;
    const isOfWindows = isSingleKeyOperation(operation) || operation.op === 'range';
    return (
      isOfWindows &&
      operation.outcome === 'ok' &&
      operation.revision !== null &&
      !operation.stale &&
      hasResult
    );
  });

  const ours = new Set(answered.filter(isChange).map(({ revision }) => revision));
  const firsts = new Map<number, number>();
  for (const revision of [...ours].sort((a, b) => a - b)) {
    firsts.set(
      revision,
      ours.has(revision - 1) ? (firsts.get(revision - 1) ?? revision - 1) : revision - 1,
    );
  }

  const windows = new Map<number, Answered[]>();
  for (const operation of answered) {
    const first = firsts.get(operation.revision) ?? operation.revision;
    const window = windows.get(first) ?? [];
    windows.set(first, window);
    window.push(operation);
  }

  return [...windows.values()].map((window) => ({
    history: windowOf(window),
    answers: window.length,
  }));
}

export interface WindowedVerdict {
  readonly linearizable: number;
  readonly gaveUp: number;
  /** Report on the first history window that is not linearizable; null if there is none. */
  readonly culprit: LinearizabilityReport | null;
}

/**
 * Stops at the first violation. `budget` is the number of states that the search may visit in one
 * window.
 */
export function checkInWindows(
  operations: readonly RecordedOperation[],
  budget: number,
): WindowedVerdict {
  let linearizable = 0;
  let gaveUp = 0;
  for (const { history, answers } of splitHistoryIntoWindows(operations)) {
    const report = checkLinearizability(history, { budget });
    if (report.verdict === 'not-linearizable') return { linearizable, gaveUp, culprit: report };
    if (report.verdict === 'gave-up') gaveUp += answers;
    else linearizable += answers;
  }
  return { linearizable, gaveUp, culprit: null };
}

function windowOf(operations: readonly Answered[]): readonly RecordedOperation[] {
  const touched = new Set(
    operations.flatMap((operation) => (operation.op === 'range' ? [] : [operation.key])),
  );

  const ofKeys = operations.flatMap((operation) =>
    operation.op === 'range' ? gets(operation, touched) : [operation],
  );

  const begin = Math.min(...operations.map(({ call }) => call));
  const initial = new Map<string, string | null>();
  const changed = new Set<string>();
  for (const operation of ofKeys.toSorted(byState)) {
    if (changed.has(operation.key)) continue;
    const seen = observedValue(operation);
    const isOpen = !initial.has(operation.key) || initial.get(operation.key) === SOME_VALUE;
    if (seen !== undefined && isOpen) initial.set(operation.key, seen);
    if (isChange(operation)) changed.add(operation.key);
  }

  const before = [...initial].flatMap(([key, value]): RecordedOperation[] =>
    value === null ? [] : [initialWrite(key, value, begin)],
  );

  return [...before, ...ofKeys];
}

function initialWrite(key: string, value: string, begin: number): RecordedOperation {
  const nothing = { outcome: 'ok', revision: null, stale: false } as const;
  return {
    process: INITIAL_STATE_PROCESS,
    op: 'put',
    key,
    value,
    call: begin - 2,
    return: begin - 1,
    ...nothing,
  };
}

/**
 * Sorts by the revision that an operation observed. Reads come before the write that replaced that
 * state.
 */
function byState(a: OfKey, b: OfKey): number {
  return observedState(a) - observedState(b) || Number(isChange(a)) - Number(isChange(b));
}

const observedState = (operation: OfKey): number =>
  operation.revision - (isChange(operation) ? 1 : 0);

const isChange = (operation: RecordedOperation): boolean =>
  operation.op !== 'range' && writtenValue(operation) !== undefined;

/** The key's value before the operation, as the response proves it; undefined if it proves none. */
function observedValue(operation: OfKey): string | null | undefined {
  switch (operation.op) {
    case 'put':
      return undefined;
    case 'get':
      return operation.result?.value ?? null;
    case 'delete':
      return operation.result?.deleted === true ? SOME_VALUE : null;
    case 'cas':
      return operation.result?.swapped === true ? operation.expect : operation.result?.current;
  }
}

/**
 * Converts a range read into gets. This checks less, since the gets need not happen at the same
 * instant.
 */
function gets(
  operation: Answered & { readonly op: 'range' },
  touched: ReadonlySet<string>,
): readonly OfKey[] {
  const { range, result, op: _, ...rest } = operation;
  if (result === null || range.keysOnly || range.countOnly) return [];

  const rows = new Map(result.kvs.map(({ key, value }) => [key, value]));
  const isComplete = result.more === false && (range.limit === 0 || rows.size < range.limit);
  const get = (key: string, value: string | null): OfKey => ({
    ...rest,
    op: 'get',
    key,
    result: { value },
  });

  const found = [...rows]
    .filter(([key]) => touched.has(key))
    .map(([key, value]) => get(key, value));
  if (!isComplete) return found;

  const missing = [...touched].filter((key) => !rows.has(key) && isKeyInRecordedRange(key, range));
  return [...found, ...missing.map((key) => get(key, null))];
}
