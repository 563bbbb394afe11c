/**
 * Nodes report at different times, so their statuses together may show a state that Raft cannot
 * reach, such as a follower with entries that its leader has not written yet. This file takes each
 * status back to the moment of the leader's. It invents nothing: it only leaves out what a node did
 * after that moment, and it does not change statuses that are of one moment already.
 */
import { asLogIndex } from '../base/brand.ts';
import type { ClusterStatus, ObservedNode } from '../cluster/driver.ts';
import type { MemberStatus } from '../protocol/status/status.ts';
import { isReporting } from './diagnosis/reports.ts';

/** Returns the same object if nothing has to change. */
export function alignStatuses(cluster: ClusterStatus): ClusterStatus {
  const reports = cluster.nodes.filter(isReporting).map(({ status }) => status);
  const align = (node: ObservedNode): ObservedNode => {
    const status = node.status && reports.reduce(alignWith, node.status);
    return status === node.status ? node : { ...node, status };
  };
  const nodes = cluster.nodes.map(align);
  return nodes.every((node, i) => node === cluster.nodes[i]) ? cluster : { ...cluster, nodes };
}

function alignWith(own: MemberStatus, other: MemberStatus): MemberStatus {
  // A node that has halted, or that a refusal separates from the other, may have a log of another
  // history.
  if (
    own.id === other.id ||
    own.halted !== undefined ||
    refusesDisk(own, other) ||
    refusesDisk(other, own)
  ) {
    return own;
  }
  if (own.leader === other.id && hasNotWon(other, own.term)) return beforeElection(own, other);

  // Only the leader of a term creates its entries. A member of etcd does not report the term of its
  // last entry.
  const isFed =
    own.tail.first === 0
      ? own.leader === other.id && own.term === other.term
      : own.lastTerm === other.term;

  return other.role === 'leader' && isFed ? behindLeader(own, other) : own;
}

const refusesDisk = ({ links }: MemberStatus, { id }: MemberStatus): boolean =>
  links.some(({ peer, refusedCopy }) => peer === id && refusedCopy?.kind === 'older');

const hasNotWon = ({ role, term }: MemberStatus, wanted: number): boolean =>
  term < wanted || (term === wanted && role === 'candidate');

/** The node follows a leader whose own status does not show its victory yet. */
function beforeElection(own: MemberStatus, winner: MemberStatus): MemberStatus {
  const waiting = { ...own, leader: null };
  if (own.lastTerm !== own.term || own.tail.first === 0) return waiting;
  return withCommitUpTo(withLogOf(waiting, winner), winner.commitIndex, winner);
}

function behindLeader(own: MemberStatus, leader: MemberStatus): MemberStatus {
  // A new leader may know less about the commits of earlier terms than its followers do.
  const earlier = own.tail.terms.findLastIndex((term) => term < leader.term);
  const commitIndex = Math.max(leader.commitIndex, earlier < 0 ? 0 : own.tail.first + earlier);
  return withCommitUpTo(
    own.lastIndex > leader.lastIndex ? withLogOf(own, leader) : own,
    commitIndex,
    leader,
  );
}

/** The log of `source` is the beginning of the node's own (Log Matching, Raft §5.3). */
function withLogOf(own: MemberStatus, { lastIndex, lastTerm, tail }: MemberStatus): MemberStatus {
  const limit = (index: number) => asLogIndex(Math.min(index, lastIndex));
  return {
    ...own,
    lastIndex,
    lastTerm,
    tail,
    durableIndex: limit(own.durableIndex),
    snapshotIndex: limit(own.snapshotIndex),
    compactedIndex: limit(own.compactedIndex),
  };
}

function withCommitUpTo(
  own: MemberStatus,
  index: number,
  { revision, keys }: MemberStatus,
): MemberStatus {
  if (own.commitIndex <= index) return own;
  return {
    ...own,
    commitIndex: asLogIndex(index),
    appliedIndex: asLogIndex(Math.min(own.appliedIndex, index)),
    ...(own.revision > revision && { revision, keys }),
  };
}
