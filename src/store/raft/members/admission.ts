/**
 * Decides which nodes of the same cluster may exchange Raft messages
 * (docs/decisions/0015-identity.md).
 */
import type { NodeId } from '../../../base/brand.ts';
import type { AdmissionRefusal } from '../../../protocol/raft/membership.ts';
import type { MembershipHistory } from '../log/membership-history.ts';
import { hasVoterListConflict, type VoterList } from '../member-list.ts';

export interface PeerView {
  readonly self: NodeId;
  readonly members: readonly NodeId[];
  readonly list: VoterList | null;
  /** The node is the only voter and takes its log for complete. */
  readonly decidesAlone: boolean;
}

export interface PeerClaim {
  readonly peer: NodeId;
  /** Null if its handshake has no valid list. */
  readonly list: VoterList | null;
  /** Whether it says where to send replies. */
  readonly hasAddress: boolean;
}

/** Returns why a peer is refused; null if it is admitted. */
export function judgePeer(
  own: PeerView,
  { peer, list, hasAddress }: PeerClaim,
): AdmissionRefusal | null {
  const { self, members, decidesAlone } = own;
  const isNewer = list !== null && own.list !== null && list.since > own.list.since;
  if (isNewer && decidesAlone && list.voters.includes(peer)) {
    return {
      kind: 'members',
      hint: `${self} runs from an outdated folder, in which it is the only voter: see its log`,
    };
  }

  // A node that missed a change must accept a leader that it does not know (dissertation §4.1).
  const mayHaveJoined = isNewer && hasAddress && !decidesAlone;
  if (!members.includes(peer) && !mayHaveJoined) {
    return {
      kind: 'members',
      hint: `${peer} is not a member: ${self} has ${namesOf(members)} as members; raftkv-tui member add adds a node`,
    };
  }
  if (list === null || own.list === null || !hasVoterListConflict(list, own.list)) return null;

  const lists = `${peer} counts ${namesOf(list.voters)} as voters, ${self} counts ${namesOf(own.list.voters)}`;
  // A node with `joins` leaves itself out of its first list.
  if (list.since === 0 && !hasVoterListConflict(including(list, peer), including(own.list, self))) {
    return {
      kind: 'joining',
      hint: `${lists}: at least one of them waits to join, and needs a member that has the cluster's data`,
    };
  }

  return {
    kind: 'members',
    hint: `${lists}: correct \`members\` in the node.json that is wrong, and restart that node`,
  };
}

/**
 * For a node that decides alone: whether a peer knows of a member change that this node's log
 * lacks. No change is committed without the only voter, so its disk is then not the one with which
 * the cluster grew.
 */
export function isOutgrown(
  own: Pick<MembershipHistory, 'since' | 'current'>,
  peer: NodeId,
  list: VoterList,
): boolean {
  if (list.since === 0) return false;
  return (
    own.since === 0 || (list.voters.includes(peer) && own.current.removed?.includes(peer) !== true)
  );
}

const including = (list: VoterList, id: NodeId): VoterList => ({
  ...list,
  voters: [...new Set([...list.voters, id])],
});

/** Percent-encoded, because a name from a peer may have any characters. */
const namesOf = (names: readonly NodeId[]): string => names.map(encodeURIComponent).join(', ');
