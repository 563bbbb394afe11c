/** Describes how far the leader has filled a node that lacks data. */
import { formatByteSize } from '../base/text/byte-size.ts';
import { formatWithCommas } from '../base/text/wording.ts';
import type { ClusterStatus } from '../cluster/driver.ts';
import { findLeaderNode } from './log-cells.ts';

/**
 * `42 % of the snapshot (12 MiB of 29 MiB)` or `entry 40 of 900`; null before the first and after
 * the last entry.
 */
export function describeFillProgress(cluster: ClusterStatus, id: string): string | null {
  const leader = findLeaderNode(cluster)?.status;
  const peer = leader?.peers.find((each) => each.id === id);
  if (leader == null || peer === undefined) return null;
  if (peer.snapshot !== undefined) {
    const { receivedBytes, totalBytes } = peer.snapshot;
    const percent = Math.floor((100 * receivedBytes) / Math.max(1, totalBytes));
    return `${percent} % of the snapshot (${formatByteSize(receivedBytes)} of ${formatByteSize(totalBytes)})`;
  }
  if (peer.state === 'snapshot') return 'a part of the snapshot';

  return peer.matchIndex === 0 || peer.matchIndex >= leader.lastIndex
    ? null
    : `entry ${formatWithCommas(peer.matchIndex)} of ${formatWithCommas(leader.lastIndex)}`;
}
