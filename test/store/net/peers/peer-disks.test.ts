import { expect, it } from 'vitest';
import { asLogIndex, asNodeId, asTerm } from '../../../../src/base/brand.ts';
import type { DiskReport } from '../../../../src/store/net/peers/disk-messages.ts';
import { PeerDisks } from '../../../../src/store/net/peers/peer-disks.ts';
import { applicantOf, claimOf, HERE, run, THERE } from './claims.ts';

const N3 = asNodeId('n3');
const REPORT: DiskReport = { term: 3, index: 20, state: 'whole', room: 'free' };
/** A restart of the member looks the same as a clone that was made while it ran. */
const NEXT = applicantOf(claimOf({ process: 'next', runs: [...claimOf().runs, run(3, 3, 20)] }));

function connected(report: DiskReport | null = REPORT) {
  const world = { now: 0, full: [] as string[] };
  const disks = new PeerDisks({
    known: new Map(),
    now: () => world.now,
    lineage: () => [],
    memberUrl: () => HERE,
    onMilestone: () => {},
    onReport: (_, reported) => world.full.push(reported?.room ?? 'free'),
  });

  const admitted = disks.admit(N3, applicantOf(claimOf()));
  if (report !== null) disks.reported(N3, admitted, report);
  const hearAt = (now: number): void => {
    world.now = now;
    admitted.heardAt = now;
  };

  return { world, disks, admitted, hearAt };
}

it('lets a restarted process wait, without blame, until the old connection is closed or silent', () => {
  const { world, disks, hearAt } = connected();
  expect(disks.judge(N3, NEXT)).toEqual({ hint: expect.stringContaining('another process') });
  hearAt(100);
  world.now = 2_500;
  expect([disks.judge(N3, NEXT)?.cause, disks.status(N3)]).toEqual([undefined, {}]);
  world.now = 2_700;
  expect(disks.judge(N3, NEXT)).toBeNull();
  const closing = connected();
  closing.disks.closed(N3, closing.admitted);
  expect(closing.disks.judge(N3, NEXT)).toBeNull();
});

it('does not blame a restarted process when this node was paused and then reads the last messages of the old one', () => {
  const { disks, hearAt } = connected();
  for (const now of [0, 2_400, 2_500, 2_700]) {
    hearAt(now);
    expect([disks.judge(N3, NEXT)?.cause, disks.status(N3)]).toEqual([undefined, {}]);
  }
});

it.each([
  ['a clone', { ...NEXT, ip: '127.0.0.9' }, 'second-copy'],
  ['a clone with the same memory', applicantOf(claimOf(), '127.0.0.9'), 'second-copy'],
  [
    'an empty disk',
    applicantOf(claimOf({ process: 'new', disk: 'B', state: 'empty' }), '127.0.0.9'),
    undefined,
  ],
])(
  'names %s once both processes were heard for two seconds, and forgets it when it stops',
  (_, second, cause) => {
    const { disks, hearAt } = connected();
    for (const now of [0, 700, 1_400]) {
      hearAt(now);
      expect(disks.judge(N3, second)?.cause).toBeUndefined();
    }

    hearAt(2_100);
    expect(disks.judge(N3, second)).toEqual({
      hint: expect.any(String),
      ...(cause && { cause, url: HERE }),
    });

    const [copy, member] = ['127.0.0.9', '127.0.0.1'].map((ip) => ({ url: HERE, ip }));
    expect(disks.status(N3)).toEqual({ refusedCopy: { kind: 'second', copy, member } });
    hearAt(12_200);
    expect(disks.status(N3)).toEqual({});
  },
);

it('refuses a second process of an older release', () => {
  expect(connected().disks.judge(N3, { claim: null, url: THERE, ip: '127.0.0.1' })).not.toBeNull();
});

it('gives the name to no process that has not shown that it hears this node', () => {
  const { disks } = connected(null);
  expect([disks.judge(N3, NEXT), disks.known.size]).toEqual([null, 0]);
});

it('does not blame the member for a handshake that arrives late', () => {
  const late = applicantOf(claimOf({ last: { term: 3, index: 15 } }));
  expect(connected().disks.judge(N3, late)).toEqual({
    hint: expect.stringContaining('out of date'),
  });
});

it('remembers each acknowledgement, also when a new connection reports less', () => {
  const { disks, admitted } = connected();
  const term = asTerm(3);
  const index = asLogIndex(25);
  disks.received(admitted, {
    type: 'append-reply',
    from: N3,
    to: asNodeId('n1'),
    term,
    matched: index,
    hint: { index, term },
    readRound: 0,
  });

  const again = disks.admit(N3, applicantOf(claimOf({ last: { term, index } })));
  disks.reported(N3, again, REPORT);
  disks.closed(N3, again);
  expect(disks.judge(N3, NEXT)).toMatchObject({ cause: 'older-disk' });
});

it('judges a halted node by its disk, so that a verdict ends when its reason does', () => {
  const { disks, admitted } = connected();
  disks.closed(N3, admitted);
  const causeFor = (index: number) =>
    disks.judge(N3, applicantOf(claimOf({ halt: 'older-disk', last: { term: 3, index } })));
  expect([causeFor(19)?.cause, causeFor(20)]).toEqual([
    'older-disk',
    { hint: 'n3 has stopped serving' },
  ]);
});

it('counts a disk as full until its peer says otherwise or leaves', () => {
  const { world, disks, admitted } = connected({ ...REPORT, room: 'full' });
  expect(disks.status(N3)).toEqual({ isFull: true });
  disks.closed(N3, admitted);
  expect([world.full, disks.status(N3)]).toEqual([['full', 'free'], {}]);
});
