import { asTerm } from '../../base/brand.ts';
import type { LogEntryId } from '../../protocol/raft/log-entry.ts';
import { BEFORE_FIRST_LOG_ENTRY } from '../raft/log/log.ts';
import type { RecoveredNodeState } from './ports.ts';

/** The term of the snapshot that `restore` writes. It has no leader in the restored cluster. */
export const RESTORE_TERM = asTerm(1);

/**
 * Whether every release takes a snapshot with this last entry and revision for one that `restore`
 * wrote: it is of the first term, and its revision is its index (release 0.2.0: any revision at
 * index 1). A running store can reach such a state too, because a batch or the first write through
 * etcd's API adds several revisions in one entry. It takes no snapshot of that state.
 */
export function looksRestored(last: LogEntryId, revision: number): boolean {
  return last.term === RESTORE_TERM && (last.index === 1 ? revision > 0 : revision === last.index);
}

/** Returns the entry after which the cluster's log begins, as far as this disk shows. */
export function originOf({ snapshot }: Pick<RecoveredNodeState, 'snapshot'>): LogEntryId {
  if (snapshot === null) return BEFORE_FIRST_LOG_ENTRY;
  const { last } = snapshot.snapshot;
  return looksRestored(last, snapshot.machine.revision) ? last : BEFORE_FIRST_LOG_ENTRY;
}
