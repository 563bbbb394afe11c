/** A watch waits out an outage by default. If its caller has no way to learn of it, the process gets a warning. */
import type { WatchOptions } from '../kv-types.ts';

/** Longer than an election or a restart. */
const WARN_AFTER_MS = 30_000;
const WARN_EVERY_MS = 600_000;

/** By client, since one may have thousands of watches. */
const warnedAt = new WeakMap<object, number>();

export function warnOfOutage(client: object, options: WatchOptions, outageMs: number, cause: Error): void {
  if (options.onTrouble !== undefined || options.maxOutageMs !== undefined || outageMs < WARN_AFTER_MS) return;
  const now = performance.now();
  if (now - (warnedAt.get(client) ?? Number.NEGATIVE_INFINITY) < WARN_EVERY_MS) return;
  warnedAt.set(client, now);
  process.emitWarning(`raftkv-tui: no node has served a watch for ${Math.round(outageMs / 1_000)} s: ${cause.message}`, {
    code: 'RAFTKV_WATCH_OUTAGE',
    detail: 'The watch keeps retrying. Pass onTrouble or maxOutageMs to handle outages.',
  });
}
