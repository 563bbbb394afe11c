import { describe, expect, it } from 'vitest';
import { asMillis } from '../../src/base/brand.ts';
import type { ActiveFault, ClusterStatus } from '../../src/cluster/driver.ts';
import { findHungMajority } from '../../src/explain/diagnosis/hung-disks.ts';
import { listLiveFindings } from '../../src/explain/findings.ts';
import { applyRecentFaults } from '../../src/explain/recent-faults.ts';
import type { MemberStatus } from '../../src/protocol/status/status.ts';
import {
  FAKE_NOW,
  fakeClusterStatus,
  fakeEvent,
  fakeFault,
  withNode,
} from '../support/fake-picture.ts';
import { examine } from '../support/findings.ts';

const HEALTHY = { ...fakeClusterStatus(5), dir: '/demo' };

const faultOf = (command: string): ActiveFault =>
  fakeFault(1, command, { kind: command.split(' ')[0] as ActiveFault['kind'], since: 0 });

const ended = (status: ClusterStatus, command: string, ageMs: number): ClusterStatus => ({
  ...status,
  endedFaults: [{ ...faultOf(command), until: FAKE_NOW - ageMs }],
});

const reporting = (changes: Partial<MemberStatus>): ClusterStatus =>
  withNode(HEALTHY, 'n2', {}, changes);

function withSilence(status: ClusterStatus, id: string, from: string): ClusterStatus {
  const { links = [] } = status.nodes.find((node) => node.id === id)?.status ?? {};
  return withNode(
    status,
    id,
    {},
    { links: links.map((link) => (link.peer === from ? { ...link, silentMs: 4_000 } : link)) },
  );
}

describe.each([
  ['busy-node', 'pause n2', 50_000, reporting({ loopDelay: { p99Ms: 900, maxMs: 900 } })],
  [
    'slow-disk',
    'disk n2 --slow 80ms',
    500_000,
    reporting({
      sync: { p50Ms: 1, p99Ms: 155, maxMs: 160, count: 900 },
      uptimeMs: asMillis(900_000),
    }),
  ],
  ['disk-full', 'disk n2 --full', 2_000, reporting({ fullDisk: { dir: '/data' } })],
  ['cut-off', 'isolate n2', 2_000, withSilence(HEALTHY, 'n2', 'n1')],
  ['cut-off', 'kill n2', 10_000, withSilence(HEALTHY, 'n2', 'n1')],
  ['unknown', 'kill n2', 10_000, withNode(HEALTHY, 'n2', { silence: 'it does not answer' }, null)],
  ['node-down', 'kill n2', 3_000, withNode(HEALTHY, 'n2', { state: 'down' }, {})],
  ['node-down', 'pause n2', 2_000, withNode(HEALTHY, 'n2', { state: 'paused' }, {})],
])('the finding %s after %s', (kind, command, ageMs, status) => {
  const real = examine(status);

  it('loses its advice, and keeps its severity', () => {
    expect(real).toMatchObject([{ kind, fix: expect.stringMatching(/./) }]);
    expect(examine(ended(status, command, ageMs))).toMatchObject([
      { kind, severity: real[0]?.severity, fix: '' },
    ]);
  });

  it('is not excused later, by that fault on another node, or by another fault', () => {
    expect(examine(ended(status, command, 2 * ageMs))).toEqual(real);
    expect(examine(ended(status, command.replace('n2', 'n3'), 0))).toEqual(real);
    expect(examine(ended(status, 'clock n2 --jump 1h', 0))).toEqual(real);
  });
});

it('reports a broken link of the same node beside one that has just been healed', () => {
  const status = ended(
    withSilence(withSilence(HEALTHY, 'n2', 'n1'), 'n2', 'n3'),
    'link n1 n2 --drop 1',
    100,
  );
  expect(listLiveFindings({ status, events: [], wall: FAKE_NOW, now: 0 })).toMatchObject([
    { severity: 'warn', text: 'n2 gets no messages from n3.', remedy: [{ type: 'manual' }] },
    { severity: 'info', remedy: [] },
  ]);
});

it('reports a node that ends again after its restart', () => {
  for (const last of [null, { wallTime: FAKE_NOW, uptimeMs: asMillis(500) }]) {
    expect(
      examine(ended(withNode(HEALTHY, 'n2', { state: 'down' }, last), 'kill n2', 1_000)),
    ).toMatchObject([{ fix: 'restart n2' }]);
  }
});

it('does not blame an injected slow disk for a full disk or a node that is down', () => {
  for (const status of [
    reporting({ fullDisk: { dir: '/data' } }),
    withNode(HEALTHY, 'n2', { state: 'down' }, null),
  ]) {
    expect(examine({ ...status, faults: [faultOf('disk n2 --slow 80ms')] })[0]).toEqual(
      examine(status)[0],
    );
  }
});

it('names all cuts of a ring in one problem', () => {
  const status = {
    ...HEALTHY,
    faults: [faultOf('partition n1,n2 / n2,n3 / n3,n4 / n4,n5 / n5,n1')],
  };
  const [cuts, ...others] = listLiveFindings({ status, events: [], wall: FAKE_NOW, now: 0 });
  expect(new Set(cuts?.text.match(/n\d/g)).size).toBe(5);
  expect(others).toMatchObject([{ kind: 'faults' }]);
});

it('takes a late status of a local node for no wrong clock, unless one was injected', () => {
  const late = withNode(HEALTHY, 'n2', { seenAt: 0 }, { wallTime: FAKE_NOW - 2_000 });
  const severityIn = (status: ClusterStatus) =>
    listLiveFindings({ status, events: [], wall: FAKE_NOW, now: 0 }).find(
      ({ kind }) => kind === 'clock',
    )?.severity;
  expect(
    [late, { ...late, dir: null }, { ...late, faults: [faultOf('clock n2 --jump -2s')] }].map(
      severityIn,
    ),
  ).toEqual(['info', 'warn', 'warn']);
});

it('shows a killed node as down while its process is still ending', () => {
  const silent = withNode(
    HEALTHY,
    'n2',
    { silence: 'it does not answer', unknown: 'its process runs' },
    {},
  );
  const stateUnder = (command: string) =>
    applyRecentFaults({ ...silent, faults: [faultOf(command)] }, FAKE_NOW).nodes[1]?.state;
  expect(['kill n2', 'kill n3', 'isolate n2'].map(stateUnder)).toEqual(['down', 'up', 'up']);
});

it.each(['isolate n2', 'pause n2', 'kill n2'])(
  'warns of a silent link unless it has just seen the heal of %s',
  (command) => {
    const severities = (status: ClusterStatus, ageMs: number, hasSeenHeal: boolean) => {
      const heal = fakeEvent(1, `healed: ${command}`, {
        kind: 'fault',
        fault: 1,
        time: FAKE_NOW - ageMs,
      });
      return examine(ended(status, command, ageMs), hasSeenHeal ? [heal] : []).map(
        ({ severity }) => severity,
      );
    };

    const silent = withSilence(HEALTHY, 'n2', 'n1');
    expect(severities(silent, 2_400, true)).toEqual(['info']);
    expect(severities(silent, 2_600, true)).toEqual(['warn']);
    expect(severities(silent, 100, false)).toEqual(['warn']);
    expect(severities(withSilence(silent, 'n4', 'n5'), 100, true)).toEqual(['warn', 'info']);
  },
);

it.each(['disk n2 --slow 80ms', 'disk n2 --hang', 'pause n2'])(
  'advises measuring the syncs again long after %s',
  (command) => {
    const sync = { p50Ms: 80, p99Ms: 155, maxMs: 160, count: 900 };
    const idle = reporting({ sync, uptimeMs: asMillis(7_200_000) });
    const [real] = examine(idle);
    expect(examine(ended(idle, command, 3_600_000))).toMatchObject([
      {
        severity: real?.severity,
        text: real?.text,
        evidence: expect.arrayContaining([expect.stringContaining(command)]),
        fix: `check again after 1,024 more writes, made one at a time; if the syncs are still slow: ${real?.fix}`,
      },
    ]);

    const restarted = reporting({ sync, uptimeMs: asMillis(3_000_000) });
    expect(examine(ended(restarted, command, 3_600_000))).toEqual([real]);
    for (const other of [command.replace('n2', 'n3'), 'isolate n2']) {
      expect(examine(ended(idle, other, 3_600_000))).toEqual([real]);
    }
  },
);

it.each([
  ['pause n2', { loopDelay: { p99Ms: 900, maxMs: 900 } }],
  ['disk n2 --slow 80ms', { sync: { p50Ms: 1, p99Ms: 155, maxMs: 160, count: 900 } }],
])('does not excuse a process that has started after the end of %s', (command, symptom) => {
  const status = reporting({ ...symptom, uptimeMs: asMillis(45_000) });
  expect(examine(ended(status, command, 40_000))).toMatchObject([{ fix: '' }]);
  expect(examine(ended(status, command, 50_000))).toEqual(examine(status));
});

describe('findings whose figures are older than the present', () => {
  const live = (status: ClusterStatus) =>
    listLiveFindings({ status, events: [], wall: FAKE_NOW, now: 0 });
  const withSync = (recentMaxMs: number): ClusterStatus =>
    reporting({
      sync: { p50Ms: 1, p99Ms: 411, maxMs: 420, count: 900, recentMaxMs },
      uptimeMs: asMillis(900_000),
    });
  const slowDisk = (status: ClusterStatus) => live(status).find(({ kind }) => kind === 'slow-disk');

  it('does not warn of a healed disk whose syncs are fast again', () => {
    expect(slowDisk(ended(withSync(400), 'disk n2 --slow 200ms', 1_000))?.severity).toBe('warn');
    expect(slowDisk(ended(withSync(7), 'disk n2 --slow 200ms', 5_000))?.severity).toBe('info');
  });

  it('does not blame finished syncs on a hang', () => {
    expect(slowDisk({ ...withSync(7), faults: [faultOf('disk n2 --hang')] })?.faults ?? []).toEqual(
      [],
    );
  });

  it('gives the share of earlier stalls instead of a small delay', () => {
    const status = reporting({
      loopDelay: { p99Ms: 9, maxMs: 17 },
      stalledShare: 0.4,
      uptimeMs: asMillis(900_000),
    });
    expect(live(status).map(({ text }) => text)).toEqual([
      'n2 stalls: its event loop was held up for 40 % of the last half minute.',
    ]);
  });
});

it('calls disks hung only if they are known to hang', () => {
  const blocked = ['n1', 'n2', 'n3'].reduce(
    (all, id) => withNode(all, id, {}, { diskWaitMs: 3_000 }),
    HEALTHY as ClusterStatus,
  );
  expect(findHungMajority(blocked)?.clause).toBe('3 of 5 disks are blocked');
  expect(findHungMajority({ ...blocked, faults: [faultOf('disk n1,n2,n3 --hang')] })?.clause).toBe(
    '3 of 5 disks hang',
  );
});
