import { UsageError } from '../usage-error.ts';

const UNIT_MS: Readonly<Record<string, number>> = { ms: 1, s: 1_000, m: 60_000, h: 3_600_000 };
export const LONGEST_MS = 24 * 3_600_000;

/**
 * Parses `500ms`, `10s`, `1.5m` or `2h` into milliseconds. A bare number is in milliseconds. Throws
 * UsageError.
 */
export function parseDuration(text: string, longestMs: number = LONGEST_MS): number {
  const match = /^(\d+(?:\.\d+)?)(ms|s|m|h)?$/.exec(text);
  const amount = match?.[1];
  if (amount === undefined) {
    throw new UsageError(`"${text}" is not a duration`, { next: 'write it as 500ms, 10s or 2m' });
  }

  const ms = Number(amount) * (UNIT_MS[match?.[2] ?? 'ms'] ?? 1);
  if (ms > longestMs) {
    throw new UsageError(`"${text}" is too long`, {
      next: `the longest duration is ${formatDuration(longestMs)}`,
    });
  }

  return Math.round(ms);
}

/**
 * Parses `80ms..120ms`, `80..120ms` or a single duration into bounds in milliseconds. Throws
 * UsageError.
 */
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
  if (max < min) {
    throw new UsageError(`"${text}" ends before it begins`, {
      next: 'write the smaller duration first: 80ms..120ms',
    });
  }

  return [min, max];
}

/**
 * Formats a duration in the shortest form that `parseDuration` reads back as the same number:
 * `500ms`, `10s`, `2m`.
 */
export function formatDuration(ms: number): string {
  if (ms > 0 && ms % 3_600_000 === 0) return `${ms / 3_600_000}h`;
  if (ms > 0 && ms % 60_000 === 0) return `${ms / 60_000}m`;
  if (ms > 0 && ms % 1_000 === 0) return `${ms / 1_000}s`;
  return `${ms}ms`;
}
