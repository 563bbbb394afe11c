import { findWithdrawal } from './not-serving.ts';
import type { MemberStatus } from './status.ts';
import { describeCatchUp, describeStuck } from './timing.ts';

/** Maximum number of committed but unapplied entries with which a node still counts as ready. */
const MAX_APPLY_BACKLOG = 5_000;

/** Why the node cannot answer linearizable reads now; null when it can. */
export function describeNodeUnreadiness(status: MemberStatus): string | null {
  const { appliedIndex, commitIndex, leader, repairing, waitsFor } = status;
  if (waitsFor !== undefined) return waitsFor;

  const withdrawal = findWithdrawal(status);
  if (withdrawal !== null) return withdrawal.detail;
  if (leader === null) return 'the node knows no leader';
  if (repairing) return 'the node is restoring lost log entries from the leader';
  if (status.isStuck === true) return describeStuck(status.id);
  if (status.isCatchingUp === true) return describeCatchUp(status.id);

  const backlog = commitIndex - appliedIndex;
  return backlog > MAX_APPLY_BACKLOG
    ? `the node has not yet applied ${backlog} committed entries`
    : null;
}
