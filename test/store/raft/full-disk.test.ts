import { expect, it } from 'vitest';
import { asNodeId } from '../../../src/base/brand.ts';
import { CoreCluster } from '../../support/core-cluster.ts';

const n1 = asNodeId('n1');
const n2 = asNodeId('n2');

it('a follower does not acknowledge entries that arrive in the turn in which it learns that its disk is full', () => {
  const cluster = new CoreCluster({ ids: [n1, n2], quickDisks: false }).startAll();
  const settle = (): void => {
    for (let round = 0; round < 20; round += 1) {
      for (const message of [...cluster.wire]) cluster.deliver(message);
      for (const id of [n1, n2]) cluster.persist(id);
    }
  };
  cluster.step(n1, { type: 'campaign' });
  settle();
  const follower = cluster.node(n2);
  cluster.propose(n1, 'first');
  for (const message of [...cluster.wire]) cluster.deliver(message);
  cluster.propose(n1, 'second');
  expect(cluster.wire).toMatchObject([{ entries: [{ data: 'second' }] }]);

  for (const message of cluster.wire.splice(0)) {
    cluster.core(n2).step(cluster.now, { type: 'message', message });
  }
  follower.isFull = true;
  cluster.persist(n2);
  settle();
  expect(cluster.status(n1)).toMatchObject({ lastIndex: 3, commitIndex: 1 });

  follower.isFull = false;
  cluster.step(n2, { type: 'room' });
  settle();
  cluster.propose(n1, 'third');
  settle();
  expect(cluster.status(n1).commitIndex).toBe(4);
});
