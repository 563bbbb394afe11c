/** What a leader tells clients about leases, and about the deadlines that keys store in their place. */
import { asMillis } from '../../base/brand.ts';
import { LIMITS } from '../../base/limits.ts';
import { deadlineOf, timeLeftMs } from '../../protocol/keys/deadline.ts';
import type { Lease } from '../kv/lease-table.ts';
import type { GrantedLeaseStatus, LeasePage } from '../net/api/service.ts';
import type { Replica } from '../replica/replica.ts';

export function findLeaseStatus(replica: Replica, id: number): GrantedLeaseStatus | null {
  const found = replica.machine.leases.get(id);
  return found === undefined ? deadlineStatus(replica, id) : grantedStatus(replica, found);
}

/** The first `limit` granted leases whose ids are greater than `after`. */
export function listLeases(replica: Replica, after: number, limit: number): LeasePage {
  const { leases } = replica.machine;
  const found: GrantedLeaseStatus[] = [];
  for (const lease of leases.values()) {
    if (lease.id <= after) continue;
    if (found.length === limit) return { leases: found, more: true, count: leases.size };
    found.push(grantedStatus(replica, lease));
  }
  return { leases: found, more: false, count: leases.size };
}

function grantedStatus(replica: Replica, { id, keys, ttlMs }: Lease): GrantedLeaseStatus {
  const remainingMs = replica.leases.remainingMs(id) ?? asMillis(0);
  return { lease: id, ttlMs: asMillis(ttlMs), remainingMs, keys };
}

/** A deadline is reported like a lease, until it has passed and its keys are deleted. */
function deadlineStatus({ expiry, machine }: Replica, id: number): GrantedLeaseStatus | null {
  const deadline = deadlineOf(id);
  if (deadline === null || !machine.acceptsDeadline(id)) return null;

  const keys = machine.deadlines.keysOf(id);
  const remainingMs = timeLeftMs(deadline, expiry.now);
  if (remainingMs === 0 && keys.size === 0) return null;
  const ttlMs = asMillis(Math.max(LIMITS.minLeaseTtlMs, remainingMs));
  return { lease: id, ttlMs, remainingMs, keys };
}
