/** Decides whether an outdated node may move its data aside and start again empty (docs/decisions/0017-one-disk.md). */
import { crc32 } from 'node:zlib';
import type { NodeId } from '../../base/brand.ts';
import { asLogIndex } from '../../base/brand.ts';
import { isEarlierImage } from '../net/peers/disk-judge.ts';
import { type DiskClaim, storesVerdicts } from '../net/peers/disk-messages.ts';
import type { PeerDisks } from '../net/peers/peer-disks.ts';
import { listMemberIds, tallyVotes } from '../raft/quorum.ts';
import type { Replica } from '../replica/replica.ts';

/** Whether this node can vouch for everything that was committed on the disk of `claim`, which belongs to `peer`. */
export function maySetAside(replica: Replica, peers: PeerDisks, peer: NodeId, claim: DiskClaim): boolean {
  const { configuration, id, term } = replica.coreStatus();
  if (replica.halted !== null || replica.states.isStopped || replica.disk.state !== 'whole') return false;
  if (peers.holderOf(peer) !== null) return false;
  // A second copy may be intact. Once the other process has gone, it is judged by its disk, except in release 0.4.0.
  if (claim.halt === 'second-copy' && !storesVerdicts(claim)) return false;
  // Two voters cannot serve without each other, but each of them has every committed entry.
  const isPair = listMemberIds(configuration).every((member) => member === id || member === peer);
  if (!isPair && !leadsMajority(replica, peers)) return false;
  if (claim.state === 'empty' || claim.last.index === 0 || hasLastEntry(replica, claim)) return true;
  // An intact disk that another peer has accused may hold the entries of a later leader.
  const mayBeAhead = claim.last.term > term && !peers.isOlder(peer, { claim, url: claim.url, ip: '' });
  return !mayBeAhead && isEarlierImage(peers.known.get(peer), claim);
}

/**
 * A leader keeps its role for an election timeout after its followers have gone. They may be the very nodes that wait for a
 * refill, so only those count that are connected now, and have a whole disk in this term.
 */
function leadsMajority(replica: Replica, peers: PeerDisks): boolean {
  const { commitIndex, configuration, id, role, term } = replica.coreStatus();
  if (role !== 'leader' || replica.terms(commitIndex, commitIndex)[0] !== term) return false;
  const followers = listMemberIds(configuration).filter((member) => {
    const holder = peers.holderOf(member);
    // Releases before 0.4.0 send no reports.
    return holder?.disk?.term === term && (holder.report === null || holder.report.state === 'whole');
  });
  return tallyVotes(configuration, new Set([id, ...followers]), new Set()) === 'won';
}

/**
 * The claim's commit index is not enough: it lags, so the disk may have acknowledged writes beyond it. Another history may reach
 * the same term and index. Its time usually differs, but the time of a log stands still after a leader whose clock was ahead.
 */
function hasLastEntry(replica: Replica, { committed, lastEntry }: DiskClaim): boolean {
  if (lastEntry === undefined) return false;
  const { compactedIndex, lastIndex } = replica.coreStatus();
  if (lastEntry.index <= compactedIndex || lastEntry.index > lastIndex) return false;
  const commitIndex = asLogIndex(committed.index);
  if (commitIndex > compactedIndex && replica.terms(commitIndex, commitIndex)[0] !== committed.term) return false;
  const [own] = replica.entries(asLogIndex(lastEntry.index), 1);
  return own?.term === lastEntry.term && own.time === lastEntry.time && crc32(own.data) === lastEntry.checksum;
}
