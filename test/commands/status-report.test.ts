import { describe, expect, it } from 'vitest';
import { asNodeId } from '../../src/base/brand.ts';
import type { ClusterStatus, ObservedNode } from '../../src/cluster/driver.ts';
import {
  clusterStatusExitCode,
  clusterStatusJson,
  formatClusterStatus,
} from '../../src/commands/status-report.ts';
import { fakeClusterStatus, withNode, withoutStatus } from '../support/fake-picture.ts';

const dead = (status: ClusterStatus, ...ids: readonly string[]): ClusterStatus =>
  ids.reduce((sofar, id) => withNode(sofar, id, { state: 'down' }), status);
const led: ClusterStatus = { ...fakeClusterStatus(3), leader: asNodeId('n1') };

describe('the exit code of status', () => {
  it('is 0 while a majority serves', () => {
    expect(clusterStatusExitCode(led)).toBe(0);
    expect(clusterStatusExitCode(dead(led, 'n3'))).toBe(0);
  });

  it('is 4 without a majority, and without a leader', () => {
    expect(clusterStatusExitCode(dead(led, 'n2', 'n3'))).toBe(4);
    expect(clusterStatusExitCode({ ...led, leader: null })).toBe(4);
    expect(clusterStatusExitCode({ ...dead(led, 'n1', 'n2', 'n3'), leader: null })).toBe(4);
  });

  it('is 0 for a cluster that was stopped', () => {
    const stopped = led.nodes.map(
      (node): ObservedNode => ({ ...node, state: 'down', isStopped: true }),
    );
    expect(clusterStatusExitCode({ ...led, leader: null, nodes: stopped })).toBe(0);
    expect(formatClusterStatus({ ...led, dir: '/home/demo', nodes: stopped }).at(-1)).toMatch(
      /stopped.*start --cluster demo/,
    );
  });
});

it('says of a node that only others can reach that it is not reached from here', () => {
  const elsewhere = withoutStatus({ ...led, dir: null }, 'n3');
  expect(formatClusterStatus(elsewhere)[0]).toContain('3/3 up');
  expect(formatClusterStatus(elsewhere).find((line) => line.startsWith('n3'))).toContain(
    'not reached',
  );
});

describe('the versions in status', () => {
  const upgraded = (...ids: readonly string[]) =>
    ids.reduce((sofar, id) => withNode(sofar, id, {}, { version: '0.2.0' }), led);

  it('stand in the first line when all running nodes have the same', () => {
    expect(formatClusterStatus(dead(upgraded('n1', 'n2'), 'n3'))[0]).toBe(
      'demo  2/3 up  T1  n1 leads  version 0.2.0',
    );
  });

  it('are listed with their nodes during an upgrade', () => {
    const status = upgraded('n1', 'n3');
    expect(formatClusterStatus(status).at(-1)).toBe(
      'versions: 0.2.0 on n1, n3; an older release on n2',
    );
    expect(clusterStatusJson(status)['nodes']).toMatchObject([
      { version: '0.2.0' },
      { version: null },
      { version: '0.2.0' },
    ]);
  });
});
