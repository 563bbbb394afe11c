import { describe, expect, it } from 'vitest';
import { asMillis, asNodeId } from '../../../src/base/brand.ts';
import type { ClusterStatus } from '../../../src/cluster/driver.ts';
import { answerWhyQuestion } from '../../../src/commands/cluster/why-question.ts';
import {
  clusterStatusExitCode,
  clusterStatusJson,
  formatClusterStatus,
} from '../../../src/commands/status-report.ts';
import { describeFinding } from '../../../src/explain/finding.ts';
import type { MemberStatus } from '../../../src/protocol/status/status.ts';
import { FAKE_NOW, fakeClusterStatus, fakeFault, withNode } from '../../support/fake-picture.ts';
import { examine } from '../../support/findings.ts';

const committingIn = (commitTimeMs: number | null | undefined, count = 3): ClusterStatus =>
  withNode(fakeClusterStatus(count), 'n1', {}, { commitTimeMs });

const change = (status: ClusterStatus, ids: string, fields: Partial<MemberStatus>): ClusterStatus =>
  ids.split(',').reduce((sofar, id) => withNode(sofar, id, {}, fields), status);

const withSyncs = (status: ClusterStatus, ids: string, ms: number): ClusterStatus =>
  change(status, ids, { sync: { p50Ms: ms, p99Ms: ms, maxMs: ms, count: 500, recentMaxMs: ms } });

const withRoundTrips = (status: ClusterStatus, ...times: readonly number[]): ClusterStatus =>
  change(status, 'n1', {
    links: times.map((rttMs, i) => ({
      peer: asNodeId(`n${i + 2}`),
      connected: true,
      rttMs,
      queuedBytes: 0,
    })),
  });

const withFaults = (status: ClusterStatus, ...commands: readonly string[]): ClusterStatus => ({
  ...status,
  faults: commands.map((command, i) => fakeFault(i + 1, command)),
});

const withoutN3 = (status: ClusterStatus): ClusterStatus =>
  withNode(status, 'n3', { state: 'down' }, null);

const slowCommits = (status: ClusterStatus) =>
  examine(status).filter(({ kind }) => kind === 'slow-commits');

const why = (status: ClusterStatus): readonly string[] =>
  answerWhyQuestion({ status, events: [], wall: FAKE_NOW, failure: null }, null, {
    marked: [],
    cursor: null,
  });

const SLOW = committingIn(909);
const SLOW_DISKS = withSyncs(SLOW, 'n1,n2,n3', 600);

describe('slow commits', () => {
  it.each([
    ['every majority has a slow disk', SLOW_DISKS],
    ['every majority has a slow disk', withSyncs(SLOW, 'n2,n3', 600)],
    ["the leader's disk is slow", withSyncs(committingIn(909, 1), 'n1', 600)],
    ["the leader's disk is slow", withoutN3(withSyncs(SLOW, 'n1', 600))],
    ['it waits for the slow disk of n2', withoutN3(withSyncs(SLOW, 'n2', 600))],
    ["the leader's links are slow", withRoundTrips(SLOW, 900, 900)],
    [
      "the leader's links are slow",
      withFaults(SLOW, 'link n1 n2 --delay 900ms', 'link n3 n1 --drop 0.5'),
    ],
    ['it waits for the slow link to n2', withoutN3(withRoundTrips(SLOW, 900, 1))],
    ['every majority has a slow disk or link', withSyncs(withRoundTrips(SLOW, 900, 1), 'n3', 600)],
    ['every majority has a slow disk', withRoundTrips(SLOW_DISKS, 80, 80)],
    ["the leader's links are slow", withSyncs(withRoundTrips(SLOW, 900, 900), 'n1,n2', 300)],
  ])('are a warning because %s', (cause, status) => {
    expect(slowCommits(status)).toMatchObject([
      { severity: 'warn', text: `A commit takes 909 ms: ${cause}.` },
    ]);
  });

  it.each([
    ['one slow follower', withSyncs(SLOW, 'n3', 600)],
    ["a leader's slow disk, since its followers are a majority", withSyncs(SLOW, 'n1', 600)],
    ['load on fast disks', SLOW],
    ['load on disks that explain little of the time', withSyncs(SLOW, 'n1,n2,n3', 100)],
    [
      'busy processes',
      change(SLOW_DISKS, 'n1,n2,n3', { loopDelay: { p99Ms: 9, maxMs: 400, recentMaxMs: 400 } }),
    ],
    ['nodes that are 80 ms apart, even under load', withRoundTrips(committingIn(300), 160, 160)],
    ['a few slow syncs', withSyncs(committingIn(5), 'n1,n2,n3', 600)],
    ['a leader that does not measure', withSyncs(committingIn(undefined), 'n1,n2,n3', 600)],
    ['an outage', change(SLOW_DISKS, 'n1', { commitWaitMs: asMillis(2_000) })],
  ])('are not reported for %s', (_, status) => {
    expect(slowCommits(status)).toEqual([]);
  });

  it('name only the faults that cause them', () => {
    const status = withFaults(
      SLOW,
      'link n1 n2 --delay 900ms',
      'link n2 n3 --delay 900ms',
      'link n1 n3 --delay 900ms',
    );
    expect(slowCommits(status)[0]?.faults?.map(({ id }) => id)).toEqual([1, 3]);
  });

  it('stand for the slow disks, which are one finding without them too', () => {
    expect(examine(SLOW_DISKS).map(({ kind }) => kind)).toEqual(['slow-commits']);
    expect(examine(withSyncs(committingIn(null), 'n2,n3', 600))).toMatchObject([
      { kind: 'slow-disk', text: 'A sync of the log takes up to 600.0 ms on n2 and n3 (p99).' },
    ]);
  });
});

describe('slow reads', () => {
  const readingIn = (timeMs: number, at = 'n1', status = committingIn(null)): ClusterStatus => {
    const idle = { count: 0, failedCount: 0, perSecond: 0, failedPerSecond: 0, timeMs: null };
    const reads = { ...idle, count: 40, perSecond: 10, timeMs };
    return change(change(status, 'n1,n2,n3', { reads: idle }), at, { reads });
  };

  it.each([
    ["A read takes 424 ms: the leader's links are slow.", withRoundTrips(readingIn(424), 400, 400)],
    [
      'A read takes 424 ms: it waits for the slow link to n3.',
      withRoundTrips(readingIn(424, 'n3'), 1, 400),
    ],
    [
      "A commit takes 909 ms, and a read 424 ms: the leader's links are slow.",
      withRoundTrips(readingIn(424, 'n1', SLOW), 400, 400),
    ],
  ])('are a warning, with which why begins: %s', (text, status) => {
    expect(slowCommits(status)).toMatchObject([{ severity: 'warn', text }]);
    expect(why(status)[0]).toBe(text);
  });

  it('are in the first line of status, and in its JSON', () => {
    expect(formatClusterStatus(readingIn(424))[0]).toMatch(/ {2}10 reads\/s in 424 ms$/);
    expect(clusterStatusJson(readingIn(424))['reads']).toEqual({
      perSecond: 10,
      failedPerSecond: 0,
      timeMs: 424,
    });
    expect(clusterStatusJson(SLOW)['reads']).toBeNull();
  });

  it.each([
    ['load', readingIn(424)],
    ['slow disks, for which no read waits', withSyncs(readingIn(424), 'n1,n2,n3', 600)],
    ['the slow link of a follower that serves none', withRoundTrips(readingIn(424), 1, 400)],
    ['nodes that are 80 ms apart', withRoundTrips(readingIn(300), 160, 160)],
    ['stale reads beside slow links', withRoundTrips(readingIn(1), 400, 400)],
    [
      'a cluster in which a node does not count them',
      change(withRoundTrips(readingIn(424), 400, 400), 'n3', { reads: undefined }),
    ],
  ])('are not reported for %s', (_, status) => {
    expect(slowCommits(status)).toEqual([]);
  });
});

describe('status', () => {
  it('shows the commit time and its finding, and still succeeds', () => {
    const lines = formatClusterStatus(SLOW_DISKS);
    expect(lines[0]).toMatch(/ {2}commits take 909 ms$/);
    expect(lines).toContain('! A commit takes 909 ms: every majority has a slow disk.');
    expect(clusterStatusJson(SLOW_DISKS)).toMatchObject({ commitTimeMs: 909 });
    expect(clusterStatusExitCode(SLOW_DISKS)).toBe(0);
  });

  it('shows no commit time for a leader that does not measure it', () => {
    expect(formatClusterStatus(committingIn(undefined))[0]).not.toContain('commits');
    expect(clusterStatusJson(committingIn(undefined))).toMatchObject({ commitTimeMs: null });
  });
});

describe('why', () => {
  it('names slow commits once', () => {
    expect(why(SLOW_DISKS).filter((line) => line.includes('909 ms'))).toEqual([
      'A commit takes 909 ms: every majority has a slow disk.',
    ]);
  });

  it('names a fault during an outage', () => {
    const leaderless = change({ ...committingIn(null), leader: null }, 'n1,n2,n3', {
      role: 'candidate',
      leader: null,
    });
    const lines = why(withFaults(leaderless, 'link n1,n2,n3 n1,n2,n3 --delay 2s'));
    expect(lines[0]).toBe(
      describeFinding(
        examine(withFaults(leaderless, 'link n1,n2,n3 n1,n2,n3 --delay 2s'))[0] ??
          expect.unreachable(),
      ),
    );
    expect(lines).toContain('Fault 1 is active: link n1,n2,n3 n1,n2,n3 --delay 2s.');
  });

  it('tells of the election only if there is no problem', () => {
    const election = 'Its election is not among the recorded events.';
    expect(why(committingIn(4))).toContain(election);
    expect(why(SLOW_DISKS)).not.toContain(election);
    expect(why(withFaults(committingIn(4), 'link n1 n2 --delay 9ms'))).not.toContain(election);
  });

  it('does not count a follower whose answers are lost', () => {
    const status = withFaults(committingIn(4), 'link n3 n1 --drop 1');
    expect(why(status)).toContain(
      'It keeps leading because n2 follows it: 2 of 3 nodes, 2 are needed.',
    );
  });

  it.each([
    [4, ['The leader commits a write in 4 ms.']],
    [null, ['Few or no writes were committed in the last 4 s.']],
    [undefined, []],
  ])('names a fault that causes no problem, with the commit time %s', (ms, cost) => {
    const status = withFaults(committingIn(ms), 'link n1 n2 --delay 900ms');
    expect(why(status).slice(0, -2)).toEqual([
      'Fault 1 is active: link n1 n2 --delay 900ms.',
      ...cost,
    ]);
  });
});
