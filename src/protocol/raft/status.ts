/** What the Raft core reports about itself: its role, its events and its status. */
import type { LogIndex, Millis, NodeId, Term } from '../../base/brand.ts';
import type { ElectionReason } from '../../base/text/election-reason.ts';
import type { MembershipConfiguration } from './log-entry.ts';
import type { VoteRefusalReason } from './messages.ts';

export type RaftRole = 'follower' | 'pre-candidate' | 'candidate' | 'leader' | 'learner';

/** An event of the Raft core, for the node's log and the console. */
export type RaftEvent =
  | {
      readonly type: 'role';
      readonly role: RaftRole;
      readonly term: Term;
      readonly leader: NodeId | null;
      readonly reason: string;
      readonly cause?: ElectionReason | undefined;
    }
  | {
      readonly type: 'election';
      readonly term: Term;
      readonly preVote: boolean;
      readonly reason: string;
      readonly cause?: ElectionReason | undefined;
    }
  | {
      readonly type: 'vote-cast';
      readonly to: NodeId;
      readonly term: Term;
      readonly preVote: boolean;
      readonly granted: boolean;
      readonly refusal: VoteRefusalReason | null;
    }
  | {
      readonly type: 'vote-received';
      readonly from: NodeId;
      readonly term: Term;
      readonly preVote: boolean;
      readonly granted: boolean;
      readonly refusal: VoteRefusalReason | null;
    }
  | {
      readonly type: 'truncated';
      readonly from: LogIndex;
      readonly to: LogIndex;
      readonly leader: NodeId;
    }
  | {
      readonly type: 'snapshot';
      readonly index: LogIndex;
      readonly state: 'taken' | 'installed' | 'sending';
      readonly peer: NodeId | null;
    }
  | {
      readonly type: 'transfer';
      readonly to: NodeId;
      readonly state: 'started' | 'sent' | 'aborted';
    }
  /**
   * The node's log has lost entries. The node has no vote until it has recovered them, at the
   * latest with a committed entry of term `since`.
   */
  | { readonly type: 'repair'; readonly since: Term; readonly state: 'begun' | 'done' };

/**
 * Replication state of a peer, as in etcd: probing for the last common entry, replicating entries,
 * or sending a snapshot.
 */
export type PeerReplicationMode = 'probe' | 'replicate' | 'snapshot';

/**
 * Replication progress of one peer, known to the leader. Only `heardAgoMs` is known to every
 * member.
 */
export interface PeerReplicationStatus {
  readonly id: NodeId;
  readonly state: PeerReplicationMode;
  readonly matchIndex: LogIndex;
  readonly nextIndex: LogIndex;
  readonly inflight: number;
  readonly heardAgoMs: Millis | null;
  /** Set while the peer gets a snapshot. */
  readonly snapshot?: { readonly receivedBytes: number; readonly totalBytes: number } | undefined;
}

export interface RaftStatus {
  readonly id: NodeId;
  readonly role: RaftRole;
  readonly term: Term;
  readonly votedFor: NodeId | null;
  readonly leader: NodeId | null;
  readonly configuration: MembershipConfiguration;
  readonly lastIndex: LogIndex;
  readonly lastTerm: Term;
  readonly commitIndex: LogIndex;
  /**
   * Index of the last log entry that the newest snapshot on this node's disk covers; 0 if there is
   * none.
   */
  readonly snapshotIndex: LogIndex;
  /** Index up to which the log's entries were compacted; 0 if none were. */
  readonly compactedIndex: LogIndex;
  /** Index up to which the log is on this node's own disk. */
  readonly durableIndex: LogIndex;
  /**
   * Whether the member lost log entries or its whole disk. It has no vote until they are restored.
   */
  readonly repairing: boolean;
  /**
   * Explains in a sentence why this node does not take part in the cluster yet; absent if it does.
   */
  readonly waitsFor?: string | undefined;
  /** The members whose answers a node with an empty disk waits for; absent if there are none. */
  readonly awaitedPeers?: readonly NodeId[] | undefined;
  /** Time that the election timer has run, and after which it expires; null for a leader. */
  readonly election: { readonly elapsedMs: Millis; readonly timeoutMs: Millis } | null;
  readonly votes: {
    readonly granted: readonly NodeId[];
    readonly refused: readonly NodeId[];
  } | null;
  /** Replication progress of every other member if this node leads; empty otherwise. */
  readonly peers: readonly PeerReplicationStatus[];
  readonly transferTo: NodeId | null;
}
