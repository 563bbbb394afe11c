/**
 * The rate of a counter that is read only every few seconds. Its growth within one second would be
 * zero or a burst.
 */

export interface CounterChange {
  readonly at: number;
  readonly value: number;
}

/** The interval at which the members of etcd are asked for their revision. */
const POLL_MS = 3_000;
/** A counter that has not grown for this long has stopped. */
const IDLE_MS = 4_000;

/** Keeps the changes that `rateOfCounter` needs. The value 0 means that no node has reported. */
export function addCounterChange(
  changes: readonly CounterChange[],
  value: number,
  at: number,
): readonly CounterChange[] {
  if (value === 0 || value === changes.at(-1)?.value) return changes;
  const base = changes.findLastIndex((change) => change.at <= at - POLL_MS / 2);
  return [...changes.slice(Math.max(0, base)), { at, value }];
}

/** Per second. After a pause, the growth is spread over one interval between polls. */
export function rateOfCounter(changes: readonly CounterChange[], now: number): number {
  const first = changes[0];
  const last = changes.at(-1);
  if (first === undefined || last === undefined || now - last.at > IDLE_MS) return 0;
  const spanMs = last.at - first.at;
  return (
    (Math.max(0, last.value - first.value) * 1_000) /
    (spanMs > 2 * POLL_MS || spanMs < POLL_MS / 2 ? POLL_MS : spanMs)
  );
}
