/** Whether a node may take part in elections as a candidate. */
import type { RaftState } from './state.ts';

/**
 * Whether this node could lead: it may be needed as leader, and neither lost entries nor a stalled
 * disk, for example, prevent it.
 */
export function isFitToLead(state: RaftState): boolean {
  return (
    state.mayBeNeededAsLeader &&
    !state.emptyDisk.isHeldBack &&
    !state.lacksVote &&
    !state.storageStalled &&
    !state.hasRival &&
    !state.hasDiverged
  );
}

/**
 * Whether this node may start an election unprompted: it could lead, and no leader's lease relies
 * on its vote.
 */
export function mayStandForElection(state: RaftState): boolean {
  return isFitToLead(state) && state.boundMs === 0;
}
