import { expect, it } from 'vitest';
import { asNodeId } from '../../src/base/brand.ts';
import type { ClusterAction } from '../../src/cluster/actions.ts';
import { predictActionConsequence } from '../../src/explain/consequence.ts';
import { fakeClusterStatus, withNode } from '../support/fake-picture.ts';

const nodes = [asNodeId('n1')];

it.each<[number, ClusterAction, RegExp]>([
  [4_000, { type: 'pause', nodes, forMs: null }, /within 12 s/],
  [4_000, { type: 'kill', nodes, forMs: null }, /within 4 s/],
  [4_000, { type: 'stall', nodes, stallMs: 2_000 }, /^n1 is blocked/],
  [150, { type: 'stall', nodes, stallMs: 400 }, /an election follows/],
  [150, { type: 'pause', nodes, forMs: null }, /within 1.5 s/],
])('uses an election timeout of %d ms for %j', (electionMs, action, text) => {
  const status = ['n1', 'n2', 'n3'].reduce(
    (cluster, id) => withNode(cluster, id, {}, { settings: { electionMs } }),
    fakeClusterStatus(3),
  );
  expect(predictActionConsequence(status, action).text).toMatch(text);
});
