import { describe, expect, it } from 'vitest';
import { asMillis, asNodeId, asTerm, type NodeId } from '../../../src/base/brand.ts';
import type { ClusterStatus, ObservedNode } from '../../../src/cluster/driver.ts';
import { EtcdClusterEvents } from '../../../src/drivers/etcd/cluster-events.ts';
import type { MemberStatus } from '../../../src/protocol/status/status.ts';
import { fakeStatus } from '../../support/fake-status.ts';

const IDS = ['n1', 'n2', 'n3'].map(asNodeId);

/** All follow `leader`; `changes` are what one node has instead. */
function clusterStatusOf(
  leader: string,
  term: number,
  seenAt: number,
  changes: Readonly<Record<string, Partial<ObservedNode> & { readonly sync?: number }>> = {},
): ClusterStatus {
  const nodes = IDS.map((id): ObservedNode => {
    const { sync = 1, ...change } = changes[id] ?? {};
    const status: Partial<MemberStatus> = {
      role: id === leader ? 'leader' : 'follower',
      term: asTerm(term),
      leader: asNodeId(leader),
      sync: { p50Ms: sync, p99Ms: sync, maxMs: sync, count: 100 },
    };

    return {
      id,
      url: `http://${id}:2379`,
      pid: null,
      state: 'up',
      status: fakeStatus(id, status),
      seenAt,
      ...change,
    };
  });

  return {
    name: 'etcd',
    dir: null,
    nodes,
    leader: asNodeId(leader),
    term: asTerm(term),
    faults: [],
  };
}

function eventsBetween(
  ...statuses: readonly (readonly [ClusterStatus, number])[]
): readonly string[] {
  const detector = new EtcdClusterEvents();
  const first = statuses[0]?.[0] ?? clusterStatusOf('n1', 2, 0);
  let before: ClusterStatus = {
    ...first,
    nodes: first.nodes.map((node) => ({ ...node, status: null })),
  };

  const told: string[] = [];
  for (const [status, now] of statuses) {
    for (const { node, text } of detector.compare(before, status, now)) {
      told.push(`${node} ${text}`);
    }
    before = status;
  }

  return told;
}

const gone = (id: NodeId | string): Readonly<Record<string, Partial<ObservedNode>>> => ({
  [id]: { state: 'down', silence: 'nothing listens there' },
});

describe('the cause of an election', () => {
  it('is a leader that does not answer, though its silence is noticed after the election', () => {
    const told = eventsBetween(
      [clusterStatusOf('n1', 2, 0), 0],
      [clusterStatusOf('n2', 3, 0, { n2: { seenAt: 1_000 } }), 1_000],
      [clusterStatusOf('n2', 3, 1_500, gone('n1')), 2_000],
    );
    expect(told).toContain('n2 leads in term 3 (n1 does not answer)');
    expect(told).toContain('n1 does not answer: nothing listens there');
    expect(told.filter((text) => text.includes('leads in term 3'))).toHaveLength(1);
  });

  it.each([
    [
      'is a restart if the former leader started after it was seen leading',
      2_000,
      'n1 was started again',
    ],
    [
      'is not a restart just because the cluster is young',
      20_000,
      'the previous leader n1 still runs, so its messages were lost or late',
    ],
  ])('%s', (_, uptimeMs, cause) => {
    const n1 = {
      status: fakeStatus(asNodeId('n1'), {
        role: 'follower',
        term: asTerm(3),
        uptimeMs: asMillis(uptimeMs),
      }),
    };

    const events = eventsBetween(
      [clusterStatusOf('n1', 2, 0), 0],
      [clusterStatusOf('n2', 3, 10_500, { n1 }), 10_000],
    );

    expect(events).toContainEqual(expect.stringContaining(`n2 leads in term 3 (${cause}`));
  });

  it('is a cut if the former leader answers, but has not heard of the new term', () => {
    const n1 = {
      status: fakeStatus(asNodeId('n1'), {
        role: 'follower',
        term: asTerm(2),
        leader: null,
        uptimeMs: asMillis(90_000),
      }),
    };

    const events = eventsBetween(
      [clusterStatusOf('n1', 2, 0), 0],
      [clusterStatusOf('n2', 3, 1_500, { n1 }), 1_000],
    );

    expect(events).toContain('n2 leads in term 3 (the previous leader n1 seems to be cut off)');
  });

  it('is the slow disk of a leader that still answers', () => {
    const slow = { n1: { sync: 900 } };
    const told = eventsBetween(
      [clusterStatusOf('n1', 2, 0, slow), 0],
      [clusterStatusOf('n2', 3, 1_500, slow), 1_000],
    );
    expect(told).toContain('n2 leads in term 3 (n1 led, and its disk takes 900 ms for a sync)');
  });

  it('is told after a while where the former leader stays silent without failing', () => {
    const told = eventsBetween(
      [clusterStatusOf('n1', 2, 0), 0],
      [clusterStatusOf('n2', 3, 0), 1_000],
      [clusterStatusOf('n2', 3, 0), 4_100],
    );
    expect(told.some((text) => text.startsWith('n2 leads in term 3'))).toBe(true);
  });
});

it('alarms and a database that comes near its quota are told once', () => {
  const database = (allocatedBytes: number): ObservedNode['database'] => ({
    usedBytes: 10,
    allocatedBytes,
    quotaBytes: 100,
  });

  const told = eventsBetween(
    [clusterStatusOf('n1', 2, 0, { n3: { database: database(50), alarms: [] } }), 0],
    [clusterStatusOf('n1', 2, 1, { n3: { database: database(85), alarms: [] } }), 1],
    [clusterStatusOf('n1', 2, 2, { n3: { database: database(100), alarms: ['no-space'] } }), 2],
    [clusterStatusOf('n1', 2, 3, { n3: { database: database(20), alarms: [] } }), 3],
  );

  expect(told.slice(-3)).toEqual([
    'n3 its database is over 80 % of its quota',
    'n3 alarm NOSPACE: the cluster refuses writes',
    'n3 alarm NOSPACE disarmed',
  ]);
});

it('does not say that a leader steps down after its restart', () => {
  const told = eventsBetween(
    [clusterStatusOf('n1', 2, 0), 0],
    [clusterStatusOf('n1', 2, 500, gone('n1')), 1_000],
    [clusterStatusOf('n3', 3, 2_500), 2_000],
  );
  expect(told).toContain('n1 follows n3 in term 3');
});
