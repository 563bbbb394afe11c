import { describe, expect, it } from 'vitest';
import { asNodeId, type NodeId } from '../../../../src/base/brand.ts';
import { ELECTION_MS, HEARTBEAT_MS } from '../../../support/core-cluster.ts';
import { add } from '../../../walks/starts.ts';
import { World } from '../../../walks/world.ts';

const [N1, N2, N3, N4] = ['n1', 'n2', 'n3', 'n4'].map(asNodeId) as [NodeId, NodeId, NodeId, NodeId];

/** n1 leads. CoreCluster throws when one of Raft's invariants is violated. */
function led(
  ids: readonly NodeId[],
  options: { leaseMs?: number; learners?: readonly NodeId[] } = {},
): World {
  const world = new World({ ids, ...options });
  world.pass(0);
  world.cluster.step(N1, { type: 'campaign' });
  world.flow();
  return world;
}

/** With `isDistant`, each message takes a heartbeat interval. */
function run(world: World, ms: number, isDistant = false): void {
  for (let left = ms; left > 0; left -= HEARTBEAT_MS) {
    world.pass(HEARTBEAT_MS);
    if (isDistant) world.wave();
    else world.flow();
  }
}

function stepUntil(world: World, done: () => boolean): void {
  for (const end = world.cluster.now + 10 * ELECTION_MS; !done();) {
    expect(world.cluster.now, 'in time').toBeLessThan(end);
    if (!world.step()) world.pass(HEARTBEAT_MS);
  }
}

function wipe(world: World, id: NodeId): void {
  world.cluster.wipe(id);
  world.restart(id);
}

/**
 * No other node takes over from n1, so it appends the configuration without itself. That entry has
 * not left it yet.
 */
function leaving(): World {
  const world = led([N1, N2, N3, N4]);
  world.losesHandovers = true;
  world.cluster.changeMembers(N1, { type: 'remove', id: N1 }, true);
  stepUntil(world, () => world.cluster.core(N1).configuration.removed !== undefined);
  return world;
}

describe('a node with an empty disk, while a member is removed', () => {
  it('waits for the leaving member as long as a voter does not know of the removal', () => {
    const world = leaving();
    world.held.add('n1>n2');
    world.flow();
    world.paused.add(N1);
    wipe(world, N4);
    world.flow();
    expect(world.cluster.status(N4).waitsFor).toBe(
      'n4 has an empty disk and waits for n1 to answer',
    );

    expect(world.cluster.core(N4).peerView.members).toContain(N1);
    run(world, 10 * ELECTION_MS);
    expect(world.cluster.status(N4).repairing).toBe(false);
  });

  it('can rely on the voters that know of the removal to give that member no vote', () => {
    const world = leaving();
    world.wave();
    world.restart(N1);
    world.cluster.advance(ELECTION_MS);
    world.cluster.step(N1, { type: 'campaign' });
    world.flow();
    expect(world.cluster.status(N1)).toMatchObject({ role: 'pre-candidate', term: 1 });
  });

  it('elects no log that lacks a write which the leaving leader can still commit', () => {
    const world = leaving();
    const { cluster } = world;

    // All have the removal, but n1 does not hear that. Only n4 acknowledges its last write.
    world.held.add('n2>n1').add('n3>n1');
    world.flow();
    world.held.add('n1>n2').add('n1>n3');
    cluster.propose(N1, 'last');
    world.flow();
    world.paused.add(N1);

    // n2 hears nothing but hellos, so it stays in the term of n1.
    const { accepts } = cluster;
    cluster.accepts = (message) =>
      (message.type === 'hello' || message.to !== N2) && accepts(message);
    wipe(world, N4);
    run(world, 10 * ELECTION_MS);
    expect(world.leaders).toEqual([]);
  });

  it('is filled in a cluster of two whose third member is gone for good', () => {
    const world = led([N1, N2, N3]);
    world.stop(N3);
    world.cluster.changeMembers(N1, { type: 'remove', id: N3 }, true);
    world.flow();
    world.restart(N1);
    wipe(world, N2);
    run(world, 4 * ELECTION_MS);
    expect(world.cluster.status(N2)).toMatchObject({ repairing: false, leader: N1 });
  });
});

describe('a node with an empty disk that has heard of an uncommitted change', () => {
  function abandoning(): World {
    const world = led([N1, N2, N3]);
    for (const id of [N2, N3]) world.cutLink(N1, id);
    world.cluster.changeMembers(N1, add(N4));
    run(world, 4 * ELECTION_MS);
    world.cutLink(N2, N3);
    world.restoreLink(N1, N3);
    wipe(world, N3);
    world.flow();
    expect(world.cluster.status(N3).waitsFor).toBe(
      'n3 has an empty disk and waits for n2, n4 to answer',
    );

    return world;
  }

  it('does not report that change as committed', () => {
    const core = abandoning().cluster.core(N3);
    expect([core.memberList.since, core.areMembersCommitted]).toEqual([0, false]);
    expect(core.addresses.get(N4)).toBe('ws://n4');
  });

  it('stops waiting for the new node when a newer log does not have it', () => {
    const world = abandoning();
    world.restoreLink(N2, N3);
    run(world, 6 * ELECTION_MS);
    expect(world.cluster.status(N3).repairing).toBe(false);
    expect(world.cluster.core(N3).addresses.has(N4)).toBe(false);
  });
});

describe('a node that repairs its log', () => {
  it('helps the other voter of three if the leader has answered before it died', () => {
    const world = led([N1, N2, N3]);
    wipe(world, N3);
    stepUntil(world, () => world.cluster.status(N3).waitsFor === undefined);
    world.stop(N1);
    run(world, 4 * ELECTION_MS);
    expect(world.cluster.status(N3)).toMatchObject({ repairing: false, leader: N2 });
  });

  it('relies on the answer of a leader after that node has stopped leading', () => {
    const world = led([N1, N2, N3]);
    wipe(world, N3);
    stepUntil(world, () => world.cluster.status(N3).waitsFor === undefined);
    world.stop(N2);
    world.restart(N1);
    run(world, 4 * ELECTION_MS);
    expect(world.cluster.status(N3)).toMatchObject({ repairing: false, leader: N1 });
  });

  it('helps two voters of four if the leader has died with a longer log', () => {
    const world = led([N1, N2, N3, N4]);
    world.held.add('n1>n2').add('n1>n3');
    world.cluster.propose(N1, 'lost');
    wipe(world, N4);
    stepUntil(world, () => world.cluster.status(N4).waitsFor === undefined);
    world.stop(N1);
    run(world, 8 * ELECTION_MS);
    expect(world.cluster.status(N4).repairing).toBe(false);
  });

  it('is told the term of a witness only when that term is on its disk', () => {
    const world = led([N1, N2]);
    world.restart(N1);
    world.hung.add(N1);
    wipe(world, N2);
    const terms = new Set<number>();
    const { accepts } = world.cluster;
    world.cluster.accepts = (message) => {
      if (message.type === 'hello' && message.from === N1) terms.add(message.term);
      return accepts(message);
    };

    run(world, ELECTION_MS / 2);
    expect([world.cluster.status(N1).term, [...terms]]).toEqual([2, [1]]);
    world.hung.clear();
    world.flow();
    expect([...terms]).toEqual([1, 2]);
  });

  it('keeps a second empty disk waiting, and that one says why', () => {
    const world = led([N1, N2, N3]);
    wipe(world, N2);
    stepUntil(world, () => world.cluster.node(N2).disk.hardState.repairFrom !== null);
    world.restart(N1);
    world.restart(N2);
    wipe(world, N3);
    run(world, 4 * ELECTION_MS);
    expect(world.cluster.status(N3).waitsFor).toBe(
      'n3 has an empty disk and waits until a leader has repaired the log of n2',
    );
  });
});

describe('a leader', () => {
  it.each([
    ['without leases', {}],
    ['with leases, when each heartbeat starts a read round', { leaseMs: ELECTION_MS / 2 }],
  ])('fills a new disk whose answers take longer than a heartbeat, %s', (_, options) => {
    const world = led([N1, N2, N3], options);
    wipe(world, N3);
    run(world, 4 * ELECTION_MS, true);
    expect(world.cluster.status(N3)).toMatchObject({ repairing: false, term: 1, commitIndex: 1 });
  });

  it('does not count a voter that has rejected its own entries when it removes another one', () => {
    const world = led([N1, N2]);
    wipe(world, N2);
    stepUntil(world, () => world.cluster.node(N2).disk.hardState.repairFrom !== null);
    world.flow();
    expect(world.cluster.changeMembers(N1, { type: 'remove', id: N1 })).toEqual({
      ok: false,
      reason: 'not-yet',
    });

    world.wave();
    world.wave();
    expect(world.cluster.changeMembers(N1, { type: 'remove', id: N1 })).toEqual({
      ok: false,
      reason: 'not-yet',
    });
  });

  it('does not count a voter whose repair waits for an entry to be committed', () => {
    const world = led([N1, N2]);
    const { cluster } = world;
    world.hung.add(N1);
    cluster.propose(N1, 'slow');
    wipe(world, N2);
    run(world, ELECTION_MS / 2);
    expect(cluster.status(N2)).toMatchObject({ repairing: true, lastIndex: 2, commitIndex: 1 });
    cluster.changeMembers(N1, { type: 'remove', id: N1 });
    world.flow();
    expect(cluster.changeMembers(N1, { type: 'remove', id: N1 })).toEqual({
      ok: false,
      reason: 'not-yet',
    });

    world.hung.clear();
    world.flow();
    expect(cluster.changeMembers(N1, { type: 'remove', id: N1 }).ok).toBe(true);
  });

  it('answers no read by its lease once it has appended its own removal', () => {
    const world = led([N1, N2], { leaseMs: ELECTION_MS / 2 });
    const { cluster } = world;
    cluster.changeMembers(N1, { type: 'remove', id: N1 }, true);
    cluster.propose(N1, 'slow');
    stepUntil(world, () => cluster.core(N2).durableIndex === 2);
    world.hung.add(N2);
    run(world, ELECTION_MS / 2);
    expect(cluster.granted.has(cluster.read(N1, 'lease') ?? '')).toBe(true);
    run(world, ELECTION_MS);
    expect(cluster.status(N1)).toMatchObject({
      role: 'leader',
      configuration: { voters: [N2], outgoing: [] },
    });

    expect(cluster.granted.has(cluster.read(N1, 'lease') ?? '')).toBe(false);
  });

  it('confirms a first start only to the process of the learner that asked', () => {
    const world = led([N1, N2, N3], { learners: [N3] });
    world.held.add('n2>n1');
    wipe(world, N3);
    world.flow();

    // Only the first question has a read round that n2 has confirmed.
    world.held.add('n1>n2');
    wipe(world, N3);
    world.flow();
    world.held.delete('n2>n1');
    world.flow();
    expect(world.cluster.status(N3).waitsFor).toBeDefined();
    world.held.clear();
    world.flow();
    expect(world.cluster.status(N3).waitsFor).toBeUndefined();
  });
});

describe('the voter that a removal leaves alone', () => {
  it('withholds its vote for the leader until it knows that the removal is committed', () => {
    const world = led([N1, N2], { leaseMs: ELECTION_MS / 2 });
    const { cluster } = world;
    world.losesHandovers = true;
    cluster.changeMembers(N1, { type: 'remove', id: N1 }, true);
    stepUntil(world, () => cluster.core(N2).configuration.removed !== undefined);
    expect(cluster.core(N2).areMembersCommitted).toBe(false);
    cluster.step(N2, { type: 'campaign' });
    expect(cluster.status(N2).role).toBe('follower');
    world.flow();
    expect(cluster.core(N2).areMembersCommitted).toBe(true);
    cluster.step(N2, { type: 'campaign' });
    world.flow();
    expect(world.leaders).toEqual([N2]);
  });
});
