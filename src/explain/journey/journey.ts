/**
 * The journey of a write: how its entry reached each node, and was committed. It comes from the
 * leader's trace alone, so all times are by one clock. They are milliseconds since the leader first
 * sent the entry, and null where the trace has none.
 */

import type { NodeId } from '../../base/brand.ts';
import type { TapFailure } from '../../cluster/trace/trace-tap.ts';
import type { MembershipConfiguration } from '../../protocol/raft/log-entry.ts';
import type { EntryId } from '../log-cells.ts';

/** The way of the entry to one follower, and that of its answer. */
export interface Leg {
  readonly node: NodeId;
  readonly isVoter: boolean;
  /** Whether the leader dropped a message to it for lack of a connection. */
  readonly isUnreachable: boolean;
  readonly sentMs: number | null;
  /** When the leader handled the first answer that covers the entry. */
  readonly answeredMs: number | null;
  /** When the leader sent it a commit index that covers the entry. */
  readonly notifiedMs: number | null;
}

export interface Commit {
  /**
   * What completed the majority. With `answer-or-disk`, the trace does not show which of the two
   * came last.
   */
  readonly cause: 'answer' | 'own-disk' | 'answer-or-disk';
  /** The follower that gave that answer, or the leader for `own-disk`. */
  readonly node: NodeId;
  /** The leader's disk has no records, so this is an upper bound unless the cause is `answer`. */
  readonly atMs: number | null;
  /** The voters whose copies were counted. */
  readonly copies: readonly NodeId[];
  /** Whether the leader's own copy is known to have been unfinished. */
  readonly isBeforeOwnDisk: boolean;
}

export interface Journey extends EntryId {
  readonly leader: NodeId;
  /** The members at the time of the commit. */
  readonly members: MembershipConfiguration;
  readonly legs: readonly Leg[];
  readonly commit: Commit;
  /** The trace is complete up to this time. */
  readonly endMs: number;
  /**
   * Whether it ends there because of a gap or a change of leader. A missing answer then says
   * nothing about its node.
   */
  readonly isCut: boolean;
}

/** Why there is no journey. */
export type NoJourney =
  | TapFailure
  | 'no-write'
  | 'pending'
  | 'no-trace'
  | 'recording'
  | 'debugger'
  | 'refused'
  | 'unknown-outcome'
  | 'no-entry'
  | 'several-entries'
  | 'entry-not-found'
  | 'no-leader'
  | 'leader-changed'
  | 'members-changed'
  | 'gap'
  | 'start-not-traced'
  | 'commit-not-traced';

export const isJourney = (found: Journey | NoJourney): found is Journey =>
  typeof found !== 'string';
