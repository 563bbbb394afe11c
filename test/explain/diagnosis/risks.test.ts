/** Trouble that is coming: what `doctor` finds, and what `can-stop` makes of it. */
import { describe, expect, it } from 'vitest';
import { asMillis, asNodeId } from '../../../src/base/brand.ts';
import type { ClusterStatus } from '../../../src/cluster/driver.ts';
import { judgeStop } from '../../../src/explain/can-stop.ts';
import { describeFatalErrors, findRestartLoops } from '../../../src/explain/diagnosis/restarts.ts';
import type {
  EndedRun,
  MemberStatus,
  PeerConnectionStatus,
} from '../../../src/protocol/status/status.ts';
import { fakeClusterStatus, withNode } from '../../support/fake-picture.ts';
import { examine } from '../../support/findings.ts';

const three: ClusterStatus = { ...fakeClusterStatus(3), dir: null };
const withN3 = (status: Partial<MemberStatus>, cluster = three): ClusterStatus =>
  withNode(cluster, 'n3', {}, status);
const canStop = (cluster: ClusterStatus, id: string): boolean =>
  judgeStop(cluster, [asNodeId(id)]).canStop;

/** Changes what both ends report of each link of n3. */
function withLinksOfN3(change: Partial<PeerConnectionStatus>): ClusterStatus {
  return three.nodes.reduce((cluster, { id, status }) => {
    const links =
      status?.links.map((link) =>
        id === 'n3' || link.peer === 'n3' ? { ...link, ...change } : link,
      ) ?? [];
    return withNode(cluster, id, {}, { links });
  }, three);
}

/** Each run has lasted 4 s. */
function restarted(ends: readonly EndedRun['end'][], uptimeMs = 2_000): ClusterStatus {
  const runs = ends.map((end, at) => ({ startedAt: 4_000 * at, end }));
  const lastFatal = ends.includes('failed') ? { time: 1, error: 'EIO' } : undefined;
  return withN3({
    restarts: { count: runs.length, runs, startedAt: 4_000 * runs.length, lastFatal },
    uptimeMs: asMillis(uptimeMs),
  });
}

const space = (freeBytes: number, freeInodes = 900) => ({
  space: { dir: '/d', freeBytes, totalBytes: 1e9, freeInodes, totalInodes: 1_000 },
});
const latePings = withLinksOfN3({ pings: { count: 30, late: 8 } });
const damaged = {
  fileCheck: { damaged: [{ file: '/d/wal/00000001.log', detail: 'its header is damaged' }] },
};

it.each<readonly [string, ClusterStatus, RegExp]>([
  ['restarts', restarted(['stopped', 'killed', 'killed', 'killed']), /ended 3 times.*SIGKILL/],
  ['restarts', restarted(['failed', 'failed', 'failed']), /last fatal error: EIO/],
  ['restarts', restarted(['stopped', 'stopped', 'stopped', 'stopped']), /SIGTERM/],
  ['disk-low', withN3(space(1e7)), /99 % full/],
  ['inodes', withN3(space(5e8, 0)), /no free inodes/],
  [
    'memory',
    withN3({ groupMemory: { group: '/slice', usedBytes: 95, limitBytes: 100 } }),
    /in \/slice/,
  ],
  ['damaged', withN3(damaged), /00000001.log: its header/],
  [
    'packet-loss',
    withN3({ tcp: { sent: 900, resent: 90, outOfOrder: 20 } }, latePings),
    /between n3 and its peers n1 and n2/,
  ],
])('finds %s, and lets only that node stop', (kind, cluster, words) => {
  const findings = examine(cluster);
  expect(findings).toMatchObject([{ kind, nodes: ['n3'] }]);
  expect(findings.flatMap(({ evidence, text }) => [text, ...evidence]).join(' ')).toMatch(words);
  expect([canStop(cluster, 'n1'), canStop(cluster, 'n2'), canStop(cluster, 'n3')]).toEqual([
    false,
    false,
    true,
  ]);
});

it.each<readonly [string, ClusterStatus]>([
  ['two crashes', restarted(['killed', 'killed'])],
  ['a few orderly restarts', restarted(['stopped', 'stopped', 'stopped'])],
  ['a loop that has ended', restarted(['killed', 'killed', 'killed'], 20_000)],
  [
    'late pings without retransmissions',
    withN3({ tcp: { sent: 900, resent: 0, outOfOrder: 0 } }, latePings),
  ],
  ['retransmissions to other machines', withN3({ tcp: { sent: 900, resent: 90, outOfOrder: 20 } })],
  [
    'retransmissions into a cut link',
    withN3({ tcp: { sent: 900, resent: 90, outOfOrder: 0 } }, latePings),
  ],
  [
    'late pings of a busy node',
    withN3({ tcp: { sent: 900, resent: 90, outOfOrder: 20 }, stalledShare: 0.2 }, latePings),
  ],
  ['a disk with room', withN3(space(1e8))],
])('finds nothing in %s', (_, cluster) => {
  expect(examine(cluster)).toEqual([]);
  expect(canStop(cluster, 'n2')).toBe(true);
});

it('warns of a filling disk before it forbids a stop', () => {
  expect(examine(withN3(space(4e7)))).toMatchObject([{ kind: 'disk-low' }]);
  expect(canStop(withN3(space(4e7)), 'n2')).toBe(true);
});

it('does not bring back an old loop after a live restore has reset the uptime', () => {
  const looping = restarted(['killed', 'killed', 'killed']);
  expect(findRestartLoops(withN3({ wallTime: 14_000 }, looping))).toHaveLength(1);
  expect(findRestartLoops(withN3({ wallTime: 200_000 }, looping))).toEqual([]);
});

it('dates a fatal error correctly after a live restore has reset the uptime', () => {
  expect(describeFatalErrors(withN3({ wallTime: 40_001 }, restarted(['failed'])))).toEqual([
    'n3 exited with a fatal error 40s ago: EIO',
  ]);
});

it('mentions a single fatal error', () => {
  expect(describeFatalErrors(restarted(['failed']))).toEqual([
    'n3 exited with a fatal error 5s ago: EIO',
  ]);
});

it('advises a recovery instead of a refill if most disks are damaged', () => {
  const fixes = examine(withNode(withN3(damaged), 'n2', {}, damaged)).map(({ fix }) => fix);
  expect(fixes).toEqual([expect.stringContaining('recover'), expect.stringContaining('recover')]);
});

describe('a node that does not answer', () => {
  function failing(failure: string, link: Partial<PeerConnectionStatus>): ClusterStatus {
    const cluster = withLinksOfN3({ connected: false, failure, ...link });
    return withNode(cluster, 'n3', { state: 'down', silence: failure, unknown: failure }, null);
  }

  it.each([
    'refused the connection (HTTP 401)',
    'its certificate is not trusted (DEPTH_ZERO_SELF_SIGNED_CERT)',
  ])('is not blamed for "%s" from another program', (failure) => {
    const findings = examine(
      failing(failure, { answer: { kind: 'other-program', text: 'nginx answers' } }),
    );
    expect(findings).toMatchObject([
      { kind: 'other-program', evidence: [expect.stringContaining('nginx answers')] },
    ]);
  });

  it('may be paused if its port accepts connections', () => {
    const [finding] = examine(
      failing('it does not answer', { answer: { kind: 'mute', text: 'a program accepts' } }),
    );
    expect(finding).toMatchObject({ kind: 'unknown', fix: expect.stringContaining('SIGCONT') });
  });

  it('is known to restart from its peers', () => {
    const cluster = withNode(
      failing('ECONNREFUSED', { shortRuns: 5 }),
      'n3',
      { unknown: undefined },
      null,
    );
    expect(examine(cluster)[0]).toMatchObject({ kind: 'restarts', nodes: ['n3'] });
    expect(examine(cluster)[0]?.evidence[0]).toContain(
      '5 of its processes in a row end within 30 s of connecting',
    );
  });
});
