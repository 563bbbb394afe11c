import { describe, expect, it } from 'vitest';
import { asNodeId, type NodeId } from '../../../../src/base/brand.ts';
import type { MembershipChange } from '../../../../src/store/raft/members/change.ts';
import { CoreCluster } from '../../../support/core-cluster.ts';

const [N1, N2, N3, N4, N5] = ['n1', 'n2', 'n3', 'n4', 'n5'].map(asNodeId) as [
  NodeId,
  NodeId,
  NodeId,
  NodeId,
  NodeId,
];

const add = (id: NodeId): MembershipChange => ({
  type: 'add',
  id,
  url: `ws://${id}`,
  staysLearner: false,
});
const remove = (id: NodeId): MembershipChange => ({ type: 'remove', id });

/** Cores that talk by themselves; messages arrive at once. */
class Members {
  readonly cluster: CoreCluster;
  readonly cut = new Set<NodeId>();

  constructor(...ids: NodeId[]) {
    this.cluster = new CoreCluster({ ids, hellos: true });
    this.cluster.accepts = ({ from, to }) => !this.cut.has(from) && !this.cut.has(to);
    this.cluster.startAll(true);
    this.lead(N1);
  }

  run(ms: number): void {
    for (let passed = 0; passed <= ms; passed += 10) {
      for (
        let message = this.cluster.wire[0];
        message !== undefined;
        message = this.cluster.wire[0]
      ) {
        this.cluster.deliver(message);
      }
      this.cluster.advance(10);
      for (const { id } of this.cluster.up()) this.cluster.tick(id);
    }
  }

  lead(id: NodeId): void {
    for (let tries = 0; tries < 10 && this.cluster.leader() !== id; tries += 1) {
      const leader = this.cluster.leader();
      if (leader === null) this.cluster.step(id, { type: 'campaign' });
      else this.cluster.step(leader, { type: 'transfer-leadership', to: id });
      this.run(600);
    }
    expect(this.cluster.leader()).toBe(id);
  }

  /** As a replica does it: asks again while the leader waits for answers. */
  change(change: MembershipChange, isForced = false) {
    for (let left = 200; ; left -= 1) {
      const result = this.propose(change, isForced);
      if (result === null || result.ok || result.reason !== 'not-yet' || left === 0) return result;
      this.run(10);
    }
  }

  propose(change: MembershipChange, isForced = false) {
    const leader = this.cluster.leader();
    return leader === null ? null : this.cluster.changeMembers(leader, change, isForced);
  }

  configurationOf(id: NodeId) {
    return this.cluster.status(id).configuration;
  }
}

describe('a change of the members', () => {
  it('adds a node with an empty disk as a learner, and promotes it once it has caught up', () => {
    const members = new Members(N1, N2, N3);
    members.cluster.propose(N1, 'before');
    members.cluster.createNode(N4);
    members.run(500);
    expect(members.cluster.status(N4)).toMatchObject({
      role: 'learner',
      lastIndex: 0,
      waitsFor: expect.stringContaining('added'),
    });

    expect(members.change(add(N4))).toMatchObject({ ok: true });
    expect(members.configurationOf(N1)).toEqual({
      voters: [N1, N2, N3],
      outgoing: [],
      learners: [N4],
    });

    members.run(1_500);
    const grown = { voters: [N1, N2, N3, N4], outgoing: [], learners: [] };
    for (const id of [N1, N2, N3, N4]) expect(members.configurationOf(id)).toEqual(grown);
    expect(members.cluster.core(N4).addresses.get(N4)).toBe('ws://n4');
    members.lead(N4);
  });

  it('adds it also while another member is away', () => {
    const members = new Members(N1, N2, N3);
    members.run(1_000);
    members.cluster.crash(N3);
    members.cluster.createNode(N4);
    expect(members.change(add(N4))).toMatchObject({ ok: true });
    members.run(3_000);
    expect(members.configurationOf(N4).voters).toEqual([N1, N2, N3, N4]);
  });

  it('grows from one node to three and back', () => {
    const members = new Members(N1);
    for (const id of [N2, N3]) {
      members.cluster.createNode(id);
      expect(members.change(add(id))).toMatchObject({ ok: true });
      members.run(2_000);
    }

    expect(members.configurationOf(N3).voters).toEqual([N1, N2, N3]);
    for (const id of [N3, N2]) {
      expect(members.change(remove(id))).toMatchObject({ ok: true });
      members.run(1_000);
    }

    expect(members.configurationOf(N1)).toEqual({ voters: [N1], outgoing: [], learners: [] });
    expect(members.change(remove(N1))).toMatchObject({ reason: 'last-voter' });
    expect(members.cluster.propose(N1, 'alone')).toMatchObject({ ok: true });
  });

  it('removes the leader, which hands over first', () => {
    const members = new Members(N1, N2, N3);
    expect(members.change(remove(N1))).toMatchObject({ ok: true });
    members.run(300);
    const leader = members.cluster.leader();
    expect([N2, N3]).toContain(leader);
    members.run(300);
    expect(members.configurationOf(N2)).toEqual({ voters: [N2, N3], outgoing: [], learners: [] });
    expect(members.configurationOf(N1).voters).toEqual([N2, N3]);
    expect(members.cluster.status(N1).role).toBe('learner');
    const { term } = members.cluster.status(N2);
    members.run(5_000);
    expect(members.cluster.status(N2).term).toBe(term);
  });

  it('removes a leader that no other node takes over from: it does not count itself, and steps down', () => {
    const members = new Members(N1, N2, N3);
    const { accepts } = members.cluster;
    members.cluster.accepts = (message) => message.type !== 'timeout-now' && accepts(message);
    expect(members.change(remove(N1))).toMatchObject({ ok: true });
    members.run(700);
    expect(members.configurationOf(N1)).toEqual({ voters: [N2, N3], outgoing: [], learners: [] });
    members.run(1_500);
    expect(members.cluster.status(N1).role).toBe('learner');
    expect([N2, N3]).toContain(members.cluster.leader());
  });

  it('is completed by the next leader', () => {
    const members = new Members(N1, N2, N3);
    members.run(1_000);
    members.cluster.createNode(N4);
    members.run(100);
    members.change({ ...add(N4), staysLearner: true } as MembershipChange);
    members.run(1_000);
    members.change({ type: 'promote', id: N4 });

    // The joint configuration is out, and its leader gone.
    for (const message of members.cluster.wire.filter(({ from }) => from === N1)) {
      members.cluster.deliver(message);
    }

    expect(members.configurationOf(N2).outgoing).toEqual([N1, N2, N3]);
    members.cluster.crash(N1);
    members.run(4_000);
    expect(members.configurationOf(N2)).toEqual({
      voters: [N1, N2, N3, N4],
      outgoing: [],
      learners: [],
    });
  });

  it.each([
    ['hands over when its own address is about to change', N1, false, false],
    ['stays when it has moved already', N1, true, true],
    ['stays when a follower moves', N2, false, true],
  ])('has a leader that %s', (_, id, hasMoved, stays) => {
    const members = new Members(N1, N2, N3);
    expect(members.change({ type: 'update', id, url: 'ws://moved', hasMoved })).toMatchObject({
      ok: true,
    });
    members.run(300);
    expect([members.cluster.leader() === null, members.cluster.leader() === N1]).toEqual([
      false,
      stays,
    ]);
  });

  it('is one at a time', () => {
    const members = new Members(N1, N2, N3);
    members.cluster.createNode(N4);
    expect(members.change(add(N4))).toMatchObject({ ok: true });
    expect(members.change(remove(N3))).toMatchObject({ reason: 'change-under-way' });
  });

  it('waits for the first commit of a leader, which knows by then what earlier leaders have changed (Ongaro 2015)', () => {
    const members = new Members(N1, N2, N3);
    members.run(1_000);
    const { accepts } = members.cluster;
    members.cluster.accepts = (message) => message.type !== 'append-reply' && accepts(message);
    members.cluster.crash(N1);
    members.cluster.step(N2, { type: 'peer-closed', peer: N1 });
    members.cluster.step(N3, { type: 'peer-closed', peer: N1 });
    members.run(200);
    expect([N2, N3]).toContain(members.cluster.leader());
    expect(members.propose(remove(N1), true)).toEqual({ ok: false, reason: 'not-yet' });
    members.cluster.accepts = accepts;
    members.run(100);
    expect(members.change(remove(N1))).toMatchObject({ ok: true });
  });

  it('is refused where it makes no sense, with the reason', () => {
    const members = new Members(N1, N2, N3);
    members.run(1_000);
    expect(members.change(add(N2))).toMatchObject({ reason: 'already-member' });
    expect(members.change(remove(N5))).toMatchObject({ reason: 'unknown-member' });
    expect(members.change({ type: 'promote', id: N5 })).toMatchObject({ reason: 'unknown-member' });
    expect(members.change({ type: 'update', id: N5, url: 'ws://x' })).toMatchObject({
      reason: 'unknown-member',
    });
    expect(members.change(remove(N3))).toMatchObject({ ok: true });
    members.run(300);
    expect(members.change(add(N3))).toMatchObject({ reason: 'former-member' });
  });

  it('that would stop writes is refused unless it is forced', () => {
    const members = new Members(N1, N2, N3);
    members.run(1_000);
    members.cut.add(N3);
    members.run(700);
    expect(members.change(remove(N2))).toMatchObject({
      reason: 'would-stop-writes',
      detail: expect.stringContaining('n3'),
    });
    expect(members.change(remove(N3))).toMatchObject({ ok: true });
  });

  // The bug: the others waited for the paused leader, though all of them were up.
  it('leaves a learner with the newest log that stands when a voter in an older, joint configuration needs its vote', () => {
    const members = new Members(N1, N2, N3);
    members.lead(N2);
    members.cluster.createNode(N4);
    expect(
      members.change({ type: 'add', id: N4, url: 'ws://n4', staysLearner: true }),
    ).toMatchObject({ ok: true });

    members.run(1_500);
    // Only N2 has the configuration that would promote N4.
    members.cut.add(N2);
    expect(members.change({ type: 'promote', id: N4 }, true)).toMatchObject({ ok: true });

    // N3 votes for the next leader, and gets no entry from it. N4 does.
    const accepts = members.cluster.accepts;
    members.cluster.accepts = (message) =>
      accepts(message) && (message.to !== N3 || message.type !== 'append-request');
    for (let tries = 0; tries < 40 && members.cluster.status(N1).role !== 'leader'; tries += 1) {
      members.cluster.step(N1, { type: 'campaign' });
      members.run(100);
    }

    expect(members.cluster.status(N4).lastTerm).toBeGreaterThan(
      members.cluster.status(N3).lastTerm,
    );

    expect(members.configurationOf(N2).outgoing).toEqual([N1, N2, N3]);
    members.cluster.crash(N1);
    members.cut.clear();
    members.cluster.accepts = accepts;
    members.run(10_000);
    expect([N2, N3]).toContain(members.cluster.leader());
    expect(members.configurationOf(N2)).toMatchObject({ voters: [N1, N2, N3], learners: [N4] });
  });

  it('asks the voters that stay once more: one that has just lost its disk must not be the only one with a vote', () => {
    const members = new Members(N1, N2, N3);
    members.run(1_000);
    members.cluster.crash(N2);
    expect(members.change(remove(N3))).toMatchObject({
      reason: 'would-stop-writes',
      detail: expect.stringContaining('n2'),
    });
    members.cluster.start(N2);
    members.run(1_000);
    expect(members.change(remove(N3))).toMatchObject({ ok: true });
  });
});

describe('a node with an empty disk that hears of a change which is never committed', () => {
  const N6 = asNodeId('n6');
  const N7 = asNodeId('n7');

  /**
   * Only `n1` has the change, after `entries` other entries. It exchanges nothing but hellos. `n2`
   * leads.
   */
  function abandoned(entries: number, change: MembershipChange): Members {
    const members = new Members(N1, N2, N3, N4, N5);
    for (const id of [N6, N7]) members.cluster.createNode(id);
    members.cluster.accepts = ({ from, to, type }) =>
      type === 'hello' || (from !== N1 && to !== N1);
    for (let count = 0; count < entries; count += 1) members.cluster.propose(N1, 'lost');
    expect(members.change(change, true)).toMatchObject({ ok: true });
    members.run(3_000);
    members.lead(N2);
    return members;
  }

  function replaceDisk(members: Members): void {
    members.cluster.wipe(N5);
    members.cluster.start(N5);
    members.run(3_000);
  }

  it.each([
    ['adds a node', 0, add(N7)],
    ['adds a node, beyond the end of the log', 20, add(N7)],
    ['removes a voter', 0, remove(N4)],
  ])('follows its log again if the change %s', (_, entries, change) => {
    const members = abandoned(entries, change);
    replaceDisk(members);
    expect(members.configurationOf(N5)).toEqual({
      voters: [N1, N2, N3, N4, N5],
      outgoing: [],
      learners: [],
    });
  });

  it('waits for the members of the most up-to-date log, not for those of the highest index', () => {
    const members = abandoned(20, add(N7));
    members.change(add(N6));
    members.run(2_000);
    members.cluster.crash(N6);
    replaceDisk(members);
    expect(members.cluster.status(N5).waitsFor).toBe(
      'n5 has an empty disk and waits for n6 to answer',
    );
  });
});
