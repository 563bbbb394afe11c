/** Builds the Raft status of a member: role, log indexes, and the progress of its peers. */
import { asLogIndex, type Millis } from '../../base/brand.ts';
import type { RaftStatus } from '../../protocol/raft/status.ts';
import type { RaftRoleHandler } from './roles/role-handler.ts';
import type { RaftState } from './state.ts';

export function createRaftStatus(
  state: RaftState,
  handler: RaftRoleHandler,
  now: Millis,
): RaftStatus {
  const { log, timer, term, votedFor, commitIndex } = state;
  const role = state.roleName(handler.role);
  const { votes, peers, transferTo } = handler;
  const { isHeldBack, waitsFor, awaitedPeers } = state.emptyDisk;
  const { learners, outgoing, voters } = state.shownConfiguration;
  const hasTimer = role !== 'leader' && role !== 'learner' && !isHeldBack;
  const status: RaftStatus = {
    id: state.id,
    role,
    term,
    votedFor,
    leader: state.leaderHint,
    configuration: { voters, outgoing, learners },
    lastIndex: log.lastIndex,
    lastTerm: log.last.term,
    commitIndex,
    snapshotIndex: state.snapshot?.last.index ?? asLogIndex(0),
    compactedIndex: log.offset.index,
    durableIndex: state.durability.durableIndex,
    repairing: state.repairing || state.emptyDisk.isHeldBack,
    election: hasTimer ? { elapsedMs: timer.elapsedMs(now), timeoutMs: timer.timeoutMs } : null,
    votes: votes && { granted: [...votes.granted], refused: [...votes.refused] },
    peers,
    transferTo,
  };
  // The simulator asks for a status after every turn, and an object without spread parts is built
  // several times as fast.
  if (waitsFor === null && awaitedPeers.length === 0) return status;

  return {
    ...status,
    ...(waitsFor !== null && { waitsFor }),
    ...(awaitedPeers.length > 0 && { awaitedPeers }),
  };
}
