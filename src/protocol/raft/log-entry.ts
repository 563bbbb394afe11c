/** The entries of the log, the configurations of members, and what identifies a snapshot. */
import type { LogIndex, NodeId, Term, WallClockTime } from '../../base/brand.ts';

/**
 * Identifies a log entry for ever: two logs that both contain the entry are equal up to it (Log
 * Matching, Raft §5.3).
 */
export interface LogEntryId {
  readonly index: LogIndex;
  readonly term: Term;
}

/**
 * An entry of the replicated log. Raft does not interpret `data`: a state machine command for
 * 'command', a configuration for 'config', empty for 'noop'.
 */
export interface LogEntry extends LogEntryId {
  readonly time: WallClockTime;
  readonly kind: 'noop' | 'command' | 'config';
  readonly data: string;
}

/**
 * The members of the cluster. `outgoing` is non-empty only in a joint configuration, in which
 * decisions need both majorities (Raft §6).
 */
export interface MembershipConfiguration {
  readonly voters: readonly NodeId[];
  readonly outgoing: readonly NodeId[];
  readonly learners: readonly NodeId[];
  /** Learners that get a vote as soon as they have caught up. */
  readonly joining?: readonly NodeId[];
  /**
   * The URL of each member. Absent before the first change of the members: until then, each node
   * uses those in its node.json.
   */
  readonly addresses?: Readonly<Record<string, string>>;
  /**
   * Names of former members, which no new member may have: their nodes may still have votes and
   * entries.
   */
  readonly removed?: readonly NodeId[];
}

/**
 * Describes a snapshot of the state after log entry `last` was applied, with all that a log
 * beginning there needs (Raft §7): the time of its last entry and the configuration at that point.
 */
export interface SnapshotMetadata {
  readonly last: LogEntryId;
  readonly time: WallClockTime;
  readonly configuration: MembershipConfiguration;
  /**
   * Index of the 'config' log entry from which the configuration comes. Absent if the members have
   * never changed.
   */
  readonly configuredAt?: LogIndex;
}

/** Identifies the content of a snapshot: snapshots with equal ids have equal bytes. */
export interface SnapshotContentId {
  readonly last: LogEntryId;
  readonly sizeBytes: number;
  /** SHA-256 of the snapshot's bytes without its footer, as 64 hexadecimal digits. */
  readonly hash: string;
}

/** Identifies such a sequence of bytes. */
export interface SentSnapshot extends SnapshotContentId {
  readonly historyBytes?: number;
}
