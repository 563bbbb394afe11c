/**
 * A watch waits out an outage by default. If its caller has no way to learn of it, the process gets
 * a warning.
 */
import type { KvClient } from '../kv-client.ts';
import type { WatchOptions } from '../kv-types.ts';

/** Longer than an election or a restart. */
const WARN_AFTER_MS = 30_000;
const WARN_EVERY_MS = 600_000;

/** By client, since one may have thousands of watches. */
const warnedAt = new WeakMap<object, number>();

export function warnOfOutage(
  client: Pick<KvClient, 'runtime'>,
  options: WatchOptions,
  outageMs: number,
  cause: Error,
): void {
  if (
    options.onTrouble !== undefined ||
    options.maxOutageMs !== undefined ||
    !isWarningDue(client, outageMs)
  ) {
    return;
  }

  client.runtime.warn(
    `raftkv-tui: no node has served a watch for ${Math.round(outageMs / 1_000)} s: ${cause.message}`,
    {
      code: 'RAFTKV_WATCH_OUTAGE',
      detail: 'The watch keeps retrying. Pass onTrouble to handle outages.',
    },
  );
}

/** The same for a lock or campaign without a deadline. */
export function warnOfClaimOutage(
  client: Pick<KvClient, 'runtime'>,
  name: string,
  outageMs: number,
  cause: Error,
): void {
  if (!isWarningDue(client, outageMs)) return;
  client.runtime.warn(
    `raftkv-tui: '${name}' has waited for the cluster for ${Math.round(outageMs / 1_000)} s: ${cause.message}`,
    {
      code: 'RAFTKV_LOCK_OUTAGE',
      detail:
        'The call keeps retrying. To limit the wait, pass deadlineMs, or --deadline to a command.',
    },
  );
}

function isWarningDue(client: Pick<KvClient, 'runtime'>, outageMs: number): boolean {
  const now = client.runtime.clock.now();
  if (
    outageMs < WARN_AFTER_MS ||
    now - (warnedAt.get(client) ?? Number.NEGATIVE_INFINITY) < WARN_EVERY_MS
  ) {
    return false;
  }
  warnedAt.set(client, now);
  return true;
}
