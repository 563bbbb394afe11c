import { describe, expect, it } from 'vitest';
import { asLogIndex, asTerm, asWallClockTime, type NodeId } from '../../../src/base/brand.ts';
import { createSeededRandom } from '../../../src/base/random.ts';
import type { LogEntry } from '../../../src/protocol/raft/log-entry.ts';
import { encodeKvCommand } from '../../../src/store/kv/command-text.ts';
import type { KvCommand } from '../../../src/store/kv/commands.ts';
import type { KvMachine } from '../../../src/store/kv/machine.ts';
import { StateComparison } from '../../../src/store/replica/state-comparison.ts';
import { SimReplicas } from '../../support/sim-replicas.ts';

const put = (key: string, value: string): KvCommand => ({ type: 'put', key, value, request: null });

/** Something was applied on this node alone. */
function damage(world: SimReplicas, id: NodeId, command = put('a', 'damaged')): void {
  // The simulator would report the damage before the nodes can find it.
  world.cluster.referee.observe = () => {};
  world.cluster.folders.diverged = () => {};
  const replica = world.replica(id);
  (replica.machine as KvMachine).apply(replica.appliedIndex, encodeKvCommand(command));
}

async function write(world: SimReplicas, id: NodeId, value: string): Promise<void> {
  const answer = world.propose(id, encodeKvCommand(put('a', value)));
  await world.until('an answer', () => answer.outcome !== null);
  expect(answer.outcome?.ok).toBe(true);
}

/** A cluster with a few writes, at rest. */
async function settled(size: number): Promise<{
  readonly world: SimReplicas;
  readonly leader: NodeId;
  readonly followers: readonly NodeId[];
}> {
  const world = new SimReplicas(size);
  const leader = await world.elect();
  await write(world, leader, 'first');
  await world.run(2_000);
  return {
    world,
    leader,
    followers: world.members.map(({ id }) => id).filter((id) => id !== leader),
  };
}

const stopped = (world: SimReplicas, id: NodeId) =>
  world.replica(id).stateExchange.divergence?.stopped === true;

const readHere = async (world: SimReplicas, id: NodeId) => {
  const result = world.read(id, 5_000, 'here');
  await world.until('an answer', () => result.outcome !== null);
  return result.outcome;
};

describe('a replica whose state differs from the majority', () => {
  it('stops serving at the next write, while the others go on', async () => {
    const { world, leader, followers } = await settled(3);
    const [odd, even] = followers as [NodeId, NodeId];
    expect(await readHere(world, odd)).toEqual({ ok: true });
    damage(world, odd);
    await world.run(1_000);
    await write(world, leader, 'second');
    await world.until('it stops', () => stopped(world, odd), 1_500);
    expect(world.replica(odd).stateExchange.divergence?.from.toSorted()).toEqual(
      [leader, even].toSorted(),
    );

    expect(await readHere(world, odd)).toEqual({ ok: false, error: 'NOT_LEADER' });
    expect(await readHere(world, even)).toEqual({ ok: true });
    await write(world, leader, 'third');
    await world.run(10_000);
    expect([leader, even].map((id) => world.replica(id).stateExchange.divergence)).toEqual([
      null,
      null,
    ]);
  });

  it('is told apart by its sessions alone', async () => {
    const { world, leader, followers } = await settled(3);
    const [odd] = followers as [NodeId];
    const keys = world.replica(odd).machine.revision;
    damage(world, odd, { type: 'open-session' });
    expect(world.replica(odd).machine.revision).toBe(keys);
    await write(world, leader, 'second');
    await world.until('it stops', () => stopped(world, odd), 1_500);
  });

  it('steps down when it leads, and is not elected again', async () => {
    const { world, leader, followers } = await settled(3);
    damage(world, leader);
    const waiting = world.propose(leader, encodeKvCommand(put('b', 'asked of the wrong one')));
    await world.until('it stops', () => stopped(world, leader), 2_500);
    await world.until('a reply', () => waiting.outcome !== null);
    await world.until('another leads', () => followers.some((id) => id === world.leader()), 3_000);
    const next = await world.elect();
    const other = followers.find((id) => id !== next) as NodeId;
    await write(world, next, 'by the next');

    // The log of the one that is left is as long, and still it must not win with this vote.
    world.member(next).crash();
    world.replica(leader).campaign();
    await world.run(5_000);
    expect(world.leader()).toBeNull();
    expect(world.replica(leader).coreStatus().role).toBe('follower');
    await world.start(next);
    await world.until('one of the others leads', () =>
      [next, other].some((id) => id === world.leader()),
    );
  });

  it('answers those who wait: a write that was proposed may have happened', async () => {
    const { world, leader } = await settled(3);
    damage(world, leader);
    await write(world, leader, 'second');
    world.syncMs = 800;
    const proposed = world.propose(leader, encodeKvCommand(put('b', '1')), 60_000);
    await world.until('it stops', () => stopped(world, leader), 700);
    expect(proposed.outcome).toEqual({ ok: false, error: 'UNKNOWN_OUTCOME' });
    expect(world.propose(leader, encodeKvCommand(put('b', '2'))).outcome).toEqual({
      ok: false,
      error: 'NOT_LEADER',
    });
  });

  it('does not serve after a restart either, though its log brings the right state back', async () => {
    const { world, leader, followers } = await settled(3);
    const [odd] = followers as [NodeId];
    damage(world, odd);
    await write(world, leader, 'second');
    await world.until('it stops', () => stopped(world, odd));
    await world.run(100);
    world.member(odd).crash();
    await world.start(odd);
    expect(await readHere(world, odd)).toEqual({ ok: false, error: 'NOT_LEADER' });
    await world.run(5_000);
    expect(await readHere(world, odd)).toEqual({ ok: false, error: 'NOT_LEADER' });
  });

  it('is found when it comes back to a cluster that has nothing to do', async () => {
    const { world, followers } = await settled(3);
    const [odd] = followers as [NodeId];
    await world.run(60_000);
    world.isolate(odd);
    await world.run(3_000);
    damage(world, odd);
    world.heal();
    await world.until('it stops', () => stopped(world, odd), 5_000);
  });
});

describe('replicas that differ without a majority on either side', () => {
  it.each([2, 4])('all go on, and all say so: %i nodes', async (size) => {
    const { world, leader, followers } = await settled(size);
    const odd = followers.slice(0, size / 2);
    for (const id of odd) damage(world, id);
    await write(world, leader, 'second');
    await world.run(3_000);
    const all = world.members.map(({ id }) => id);
    const even = all.filter((id) => !odd.includes(id));
    for (const id of all) {
      const { stopped: isStopped, from } = world.replica(id).stateExchange.divergence ?? {};
      expect([isStopped, from]).toEqual([false, odd.includes(id) ? even : odd.toSorted()]);
    }

    expect(world.leader()).toBe(leader);
  });

  it('say no more of it once they are equal', async () => {
    const { world, leader, followers } = await settled(2);
    const [odd] = followers as [NodeId];
    damage(world, odd);
    await world.run(10_000);
    await write(world, leader, 'second');
    await world.until('both say so', () =>
      [leader, odd].every((id) => world.replica(id).stateExchange.divergence !== null),
    );

    world.member(odd).crash();
    await world.start(odd);
    await world.until('both are fine', () =>
      [leader, odd].every((id) => world.replica(id).stateExchange.divergence === null),
    );
  });

  it('are decided when the third comes', async () => {
    const { world, leader, followers } = await settled(3);
    const [odd, away] = followers as [NodeId, NodeId];
    world.member(away).crash();
    damage(world, odd);
    await write(world, leader, 'second');
    await world.until('both say so', () =>
      [leader, odd].every((id) => world.replica(id).stateExchange.divergence?.stopped === false),
    );

    await world.start(away);
    await world.until('it stops', () => stopped(world, odd), 12_000);
    await world.until(
      'the leader is fine',
      () => world.replica(leader).stateExchange.divergence === null,
      12_000,
    );
  });
});

describe('what the comparison costs', () => {
  it('is one message to each member when a cluster comes to rest, and then nothing', async () => {
    const { world } = await settled(5);
    const before = world.delivered.get('state-hash') ?? 0;
    await world.run(600_000);
    expect(world.delivered.get('state-hash')).toBe(before);
  });

  it('is one message a second to each member under any load', async () => {
    const world = new SimReplicas(3);
    const leader = await world.elect();
    await world.run(3_000);
    const before = world.delivered.get('state-hash') ?? 0;
    for (let at = 0; at < 5_000; at += 10) {
      for (let i = 0; i < 4; i += 1) world.propose(leader, encodeKvCommand(put(`${i}`, `${at}`)));
      await world.run(10);
    }
    const sent = (world.delivered.get('state-hash') ?? 0) - before;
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
      return {
        index: asLogIndex(i + 1),
        term: asTerm(1),
        time: asWallClockTime(time),
        kind: 'noop',
        data: '',
      };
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
    for (const start of [1, 100, 777, 1_999]) {
      expect(placesFrom(start)).toEqual(whole.filter((index) => index > start));
    }
  });
});

describe('a vote request to a replica that has stopped', () => {
  it('is refused with a word that older releases know', async () => {
    const { world, leader, followers } = await settled(3);
    const [odd, other] = followers as [NodeId, NodeId];
    damage(world, odd);
    await write(world, leader, 'second');
    await world.until('it stops', () => stopped(world, odd));
    world.member(leader).crash();
    const refusals = (): readonly unknown[] =>
      world.events.flatMap(({ id, event }) =>
        id === other && event.type === 'vote-received' && event.from === odd && !event.granted
          ? [event.refusal]
          : [],
      );

    await world.until('a refusal', () => refusals().length > 0);
    expect(refusals()).toContain('repairing');
  });
});
