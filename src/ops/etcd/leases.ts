/** Lists the leases of an etcd cluster, with the keys that are deleted when a lease ends. */
import type { LeaseStatus } from '../cluster/driver.ts';
import { decodeBase64Text } from './byte-text.ts';
import type { EtcdGatewayCaller } from './gateway-caller.ts';
import { etcdMemberIdToHex } from './members.ts';

/** Returns the details of at most `limit` etcd leases, since each one costs a request, and the total number of leases. */
export async function listEtcdLeases(
  caller: EtcdGatewayCaller,
  limit: number,
): Promise<{ readonly leases: readonly LeaseStatus[]; readonly count: number }> {
  const { leases } = await caller.call({ path: 'lease/leases', body: {}, reply: 'leases', changes: false });
  const listed: LeaseStatus[] = [];
  for (const { ID } of leases.slice(0, limit)) {
    const lease = await caller.call({ path: 'lease/timetolive', body: { ID, keys: true }, reply: 'lease', changes: false });
    // A negative time to live means that the etcd lease has expired since the list was read.
    if (lease.TTL < 0) continue;
    const keys = lease.keys.map(decodeBase64Text);
    listed.push({ id: etcdMemberIdToHex(ID), ttlSeconds: lease.grantedTTL, remainingSeconds: lease.TTL, keys });
  }
  return { leases: listed, count: leases.length };
}
