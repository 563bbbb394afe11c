/** Describes the effect of a blocked event loop on a node. store/fault/node-faults.ts does the same for faults of disks and clocks. */
import { LIMITS } from '../../base/limits.ts';
import { formatDuration } from '../../base/text/duration.ts';
import type { ClusterAction, ClusterStatus } from '../cluster/driver.ts';

type Action<T extends ClusterAction['type']> = Extract<ClusterAction, { readonly type: T }>;

export function describeNodeStallEffect({ leader }: ClusterStatus, { nodes, stallMs }: Action<'stall'>): string {
  const blocked = `${nodes.join(', ')} ${nodes.length === 1 ? 'is' : 'are'} blocked for ${formatDuration(stallMs)}`;
  const election = leader !== null && nodes.includes(leader) && stallMs >= LIMITS.electionMs;
  return election ? `${leader} leads: an election follows; ${blocked}` : blocked;
}
