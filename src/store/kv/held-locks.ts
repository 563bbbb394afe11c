/**
 * Finds the locks that a lease holds. A claim on a lock is a key `NAME/<lease id in hex>` of that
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

/** Null if the key is not a claim. A client of etcd's API knows a lease by its alias. */
function lockNameOf(leases: ReadonlyLeaseTable, key: string, lease: number): string | null {
  const slash = key.lastIndexOf('/');
  const id = key.slice(slash + 1);
  const isClaim = id === lease.toString(16) || id === BigInt(leases.publicIdOf(lease)).toString(16);
  return slash >= 0 && isClaim ? key.slice(0, slash) : null;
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
