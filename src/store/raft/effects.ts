/**
 * The inputs of the Raft core, and the effects that it returns. Read this first, together with
 * protocol/raft/messages.ts. Nothing here depends on sockets, files or clocks.
 */
import type { LogIndex, NodeId, Term } from '../../base/brand.ts';
import type { LogEntry, LogEntryId, SnapshotContentId } from '../../protocol/raft/log-entry.ts';
import type { InstallSnapshot, RaftMessage } from '../../protocol/raft/messages.ts';
import type { RaftEvent } from '../../protocol/raft/status.ts';
import type { VoterList } from './member-list.ts';
import type { HardState, StoredSnapshot } from './stored-state.ts';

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
