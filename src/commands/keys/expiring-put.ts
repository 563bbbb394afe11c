/** Writes a key for `put`, with the lease or the time to live that its flags ask for. */
import { RpcError } from '../../base/errors.ts';
import type { CallOptions, KvClient, Written } from '../../client/kv-client.ts';
import type { WireExpiry } from '../../client/transaction-codec.ts';
import { singleKeyRange } from '../../protocol/keys/key-order.ts';

/** It has both `lease` and `ttlMs` if a lease was granted in place of the time to live. */
export type ExpiringWrite = Written & WireExpiry;

/** A cluster below level 7 has no time to live for keys, so the key gets a lease of its own there. */
export async function putWithExpiry(
  kv: KvClient,
  key: string,
  value: string,
  expiry: WireExpiry,
  options: CallOptions,
): Promise<ExpiringWrite> {
  try {
    return { ...(await kv.put(key, value, { ...options, ...expiry })), ...expiry };
  } catch (error) {
    const needsUpgrade = error instanceof RpcError && error.kind === 'UPGRADE_NEEDED';
    if (!needsUpgrade || expiry.ttlMs === undefined) throw error;
    return putWithOwnLease(kv, key, value, expiry.ttlMs, options);
  }
}

async function putWithOwnLease(
  kv: KvClient,
  key: string,
  value: string,
  ttlMs: number,
  options: CallOptions,
): Promise<ExpiringWrite> {
  const { id: lease } = await kv.grantLease(ttlMs, options);
  try {
    return { ...(await kv.put(key, value, { ...options, lease })), lease, ttlMs };
  } catch (error) {
    // If the key was definitely not written, its new lease is revoked. After an unknown outcome the
    // key may exist, so the lease is left to expire.
    if (error instanceof RpcError && error.outcome === 'definite') {
      await kv.revokeLease(lease).catch(() => undefined);
    }
    throw error;
  }
}

/**
 * The id that `lease ttl` takes for the written key. The response to a put lacks the id that a time
 * to live has made, so it is read back. The put has succeeded even if that read fails.
 */
export async function findLeaseOf(
  kv: KvClient,
  key: string,
  { lease, revision, ttlMs }: ExpiringWrite,
  options: CallOptions,
): Promise<number | undefined> {
  if (lease !== undefined || ttlMs === undefined) return lease;

  const query = { ...singleKeyRange(key), keysOnly: true };
  const reading = { ...options, revision, needsLeases: true };
  const found = await kv.range(query, reading).catch(() => null);
  return found?.kvs[0]?.lease;
}
