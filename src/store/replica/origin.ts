import { asTerm } from '../../base/brand.ts';
import { BEFORE_FIRST_LOG_ENTRY } from '../raft/log/log.ts';
import type { LogEntryId } from '../raft/stored-state.ts';
import type { RecoveredNodeState } from './ports.ts';

/** The term of the snapshot that `restore` writes. It has no leader in the restored cluster. */
export const RESTORE_TERM = asTerm(1);

/**
 * Returns the entry after which the cluster's log begins, as far as this disk shows. Only `restore` writes a snapshot of the
 * first term whose revision is its index (release 0.2.0: any revision at index 1), since a leader's first entry changes no key.
 */
export function originOf({ snapshot }: Pick<RecoveredNodeState, 'snapshot'>): LogEntryId {
  if (snapshot === null) return BEFORE_FIRST_LOG_ENTRY;
  const { last } = snapshot.snapshot;
  const { revision } = snapshot.machine;
  const isRestored = last.term === RESTORE_TERM && (last.index === 1 ? revision > 0 : Number(revision) === last.index);
  return isRestored ? last : BEFORE_FIRST_LOG_ENTRY;
}
