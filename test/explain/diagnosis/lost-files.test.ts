/**
 * Where a majority has lost data, `doctor` advises `recover`, and no step before it discards the
 * memory of a node.
 */
import { describe, expect, it } from 'vitest';
import { asNodeId } from '../../../src/base/brand.ts';
import type { ClusterAction } from '../../../src/cluster/actions.ts';
import type { ClusterStatus } from '../../../src/cluster/driver.ts';
import { predictActionConsequence } from '../../../src/explain/consequence.ts';
import type { MemberStatus } from '../../../src/protocol/status/status.ts';
import { fakeClusterStatus, fakeLog, withNode } from '../../support/fake-picture.ts';
import { examine } from '../../support/findings.ts';

const halted = { cause: 'files-removed', file: '/data/wal', detail: '' } as const;
const alone = { leader: null, role: 'follower', links: [], version: '0.11.0' } as const;
const LOCAL = { dir: '/clusters/demo' };
const MACHINES = { dir: null, operatorDir: './prod' };

function withStatuses(
  place: Partial<ClusterStatus>,
  statuses: Record<string, Partial<MemberStatus>>,
): ClusterStatus {
  const cluster: ClusterStatus = { ...fakeClusterStatus(3), leader: null, ...place };
  return Object.entries(statuses).reduce(
    (each, [id, status]) => withNode(each, id, {}, status),
    cluster,
  );
}

function withHaltedMajority(
  place: Partial<ClusterStatus>,
  n1: Partial<MemberStatus> = {},
): ClusterStatus {
  const lost = { ...alone, ...fakeLog([1, 2, 2, 2], 3), halted };
  return withStatuses(place, { n1: { ...alone, ...n1 }, n2: lost, n3: lost });
}

const adviceOf = (cluster: ClusterStatus) =>
  examine(cluster)[0]?.fix.replace(/raftkv-tui | --(cluster|home) [\w./]+/g, '');

describe.each([
  ['a local cluster', LOCAL, 'stop; recover; start --detach'],
  ['other machines', MACHINES, 'recover --live'],
])('a majority that has lost its files on %s', (_, place, advice) => {
  it.each([
    ['longer', fakeLog([1, 2, 2, 2, 2], 2)],
    ['shorter', fakeLog([1, 2], 2)],
    ['lost too', { ...fakeLog([1, 2, 2, 2], 3), halted }],
  ])('is recovered if the other log is %s', (_, log) => {
    expect(adviceOf(withHaltedMajority(place, log))).toBe(advice);
  });
});

it.each(['down', 'paused'] as const)(
  'needs no step for a local node that is %s, since recover reads its disk',
  (state) => {
    expect(adviceOf(withNode(withHaltedMajority(LOCAL), 'n1', { state }, null))).toBe(
      'stop; recover; start --detach',
    );
  },
);

it('advises no refill while the nodes that serve have their data only in memory too', () => {
  const fileCheck = {
    damaged: [{ file: '/data/wal/00000001.log', detail: 'a record is damaged' }],
  };

  const cluster = withStatuses(
    { ...MACHINES, leader: asNodeId('n1') },
    {
      n1: { fileCheck, version: '0.11.0' },
      n2: { fileCheck, version: '0.11.0' },
      n3: { ...alone, halted },
    },
  );

  expect(adviceOf(cluster)).toBe('recover --live');
});

it('has a silent machine started before the recovery', () => {
  expect(adviceOf(withNode(withHaltedMajority(MACHINES), 'n1', { state: 'down' }, null))).toMatch(
    /^start n1.*recover --live/,
  );
});

it.each([
  [{ platform: 'systemd' }, /ssh \S+ sudo tar -cz -C \/var\/lib\/raftkv\/data \. \| tar -xz /],
  [{ platform: 'compose' }, /docker compose --project-directory \.\/prod exec -T n1 tar -cz /],
  [{ platform: 'kubernetes', namespace: 'shop' }, /kubectl -n shop exec n1 -- tar -cz /],
])(
  'gives the line that copies a damaged log on %o, but copies no halted node',
  (deployment, line) => {
    const place = { ...MACHINES, deployment } as Partial<ClusterStatus>;
    const advice = adviceOf(withHaltedMajority(place, { ...fakeLog([1], 1), repairing: true }));
    expect(advice).toMatch(
      /^leave n1 running, and copy its data folder to disks\/n1 [^;]*; recover disks --live$/,
    );
    expect(advice).toMatch(line);
  },
);

it('still advises the copies after an interrupted recovery', () => {
  const left = { cause: 'log-conflict', recovery: 'left-cluster', detail: '' } as const;
  const damaged = { ...alone, ...fakeLog([1], 1), repairing: true, halted: left };
  const findings = examine(withStatuses(MACHINES, { n1: damaged, n2: damaged, n3: damaged }));
  expect(findings.find(({ kind }) => kind === 'halted')?.fix).toMatch(
    /disks\/n3 .*recover disks --live/,
  );
});

it('advises no refill before the other nodes can have elected a leader', () => {
  const cluster = withStatuses(LOCAL, { n1: { ...alone, halted }, n2: alone });
  expect(adviceOf(withNode(cluster, 'n3', { state: 'down' }, null))).toBe(
    'restart n3; once the other nodes run: doctor',
  );
});

it('leads to doctor, and not to a start, once a stop has advised a recovery', () => {
  const running: ClusterStatus = { ...fakeClusterStatus(1), leader: null, ...LOCAL };
  const stopped = withNode(running, 'n1', { state: 'down', isStopped: true });
  expect(adviceOf(stopped)).toBe('start --detach');
  expect(adviceOf({ ...stopped, mayNeedRecovery: true })).toBe('doctor');
});

describe('a fault on a node whose disk lacks its data', () => {
  const fileCheck = { damaged: [{ file: '/data/wal/00000001.log', detail: 'it is damaged' }] };
  const predict = (cluster: ClusterStatus, type: string, id: string) =>
    predictActionConsequence(cluster, {
      type,
      nodes: [asNodeId(id)],
      forMs: null,
    } as ClusterAction);

  it.each(['kill', 'power-loss'])('is confirmed first if it is %s', (type) => {
    const cluster = withHaltedMajority(LOCAL, { fileCheck });
    for (const id of ['n1', 'n2']) {
      expect(predict(cluster, type, id)).toMatchObject({
        level: 1,
        text: expect.stringContaining(`discards the memory of ${id}, which may be the last copy`),
      });
    }
  });

  it('needs no question if the memory is kept, saved or not needed', () => {
    const lost = withHaltedMajority(LOCAL);
    const serving = withStatuses(
      { ...LOCAL, leader: asNodeId('n1') },
      { n3: { ...alone, halted } },
    );
    const consequences = [
      predict(lost, 'pause', 'n2'),
      predict(lost, 'restart', 'n2'),
      predict(lost, 'kill', 'n1'),
      predict(serving, 'kill', 'n3'),
    ];
    expect(consequences.map(({ level }) => level)).toEqual([0, 0, 0, 0]);
  });
});
