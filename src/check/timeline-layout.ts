/**
 * Lays out the timeline of a linearizability violation: which operations appear, in which rows and
 * columns. The terminal and the HTML drawing use it.
 */

import { latestEffectMicros, type RecordedOperation } from './history.ts';
import { isKeyInRecordedRange } from './key-span.ts';
import type { LinearizabilityReport } from './linearizability-checker.ts';
import { isSingleKeyOperation, keysTouchedByOperation } from './transactions.ts';

export interface TimelineBar {
  readonly operation: RecordedOperation;
  readonly lane: number;
  /**
   * First column of the operation's bar in the timeline. `to` is the last one; null if the
   * operation has no known end.
   */
  readonly from: number;
  readonly to: number | null;
  /**
   * Position of the operation in the longest valid order, from 1; null if that order does not
   * contain it.
   */
  readonly place: number | null;
  /** Whether the operation is part of the contradiction that the timeline shows. */
  readonly isViolating: boolean;
}

export interface TimelineLayout {
  /** One row for each client process, or several if it has concurrent operations. */
  readonly lanes: readonly string[];
  /** First the longest valid order, then the operations of the contradiction, then the others. */
  readonly bars: readonly TimelineBar[];
  readonly columns: number;
  /** Number of operations on the same keys for which the timeline has no space. */
  readonly hidden: number;
  /** Keys and values after the longest valid order of operations; null for an absent key. */
  readonly state: readonly (readonly [string, string | null])[];
}

/**
 * Lays out the timeline of a linearizability violation, with at most `maxBars` operations. It
 * selects first those of the contradiction, then unplaced operations, then the end of the valid
 * order. Operations that would need more than `maxColumns` columns are omitted, except those of the
 * contradiction. If the contradiction concerns single keys, only operations on these keys appear.
 * All calls up to the next return share a column, and so do all returns up to the next call, since
 * their order does not matter.
 */
export function layoutTimeline(
  report: LinearizabilityReport,
  maxColumns: number,
  maxBars: number,
): TimelineLayout {
  const violating = violatingOperations(report);
  const places = positionsOf(report);
  const keys = keysOf(violating);
  const concerned = (operation: RecordedOperation): boolean =>
    keys === null || touchesKeys(operation, keys);
  const others = [...unordered(report, violating), ...[...places.keys()].reverse()].filter(
    concerned,
  );

  const wanted = [...new Set([...violating, ...others])];
  const shown: RecordedOperation[] = [];
  for (const operation of wanted) {
    if (shown.length >= maxBars) break;
    shown.push(operation);
    if (shown.length > violating.length && columnsOf(shown).count > maxColumns) shown.pop();
  }

  const columns = columnsOf(shown);
  const lanes = lanesOf(shown);
  const bars = shown.map((operation) => ({
    operation,
    lane: lanes.of.get(operation) ?? 0,
    from: columns.from.get(operation) ?? 0,
    to: columns.to.get(operation) ?? null,
    place: places.get(operation) ?? null,
    isViolating: violating.includes(operation),
  }));

  return {
    lanes: lanes.names,
    bars: bars.sort(byPosition),
    columns: columns.count,
    hidden: Math.max(0, countShown(report, concerned) - shown.length),
    state: (report.culprit?.order.state ?? []).filter(([key]) => keys?.has(key) !== false),
  };
}

/**
 * Null if an operation acts on several keys: the timeline then shows all operations of the group.
 */
function keysOf(violating: readonly RecordedOperation[]): ReadonlySet<string> | null {
  const keys = violating.flatMap((operation) =>
    isSingleKeyOperation(operation) ? [operation.key] : [],
  );
  return keys.length === violating.length ? new Set(keys) : null;
}

function touchesKeys(operation: RecordedOperation, keys: ReadonlySet<string>): boolean {
  if (operation.op !== 'range') {
    return keysTouchedByOperation(operation, new Map()).some((key) => keys.has(key));
  }
  return [...keys].some((key) => isKeyInRecordedRange(key, operation.range));
}

/**
 * The operation at which the longest valid order ends, and those that a violated rule names with
 * it.
 */
function violatingOperations({
  violations,
  culprit,
}: LinearizabilityReport): readonly RecordedOperation[] {
  const blocked = culprit?.order.blocked ?? null;
  const operation = blocked === null ? undefined : culprit?.group.operations[blocked];
  if (operation === undefined) return violations[0]?.operations ?? [];
  const rule = violations.find(({ operations }) => operations.includes(operation));
  return [...new Set([operation, ...(rule?.operations ?? [])])];
}

function positionsOf({ culprit }: LinearizabilityReport): ReadonlyMap<RecordedOperation, number> {
  const placed = culprit?.order.placed ?? [];
  return new Map(
    placed.flatMap((at, index) => {
      const operation = culprit?.group.operations[at];
      return operation === undefined ? [] : [[operation, index + 1] as const];
    }),
  );
}

/**
 * Successful operations that are not in the longest valid order and overlap the operations of the
 * contradiction in time.
 */
function unordered(
  { culprit }: LinearizabilityReport,
  violating: readonly RecordedOperation[],
): readonly RecordedOperation[] {
  if (culprit === null) return [];
  const placed = new Set(culprit.order.placed);
  const from = Math.min(...violating.map(({ call }) => call));
  const to = Math.max(...violating.map((operation) => operation.return ?? operation.call));
  return culprit.group.operations.filter(
    (operation, at) =>
      !placed.has(at) &&
      operation.call <= to &&
      latestEffectMicros(operation) >= from &&
      operation.outcome === 'ok',
  );
}

function countShown(
  { culprit, violations }: LinearizabilityReport,
  concerned: (operation: RecordedOperation) => boolean,
): number {
  return culprit === null
    ? (violations[0]?.operations.length ?? 0)
    : culprit.group.operations.filter(concerned).length;
}

function byPosition(a: TimelineBar, b: TimelineBar): number {
  if (a.place !== null || b.place !== null) {
    return (a.place ?? Number.MAX_VALUE) - (b.place ?? Number.MAX_VALUE);
  }
  return Number(b.isViolating) - Number(a.isViolating) || a.operation.call - b.operation.call;
}

interface Columns {
  readonly from: ReadonlyMap<RecordedOperation, number>;
  readonly to: ReadonlyMap<RecordedOperation, number>;
  readonly count: number;
}

function columnsOf(operations: readonly RecordedOperation[]): Columns {
  const events = operations.flatMap((operation) => {
    const end = latestEffectMicros(operation);
    const call = { time: operation.call, isReturn: false, operation };
    return end === Number.POSITIVE_INFINITY
      ? [call]
      : [call, { time: end, isReturn: true, operation }];
  });

  events.sort((a, b) => a.time - b.time || Number(a.isReturn) - Number(b.isReturn));
  const from = new Map<RecordedOperation, number>();
  const to = new Map<RecordedOperation, number>();
  let column = 0;
  for (const [at, { isReturn, operation }] of events.entries()) {
    if (at > 0 && events[at - 1]?.isReturn !== isReturn) column += 1;
    (isReturn ? to : from).set(operation, column);
  }

  return { from, to, count: column + 1 };
}

function lanesOf(operations: readonly RecordedOperation[]): {
  readonly names: readonly string[];
  readonly of: ReadonlyMap<RecordedOperation, number>;
} {
  const lanes: { name: string; busyUntil: number; operations: RecordedOperation[] }[] = [];
  for (const operation of [...operations].sort((a, b) => a.call - b.call)) {
    const free = lanes.find(
      ({ name, busyUntil }) => name === operation.process && busyUntil < operation.call,
    );
    const lane = free ?? { name: operation.process, busyUntil: 0, operations: [] };
    if (free === undefined) lanes.push(lane);
    lane.busyUntil = latestEffectMicros(operation);
    lane.operations.push(operation);
  }

  lanes.sort((a, b) => Number(a.name > b.name) - Number(a.name < b.name));
  const of = new Map(
    lanes.flatMap((lane, at) => lane.operations.map((operation) => [operation, at] as const)),
  );

  return { names: lanes.map(({ name }) => name), of };
}

/**
 * Labels the bars of the timeline: operations of the valid order with their position in it, the
 * others with letters.
 */
export function labelBars(bars: readonly TimelineBar[]): readonly string[] {
  let letters = 0;
  return bars.map(({ place }) => {
    if (place !== null) return String(place);
    letters += 1;
    return letterOf(letters);
  });
}

/**
 * Converts a number from 1 to letters, as labels of timeline bars: A to Z, then AA to AZ and so on.
 */
function letterOf(number: number): string {
  const last = String.fromCharCode(65 + ((number - 1) % 26));
  return number <= 26 ? last : letterOf(Math.floor((number - 1) / 26)) + last;
}
