import { describe, expect, it } from 'vitest';
import { asLogIndex, asNodeId, asTerm, type NodeId } from '../../../src/base/brand.ts';
import type { RaftMessage } from '../../../src/protocol/raft/messages.ts';
import { CoreCluster } from '../../support/core-cluster.ts';

const N1 = asNodeId('n1');
const N2 = asNodeId('n2');
const N3 = asNodeId('n3');

/** Delivers and ticks until `done`; fails after `limitMs`. */
function runUntil(cluster: CoreCluster, done: () => boolean, limitMs = 5_000): void {
  for (const end = cluster.now + limitMs; !done();) {
    expect(cluster.now, 'in time').toBeLessThan(end);
    while (cluster.wire[0] !== undefined) cluster.deliver(cluster.wire[0]);
    if (done()) return;
    cluster.advance(10);
    for (const { id } of cluster.up()) cluster.tick(id);
  }
}

const run = (cluster: CoreCluster, ms: number): void => {
  const end = cluster.now + ms;
  runUntil(cluster, () => cluster.now >= end, ms + 20);
};

/** Three nodes with n1 as the leader of term 1 and five entries everywhere. */
function working(ids: readonly string[] = ['n1', 'n2', 'n3']): CoreCluster {
  const cluster = new CoreCluster({ ids, hellos: true }).startAll(true);
  cluster.step(N1, { type: 'campaign' });
  runUntil(cluster, () => cluster.leader() === N1);
  for (const data of ['a', 'b', 'c', 'd']) cluster.propose(N1, data);
  runUntil(cluster, () => cluster.up().every(({ appliedIndex }) => appliedIndex === 5));
  return cluster;
}

const lose = (cluster: CoreCluster, ...nodes: readonly NodeId[]): void => {
  for (const id of nodes) cluster.wipe(id);
};

describe('a node with an empty disk', () => {
  it('answers nothing but hellos until every other member has answered', () => {
    const cluster = working();
    lose(cluster, N3);
    cluster.crash(N2);
    const sent: RaftMessage[] = [];
    cluster.accepts = (message) => {
      if (message.from === N3) sent.push(message);
      return true;
    };

    cluster.start(N3);
    run(cluster, 3_000);
    expect(new Set(sent.map(({ type }) => type))).toEqual(new Set(['hello']));
    expect(cluster.status(N3)).toMatchObject({
      term: 0,
      repairing: true,
      waitsFor: 'n3 has an empty disk and waits for n2 to answer',
      awaitedPeers: [N2],
      election: null,
    });

    expect(cluster.node(N3).disk.isEmpty).toBe(true);
    cluster.start(N2);
    runUntil(cluster, () => cluster.leader() !== null && !cluster.status(N3).repairing);
  });

  it('has written that it repairs before it says another word, and gets its vote back without an election', () => {
    const cluster = working();
    lose(cluster, N3);
    let first: { readonly type: string; readonly hardState: unknown } | null = null;
    cluster.accepts = (message) => {
      if (message.from === N3 && message.type !== 'hello') {
        first ??= { type: message.type, hardState: cluster.node(N3).disk.hardState };
      }
      return true;
    };

    cluster.start(N3);
    runUntil(cluster, () => first !== null);
    expect(first).toEqual({
      type: 'append-reply',
      hardState: { term: 1, votedFor: N3, repairFrom: 2 },
    });

    runUntil(cluster, () => !cluster.status(N3).repairing);
    expect(cluster.status(N3)).toMatchObject({ term: 1, commitIndex: 5 });
    expect(cluster.status(N1)).toMatchObject({ role: 'leader', term: 1 });
  });

  it('halts with another one of three, and says so', () => {
    const cluster = working();
    lose(cluster, N2, N3);
    cluster.start(N2);
    cluster.start(N3);
    run(cluster, 5_000);
    for (const id of [N2, N3]) {
      expect(cluster.status(id).waitsFor).toMatch(
        /^2 of 3 disks are empty \(n2, n3\).*raftkv-tui recover.*doctor shows the steps/,
      );
    }
    expect(cluster.leader()).toBeNull();
  });

  it('finds out that a cluster is new, one node after the other, and nobody repairs', () => {
    const cluster = new CoreCluster({ ids: ['n1', 'n2', 'n3'], hellos: true });
    const repairs: string[] = [];
    cluster.onEvent = (id, { type }) => {
      if (type === 'repair') repairs.push(id);
    };

    cluster.start(N1);
    run(cluster, 700);
    cluster.start(N2);
    run(cluster, 2_000);
    expect(cluster.leader()).toBeNull();
    cluster.start(N3);
    runUntil(cluster, () => cluster.leader() !== null);
    run(cluster, 1_000);
    expect(repairs).toEqual([]);
  });

  it('takes a cluster for new whose first election was cut short', () => {
    const cluster = new CoreCluster({ ids: ['n1', 'n2', 'n3'], hellos: true });
    // n1 has voted for itself, and then all went down.
    cluster.node(N1).disk.hardState = { term: asTerm(1), votedFor: N1, repairFrom: null };
    cluster.startAll();
    runUntil(cluster, () => cluster.leader() !== null);
  });

  it('helps no leader that was replaced with the help of its former disk', () => {
    const cluster = working();
    const cutOff = (lonely: NodeId): void => {
      cluster.accepts = ({ from, to }) => from !== lonely && to !== lonely;
    };

    cutOff(N1);
    for (const id of [N2, N3]) cluster.step(id, { type: 'peer-closed', peer: N1 });
    cluster.step(N3, { type: 'campaign' });
    runUntil(cluster, () => cluster.status(N3).commitIndex === 6);
    lose(cluster, N2);
    cutOff(N3);
    cluster.start(N2);
    cluster.propose(N1, 'e');
    run(cluster, 400);
    expect(cluster.status(N1)).toMatchObject({
      role: 'leader',
      term: 1,
      lastIndex: 6,
      commitIndex: 5,
    });

    cluster.accepts = () => true;
    runUntil(cluster, () => cluster.up().every(({ appliedIndex }) => appliedIndex >= 6));
  });

  it('does not take a cluster for new because each member had no entry when it answered', () => {
    const cluster = new CoreCluster({ ids: ['n1', 'n2', 'n3'], hellos: true });
    const cut = new Set([N2]);
    cluster.accepts = ({ from, to }) => !cut.has(from) && !cut.has(to);
    cluster.startAll(true);
    cluster.step(N3, { type: 'campaign' });
    runUntil(cluster, () => cluster.leader() === N3 && cluster.status(N1).commitIndex === 1);
    lose(cluster, N1);

    // n2 answers n1 before it has the entry that n3 will send it.
    cluster.accepts = ({ from, to }) => from !== N3 && to !== N3;
    cluster.start(N1);
    runUntil(
      cluster,
      () => cluster.status(N1).waitsFor === 'n1 has an empty disk and waits for n3 to answer',
    );

    cluster.accepts = ({ from, to }) => from !== N1 && to !== N1;
    runUntil(cluster, () => cluster.status(N2).commitIndex > 0);
    lose(cluster, N3);
    cluster.accepts = ({ from, to }) => from !== N2 && to !== N2;
    cluster.start(N3);
    runUntil(
      cluster,
      () =>
        cluster.status(N1).waitsFor === 'n1 has an empty disk and is asking the other nodes again',
    );

    cluster.accepts = () => true;
    run(cluster, 3_000);
    for (const id of [N1, N3]) {
      expect(cluster.status(id).waitsFor).toMatch(/^2 of 3 disks are empty \(n1, n3\)/);
    }
  });

  it('votes at once in a cluster of two, which could elect nobody else', () => {
    const cluster = working(['n1', 'n2']);
    lose(cluster, N2);
    cluster.crash(N1);
    cluster.start(N1);
    cluster.start(N2);
    runUntil(cluster, () => cluster.leader() !== null && !cluster.status(N2).repairing);
    expect(cluster.status(N2).commitIndex).toBeGreaterThanOrEqual(5);
  });
});

describe('a cluster in which damage has left no entry', () => {
  it.each([
    { damaged: [N1, N2, N3], lost: [] },
    { damaged: [N1, N2], lost: [N3] },
    { damaged: [N1], lost: [N2, N3] },
  ])(
    'halts instead of starting empty, with the logs of $damaged damaged and the disks of $lost lost',
    ({ damaged, lost }) => {
      const cluster = working();
      lose(cluster, ...lost);
      for (const id of damaged) {
        cluster.crash(id);
        cluster.node(id).disk.damage(asLogIndex(1));
      }

      // The second start finds no damage any more.
      for (let start = 1; start <= 2; start += 1) {
        cluster.startAll();
        run(cluster, 5_000);
        for (const id of [N1, N2, N3]) {
          expect(cluster.status(id)).toMatchObject({ leader: null, repairing: true, lastIndex: 0 });
          cluster.crash(id);
        }
      }
    },
  );

  it('elects its first leader if the damaged log is the only one, and the other disks are whole', () => {
    const cluster = new CoreCluster({ ids: ['n1', 'n2', 'n3'], hellos: true });
    for (const id of [N1, N2, N3]) {
      cluster.node(id).disk.hardState = { term: asTerm(1), votedFor: id, repairFrom: null };
    }
    cluster.node(N1).disk.damage(asLogIndex(1));
    cluster.startAll();
    runUntil(cluster, () => cluster.leader() !== null && !cluster.status(N1).repairing);
    expect(cluster.status(N1).commitIndex).toBe(1);
  });
});
