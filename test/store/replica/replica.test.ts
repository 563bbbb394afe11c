import { describe, expect, it, vi } from 'vitest';
import { asLogIndex, type NodeId } from '../../../src/base/brand.ts';
import type { SimNode } from '../../../src/lab/sim/machine/node.ts';
import { encodeKvCommand } from '../../../src/store/kv/command-text.ts';
import { SimReplicas } from '../../support/sim-replicas.ts';

const put = (key: string, value: string): string =>
  encodeKvCommand({ type: 'put', key, value, request: null });

/** Cuts the machine's power, and looks for the entry in what remains of its log. */
function hasSynced(node: SimNode, data: string): boolean {
  node.losePower();
  return node.disk.paths(/\/wal\//).some((path) => node.disk.files.read(path).includes(data));
}

describe('a replica among others', () => {
  it('acknowledges a put only when a majority has it on disk', async () => {
    const world = new SimReplicas(3);
    const leader = await world.elect();
    world.syncMs = 40;
    const answer = world.propose(leader, put('a', '1'));
    await world.until('an answer', () => answer.outcome !== null);
    expect(answer.outcome?.ok).toBe(true);
    const holders = world.members.filter((node) => hasSynced(node, put('a', '1')));
    expect(holders.length).toBeGreaterThanOrEqual(2);
  });

  it('appends a write only after the writes that it must follow', async () => {
    const world = new SimReplicas(3);
    const leader = await world.elect();
    const opened = world.propose(leader, encodeKvCommand({ type: 'open-session' }));
    await world.until('a session', () => opened.outcome !== null);
    const session = opened.outcome?.ok ? opened.outcome.at.index : 0;
    const write = async (...sequences: readonly number[]): Promise<readonly unknown[]> => {
      const answers = sequences.map((sequence) => {
        const request = {
          session,
          sequence,
          acknowledged: 0,
          after: sequence === 1 ? [] : [sequence - 1],
        };

        return world.propose(
          leader,
          encodeKvCommand({ type: 'put', key: 'k', value: '', request }),
          5_000,
          { request },
        );
      });

      await world.until('the answers', () => answers.every(({ outcome }) => outcome !== null));
      return answers.map(({ outcome }) => (outcome?.ok ? 'ok' : outcome?.error));
    };

    expect(await write(2, 1, 3)).toEqual(['OVERLOADED', 'ok', 'OVERLOADED']);
    expect(await write(2, 3, 4)).toEqual(['ok', 'ok', 'ok']);
  });

  it('keeps every acknowledged put through a loss of power on all nodes', async () => {
    const world = new SimReplicas(5);
    const leader = await world.elect();
    const answers = Array.from({ length: 100 }, (_, i) =>
      world.propose(leader, put(`k${i}`, `${i}`)),
    );

    await world.until(
      'some answers',
      () => answers.filter((each) => each.outcome?.ok).length >= 10,
    );

    const acknowledged = answers.flatMap((each, i) => (each.outcome?.ok ? [i] : []));
    for (const { id } of world.members) world.member(id).losePower();
    for (const { id } of world.members) await world.start(id);
    const next = await world.elect();
    const read = world.read(next);
    await world.until('a read', () => read.outcome !== null);
    expect(read.outcome).toEqual({ ok: true });
    for (const i of acknowledged) {
      expect(world.replica(next).machine.get(`k${i}`)?.value).toBe(`${i}`);
    }
  });

  it('replaces a killed leader long before the election timeout, since its connections close', async () => {
    const world = new SimReplicas(3);
    const leader = await world.elect();
    await world.run(500);
    world.member(leader).crash();
    const start = world.now;
    await world.until('another leader', () => world.leader() !== null);
    expect(world.now - start).toBeLessThan(400);
  });

  it('answers a linearizable read only at a node that still leads', async () => {
    const world = new SimReplicas(3);
    const leader = await world.elect();
    world.isolate(leader);
    const read = world.read(leader);
    await world.until('a refusal', () => read.outcome !== null);
    expect(read.outcome).toEqual({ ok: false, error: 'NO_QUORUM' });
  });

  it('never calls an abandoned proposal definite: it may commit once the partition heals', async () => {
    const world = new SimReplicas(3);
    const leader = await world.elect();
    world.isolate(leader);
    const answer = world.propose(leader, put('a', '1'), 600);
    await world.until('an answer', () => answer.outcome !== null);
    expect(answer.outcome).toEqual({ ok: false, error: 'UNKNOWN_OUTCOME' });
  });

  it('gives up a read long before its deadline when no majority confirms it', async () => {
    const world = new SimReplicas(3);
    const leader = await world.elect();
    world.isolate(leader);
    const read = world.read(leader, 600_000);
    await world.until('a refusal', () => read.outcome !== null, 5_000);
  });

  it('gives up on proposals soon after it was deposed, whatever their deadline', async () => {
    const world = new SimReplicas(3);
    const leader = await world.elect();
    world.isolate(leader);
    const answer = world.propose(leader, put('a', '1'), 600_000);
    await world.until('an answer', () => answer.outcome !== null, 5_000);
    expect(answer.outcome).toEqual({ ok: false, error: 'UNKNOWN_OUTCOME' });
  });

  it('answers at the deadline though it still leads, when the disks are slow', async () => {
    const world = new SimReplicas(3);
    const leader = await world.elect();
    world.syncMs = 10_000;
    const answer = world.propose(leader, put('a', '1'), 300);
    await world.until('an answer', () => answer.outcome !== null, 500);
    expect(world.replica(leader).coreStatus().role).toBe('leader');
  });

  it('answers a read only when everything it must see is applied', async () => {
    // Alone, so that no round trip to a majority gives it the time it needs.
    const world = new SimReplicas(1);
    const first = await world.elect();
    const answers = Array.from({ length: 3_000 }, (_, i) =>
      world.propose(first, put(`k${i}`, `${i}`)),
    );

    await world.until('all answers', () => answers.every((each) => each.outcome !== null));
    world.member(first).losePower();
    await world.start(first);
    const replica = world.replica(await world.elect());
    let seen: number | null = null;
    replica.read(world.deadline(first, 5_000), () => {
      seen = replica.machine.size;
    });

    await world.until('a read', () => seen !== null);
    expect(seen).toBe(3_000);
  });

  it('learns from its successor that its entry definitely did not happen', async () => {
    const outcomes: string[] = [];
    for (const healsAfterMs of [0, 2_000]) {
      const world = new SimReplicas(3);
      const old = await world.elect();
      world.isolate(old);
      const answer = world.propose(old, put('a', 'lost'), 600_000);
      await world.until('another leader', () => world.leader() !== old);
      const rival = world.propose(await world.elect(), put('a', 'kept'));
      await world.until('a commit', () => rival.outcome !== null);
      await world.run(healsAfterMs);
      world.heal();
      await world.until('an answer', () => answer.outcome !== null);
      outcomes.push(answer.outcome?.ok === false ? answer.outcome.error : 'applied');
    }

    // Callers that the deposed leader can still answer get a definite outcome; the others have got
    // an unknown one.
    expect(outcomes).toEqual(['NOT_LEADER', 'UNKNOWN_OUTCOME']);
  });

  it('catches up with its successor and drops what it had alone', async () => {
    const world = new SimReplicas(3);
    const old = await world.elect();
    world.isolate(old);
    world.propose(old, put('a', 'lost'), 60_000);
    await world.until('another leader', () => world.leader() !== old);
    const other = world.propose(await world.elect(), put('a', 'kept'));
    await world.until('a commit', () => other.outcome !== null);
    world.heal();
    await world.until(
      'the old leader to catch up',
      () => world.replica(old).machine.get('a')?.value === 'kept',
    );
  });

  /** A world in which one follower has missed so many entries; the links are mended. */
  async function withOneBehind(
    entries: number,
    world = new SimReplicas(3),
  ): Promise<{ world: SimReplicas; leader: NodeId; behind: NodeId }> {
    const leader = await world.elect();
    const behind = world.members.map(({ id }) => id).find((id) => id !== leader) ?? leader;
    world.isolate(behind);
    for (let done = 0; done < entries; done += 2_000) {
      const answers = Array.from({ length: 2_000 }, (_, i) =>
        world.propose(leader, put(`k${i}`, 'v'), 60_000),
      );
      await world.until('all answers', () => answers.every(({ outcome }) => outcome?.ok));
    }
    world.heal();
    return { world, leader, behind };
  }

  it('pauses after each turn while it is far behind, and not after that', async () => {
    const { world, behind } = await withOneBehind(12_000);
    world.linkMs = 0;
    world.syncMs = 0;
    const msToApply = async (entries: number): Promise<number> => {
      const startedAt = world.now;
      await world.until('it to apply them', () => world.replica(behind).appliedIndex >= entries);
      return world.now - startedAt;
    };

    await msToApply(1);
    const turns = Math.floor((12_000 - 4_096) / 512);
    expect(await msToApply(12_000 - 4_096)).toBeGreaterThanOrEqual(2 * turns);
    expect(await msToApply(12_000)).toBeLessThanOrEqual(2);
  });

  it('puts its snapshot off while it leads a follower that is far behind', async () => {
    const snapshotWriters = new Set<NodeId>();
    const world = new SimReplicas(3, 1, {
      snapshotPolicy: { entries: 9_000, share: 0 },
      onDiskStep: ({ id }, { path }) => {
        if (path.includes('/snap/')) snapshotWriters.add(id);
      },
    });

    const { leader, behind } = await withOneBehind(8_000, world);
    world.linkMs = 100;
    const heardAgo = (): number =>
      world
        .replica(leader)
        .coreStatus()
        .peers.find(({ id }) => id === behind)?.heardAgoMs ?? Number.POSITIVE_INFINITY;

    await world.until('its first answer', () => heardAgo() < 50);
    const more = Array.from({ length: 3_000 }, (_, i) =>
      world.propose(leader, put(`m${i}`, 'v'), 60_000),
    );

    await world.until('all answers', () => more.every(({ outcome }) => outcome?.ok));
    expect(world.replica(leader).appliedIndex - world.replica(behind).appliedIndex).toBeGreaterThan(
      4_096,
    );

    expect(snapshotWriters.has(leader)).toBe(false);
    await world.until('it to catch up', () => snapshotWriters.has(leader));
    expect(world.replica(leader).appliedIndex - world.replica(behind).appliedIndex).toBeLessThan(
      4_096 + 1_024,
    );
  });

  it('applies a retried write of one session once', async () => {
    const world = new SimReplicas(3);
    const leader = await world.elect();
    const opened = world.propose(leader, encodeKvCommand({ type: 'open-session' }));
    await world.until('a session', () => opened.outcome !== null);
    const session =
      opened.outcome?.ok && opened.outcome.reply.type === 'session'
        ? opened.outcome.reply.session
        : 0;

    const request = { session, sequence: 1, acknowledged: 0 };
    const data = encodeKvCommand({ type: 'put', key: 'a', value: '1', request });
    const first = world.propose(leader, data, 5_000, { request });
    const second = world.propose(leader, data, 5_000, { request });
    await world.until('both answers', () => first.outcome !== null && second.outcome !== null);
    expect(second.outcome?.ok && second.outcome.reply).toEqual(
      first.outcome?.ok && first.outcome.reply,
    );

    expect(world.replica(leader).machine.get('a')?.version).toBe(1);
  });

  it('reaches the same state hash at the same applied index on every member', async () => {
    const world = new SimReplicas(5, 7);
    const leader = await world.elect();
    for (let i = 0; i < 2_000; i += 1) world.propose(leader, put(`k${i % 97}`, `${i}`));
    await world.until('everyone to apply it', () =>
      world.members.every(({ replica }) => (replica?.appliedIndex ?? 0) >= 2_000),
    );
    expect(new Set(world.members.map(({ replica }) => replica?.machine.hash())).size).toBe(1);
  });

  it('serves alone in a cluster of one', async () => {
    const world = new SimReplicas(1);
    const leader = await world.elect();
    const answer = world.propose(leader, put('a', '1'));
    await world.until('an answer', () => answer.outcome !== null);
    expect(world.replica(leader).entries(asLogIndex(1), 10).length).toBe(3);
    expect(hasSynced(world.member(leader), put('a', '1'))).toBe(true);
  });

  it('stops for good when its disk fails, and promises nothing any more', async () => {
    const world = new SimReplicas(3);
    const leader = await world.elect();
    const replica = world.replica(leader);
    await world.run(100);
    world.member(leader).disk.failNext('write');
    const answer = world.propose(leader, put('a', '1'));
    await world.until('the replica to stop', () => !world.member(leader).isRunning);
    expect(answer.outcome).toEqual({ ok: false, error: 'UNKNOWN_OUTCOME' });
    const done = vi.fn();
    replica.propose(put('b', '1'), world.deadline(leader, 5_000), done);
    expect(done).toHaveBeenCalledExactlyOnceWith({ ok: false, error: 'SHUTTING_DOWN' });
    await world.until('another leader', () =>
      world.members.some(
        ({ id, replica }) => id !== leader && replica?.coreStatus().role === 'leader',
      ),
    );
  });

  it('counts no follower whose disk fails towards a majority', async () => {
    const world = new SimReplicas(3);
    const leader = await world.elect();
    await world.run(100);
    for (const { id, disk } of world.members) if (id !== leader) disk.failNext('write');
    const answer = world.propose(leader, put('a', '1'), 1_000);
    await world.until('an answer', () => answer.outcome !== null);
    expect(answer.outcome?.ok).toBe(false);
  });

  it('refuses with OVERLOADED beyond its queue and still answers all it took', async () => {
    const world = new SimReplicas(3);
    const leader = await world.elect();
    const answers = Array.from({ length: 10_000 }, (_, i) =>
      world.propose(leader, put(`k${i}`, 'v')),
    );

    await world.until('all answers', () => answers.every((each) => each.outcome !== null));
    const refused = answers.filter(
      ({ outcome }) => outcome?.ok === false && outcome.error === 'OVERLOADED',
    ).length;

    const accepted = answers.filter(({ outcome }) => outcome?.ok).length;
    expect(refused).toBeGreaterThan(0);
    expect(refused + accepted).toBe(answers.length);
  });
});
