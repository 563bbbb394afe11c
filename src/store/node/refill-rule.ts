/** Decides whether an outdated node may move its data aside and start again empty (docs/decisions/0017-one-disk.md). */
import type { NodeId } from '../../base/brand.ts';
import { asLogIndex } from '../../base/brand.ts';
import { isEarlierImage } from '../net/peers/disk-judge.ts';
import type { DiskClaim } from '../net/peers/disk-messages.ts';
import type { PeerDisks } from '../net/peers/peer-disks.ts';
import { listMemberIds } from '../raft/quorum.ts';
import type { Replica } from '../replica/replica.ts';

/** Whether this node can vouch for everything that was committed on the disk of `claim`, which belongs to `peer`. */
export function maySetAside(replica: Replica, peers: PeerDisks, peer: NodeId, claim: DiskClaim): boolean {
  const { commitIndex, configuration, id, role, term } = replica.coreStatus();
  if (replica.halted !== null || replica.states.isStopped || replica.disk.state !== 'whole') return false;
  if (peers.holderOf(peer) !== null) return false;
  const isServingLeader = role === 'leader' && replica.terms(commitIndex, commitIndex)[0] === term;
  // Two voters cannot serve without each other, but each of them has every committed entry.
  const isPair = listMemberIds(configuration).every((member) => member === id || member === peer);
  if (!isServingLeader && !isPair) return false;
  const hasNoEntries = claim.state === 'empty' || claim.last.index === 0;
  return hasNoEntries || isEarlierImage(peers.known.get(peer), claim) || hasLastEntry(replica, claim);
}

/** The claim's commit index is no evidence: it lags, so the disk may have acknowledged writes beyond it. */
function hasLastEntry(replica: Replica, { lastEntry }: DiskClaim): boolean {
  if (lastEntry === undefined) return false;
  const { compactedIndex, lastIndex } = replica.coreStatus();
  if (lastEntry.index <= compactedIndex || lastEntry.index > lastIndex) return false;
  const [own] = replica.entries(asLogIndex(lastEntry.index), 1);
  return own?.term === lastEntry.term && own.time === lastEntry.time;
}
