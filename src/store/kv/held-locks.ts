/**
 * Finds the claims of a lease, and the locks that it holds. A claim on a lock is a key `NAME/<lease id in hex>` of that
 * lease, and the oldest claim holds the lock (client/lock/claim.ts). An election is a lock too.
 */
import { prefixRangeEnd } from '../../protocol/keys/key-order.ts';
import type { StoredKeyValue } from './commands.ts';
import type { ReadonlyLeaseTable } from './lease-table.ts';
import { ranksOf } from './range.ts';
import type { ReadonlySkipList } from './skip-list.ts';

/** Keeps the leader's turn short. A lock with more keys under its name is not found. */
const MAX_KEYS_PER_LOCK = 1_000;

type Keys = ReadonlySkipList<StoredKeyValue>;

export function listHeldLocks(keys: Keys, leases: ReadonlyLeaseTable, lease: number): string[] {
  return [...(leases.all.get(lease)?.keys ?? [])].flatMap((key) => {
    const name = lockNameOf(leases, key, lease);
    const claim = name === null ? null : keys.find(key);
    return name !== null && claim !== null && isOldestClaim(keys, leases, name, claim)
      ? [name]
      : [];
  });
}

/** The claims of a lease on any name, the oldest first. */
export function listLeaseClaims(
  keys: Keys,
  leases: ReadonlyLeaseTable,
  lease: number,
): StoredKeyValue[] {
  const endings = claimEndingsOf(leases, lease);
  const claims: StoredKeyValue[] = [];
  for (const key of leases.all.get(lease)?.keys ?? []) {
    const claim = endings.some((ending) => key.endsWith(ending)) ? keys.find(key) : null;
    if (claim !== null) claims.push(claim);
  }
  return claims.sort((one, other) => one.createRevision - other.createRevision);
}

/** A client of etcd's API knows a lease by its alias. */
function claimEndingsOf(leases: ReadonlyLeaseTable, lease: number): readonly string[] {
  return [lease, BigInt(leases.publicIdOf(lease))].map((id) => `/${id.toString(16)}`);
}

/** Null if the key is not a claim. */
function lockNameOf(leases: ReadonlyLeaseTable, key: string, lease: number): string | null {
  const ending = claimEndingsOf(leases, lease).find((each) => key.endsWith(each));
  return ending === undefined ? null : key.slice(0, -ending.length);
}

function isOldestClaim(
  keys: Keys,
  leases: ReadonlyLeaseTable,
  name: string,
  claim: StoredKeyValue,
): boolean {
  const start = `${name}/`;
  const [from, to] = ranksOf(keys, { start, end: prefixRangeEnd(start) });
  if (to - from > MAX_KEYS_PER_LOCK) return false;

  let position = keys.seek(start);
  for (let rank = from; rank < to; rank += 1) {
    const { createRevision, key, lease } = keys.payloadAt(position);
    const isOlder = lease !== undefined && createRevision < claim.createRevision;
    if (isOlder && lockNameOf(leases, key, lease) === name) return false;
    position = keys.next(position);
  }

  return true;
}
