/** What the invariant checker sees of a member: its status and the known part of its log. */
import type { LogIndex } from '../../../base/brand.ts';
import type { LogEntry, LogEntryId } from '../../../protocol/raft/log-entry.ts';
import type { RaftStatus } from '../../../protocol/raft/status.ts';

/**
 * Null fields are unknown. `data` may be shortened, if it is shortened in the same way for all
 * members.
 */
export interface LogEntryForInvariantCheck extends LogEntryId {
  readonly kind: LogEntry['kind'] | null;
  readonly data: string | null;
}

export interface ObservedMember {
  readonly status: RaftStatus;
  entries(from: LogIndex, limit: number): readonly LogEntryForInvariantCheck[];
  /** The part of the member's log that is known. Absent: `entries` returns the whole log. */
  readonly known?: KnownLogRange;
}

/**
 * The part of a member's log that the invariant checker knows. It was read at the moment of the
 * status or later.
 */
export interface KnownLogRange {
  readonly first: LogIndex;
  readonly last: LogIndex;
  /**
   * Whether this part of the log was read at the very moment of the status, and reaches to the end
   * of the log.
   */
  readonly exact: boolean;
}
