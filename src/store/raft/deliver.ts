import { assertUnreachable } from '../../base/assert.ts';
import type { RaftMessage } from '../../protocol/raft/messages.ts';
import type { RaftRoleHandler } from './roles/role-handler.ts';

/** Passes a Raft message of the current term to the method of the node's role that handles it. */
export function dispatchRaftMessage(
  message: Exclude<RaftMessage, { type: 'vote-request' | 'hello' | 'state-hash' }>,
  role: RaftRoleHandler,
): void {
  switch (message.type) {
    case 'append-request':
      role.onAppendRequest(message);
      break;
    case 'install-snapshot':
      role.onInstallSnapshot(message);
      break;
    case 'install-snapshot-reply':
      role.onInstallSnapshotReply(message);
      break;
    case 'append-reply':
      role.onAppendReply(message);
      break;
    case 'lease-promise':
      role.onLeasePromise(message);
      break;
    case 'vote-reply':
      role.onVoteReply(message);
      break;
    case 'timeout-now':
      role.onTimeoutNow(message);
      break;
    case 'read-index-request':
      role.onReadIndexRequest(message);
      break;
    case 'read-index-reply':
      role.onReadIndexReply(message);
      break;
    default:
      assertUnreachable(message);
  }
}
