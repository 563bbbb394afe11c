import { describe, expect, it } from 'vitest';
import { asNodeId } from '../../../../src/base/brand.ts';
import { type Guarantor, maySetAside } from '../../../../src/store/net/peers/disk-judge.ts';
import type { DiskClaim, DiskReport } from '../../../../src/store/net/peers/disk-messages.ts';
import { PeerDisks } from '../../../../src/store/net/peers/peer-disks.ts';
import { claimOf, type Facts } from './claims.ts';

const N2 = asNodeId('n2');
const N3 = asNodeId('n3');
const NOW = { term: 5, index: 50 };
const EARLIER = { term: 4, index: 40 };

const LEADER = {
  log: {
    compactedIndex: 0,
    commitIndex: NOW.index,
    termAt: () => NOW.term,
    entries: () => [{ ...NOW, time: 1, data: 'real' }],
  },
  status: {
    id: 'n1',
    role: 'leader',
    term: NOW.term,
    lastIndex: NOW.index,
    configuration: { voters: ['n1', N2, N3], outgoing: [], learners: [] },
  },
} as unknown as Guarantor;

const imageOf = (run: string, last: typeof NOW, facts: Facts = {}): DiskClaim =>
  claimOf({
    disk: run,
    runs: [{ number: 1, id: run, term: 0, index: 0 }],
    process: run,
    last,
    committed: last,
    ...facts,
  });

/**
 * Asks the leader about a claim of n3, which has left. `ofN2` is the last report of n2, or null if
 * it has left too.
 */
function allows(claim: DiskClaim, ofN2: Partial<DiskReport> | null = {}): boolean {
  const peers = new PeerDisks({
    known: new Map(),
    now: () => 0,
    lineage: () => [[4, 30, 45, 1]],
    memberUrl: () => '',
    onMilestone: () => {},
    onReport: () => {},
  });

  for (const id of [N2, N3]) {
    const admitted = peers.admit(id, { claim: imageOf(id, NOW), url: '', ip: '' });
    peers.reported(id, admitted, { ...NOW, state: 'whole', room: 'free', ...(id === N2 && ofN2) });
    if (id === N3 || ofN2 === null) peers.closed(id, admitted);
  }

  return maySetAside(
    { ...LEADER, holderOf: (id) => peers.holderOf(id) },
    peers.evidenceOn(N3),
    claim,
  );
}

describe('the leader of three nodes', () => {
  it.each([
    ['has left', null],
    ['is being repaired', { state: 'repairing' }],
    ['is in a later term', { term: 6 }],
  ] as const)(
    'allows the refill of an earlier image, but not if its other follower %s',
    (_, ofN2) => {
      expect(allows(imageOf(N3, EARLIER))).toBe(true);
      expect(allows(imageOf(N3, EARLIER), ofN2)).toBe(false);
    },
  );

  it('allows no refill of a disk with another history', () => {
    expect(allows({ ...imageOf(N3, EARLIER), lineage: [[4, 30, 40, 2]] })).toBe(false);
  });

  it('allows no refill of a disk that has continued in a later term', () => {
    expect(allows(imageOf(N3, { term: 6, index: 60 }))).toBe(false);
  });

  it('allows no refill of a disk that was refused only because another process was running', () => {
    expect(allows(imageOf(N3, NOW, { halt: 'second-copy' }))).toBe(false);
    expect(allows(imageOf(N3, NOW, { halt: 'older-disk' }))).toBe(true);
  });

  it('tells a rehearsal from its own log although the last entries have the same index, term and time', () => {
    const endingIn = (data: string) =>
      imageOf('unknown', NOW, { halt: 'older-disk', lastEntry: { ...NOW, time: 1, data } });
    expect(allows(endingIn('real'))).toBe(true);
    expect(allows(endingIn('rehearsed'))).toBe(false);
    expect(allows({ ...endingIn('real'), committed: EARLIER })).toBe(false);
  });

  it('allows the refill of an unknown disk only if it has no entries', () => {
    expect(allows(imageOf('unknown', { term: 3, index: 0 }))).toBe(true);
    expect(allows(imageOf('unknown', { term: 3, index: 1 }))).toBe(false);
  });
});
