/** Helpers shared by the commands for transactions, leases and locks. */

import { LIMITS } from '../../base/limits.ts';
import { formatDuration, parseDuration } from '../../base/text/duration.ts';
import { UsageError } from '../../base/usage-error.ts';
import type { KvClient } from '../../client/kv-client.ts';
import { hexLeaseId } from '../../client/lease-id.ts';
import type { WireExpiry } from '../../client/transaction-codec.ts';
import type { Dialect } from '../../cluster/driver.ts';
import type { CommandContext } from '../command.ts';
import { flag, type OptionalFlag, parseIntegerInRange } from '../flag.ts';

export const ttlFlag = (summary: string): OptionalFlag<number> =>
  flag.custom({ kind: 'duration', summary }, parseTimeToLive);

export const KEY_TTL_FLAG = ttlFlag(
  'delete the key after this time: 30s, 5m, 2d; a number alone is in seconds',
);

/**
 * Returns the key-value client if the cluster has transactions and leases. Otherwise throws a
 * UsageError.
 */
export function requireTransactionalStore({
  driver,
  wall,
}: Pick<CommandContext, 'driver' | 'wall'>): KvClient {
  if (driver.kv.hasTransactions) return driver.kv;
  if (wall === undefined) throw new UsageError('this cluster has no transactions and leases');
  throw new UsageError('transactions, leases and locks are not recorded for past states', {
    next: 'use the live cluster',
  });
}

/** Returns milliseconds. A bare number counts seconds, as in other tools. Throws UsageError. */
export function parseTimeToLive(text: string): number {
  const inHours = text.replace(/^(\d+)d$/, (_, days: string) => `${24 * Number(days)}h`);
  const ttlMs = parseDuration(
    /^\d+(\.\d+)?$/.test(text) ? `${text}s` : inHours,
    Number.POSITIVE_INFINITY,
  );
  if (ttlMs > LIMITS.maxLeaseTtlMs) {
    throw new UsageError(`"${text}" is too long`, {
      next: `the longest duration is ${formatDuration(LIMITS.maxLeaseTtlMs)}`,
    });
  }
  if (ttlMs >= LIMITS.minLeaseTtlMs) return ttlMs;
  const least = formatDuration(LIMITS.minLeaseTtlMs);
  throw new UsageError(`a time to live cannot be "${text}"`, { next: `the shortest is ${least}` });
}

export const leaseFlag = (summary: string): OptionalFlag<string> => flag.text(summary, 'id');

/** Reads `--ttl` and `--lease` of a put. As in etcdctl, the lease 0 means no lease. */
export function parseExpiry(
  { lease, ttl }: { readonly lease: string | null; readonly ttl: number | null },
  dialect?: Dialect,
): WireExpiry {
  if (lease === null || lease === '0') return ttl === null ? {} : { ttlMs: ttl };
  if (ttl === null) return { lease: parseLeaseId(lease, dialect) };
  throw new UsageError('--ttl and --lease exclude each other', {
    next: 'a key with --ttl expires without a lease',
  });
}

export function parseLeaseId(text: string, { hasHexLeaseIds }: Dialect = {}): number {
  if (!hasHexLeaseIds && /^(?=0|.*[a-f])[\da-f]{16}$/.test(text)) {
    const number = Number.parseInt(text, 16);
    const next = Number.isSafeInteger(number)
      ? `in decimal it is ${number}; lease ls lists the leases`
      : 'lease ls lists the leases by their numbers';
    throw new UsageError(
      `"${text}" is a hexadecimal id, as etcdctl prints it; this store uses decimal ids`,
      { next },
    );
  }
  if (!(hasHexLeaseIds ? /^(?!0+$)[\da-f]{1,16}$/i : /^\d+$/).test(text)) {
    throw new UsageError(`"${text}" is not the id of a lease`, {
      next: 'lease ls lists the leases',
    });
  }

  return hasHexLeaseIds
    ? hexLeaseId(text)
    : parseIntegerInRange(text, 'the id of a lease', 1, Number.MAX_SAFE_INTEGER);
}
