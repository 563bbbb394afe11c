import { describe, expect, it } from 'vitest';
import { asLogIndex, asMillis, asNodeId, asTerm, asWallClockTime, type NodeId } from '../../../src/base/brand.ts';
import { createSeededRandom } from '../../../src/base/random.ts';
import { encodeKvCommand } from '../../../src/store/kv/command-text.ts';
import type { KvCommand } from '../../../src/store/kv/commands.ts';
import type { KvMachine } from '../../../src/store/kv/machine.ts';
import type { LogEntry } from '../../../src/store/raft/stored-state.ts';
import { StateComparison } from '../../../src/store/replica/state-comparison.ts';
import { ReplicaWorld } from '../../support/replica-world.ts';

const put = (key: string, value: string): KvCommand => ({ type: 'put', key, value, request: null });

/** Something was applied on this node alone. */
function damage(world: ReplicaWorld, id: NodeId, command = put('a', 'damaged')): void {
  const replica = world.replica(id);
  (replica.machine as KvMachine).apply(replica.appliedIndex, encodeKvCommand(command));
}

function write(world: ReplicaWorld, id: NodeId, value: string): void {
  const answer = world.propose(id, encodeKvCommand(put('a', value)));
  world.until('an answer', () => answer.outcome !== null);
  expect(answer.outcome?.ok).toBe(true);
}

/** A cluster with a few writes, at rest. */
function settled(size: number): { readonly world: ReplicaWorld; readonly leader: NodeId; readonly followers: readonly NodeId[] } {
  const world = new ReplicaWorld(size);
  const leader = world.elect();
  write(world, leader, 'first');
  world.run(2_000);
  return { world, leader, followers: world.members.map(({ id }) => id).filter((id) => id !== leader) };
}

const stopped = (world: ReplicaWorld, id: NodeId) => world.replica(id).states.divergence?.stopped === true;

const readHere = (world: ReplicaWorld, id: NodeId) => {
  const result: { outcome: unknown } = { outcome: null };
  world.replica(id).read(
    asMillis(world.now + 5_000),
    (outcome) => {
      result.outcome = outcome;
    },
    'here',
  );
  world.until('an answer', () => result.outcome !== null);
  return result.outcome;
};

describe('a replica whose state differs from the majority', () => {
  it('stops serving at the next write, while the others go on', () => {
    const { world, leader, followers } = settled(3);
    const [odd, even] = followers as [NodeId, NodeId];
    expect(readHere(world, odd)).toEqual({ ok: true });
    damage(world, odd);
    world.run(1_000);
    write(world, leader, 'second');
    world.until('it stops', () => stopped(world, odd), 1_500);
    expect(world.replica(odd).states.divergence?.from.toSorted()).toEqual([leader, even].toSorted());
    expect(readHere(world, odd)).toEqual({ ok: false, error: 'NOT_LEADER' });
    expect(readHere(world, even)).toEqual({ ok: true });
    write(world, leader, 'third');
    world.run(10_000);
    expect([leader, even].map((id) => world.replica(id).states.divergence)).toEqual([null, null]);
  });

  it('is told apart by its sessions alone', () => {
    const { world, leader, followers } = settled(3);
    const [odd] = followers as [NodeId];
    const keys = world.replica(odd).machine.revision;
    damage(world, odd, { type: 'open-session' });
    expect(world.replica(odd).machine.revision).toBe(keys);
    write(world, leader, 'second');
    world.until('it stops', () => stopped(world, odd), 1_500);
  });

  it('steps down when it leads, and is not elected again', () => {
    const { world, leader, followers } = settled(3);
    damage(world, leader);
    const waiting = world.propose(leader, encodeKvCommand(put('b', 'asked of the wrong one')));
    world.until('it stops', () => stopped(world, leader), 2_500);
    world.until('a reply', () => waiting.outcome !== null);
    world.until('another leads', () => followers.some((id) => id === world.leader()), 3_000);
    const next = world.elect();
    const other = followers.find((id) => id !== next) as NodeId;
    write(world, next, 'by the next');
    // The log of the one that is left is as long, and still it must not win with this vote.
    world.kill(next);
    world.replica(leader).campaign();
    world.run(5_000);
    expect(world.leader()).toBeNull();
    expect(world.replica(leader).coreStatus().role).toBe('follower');
    world.start(next);
    world.until('one of the others leads', () => [next, other].some((id) => id === world.leader()));
  });

  it('answers those who wait: a write that was proposed may have happened', () => {
    const { world, leader } = settled(3);
    damage(world, leader);
    write(world, leader, 'second');
    world.syncMs = 800;
    const proposed = world.propose(leader, encodeKvCommand(put('b', '1')), 60_000);
    world.until('it stops', () => stopped(world, leader), 700);
    expect(proposed.outcome).toEqual({ ok: false, error: 'UNKNOWN_OUTCOME' });
    expect(world.propose(leader, encodeKvCommand(put('b', '2'))).outcome).toEqual({ ok: false, error: 'NOT_LEADER' });
  });

  it('does not serve after a restart either, though its log brings the right state back', () => {
    const { world, leader, followers } = settled(3);
    const [odd] = followers as [NodeId];
    damage(world, odd);
    write(world, leader, 'second');
    world.until('it stops', () => stopped(world, odd));
    world.kill(odd);
    world.start(odd);
    expect(readHere(world, odd)).toEqual({ ok: false, error: 'NOT_LEADER' });
    world.run(5_000);
    expect(readHere(world, odd)).toEqual({ ok: false, error: 'NOT_LEADER' });
  });

  it('is found when it comes back to a cluster that has nothing to do', () => {
    const { world, followers } = settled(3);
    const [odd] = followers as [NodeId];
    world.run(60_000);
    world.isolate(odd);
    world.run(3_000);
    damage(world, odd);
    world.cut.clear();
    world.until('it stops', () => stopped(world, odd), 5_000);
  });
});

describe('replicas that differ without a majority on either side', () => {
  it.each([2, 4])('all go on, and all say so: %i nodes', (size) => {
    const { world, leader, followers } = settled(size);
    const odd = followers.slice(0, size / 2);
    for (const id of odd) damage(world, id);
    write(world, leader, 'second');
    world.run(3_000);
    const all = world.members.map(({ id }) => id);
    const even = all.filter((id) => !odd.includes(id));
    for (const id of all) {
      const { stopped: isStopped, from } = world.replica(id).states.divergence ?? {};
      expect([isStopped, from]).toEqual([false, odd.includes(id) ? even : odd.toSorted()]);
    }
    expect(world.leader()).toBe(leader);
  });

  it('say no more of it once they are equal', () => {
    const { world, leader, followers } = settled(2);
    const [odd] = followers as [NodeId];
    damage(world, odd);
    world.run(10_000);
    write(world, leader, 'second');
    world.until('both say so', () => [leader, odd].every((id) => world.replica(id).states.divergence !== null));
    world.kill(odd);
    world.start(odd);
    world.until('both are fine', () => [leader, odd].every((id) => world.replica(id).states.divergence === null));
  });

  it('are decided when the third comes', () => {
    const { world, leader, followers } = settled(3);
    const [odd, away] = followers as [NodeId, NodeId];
    world.kill(away);
    damage(world, odd);
    write(world, leader, 'second');
    world.until('both say so', () => [leader, odd].every((id) => world.replica(id).states.divergence?.stopped === false));
    world.start(away);
    world.until('it stops', () => stopped(world, odd), 12_000);
    world.until('the leader is fine', () => world.replica(leader).states.divergence === null, 12_000);
  });
});

describe('what the comparison costs', () => {
  it('is one message to each member when a cluster comes to rest, and then nothing', () => {
    const { world } = settled(5);
    const before = world.sent.get('state-hash') ?? 0;
    world.run(600_000);
    expect(world.sent.get('state-hash')).toBe(before);
  });

  it('is one message a second to each member under any load', () => {
    const world = new ReplicaWorld(3);
    const leader = world.elect();
    world.run(3_000);
    const before = world.sent.get('state-hash') ?? 0;
    for (let at = 0; at < 5_000; at += 10) {
      for (let i = 0; i < 4; i += 1) world.propose(leader, encodeKvCommand(put(`${i}`, `${at}`)));
      world.run(10);
    }
    const sent = (world.sent.get('state-hash') ?? 0) - before;
    expect(sent).toBeGreaterThanOrEqual(4 * 6);
    expect(sent).toBeLessThanOrEqual(6 * 6);
  });
});

describe('the places of the log that are compared', () => {
  it('are the same for a replica that began with a snapshot', () => {
    const random = createSeededRandom(5);
    let time = 1_700_000_000_000;
    const log: LogEntry[] = Array.from({ length: 2_000 }, (_, i) => {
      time += random.next() < 0.02 ? random.integer(0, 5_000) : random.integer(0, 3);
      return { index: asLogIndex(i + 1), term: asTerm(1), time: asWallClockTime(time), kind: 'noop', data: '' };
    });
    const placesFrom = (start: number): readonly number[] => {
      const comparison = new StateComparison();
      const last = log[start - 1];
      if (last !== undefined) comparison.restored(last.time);
      return log.slice(start).flatMap((entry) => {
        comparison.applied(entry, () => 0);
        return comparison.takeDue()?.index ?? [];
      });
    };
    const whole = placesFrom(0);
    expect(whole.length).toBeGreaterThan(30);
    for (const start of [1, 100, 777, 1_999]) expect(placesFrom(start)).toEqual(whole.filter((index) => index > start));
  });
});

describe('a vote request to a replica that has stopped', () => {
  it('is refused with a word that older releases know', () => {
    const { world, leader, followers } = settled(3);
    const [odd, other] = followers as [NodeId, NodeId];
    damage(world, odd);
    write(world, leader, 'second');
    world.until('it stops', () => stopped(world, odd));
    world.kill(leader);
    world.until('a refusal', () =>
      world.member(other).events.some((event) => event.type === 'vote-received' && event.from === odd && !event.granted),
    );
    const refusals = world
      .member(other)
      .events.flatMap((event) => (event.type === 'vote-received' && event.from === asNodeId(odd) ? [event.refusal] : []));
    expect(refusals).toContain('repairing');
  });
});
