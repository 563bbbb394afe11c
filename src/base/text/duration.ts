import { UsageError } from '../usage-error.ts';

const UNIT_MS: Readonly<Record<string, number>> = { ms: 1, s: 1_000, m: 60_000, h: 3_600_000 };
export const LONGEST_MS = 24 * 3_600_000;

/** Parses `500ms`, `10s`, `1.5m` or `2h` into milliseconds. A bare number is in milliseconds. Throws UsageError. */
export function parseDuration(text: string, longestMs: number = LONGEST_MS): number {
  const match = /^(\d+(?:\.\d+)?)(ms|s|m|h)?$/.exec(text);
  const amount = match?.[1];
  if (amount === undefined) throw new UsageError(`"${text}" is not a duration`, { next: 'write it as 500ms, 10s or 2m' });
  const ms = Number(amount) * (UNIT_MS[match?.[2] ?? 'ms'] ?? 1);
  if (ms > longestMs)
    throw new UsageError(`"${text}" is too long`, { next: `the longest duration is ${formatDuration(longestMs)}` });
  return Math.round(ms);
}

/** Parses `80ms..120ms`, `80..120ms` or a single duration into bounds in milliseconds. Throws UsageError. */
export function parseDurationRange(text: string): readonly [number, number] {
  const dots = text.indexOf('..');
  if (dots < 0) {
    const ms = parseDuration(text);
    return [ms, ms];
  }
  const high = text.slice(dots + 2);
  const unit = /[a-z]+$/.exec(high)?.[0] ?? '';
  const low = text.slice(0, dots);
  const min = parseDuration(/\d$/.test(low) ? `${low}${unit}` : low);
  const max = parseDuration(high);
  if (max < min)
    throw new UsageError(`"${text}" ends before it begins`, { next: 'write the smaller duration first: 80ms..120ms' });
  return [min, max];
}

/** Formats a duration in the shortest form that `parseDuration` reads back as the same number: `500ms`, `10s`, `2m`. */
export function formatDuration(ms: number): string {
  if (ms > 0 && ms % 3_600_000 === 0) return `${ms / 3_600_000}h`;
  if (ms > 0 && ms % 60_000 === 0) return `${ms / 60_000}m`;
  if (ms > 0 && ms % 1_000 === 0) return `${ms / 1_000}s`;
  return `${ms}ms`;
}

/** Formats a measured time for display: `0.4 ms`, `41 ms`, `1.24 s`, `2m 05s`. */
export function formatElapsedTime(ms: number): string {
  if (ms < 10) return `${ms.toFixed(1)} ms`;
  if (ms < 1_000) return `${Math.round(ms)} ms`;
  if (ms < 60_000) return `${(ms / 1_000).toFixed(2)} s`;
  return formatAge(Math.round(ms / 1_000) * 1_000);
}

/** Formats the time since an event: `14s`, `3m 05s`, `2h 10m`, `4d 3h`. */
export function formatAge(ms: number): string {
  const seconds = Math.max(0, Math.floor(ms / 1_000));
  if (seconds < 60) return `${seconds}s`;
  const minutes = Math.floor(seconds / 60);
  if (minutes < 60) return `${minutes}m ${String(seconds % 60).padStart(2, '0')}s`;
  const hours = Math.floor(minutes / 60);
  if (hours < 24) return `${hours}h ${String(minutes % 60).padStart(2, '0')}m`;
  return `${Math.floor(hours / 24)}d ${hours % 24}h`;
}

/** Formats a measured duration: `<1ms`, `2ms`, `1.2s`. */
export function formatDurationMs(ms: number): string {
  if (ms < 1) return '<1ms';
  return ms < 1_000 ? `${Math.round(ms)}ms` : `${(ms / 1_000).toFixed(1)}s`;
}
