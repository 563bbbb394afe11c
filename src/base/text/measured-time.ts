/** Formats times that were measured. duration.ts formats those that a user can type. */

/** Keeps fractions, for the result of a command: `0.4 ms`, `41 ms`, `1.24 s`, `2m 05s`. */
export function formatPreciseTime(ms: number): string {
  if (ms < 10) return `${ms.toFixed(1)} ms`;
  if (ms < 1_000) return `${Math.round(ms)} ms`;
  if (ms < 60_000) return `${(ms / 1_000).toFixed(2)} s`;
  return formatAge(Math.round(ms / 1_000) * 1_000);
}

/** Counts whole seconds, for the time since an event: `14s`, `3m 05s`, `2h 10m`, `4d 3h`. */
export function formatAge(ms: number): string {
  const seconds = Math.max(0, Math.floor(ms / 1_000));
  if (seconds < 60) return `${seconds}s`;
  const minutes = Math.floor(seconds / 60);
  if (minutes < 60) return `${minutes}m ${String(seconds % 60).padStart(2, '0')}s`;
  const hours = Math.floor(minutes / 60);
  if (hours < 24) return `${hours}h ${String(minutes % 60).padStart(2, '0')}m`;
  return `${Math.floor(hours / 24)}d ${hours % 24}h`;
}

/** Leaves out the space, for a card or a table: `<1ms`, `2ms`, `1.2s`. */
export function formatCompactTime(ms: number): string {
  if (ms < 1) return '<1ms';
  return ms < 1_000 ? `${Math.round(ms)}ms` : `${(ms / 1_000).toFixed(1)}s`;
}

/**
 * Rounds to a millisecond or a tenth of a second, for a sentence: `96 ms`, `2.4 s`, `3m 05s`. A
 * negative time counts as 0.
 */
export function formatRoundedTime(ms: number): string {
  const wholeMs = Math.max(0, Math.round(ms));
  if (wholeMs < 1_000) return `${wholeMs} ms`;
  return wholeMs < 60_000 ? `${(wholeMs / 1_000).toFixed(1)} s` : formatAge(wholeMs);
}

/** Takes nanoseconds, for the time of one operation in memory: `85 ns`, `1.2 us`, `3.40 ms`. */
export function formatNanoseconds(ns: number): string {
  if (ns < 1_000) return `${ns.toFixed(0)} ns`;
  return ns < 1_000_000 ? `${(ns / 1_000).toFixed(1)} us` : `${(ns / 1_000_000).toFixed(2)} ms`;
}
