/** The options of a replica: its identity, the state recovered from its disk, and its ports. */

import type { NodeId } from '../../base/brand.ts';
import type { RandomSource } from '../../base/random.ts';
import type { RevisionHistoryLimits } from '../kv/history.ts';
import type { ClientSessionLimits } from '../kv/sessions.ts';
import type { RaftCoreLimits } from '../raft/core.ts';
import type { KnownFeatures } from '../raft/members/features.ts';
import type { RaftEvent } from '../raft/messages.ts';
import type { MembershipConfiguration } from '../raft/stored-state.ts';
import type { StateDivergence } from './divergence.ts';
import type { Halt } from './halt.ts';
import type { RaftLogStore, RaftTransport, RecoveredNodeState, ReplicaClock, SnapshotStore } from './ports.ts';
import type { SnapshotPolicy } from './snapshotter.ts';
import type { MessageObserver } from './trace.ts';

/** Maximum numbers of client writes and reads that wait for the replica's next turn. Further calls fail with OVERLOADED. */
export type ReplicaQueueLimits = { readonly [Name in 'proposalQueue' | 'readQueue']: number };

export interface ReplicaOptions {
  readonly id: NodeId;
  readonly configuration: MembershipConfiguration;
  readonly recovered: RecoveredNodeState;
  readonly clock: ReplicaClock;
  readonly random: RandomSource;
  readonly logStore: RaftLogStore;
  readonly snapshots: SnapshotStore;
  /** When this replica takes snapshots. Defaults are in base/limits.ts. */
  readonly snapshotPolicy?: Partial<SnapshotPolicy>;
  readonly historyLimits?: RevisionHistoryLimits;
  /** For a new store; states loaded from `snapshots` must have the same limits. Defaults are in base/limits.ts. */
  readonly sessionLimits?: ClientSessionLimits;
  /** Maximum numbers of client calls that wait for the replica's next turn. Defaults are in base/limits.ts. */
  readonly queueLimits?: ReplicaQueueLimits;
  /** Whether to refuse writes that would enlarge a store of `dataBytes`. They are not logged. Default: never. */
  readonly refusesGrowth?: (dataBytes: number) => boolean;
  readonly transport: RaftTransport;
  readonly tracer?: MessageObserver | undefined;
  readonly heartbeatMs: number;
  readonly electionMs: number;
  /** Duration of the leader's read lease in milliseconds; absent: leaders have none (store/raft/roles/lease.ts). */
  readonly leaseMs?: number;
  readonly limits?: Partial<RaftCoreLimits>;
  /** A random number that identifies this process in its hellos (store/raft/hello.ts). Without it, none are sent. */
  readonly incarnation?: number;
  /** Release of this program, which is reported to the other members and in the node's status. */
  readonly version?: string;
  /** Features that this member reports. Default: all of this release. */
  readonly features?: readonly string[];
  /** What the other members reported to earlier processes of this one. */
  readonly knownFeatures?: KnownFeatures;
  /** Called with the value of `knownFeatures` for the next start, whenever it changes. */
  readonly onFeatures?: (known: KnownFeatures) => void;
  /**
   * Whether an operator has declared the cluster new, so that this member may vote with an empty disk before it has asked the
   * others (store/raft/empty-disk.ts).
   */
  readonly isNewCluster?: boolean;
  /** Maximum number of committed entries that the replica applies in one turn of its loop. Default: 512. */
  readonly applySlice?: number;
  /**
   * Called when the cluster's configuration has changed, with the URL of each member including this one. Also called in the first
   * turn, and always before messages are sent under the new configuration. Called again when it is committed.
   */
  readonly onMembers?: (members: ReadonlyMap<NodeId, string>, isCommitted: boolean) => void;
  /** Called when the store has a new revision, at most once in each turn of the replica's loop. */
  readonly onChange?: () => void;
  /** A divergence that was found before this start. A member that stopped for it stays stopped. */
  readonly divergence?: StateDivergence | null;
  /** Called when this member's state differs from that of others, and with null when it no longer does. A member that stopped for it must stay stopped after a restart. */
  readonly onDivergence?: (divergence: StateDivergence | null) => void;
  /** Why an earlier process of this member halted. */
  readonly halted?: Halt | undefined;
  /** Called when the replica halts. Without it, no disk goes back in time, and a conflict with the leader is a bug. */
  readonly onHalt?: (halt: Halt) => void;
  readonly onEvent: (event: RaftEvent) => void;
  /** Called when a snapshot could not be taken, stored or read. The replica continues and tries again later. */
  readonly onTrouble?: (error: Error) => void;
  /** Called when a snapshot is used without its history, because that could not be stored or read. */
  readonly onHistoryLost?: (error: Error) => void;
  /** Called when the disk fails or a Raft invariant is violated. The process must exit. */
  readonly onFatal: (error: Error) => void;
}

export interface ProposalAdmissionTraits {
  /** A full disk refuses commands that can enlarge the store, and takes others while the log has room. Default: true. */
  readonly growsStore?: boolean;
  /** Whether release 0.1.0 does not support the command (`needsTransactionFeature`). Default: false. */
  readonly needsTransactionFeature?: boolean;
  /** Whether release 0.2.0 cannot replicate the command or write it to a snapshot. Default: false. */
  readonly needsWideFeature?: boolean;
  /** Whether it is a command of etcd's API (`needsEtcdFeature`), which implies `needsTransactionFeature`. Default: false. */
  readonly needsEtcdFeature?: boolean;
}
