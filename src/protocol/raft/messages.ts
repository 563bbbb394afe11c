/**
 * The data types of the Raft core: its inputs, its outputs, and the messages between cores. Read
 * this first. Nothing here depends on sockets, files or clocks.
 */

import type { LogIndex, Millis, NodeId, Term } from '../../base/brand.ts';
import type { ElectionReason } from '../../base/text/election-reason.ts';
import type { VoterList } from '../../store/raft/member-list.ts';
import type {
  HardState,
  LogEntry,
  LogEntryId,
  MembershipConfiguration,
  SnapshotContentId,
  StoredSnapshot,
} from '../../store/raft/stored-state.ts';

export type RaftRole = 'follower' | 'pre-candidate' | 'candidate' | 'leader' | 'learner';

/** Reasons why a node refuses its vote, in the order in which it checks them. */
export const VOTE_REFUSAL_REASONS = [
  'older-term',
  'leader-is-alive',
  'lease-may-hold',
  'already-voted',
  'repairing',
  'log-behind',
  'storage-stalled',
] as const;
export type VoteRefusalReason = (typeof VOTE_REFUSAL_REASONS)[number];

/**
 * State of the Raft data on a member's disk: never written, entries may be missing, or complete.
 */
export const RAFT_DISK_DATA_STATES = ['empty', 'repairing', 'whole'] as const;
export type RaftDiskDataState = (typeof RAFT_DISK_DATA_STATES)[number];

interface Routed {
  readonly from: NodeId;
  readonly to: NodeId;
  readonly term: Term;
}

/**
 * A candidate's request for a vote. A pre-vote asks about `term` = the sender's term + 1, which no
 * member adopts for it (dissertation §9.6).
 */
export interface VoteRequest extends Routed {
  readonly type: 'vote-request';
  readonly last: LogEntryId;
  readonly preVote: boolean;
  /**
   * Whether the leader itself asked for this election, to transfer its leadership. Voters then must
   * not refuse because the leader is alive (dissertation §3.10).
   */
  readonly transfer: boolean;
}

export interface VoteReply extends Routed {
  readonly type: 'vote-reply';
  readonly preVote: boolean;
  readonly granted: boolean;
  readonly refusal: VoteRefusalReason | null;
}

/**
 * A leader's request to append entries. With no `entries` it is a heartbeat. `readRound` numbers
 * the leader's ReadIndex rounds (dissertation §6.4).
 */
export interface AppendRequest extends Routed {
  readonly type: 'append-request';
  readonly previous: LogEntryId;
  readonly entries: readonly LogEntry[];
  readonly commit: LogIndex;
  readonly readRound: number;
}

/**
 * A follower's answer to an append request. `matched` is the last index known to be equal to the
 * leader's log, or null if `previous` did not match. Then `hint` is the best position for the
 * leader to try next; otherwise `hint` is the follower's last entry.
 */
export interface AppendReply extends Routed {
  readonly type: 'append-reply';
  readonly matched: LogIndex | null;
  readonly hint: LogEntryId;
  readonly readRound: number;
}

/**
 * Promise of a voter that has heard the leader of `term` in read round `readRound`. It withholds
 * its vote for `boundMs` from then on, so that the leader's lease may rely on it. The voter sends
 * it after its append reply, if leases are enabled.
 */
export interface LeaderLeaseAck extends Routed {
  readonly type: 'lease-promise';
  readonly readRound: number;
  readonly boundMs: Millis;
}

/**
 * Asks the leader for an index at which a follower may answer a linearizable read (dissertation
 * §6.4). A node never uses the number `read` twice.
 */
export interface ReadIndexRequest extends Routed {
  readonly type: 'read-index-request';
  readonly read: number;
}

/**
 * The leader's answer to a read-index request. A node that has applied everything up to `index` may
 * answer the reads that it got before it asked. `index` is null if no quorum confirmed the leader.
 */
export interface ReadIndexReply extends Routed {
  readonly type: 'read-index-reply';
  readonly read: number;
  readonly index: LogIndex | null;
}

/**
 * The hash of the sender's state after the log entry at `index`, whose term is `term`. Replicas
 * compare these hashes (store/replica/state-comparison.ts); the Raft core ignores them. If `asks`
 * is true, the receiver answers with its own hash.
 */
export interface StateHashMessage extends Routed {
  readonly type: 'state-hash';
  readonly index: LogIndex;
  readonly hash: number;
  readonly asks: boolean;
}

/**
 * The leader transfers its leadership: the receiver campaigns immediately, without a pre-vote
 * (dissertation §3.10).
 */
export interface TimeoutNow extends Routed {
  readonly type: 'timeout-now';
}

/**
 * A piece of the leader's snapshot, for a follower that needs entries which the leader has
 * compacted (Raft §7). `data` is base64 of the snapshot's bytes from `offset` on.
 */
export interface InstallSnapshot extends Routed {
  readonly type: 'install-snapshot';
  readonly snapshot: SnapshotContentId;
  readonly offset: number;
  readonly data: string;
}

/**
 * Asks for the next piece of a snapshot, from byte `next` on. An append reply confirms the
 * installation.
 */
export interface InstallSnapshotReply extends Routed {
  readonly type: 'install-snapshot-reply';
  readonly last: LogEntryId;
  readonly next: number;
}

/** Identifies a round of hellos that a process sent to all other members. */
export interface RaftHelloRoundId {
  /**
   * Random number drawn when the process starts. It distinguishes successive processes of the same
   * node.
   */
  readonly incarnation: number;
  /** Number of the hello round, counted from 1 in each process. */
  readonly round: number;
}

/**
 * Facts about a member that no other message contains, sent to each member once per process.
 * `term` is the sender's own and is never adopted.
 */
export interface MemberHello extends Routed, RaftHelloRoundId {
  readonly type: 'hello';
  /**
   * The receiver's latest round that the sender has received, if any. It proves that this hello is
   * newer.
   */
  readonly answers: RaftHelloRoundId | null;
  readonly asks: boolean;
  readonly electionMs: Millis;
  readonly disk: RaftDiskDataState;
  readonly lastIndex: LogIndex;
  readonly lastTerm: Term;
  readonly leads: boolean;
  /** Only the last release reads this. */
  readonly features: readonly string[];
  /** Release of the program that the sender runs. */
  readonly version: string;
  /**
   * The newest configuration in the sender's log with its index, for a receiver whose disk is empty
   * or incomplete.
   */
  readonly members: {
    readonly since: LogIndex;
    readonly configuration: MembershipConfiguration;
  } | null;
  /**
   * Confirms to a learner with an empty disk that it never had a vote. The sender is the leader, as
   * a majority confirmed after the learner had asked.
   */
  readonly isFirstStart: boolean;
}

export type RaftMessage =
  | MemberHello
  | VoteRequest
  | VoteReply
  | AppendRequest
  | AppendReply
  | StateHashMessage
  | LeaderLeaseAck
  | ReadIndexRequest
  | ReadIndexReply
  | TimeoutNow
  | InstallSnapshot
  | InstallSnapshotReply;

export type RaftCoreInput =
  | { readonly type: 'tick' }
  | { readonly type: 'message'; readonly message: RaftMessage }
  /** The batch of Ready number `seq` is durable on disk. Readys are reported in order. */
  | { readonly type: 'persisted'; readonly seq: number }
  /** A connection to `peer` is open, so messages reach it from now on. */
  | { readonly type: 'peer-opened'; readonly peer: NodeId }
  /**
   * The list of voters in the handshake of `peer`; null if it sent none. The peer's Raft messages
   * come later, or never (store/raft/member-list.ts).
   */
  | { readonly type: 'peer-members'; readonly peer: NodeId; readonly list: VoterList | null }
  /**
   * The hard state of Ready `seq` is durable, but the full disk lacks its entries. It arrives in
   * order with 'persisted'.
   */
  | { readonly type: 'no-room'; readonly seq: number }
  /**
   * The full disk may have free space again, so the log entries that were held back can be written.
   */
  | { readonly type: 'room' }
  /**
   * A part of a large message has arrived. It shows that `peer` is alive, and says nothing about
   * its term or its log.
   */
  | { readonly type: 'peer-sending'; readonly peer: NodeId }
  /**
   * The connection from `peer` closed. If it was the leader, a follower need not wait for the whole
   * election timeout.
   */
  | { readonly type: 'peer-closed'; readonly peer: NodeId }
  /**
   * A snapshot of this node's own state is on disk. The log may drop its entries up to `upTo`,
   * which the snapshot covers. With `dropsAll`, it drops all entries that the snapshot covers, even
   * those that a follower needs.
   */
  | {
      readonly type: 'snapshot-taken';
      readonly snapshot: StoredSnapshot;
      readonly upTo: LogIndex;
      readonly dropsAll?: boolean;
    }
  /** All pieces of the leader's snapshot are on this node's disk and verified. */
  | { readonly type: 'snapshot-received'; readonly snapshot: StoredSnapshot }
  /** A piece of a snapshot that was to be sent to `to` could not be read from disk. */
  | { readonly type: 'snapshot-unreadable'; readonly to: NodeId; readonly last: LogEntryId }
  /** The state machine differs from that of the majority: this node stops voting and leading. */
  | { readonly type: 'state-diverged' }
  /**
   * The node leaves the cluster because of its disk. No input follows. With `appliesAll`, it
   * applies uncommitted entries too.
   */
  | { readonly type: 'halted'; readonly appliesAll: boolean }
  /**
   * The leader has entries that a majority cannot store. It lets that majority elect a leader,
   * which drops them.
   */
  | { readonly type: 'step-aside' }
  | { readonly type: 'transfer-leadership'; readonly to: NodeId }
  /**
   * A user asked this node to start an election. It begins with a pre-vote, like every campaign.
   */
  | { readonly type: 'campaign' };

export interface SnapshotPieceToSend {
  readonly to: NodeId;
  readonly term: Term;
  readonly snapshot: SnapshotContentId;
  readonly offset: number;
  readonly count: number;
}

/**
 * The data that one Ready writes to the disk. If `entries[0].index` is at or below the last index
 * on disk, the entries replace the log from there on.
 */
export interface RaftPersistBatch {
  readonly hardState: HardState | null;
  /**
   * The snapshot that replaces the whole log, if any. All earlier entries on disk are then void,
   * and `entries` follow it.
   */
  readonly reset?: StoredSnapshot;
  readonly entries: readonly LogEntry[];
  /**
   * The commit index to store with the log. After a restart, the entries up to it are known to be
   * committed.
   */
  readonly commit: LogIndex;
}

/**
 * Identifies one ReadIndex request. It is never reused: a reused one would serve stale reads
 * (etcd#20418).
 */
export type ReadIndexTicket = number;

/**
 * The node that answers a linearizable read. `leader`: only the leader. `here`: this node in any
 * role, after it has asked the leader for an index. `lease`: the leader, which asks no other member
 * while it holds a lease (store/raft/roles/lease.ts).
 */
export type LinearizableReadMode = 'leader' | 'here' | 'lease';

/**
 * Effects of one turn of the Raft core. The fields are listed in the order in which they must be
 * executed.
 */
export interface RaftReady {
  /**
   * Number of this Ready, to be acknowledged in order with `persisted` once `persist` is durable. A
   * Ready with `persist` null may also have one, since it may have to wait for an earlier write. It
   * is null if nothing has to be acknowledged.
   */
  readonly seq: number | null;
  readonly persist: RaftPersistBatch | null;
  /**
   * Messages that may be sent immediately: a leader's appends travel while its own disk writes
   * (dissertation §10.2.1).
   */
  readonly messages: readonly RaftMessage[];
  /**
   * Messages that may be sent only after `persist` is durable, since they promise something: votes
   * and acknowledgements.
   */
  readonly messagesAfterPersist: readonly RaftMessage[];
  /** Pieces of snapshots to send to followers, in any order relative to `messages`. */
  readonly piecesToSend: readonly SnapshotPieceToSend[];
  /**
   * Received pieces of the leader's snapshot, to be stored after `persist` is durable. The snapshot
   * writer answers them.
   */
  readonly piecesReceived: readonly InstallSnapshot[];
  /**
   * A received snapshot whose state replaces that of the state machine, before any entry is
   * applied.
   */
  readonly restore: StoredSnapshot | null;
  /**
   * Log entries that a quorum has committed, to be applied in this order. They may not be on this
   * node's disk yet, since the state machine is only in memory.
   */
  readonly committed: readonly LogEntry[];
  /** Linearizable reads that may be answered, each once everything up to `index` is applied. */
  readonly grantedReads: readonly { readonly ticket: ReadIndexTicket; readonly index: LogIndex }[];
  /**
   * Linearizable reads that will never be granted: leadership was lost, or no quorum confirmed it.
   */
  readonly failedReads: readonly ReadIndexTicket[];
  /**
   * This node's own proposals that were certainly not applied, since another entry is committed at
   * their index. They are not reported earlier: an entry that a newer leader removed from this log
   * may still be committed from another log (Raft figure 8).
   */
  readonly truncated: readonly LogEntryId[];
  /** Events to show to people; correctness does not depend on them. */
  readonly events: readonly RaftEvent[];
}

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

export type ProposalAppendResult =
  | { readonly ok: true; readonly at: LogEntryId }
  | {
      readonly ok: false;
      readonly reason: 'not-leader' | 'backlog-full' | 'transferring';
      readonly leader: NodeId | null;
    };

export type ReadIndexResult =
  | { readonly ok: true; readonly ticket: ReadIndexTicket }
  | { readonly ok: false; readonly leader: NodeId | null };
