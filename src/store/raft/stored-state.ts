/** The data on a member's disk besides its log: the snapshot, the term and the vote. */
import type { NodeId, Term } from '../../base/brand.ts';
import type { SnapshotContentId, SnapshotMetadata } from '../../protocol/raft/log-entry.ts';

export interface StoredSnapshot extends SnapshotMetadata, SnapshotContentId {}

/**
 * Term and vote, which must be on disk before a message based on them is sent (Raft figure 2,
 * "persistent state").
 */
export interface HardState {
  readonly term: Term;
  readonly votedFor: NodeId | null;
  /**
   * Set while the node repairs a log that lost entries. Only an entry committed in this term or a
   * later one proves that the log is complete again.
   */
  readonly repairFrom: Term | null;
  /**
   * The longest time in milliseconds for which this member may have promised a leader to withhold
   * its vote (store/raft/roles/lease.ts). Absent: 0.
   */
  readonly boundMs?: number;
}
