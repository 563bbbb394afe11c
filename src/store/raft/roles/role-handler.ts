import type { LogIndex, Millis, NodeId } from '../../../base/brand.ts';
import type { LogEntryId } from '../../../protocol/raft/log-entry.ts';
import type {
  AppendReply,
  AppendRequest,
  InstallSnapshot,
  InstallSnapshotReply,
  LeaderLeaseAck,
  MemberHello,
  ReadIndexReply,
  ReadIndexRequest,
  TimeoutNow,
  VoteReply,
} from '../../../protocol/raft/messages.ts';
import type { PeerReplicationStatus, RaftRole } from '../../../protocol/raft/status.ts';

/**
 * The base class of the roles. It has one method for each input, which does nothing by default. The
 * time is `state.now`.
 */
export abstract class RaftRoleHandler {
  abstract readonly role: Exclude<RaftRole, 'learner'>;
  abstract readonly deadline: Millis;

  abstract tick(): void;

  // Messages passed to these methods are of the current term, well formed, and from another member.
  onAppendRequest(_request: AppendRequest): void {}
  onAppendReply(_reply: AppendReply): void {}
  onLeasePromise(_promise: LeaderLeaseAck): void {}
  onHello(_hello: MemberHello): void {}
  onVoteReply(_reply: VoteReply): void {}
  onInstallSnapshot(_piece: InstallSnapshot): void {}
  onInstallSnapshotReply(_reply: InstallSnapshotReply): void {}
  onSnapshotUnreadable(_peer: NodeId, _last: LogEntryId): void {}

  /**
   * The core calls this before it compacts the log up to `upTo`. Returns the last index that may be
   * compacted now.
   */
  release(upTo: LogIndex): LogIndex {
    return upTo;
  }

  /** Whether this node is a leader with a reachable follower that is catching up. */
  get hasStragglers(): boolean {
    return false;
  }

  onTimeoutNow(_message: TimeoutNow): void {}
  onReadIndexRequest(_request: ReadIndexRequest): void {}
  onReadIndexReply(_reply: ReadIndexReply): void {}

  onPersisted(): void {}
  onPeerSending(_peer: NodeId): void {}
  onPeerClosed(_peer: NodeId): void {}

  /** The core calls this once before every Ready, so that the role sends what it has collected. */
  beforeReady(): void {}
  leave(): void {}

  get votes(): {
    readonly granted: ReadonlySet<NodeId>;
    readonly refused: ReadonlySet<NodeId>;
  } | null {
    return null;
  }

  get peers(): readonly PeerReplicationStatus[] {
    return [];
  }

  get transferTo(): NodeId | null {
    return null;
  }
}
