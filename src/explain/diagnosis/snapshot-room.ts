/** Says how much room a node's next snapshot needs, and how to make it. */
import { formatByteSize } from '../../base/text/byte-size.ts';
import { diskBytesFor } from '../../cluster/platform/node-sizes.ts';
import { KEY_OVERHEAD_BYTES } from '../../protocol/keys/usage.ts';
import type { MemberStatus } from '../../protocol/status/status.ts';

/** What a snapshot stores for a key besides its name and value. The quota counts more. */
const RECORD_HEAD_BYTES = 25;
/** The file with a snapshot's history is usually no larger than this. */
const HISTORY_FILE_BYTES = { usual: 25e6, withEtcdApi: 200e6 };

/** No status has the size of the history, so this assumes that each key was overwritten once. */
function estimateSnapshotBytes({ dataBytes = 0, etcdApi, keys }: MemberStatus): number {
  const keyBytes = Math.max(0, dataBytes - keys * (KEY_OVERHEAD_BYTES - RECORD_HEAD_BYTES));
  const historyBytes = HISTORY_FILE_BYTES[etcdApi === undefined ? 'usual' : 'withEtcdApi'];
  return keyBytes + Math.min(historyBytes, 2 * keyBytes);
}

export const lacksRoomForSnapshot = (status: MemberStatus): boolean =>
  status.space !== undefined && status.space.freeBytes < estimateSnapshotBytes(status);

export function describeSnapshotRoom(status: MemberStatus): string {
  const needed = formatByteSize(estimateSnapshotBytes(status));
  const free = formatByteSize(status.space?.freeBytes ?? 0);
  return `Its next snapshot needs about ${needed}, but only ${free} are free. The older snapshots stay until it is complete.`;
}

export function adviseMoreRoom({ dataBytes = 0, quotaBytes }: MemberStatus): string {
  const size = formatByteSize(diskBytesFor(quotaBytes ?? dataBytes));
  const basis = quotaBytes === undefined ? 'these data' : 'this quota';
  return `free space on that disk, or enlarge it: a node with ${basis} needs up to ${size}`;
}
