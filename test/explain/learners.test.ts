/** The bug: predictions and explanations counted learners towards a majority. */
import { describe, expect, it } from 'vitest';
import { asNodeId } from '../../src/base/brand.ts';
import type { ClusterAction } from '../../src/cluster/actions.ts';
import {
  computeConnectivity,
  connectivityAfterAction,
  listVoters,
} from '../../src/explain/connectivity.ts';
import { predictActionConsequence } from '../../src/explain/consequence.ts';
import { forecastImpact } from '../../src/explain/forecast.ts';
import { explainLogEntry } from '../../src/explain/why-entry.ts';
import { explainLeadership } from '../../src/explain/why-leader.ts';
import { FAKE_NOW, fakeClusterStatus, fakeLog, withNode } from '../support/fake-picture.ts';

const n1 = asNodeId('n1');
const n2 = asNodeId('n2');
const n3 = asNodeId('n3');
const n4 = asNodeId('n4');
const configuration = { voters: [n1, n2, n3], outgoing: [], learners: [n4] };
const status = withNode(
  withNode(fakeClusterStatus(4), 'n1', {}, { configuration }),
  'n4',
  {},
  { role: 'learner' },
);
const context = { status, events: [], wall: FAKE_NOW, failure: null };
const preview = (action: ClusterAction) => predictActionConsequence(status, action).text;

describe('a learner', () => {
  it('gives the side of a partition no quorum', () => {
    expect(
      preview({
        type: 'partition',
        groups: [
          [n1, n4],
          [n2, n3],
        ],
        forMs: null,
      }),
    ).toMatch(/^n2, n3 keep a majority; n1 leads on the other side/);
  });

  it('is not expected to win an election', () => {
    const after = connectivityAfterAction(computeConnectivity(status), status, {
      type: 'kill',
      nodes: [n1],
      forMs: null,
    });
    expect(forecastImpact(status, after, 'closed').winners).toEqual([n2, n3]);
    expect(preview({ type: 'transfer', to: n4 })).toBe('n4 is a learner: it cannot become leader');
    expect(preview({ type: 'campaign', node: n4 })).toBe(
      'n4 is a learner: it cannot start an election',
    );
  });

  it('does not count for the quorum that keeps a leader', () => {
    expect(explainLeadership(context).join(' ')).toContain('n2 and n3 follow it: 3 of 3 nodes');
  });

  it('does not help to commit an entry', () => {
    const ahead = [n1, n4].reduce(
      (sofar, id) => withNode(sofar, id, {}, fakeLog([1, 1, 1, 1], 3)),
      status,
    );
    expect(explainLogEntry({ ...context, status: ahead }, 4)[0]).toContain(
      'on n1 and n4, 1 of the 2 that are needed',
    );
  });

  it('is not a voter while there is no leader', () => {
    expect(listVoters({ ...status, leader: null })).toEqual([n1, n2, n3]);
  });

  it('is not a voter while it is down and there is no leader', () => {
    const down = withNode(status, 'n4', { state: 'down' }, null);
    expect(listVoters({ ...down, leader: null })).toEqual([n1, n2, n3]);
  });
});
