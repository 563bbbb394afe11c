import { expect, it } from 'vitest';
import { asNodeId } from '../../../src/base/brand.ts';
import type { ClusterStatus } from '../../../src/cluster/driver.ts';
import { findOldRelease } from '../../../src/store/net/peers/protocol.ts';
import { fakeClusterStatus, withNode } from '../../support/fake-picture.ts';
import { examine } from '../../support/findings.ts';

const AUDIT = { credentials: new Map(), errors: new Map() };

const running = (...versions: string[]): ClusterStatus =>
  versions.reduce((cluster, version, at) => withNode(cluster, `n${at + 1}`, {}, { version }), {
    ...fakeClusterStatus(3),
    dir: null,
  } as ClusterStatus);

it.each(['0.8.0', '0.14.0'])('names a node of %s as unsupported', (version) => {
  expect(examine(running('0.16.0', '0.16.0', version), [], AUDIT)).toMatchObject([
    { kind: 'versions', nodes: ['n3'], fix: expect.stringContaining('upgrade n3') },
  ]);
});

it('advises to upgrade unsupported nodes together, and not one at a time', () => {
  const cluster = running('0.6.0', '0.6.0', '0.6.0');
  expect(examine(cluster, [], AUDIT)).toMatchObject([
    { fix: expect.stringContaining('stop n1, n2 and n3 together') },
  ]);
  expect(examine({ ...cluster, dir: '/clusters/old' }, [], AUDIT)).toMatchObject([
    { fix: expect.stringMatching(/stop.*start --detach/) },
  ]);
});

it('only notes a node of the last release', () => {
  expect(examine(running('0.16.0', '0.16.0', '0.15.0'), [], AUDIT)).toMatchObject([
    { kind: 'versions', nodes: [], text: expect.stringContaining('different versions') },
  ]);
});

it('names a node that its peers refuse as too old, and blames no other', () => {
  const refusal = findOldRelease('n3', null) ?? '';
  const link = {
    peer: asNodeId('n3'),
    connected: false,
    rttMs: null,
    queuedBytes: 0,
    refusal,
    refusalKind: 'old-release',
  };
  const cluster = ['n1', 'n2'].reduce(
    (sofar, id) => withNode(sofar, id, {}, { links: [link] }),
    running('0.16.0', '0.16.0', '0.6.0'),
  );

  expect(examine(cluster).filter(({ severity }) => severity === 'error')).toMatchObject([
    { kind: 'versions', nodes: ['n3'], fix: expect.stringContaining('upgrade n3') },
  ]);
});
