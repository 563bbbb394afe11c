import { describe, expect, it } from 'vitest';
import { asLogIndex, asNodeId, asTerm } from '../../../src/base/brand.ts';
import type { ClusterEvent, ClusterStatus } from '../../../src/ops/cluster/driver.ts';
import { formatRemedy } from '../../../src/ops/commands/remedy.ts';
import { listFindings } from '../../../src/ops/explain/findings.ts';
import { FAKE_NOW, fakeClusterStatus, fakeFault, fakeIds, fakePeer, withNode } from '../../support/fake-picture.ts';

const examine = (status: ClusterStatus, events: readonly ClusterEvent[] = []) =>
  listFindings({ status, events, wall: FAKE_NOW, now: 0, failure: null }).map((each) => ({
    ...each,
    id: each.kind,
    fix: formatRemedy(each.remedy),
  }));

const won = (ageMs: number, node: string): ClusterEvent => ({
  ...{ seq: ageMs, time: FAKE_NOW - ageMs, node: asNodeId(node), kind: 'role', severity: 'info', text: '', fault: null },
  raft: { type: 'role', role: 'leader', term: asTerm(2), leader: asNodeId(node), reason: 'n1 was silent' },
});

const day = 86_400_000;
const down = { state: 'down', status: null } as const;

describe('the doctor', () => {
  it('finds nothing wrong with a healthy cluster', () => {
    expect(examine(fakeClusterStatus(5))).toEqual([]);
  });

  it.each([
    [
      'quorum',
      withNode(withNode(fakeClusterStatus(3), 'n2', down, null), 'n3', down, null),
      /1 of 3 nodes work together/,
      /restart/,
    ],
    ['node-down', withNode(fakeClusterStatus(5), 'n4', down, null), /n4 does not run/, /^restart n4$/],
    [
      'diverged',
      withNode(fakeClusterStatus(5), 'n2', {}, { divergence: { index: asLogIndex(2), from: fakeIds(1), stopped: true } }),
      /n2/,
      /^refill n2$/,
    ],
    [
      'disk-full',
      withNode(fakeClusterStatus(5), 'n3', {}, { fullDisk: { dir: '/data' } }),
      /disk of n3 is full \(\/data\)/,
      /room/,
    ],
    [
      'slow-disk',
      withNode(fakeClusterStatus(5), 'n3', {}, { sync: { p50Ms: 40, p99Ms: 96, maxMs: 200, count: 90 } }),
      /96.0 ms on n3 \(p99\), 40 times/,
      /disk/,
    ],
    [
      'busy-node',
      withNode(fakeClusterStatus(5), 'n3', {}, { loopDelay: { p99Ms: 900, maxMs: 1_000 } }),
      /n3 lacks processor time/,
      /work/,
    ],
    [
      'certificate',
      withNode(fakeClusterStatus(5), 'n2', {}, { certificateEndsAt: FAKE_NOW + 9.5 * day }),
      /n2 serves ends in 9 days/,
      /SIGHUP/,
    ],
    ['clock', withNode(fakeClusterStatus(5), 'n2', {}, { wallTime: FAKE_NOW - 4_000 }), /clock of n2 is 4.0 s behind/, /NTP/],
    ['even-voters', fakeClusterStatus(4), /4 voters survive no more failures than 3/, /member/],
    ['versions', withNode(fakeClusterStatus(3), 'n2', {}, { version: '9.9.9' }), /n2 9\.9\.9/, /update/],
    [
      'refused',
      withNode(
        fakeClusterStatus(3),
        'n2',
        {},
        { links: [{ peer: asNodeId('n3'), connected: false, rttMs: null, queuedBytes: 0, refusal: 'another cluster' }] },
      ),
      /n3 refuses n2: another cluster/,
      /why n2/,
    ],
    [
      'lag',
      withNode(
        fakeClusterStatus(3),
        'n1',
        {},
        { lastIndex: asLogIndex(50_000), peers: [fakePeer('n2', 100), fakePeer('n3', 50_000)] },
      ),
      /n2 lacks 49,900 log entries/,
      /caught up/,
    ],
    [
      'faults',
      { ...fakeClusterStatus(3), faults: [fakeFault(1, 'isolate n2', { nodes: [asNodeId('n2')] })] },
      /isolate n2 \(fault 1\)/,
      /^heal$/,
    ],
  ])('names the trouble "%s" and what mends it', (id, status, text, fix) => {
    expect(examine(status)).toContainEqual(
      expect.objectContaining({ id, text: expect.stringMatching(text), fix: expect.stringMatching(fix) }),
    );
  });

  it('says why a leader changed again and again', () => {
    const events = [won(400_000, 'n1'), won(200_000, 'n2'), won(1_000, 'n1')];
    expect(examine(fakeClusterStatus(3), events)).toMatchObject([
      { id: 'leader-flaps', text: expect.stringMatching(/3 times.*n1 was silent/) },
    ]);
    expect(examine(fakeClusterStatus(3), events.slice(1))).toEqual([]);
  });

  it('calls a disk dangerous whose syncs come near the election timeout', () => {
    const slow = withNode(fakeClusterStatus(3), 'n2', {}, { sync: { p50Ms: 300, p99Ms: 420, maxMs: 900, count: 90 } });
    expect(examine(slow)).toMatchObject([
      { id: 'slow-disk', severity: 'error', text: expect.stringContaining('election timeout is 700 ms') },
    ]);
  });

  it('puts the worst first', () => {
    const status = withNode(withNode(fakeClusterStatus(5), 'n4', down, null), 'n3', {}, { fullDisk: { dir: '/data' } });
    expect(examine(status).map(({ id }) => id)).toEqual(['disk-full', 'node-down']);
  });
});
