import { expect, it } from 'vitest';
import { asNodeId, asTerm } from '../../src/base/brand.ts';
import type { ClusterStatus } from '../../src/cluster/driver.ts';
import type { MemberStatus } from '../../src/protocol/status/status.ts';
import { runShellLine } from '../../src/shell/run-line.ts';
import { fakeClusterStatus, withNode } from '../support/fake-picture.ts';
import { contextOf, fakeCluster } from './fake-cluster.ts';

it.each([
  ['kill leader', 'refresh'],
  ['-w json fault isolate n1,!followers', 'refresh'],
  ['partition minority/majority', 'refresh'],
  ['at leader get a', 'refresh'],
  ['elect n2', 'refresh'],
  ['kill n2', 'poll'],
  ['faults', 'poll'],
  ['put leader followers', ''],
])('before %s, updates the status by %j', async (line, expected) => {
  const calls: string[] = [];
  const record = (name: string) => async (): Promise<void> => void calls.push(name);
  await runShellLine(
    line,
    contextOf({
      ...fakeCluster(fakeClusterStatus(3)),
      refresh: record('refresh'),
      poll: record('poll'),
    }),
  );
  expect(calls.join()).toBe(expected);
});

/** n2 has led term 2 and is paused, n4 is down, and n1 has led term 1. */
function afterPause(first: Partial<MemberStatus>, third: Partial<MemberStatus>): ClusterStatus {
  const silent = withNode(
    withNode(fakeClusterStatus(4), 'n2', { state: 'paused' }, null),
    'n4',
    { state: 'down' },
    null,
  );

  const term = asTerm(2);
  const status = withNode(
    withNode(silent, 'n1', {}, first),
    'n3',
    {},
    { term, lastTerm: term, votedFor: null, ...third },
  );

  return { ...status, term, leader: first.leader === null ? null : status.leader };
}

const DEPOSED = { role: 'follower', leader: null } as const;
const KNOWS = { leader: asNodeId('n2') };

it.each([
  ['kill', 'the last leader is known', 'n1,n3,n4', afterPause(DEPOSED, KNOWS)],
  ['kill', 'a replaced leader still has its role', 'n1,n3,n4', afterPause({}, KNOWS)],
  ['isolate', 'the last leader is unknown', 'n1,n3', afterPause(DEPOSED, DEPOSED)],
  ['isolate', 'only an earlier leader is known', 'n1,n3', afterPause({}, DEPOSED)],
  ['restart', 'no node leads', 'n1,n2,n3,n4', afterPause(DEPOSED, KNOWS)],
  ['resume', 'no node leads', 'n1,n2,n3,n4', afterPause(DEPOSED, DEPOSED)],
])('%s followers, if %s, acts on %s', async (type, _, nodes, status) => {
  const cluster = fakeCluster(status);
  await runShellLine(`${type} followers`, contextOf(cluster));
  expect(cluster.actions).toMatchObject([{ type, nodes: nodes.split(',') }]);
});
