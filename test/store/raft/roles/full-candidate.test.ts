import { expect, it } from 'vitest';
import { asNodeId, type NodeId } from '../../../../src/base/brand.ts';
import { CoreCluster, ELECTION_MS } from '../../../support/core-cluster.ts';

const [n1, n2, n3, n4] = ['n1', 'n2', 'n3', 'n4'].map(asNodeId) as [NodeId, NodeId, NodeId, NodeId];

// A learner campaigned because of a promotion that it then dropped with its other unstored entries,
// and failed an assertion.
it.each(['before', 'during'])(
  'leaves a learner out of the election if its promotion finds no room %s the pre-vote',
  (when) => {
    const cluster = new CoreCluster({
      ids: [n1, n2, n3],
      hellos: true,
      quickDisks: false,
    }).startAll(true);
    const settle = (slowDisk?: NodeId): void => {
      for (;;) {
        const writer = cluster
          .up()
          .find(({ id, unsynced }) => id !== slowDisk && unsynced.length > 0);
        if (writer !== undefined) cluster.persist(writer.id);
        else if (cluster.wire[0] === undefined) return;
        else cluster.deliver(cluster.wire[0]);
      }
    };
    const run = (ms: number): void => {
      for (let passed = 0; passed < ms; passed += 10) {
        cluster.advance(10);
        for (const { id } of cluster.up()) cluster.tick(id);
        settle();
      }
    };
    cluster.step(n1, { type: 'campaign' });
    run(100);
    cluster.createNode(n4);
    cluster.changeMembers(n1, { type: 'add', id: n4, url: 'ws://n4', staysLearner: true });
    run(2 * ELECTION_MS);

    cluster.node(n4).isFull = true;
    cluster.accepts = ({ to }) => to === n4;
    expect(cluster.changeMembers(n1, { type: 'promote', id: n4 }).ok).toBe(true);
    settle(when === 'during' ? n4 : undefined);
    cluster.crash(n1);
    cluster.accepts = () => true;
    for (const id of [n2, n3, n4]) cluster.step(id, { type: 'peer-closed', peer: n1 });
    cluster.advance(100);
    cluster.tick(n4);
    settle();

    expect(cluster.status(n4)).toMatchObject({ role: 'learner', term: 1 });
    run(2 * ELECTION_MS);
    expect([n2, n3]).toContain(cluster.leader());
  },
);
