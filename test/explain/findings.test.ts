import { describe, expect, it } from 'vitest';
import { asLogIndex, asMillis, asNodeId, asTerm } from '../../src/base/brand.ts';
import type { ClusterEvent } from '../../src/cluster/driver.ts';
import {
  FAKE_NOW,
  fakeClusterStatus,
  fakeFault,
  fakeIds,
  fakePeer,
  withNode,
} from '../support/fake-picture.ts';
import { examine } from '../support/findings.ts';

const won = (ageMs: number, node: string, term: number): ClusterEvent => ({
  seq: ageMs,
  time: FAKE_NOW - ageMs,
  node: asNodeId(node),
  kind: 'role',
  severity: 'info',
  text: '',
  fault: null,
  raft: {
    type: 'role',
    role: 'leader',
    term: asTerm(term),
    leader: asNodeId(node),
    reason: 'n1 was silent',
  },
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
      /1 of 3 nodes connected/,
      /restart/,
    ],
    ['node-down', withNode(fakeClusterStatus(5), 'n4', down, null), /n4 is down/, /^restart n4$/],
    [
      'diverged',
      withNode(
        fakeClusterStatus(5),
        'n2',
        {},
        { divergence: { index: asLogIndex(2), from: fakeIds(1), stopped: true } },
      ),
      /n2/,
      /^refill n2$/,
    ],
    [
      'snapshot',
      withNode(fakeClusterStatus(5), 'n3', {}, { isSnapshotOverdue: true }),
      /snapshot of n3 is overdue/,
      /^transfer n\d$/,
    ],
    [
      'disk-full',
      withNode(fakeClusterStatus(5), 'n3', {}, { fullDisk: { dir: '/data' } }),
      /disk of n3 is full \(\/data\)/,
      /free space/,
    ],
    [
      'slow-disk',
      withNode(
        fakeClusterStatus(5),
        'n3',
        {},
        { sync: { p50Ms: 40, p99Ms: 96, maxMs: 200, count: 90 } },
      ),
      /96.0 ms on n3 \(p99\), 40 times/,
      /disk/,
    ],
    [
      'busy-node',
      withNode(fakeClusterStatus(5), 'n3', {}, { loopDelay: { p99Ms: 900, maxMs: 1_000 } }),
      /n3 stalls/,
      /holds the process up/,
    ],
    [
      'certificate',
      withNode(fakeClusterStatus(5), 'n2', {}, { certificateEndsAt: FAKE_NOW + 9.5 * day }),
      /of n2 expires in 9 days/,
      /by themselves/,
    ],
    [
      'clock',
      withNode(fakeClusterStatus(5), 'n2', {}, { wallTime: FAKE_NOW - 4_000 }),
      /clock of n2 is 4.0 s behind/,
      /NTP/,
    ],
    [
      'etcd-client',
      withNode(
        fakeClusterStatus(3),
        'n2',
        {},
        { etcdApi: { url: '', connections: 1, watches: 0, calls: {}, refusedClient: 'a:1' } },
      ),
      /gets PROTOCOL_ERROR/,
      /3\.5\.1 or newer/,
    ],
    ['even-voters', fakeClusterStatus(4), /^4 voters tolerate 1 failure, the same as 3/, /member/],
    [
      'even-voters',
      withNode(
        fakeClusterStatus(3),
        'n1',
        {},
        { configuration: { voters: fakeIds(2), outgoing: [], learners: [asNodeId('n3')] } },
      ),
      /^2 voters tolerate no failure.* n3 is still a learner/,
      /^start n3 .* member promote n3$/,
    ],
    [
      'versions',
      withNode(fakeClusterStatus(3), 'n2', {}, { version: '9.9.9' }),
      /n2 9\.9\.9/,
      /update/,
    ],
    [
      'refused',
      withNode(
        fakeClusterStatus(3),
        'n2',
        {},
        {
          links: [
            {
              peer: asNodeId('n3'),
              connected: false,
              rttMs: null,
              queuedBytes: 0,
              refusal: 'another cluster',
            },
          ],
        },
      ),
      /n2 cannot connect with n3: another cluster/,
      /node.json of n2/,
    ],
    [
      'lag',
      withNode(
        fakeClusterStatus(3),
        'n1',
        {},
        {
          lastIndex: asLogIndex(50_000),
          commitIndex: asLogIndex(50_000),
          peers: [fakePeer('n2', 100), fakePeer('n3', 50_000)],
        },
      ),
      /n2 is 49,900 entries behind/,
      /caught up/,
    ],
    [
      'faults',
      {
        ...fakeClusterStatus(3),
        faults: [fakeFault(1, 'isolate n2', { nodes: [asNodeId('n2')] })],
      },
      /isolate n2 \(fault 1\)/,
      /^heal$/,
    ],
  ])('names the trouble "%s" and what mends it', (id, status, text, fix) => {
    expect(examine(status)).toContainEqual(
      expect.objectContaining({
        kind: id,
        text: expect.stringMatching(text),
        fix: expect.stringMatching(fix),
      }),
    );
  });

  it('says why a leader changed again and again', () => {
    const events = [
      won(900_000, 'n2', 1),
      won(400_000, 'n1', 2),
      won(200_000, 'n2', 3),
      won(1_000, 'n1', 4),
    ];

    expect(examine(fakeClusterStatus(3), events)).toMatchObject([
      {
        kind: 'leader-flaps',
        text: expect.stringContaining('at least 3 times'),
        evidence: expect.arrayContaining(['n2 won term 3: n1 was silent.']),
      },
    ]);

    expect(examine(fakeClusterStatus(3), events.slice(0, -1))).toEqual([]);
    const transfer = {
      ...won(1_100, 'n2', 3),
      raft: { type: 'transfer', to: asNodeId('n1'), state: 'sent' },
    } as const;

    expect(examine(fakeClusterStatus(3), [...events, transfer])).toEqual([]);
    const ended = (command: string, ageMs: number) =>
      examine(
        {
          ...fakeClusterStatus(3),
          endedFaults: [
            { ...fakeFault(1, command, { since: FAKE_NOW - ageMs }), until: FAKE_NOW - ageMs },
          ],
        },
        events,
      );

    expect(ended('kill n2', 1_200)).toEqual([]);
    expect(ended('kill n2', 20_000)).toMatchObject([{ kind: 'leader-flaps' }]);
    expect(ended('kill n3', 1_200)).toMatchObject([{ kind: 'leader-flaps' }]);
  });

  it('does not count the first election, whatever its term', () => {
    const events = [won(400_000, 'n1', 2), won(200_000, 'n2', 3), won(1_000, 'n1', 4)];
    expect(examine(fakeClusterStatus(3), events)).toEqual([]);
    const polled = {
      ...fakeClusterStatus(3),
      polling: { requestsPerSecond: 1, isSlowedDown: false },
    };
    expect(examine(polled, events)).toMatchObject([{ kind: 'leader-flaps' }]);
  });

  it('calls a disk dangerous whose syncs come near the election timeout', () => {
    const slow = withNode(
      fakeClusterStatus(3),
      'n2',
      {},
      { sync: { p50Ms: 300, p99Ms: 420, maxMs: 900, count: 90 } },
    );
    expect(examine(slow)).toMatchObject([
      { kind: 'slow-disk', evidence: [expect.stringContaining('election timeout is 700 ms')] },
    ]);
  });

  it('does not judge a disk by the short timer that follows a closed connection', () => {
    const sync = { p50Ms: 1, p99Ms: 69, maxMs: 90, count: 90 };
    const election = { elapsedMs: asMillis(1), timeoutMs: asMillis(78) };
    const findings = examine(withNode(fakeClusterStatus(3), 'n2', {}, { sync, election }));
    expect(findings.flatMap(({ evidence }) => evidence)).toEqual([]);
  });

  it('puts the worst first', () => {
    const status = withNode(
      withNode(fakeClusterStatus(5), 'n4', down, null),
      'n3',
      {},
      { fullDisk: { dir: '/data' } },
    );
    expect(examine(status).map(({ kind }) => kind)).toEqual(['disk-full', 'node-down']);
  });
});

it('blames a slow disk for a missing leader only if its usual sync can delay an election', () => {
  const leaderless = { ...withNode(fakeClusterStatus(3), 'n1', down, null), leader: null };
  const fixWith = (p50Ms: number) =>
    examine(
      withNode(leaderless, 'n2', {}, { sync: { p50Ms, p99Ms: 600, maxMs: 600, count: 90 } }),
    )[0]?.fix;
  expect(fixWith(3)).toBe('why leader');
  expect(fixWith(500)).toContain('faster or dedicated disk');
});

it('says that links are cut when enough nodes run for a quorum', () => {
  const faults = [fakeFault(1, 'isolate n1'), fakeFault(2, 'isolate n2')];
  expect(examine({ ...fakeClusterStatus(3), faults })[0]?.clause).toBe(
    '3 of 3 nodes run, but links are cut',
  );
});
