/**
 * Decides when a member that lost log entries has recovered them (docs/decisions/0005-repair.md).
 */
import { asLogIndex, type LogIndex, type Term } from '../../base/brand.ts';
import type { Durability } from './durability.ts';
import type { RaftLog } from './log/log.ts';

export interface DamagedLogRepairState {
  readonly commitIndex: LogIndex;
  readonly durability: Durability;
  readonly emptyDisk: { readonly wholeFrom: LogIndex | null };
  readonly log: RaftLog;
}

/**
 * Whether a member that lost log entries has all committed ones again. This holds once a committed
 * entry of term `since` or later is on disk: the leader of that term had all entries committed
 * before, and this log equals the leader's up to there. It also holds once the log on disk reaches
 * the index `wholeFrom`, the end of a leader's log when that leader was asked.
 */
export function hasRecoveredCommittedEntries(
  { commitIndex, durability, emptyDisk, log }: DamagedLogRepairState,
  since: Term,
): boolean {
  const settled = asLogIndex(Math.min(commitIndex, durability.durableIndex));
  const { wholeFrom } = emptyDisk;
  return (log.termAt(settled) ?? 0) >= since || (wholeFrom !== null && settled >= wholeFrom);
}
