/** Reads the clock by which keys expire. One reading gives the time left of any number of keys. */
import { asClusterTime, type ClusterTime, type NodeId } from '../../base/brand.ts';
import type { CallOptions, KvClient } from '../../client/kv-client.ts';
import { isDeadlineId } from '../../protocol/keys/deadline.ts';

/** Asks the leader, unless `from` names a node. A store without such a clock gives 0. */
export async function readClock(
  kv: KvClient,
  options: CallOptions,
  from: NodeId | null = null,
): Promise<ClusterTime> {
  const noLeases = { after: Number.MAX_SAFE_INTEGER };
  const { clockMs } = await (from === null
    ? kv.call('lease.list', noLeases, options)
    : kv.call('view.leases', noLeases, { ...options, node: from }));
  return clockMs ?? asClusterTime(0);
}

/** Makes no call unless one of these ids is a deadline. */
export async function readClockFor(
  kv: KvClient,
  leases: readonly number[],
  options: CallOptions,
): Promise<ClusterTime | undefined> {
  return leases.some(isDeadlineId) ? await readClock(kv, options) : undefined;
}
