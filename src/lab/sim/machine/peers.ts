/** The connections of one simulated process. `judgePeer` decides each handshake, as it does on a real node. */
import type { NodeId } from '../../../base/brand.ts';
import { LIMITS } from '../../../base/limits.ts';
import { judgePeer, type PeerClaim } from '../../../store/raft/members/admission.ts';
import type { KvReplica } from '../../../store/replica/replica.ts';

/** A connection in one direction. Its handshake travels with its messages until one of them is admitted. */
export interface Link {
  readonly from: SimPeers;
  readonly claim: PeerClaim;
  admittedBy: SimPeers | null;
}

export class SimPeers {
  readonly #id: NodeId;
  readonly #replica: KvReplica;
  readonly #now: () => number;
  /** Until when this process has the address of each node. */
  readonly #knownUntil = new Map<NodeId, number>();
  readonly #links = new Map<NodeId, Link>();

  constructor(id: NodeId, replica: KvReplica, now: () => number) {
    this.#id = id;
    this.#replica = replica;
    this.#now = now;
    this.follow(replica.members.addresses);
  }

  follow(members: ReadonlyMap<NodeId, string>): void {
    for (const [id, until] of this.#knownUntil) this.#knownUntil.set(id, Math.min(until, this.#now() + LIMITS.farewellMs));
    for (const id of members.keys()) this.#knownUntil.set(id, Number.POSITIVE_INFINITY);
  }

  /** The link for a message to node `id`, whose current process is `target`; null without its address. */
  dial(id: NodeId, target: SimPeers | null): Link | null {
    if (!this.#knows(id)) return null;
    const open = this.#links.get(id);
    if (target !== null && open?.admittedBy === target && target.#knows(this.#id)) return open;
    const { memberList, members } = this.#replica;
    const claim = { peer: this.#id, list: memberList, hasAddress: members.recordedUrl(this.#id) !== undefined };
    return { from: this, claim, admittedBy: null };
  }

  admits(link: Link): boolean {
    if (link.admittedBy === this) return true;
    const { claim, from } = link;
    const isAdmitted = judgePeer(this.#replica.peerView, claim) === null;
    this.#replica.onPeerMembers(claim.peer, claim.list);
    if (!isAdmitted) {
      from.#replica.onPeerMembers(this.#id, this.#replica.memberList);
      return false;
    }
    link.admittedBy = this;
    from.#links.set(this.#id, link);
    if (!this.#knows(claim.peer)) this.#knownUntil.set(claim.peer, Number.POSITIVE_INFINITY);
    return true;
  }

  /** The next message to this node needs a new handshake. */
  close(id: NodeId): void {
    this.#links.delete(id);
  }

  #knows(id: NodeId): boolean {
    return (this.#knownUntil.get(id) ?? -1) > this.#now();
  }
}
