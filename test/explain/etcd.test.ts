import { assert, expect, it } from 'vitest';
import { asNodeId } from '../../src/base/brand.ts';
import type { ClusterStatus } from '../../src/cluster/driver.ts';
import { parseStoredFault } from '../../src/cluster/faults/active-fault.ts';
import { FrameEncoder } from '../../src/cluster/recording/frame-encoder.ts';
import {
  applyRecordingFrame,
  parseRecordingFrame,
} from '../../src/cluster/recording/read-frame.ts';
import { formatClusterStatus } from '../../src/commands/status-report.ts';
import { describeConnectionFailure } from '../../src/drivers/etcd/transport/http-client.ts';
import { findEtcdDatabaseProblems } from '../../src/explain/database-troubles.ts';
import { listCriticalNodes, observeMargin } from '../../src/explain/diagnosis/margin.ts';
import {
  isConnected,
  observeConnectivity,
  observeLink,
} from '../../src/explain/diagnosis/reports.ts';
import { listFindings } from '../../src/explain/findings.ts';
import { forecastFault } from '../../src/explain/forecast.ts';
import { countLaggingEntries } from '../../src/explain/log-cells.ts';
import { predictMemberChange } from '../../src/explain/member-consequence.ts';
import { databaseOfMiB, statusesOfDatabases } from '../support/fake-databases.ts';
import { fakeFault, fakePeer, withNode } from '../support/fake-picture.ts';

const n1 = asNodeId('n1');
const n2 = asNodeId('n2');
const n3 = asNodeId('n3');

it('finds alarms of former members and different data, also in a recording', () => {
  const groups = [
    { nodes: [n1, n2], data: 'hash 1 at revision 9' },
    { nodes: [n3], data: 'hash 2 at revision 9' },
  ];

  const databases = {
    formerAlarms: [{ memberId: 'ff', alarm: 'no-space' }],
    comparison: { groups, skipped: [] },
  } as const;

  const live: ClusterStatus = { ...statusesOfDatabases(), databases };
  const frame = JSON.stringify(new FrameEncoder().write(live, [], 0, 0, true));
  for (const status of [live, applyRecordingFrame(null, parseRecordingFrame(frame))]) {
    expect(findEtcdDatabaseProblems(status)).toMatchObject([
      { kind: 'alarm', severity: 'error', remedy: [{ name: 'disarm' }] },
      { kind: 'diverged', severity: 'error', nodes: [n3] },
    ]);
  }

  expect(findEtcdDatabaseProblems({ ...live, nodes: live.nodes.slice(0, 2) })).toHaveLength(1);
});

it('refuses a removal after which the quorum depends on an unknown member', () => {
  const status = withNode(
    statusesOfDatabases(),
    'n3',
    { state: 'down', unknown: 'connections time out' },
    {},
  );

  expect(
    predictMemberChange(status, { type: 'remove-member', node: n2, force: false }),
  ).toMatchObject({
    stopsWrites: true,
    text: expect.stringContaining('n3 cannot be asked'),
  });
});

it("expects an election within etcd's own timeouts", () => {
  const kill = parseStoredFault({
    id: 1,
    kind: 'kill',
    command: 'kill n1',
    nodes: [n1],
    since: 0,
    until: null,
    owner: 'cli',
  });
  expect(forecastFault(statusesOfDatabases(), kill).withinMs).toBeGreaterThan(2_000);
});

it('shows no number of keys for a member without metrics', () => {
  const status = withNode(
    statusesOfDatabases(),
    'n3',
    { database: databaseOfMiB(1, 1, null) },
    { keys: 0 },
  );
  expect(formatClusterStatus(status).find((line) => line.startsWith('n3 '))).toMatch(
    /36118 +- +- +https/,
  );
});

const findingsOf = (status: ClusterStatus) =>
  listFindings({ status, events: [], wall: Date.now(), now: performance.now() });

it('blames --cacert for a certificate that only this program does not trust', () => {
  const error = Object.assign(new Error(), { code: 'DEPTH_ZERO_SELF_SIGNED_CERT' });
  const unknown = describeConnectionFailure('https://n2:2379', error);
  expect(unknown).toContain('--cacert');
  const status = withNode(statusesOfDatabases(), 'n2', { state: 'down', unknown }, null);
  expect(findingsOf(status).find(({ kind }) => kind === 'certificate')).toMatchObject({
    text: 'This program does not trust the certificate of n2.',
    remedy: [{ text: expect.stringContaining('--cacert') }],
  });
});

it('names both ways to turn off the check of certificates', () => {
  expect(
    findingsOf({ ...statusesOfDatabases(), isUnverified: true }).find(
      ({ kind }) => kind === 'unverified',
    ),
  ).toMatchObject({
    remedy: [
      {
        text: expect.stringMatching(/--insecure-skip-tls-verify.*ETCDCTL_INSECURE_SKIP_TLS_VERIFY/),
      },
    ],
  });
});

it.each([
  [0, 0],
  [36_000, 118],
])(
  'knows the lag of a member that never answered only from its leader (match %d)',
  (match, lag) => {
    const unseen = withNode(statusesOfDatabases(), 'n3', { state: 'down' }, null);
    const status = withNode(unseen, 'n1', {}, { peers: [fakePeer('n3', match)] });
    expect(status.nodes.map((node) => countLaggingEntries(node, status)).at(-1)).toBe(lag);
  },
);

/** The metrics of all members date from an isolation of n3, which has ended. */
function afterIsolation(pid: number | null, ...commands: readonly string[]): ClusterStatus {
  const ids = [n1, n2, n3];
  const status = ids.reduce((cluster, id) => {
    const peers = ids.filter((peer) => peer !== id);
    const links = peers.map((peer) => ({
      peer,
      connected: id !== n3 && peer !== n3,
      rttMs: null,
      queuedBytes: 0,
    }));
    return withNode(cluster, id, { pid }, { links });
  }, statusesOfDatabases());

  return {
    ...status,
    dir: pid === null ? null : '/lab',
    faults: commands.map((command, at) => fakeFault(at + 1, command)),
  };
}

it('takes the links between local members from the faults, and those of other members from their metrics', () => {
  const status = afterIsolation(4_211, 'link n3 n1 --drop 1');
  const [first, , third] = status.nodes;
  assert(first !== undefined && third !== undefined);
  expect([observeLink(status, third, first), observeLink(status, first, third)]).toEqual([
    'cut',
    'ok',
  ]);

  expect(findingsOf(status).map(({ text }) => text)).toContain('n1 gets no messages from n3.');
  expect(observeConnectivity(afterIsolation(4_211)).cuts.size).toBe(0);
  expect(observeConnectivity(afterIsolation(null)).cuts.size).toBe(4);
  const connections = [status, afterIsolation(4_211, 'isolate n3'), afterIsolation(null)];
  expect(connections.map((each) => isConnected(each, n1, n3))).toEqual([true, false, false]);
});

it('predicts that a learner can be promoted, and that it prevents link faults on a local cluster', () => {
  const add = {
    type: 'add-member',
    node: asNodeId('n4'),
    address: null,
    out: null,
    staysLearner: true,
    force: false,
  } as const;

  const remote = statusesOfDatabases();
  expect(predictMemberChange(remote, add).text).toBe(
    'n4 joins without a vote, until member promote gives it one',
  );

  expect(predictMemberChange({ ...remote, dir: '/lab' }, add).text).toContain(
    'link faults are refused',
  );
});

it.each([
  [['link n1 n3 --drop 1 --both'], [n2]],
  [['link n1 n3 --drop 1'], [n2]],
  [['isolate n3'], [n1, n2]],
  [[], [n1, n2]],
])(
  'counts the vote of a member without a leader only as far as the faults %j explain that',
  (commands, critical) => {
    const status = withNode(afterIsolation(7, ...commands), 'n3', {}, { leader: null });
    expect(listCriticalNodes(observeMargin(status))).toEqual(critical);
  },
);
