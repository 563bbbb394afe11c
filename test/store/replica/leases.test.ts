import { describe, expect, it } from 'vitest';
import { asNodeId, type NodeId } from '../../../src/base/brand.ts';
import { createSeededRandom, type RandomSource } from '../../../src/base/random.ts';
import { encodeKvCommand } from '../../../src/store/kv/command-text.ts';
import type { KvCommandReply, TransactionalCommand } from '../../../src/store/kv/commands.ts';
import type { LeaseKeepAliveOutcome } from '../../../src/store/replica/lease-keeper.ts';
import { SimReplicas } from '../../support/sim-replicas.ts';

const TTL_MS = 2_000;

function propose(world: SimReplicas, command: TransactionalCommand, at: NodeId) {
  return world.propose(at, encodeKvCommand(command), 5_000);
}

async function apply(
  world: SimReplicas,
  command: TransactionalCommand,
): Promise<KvCommandReply | null> {
  const answer = propose(world, command, await world.elect());
  await world.until('an answer', () => answer.outcome !== null);
  return answer.outcome?.ok === true ? answer.outcome.reply : null;
}

/** A lease with the key `k`. */
async function leaseWithKey(world: SimReplicas): Promise<number> {
  const reply = await apply(world, { type: 'grant-lease', ttlMs: TTL_MS, request: null });
  const lease = reply?.type === 'lease' ? reply.lease : 0;
  const success = [{ type: 'put' as const, key: `k${lease}`, value: '', lease }];
  expect(
    await apply(world, { type: 'transaction', compares: [], success, failure: [], request: null }),
  ).toMatchObject({
    succeeded: true,
  });
  return lease;
}

function holders(world: SimReplicas, lease: number): number {
  return world.members.filter(({ replica }) => replica?.machine.get(`k${lease}`)?.lease === lease)
    .length;
}

describe('a lease of a cluster', () => {
  it('ends with its keys on all members, and alone', async () => {
    const world = new SimReplicas(3);
    const lease = await leaseWithKey(world);
    const since = world.now;
    await world.until('all to have the key', () => holders(world, lease) === 3);
    const { revision } = world.replica(await world.elect()).machine;
    await world.until('its end', () => holders(world, lease) === 0);
    expect(world.now - since).toBeGreaterThan(TTL_MS - 100);
    expect(world.now - since).toBeLessThan(TTL_MS + 100);
    expect(world.replica(await world.elect()).machine.revision).toBe(revision + 1);
    await world.run(10 * TTL_MS);
    expect(world.replica(await world.elect()).machine.leases.size).toBe(0);
  });

  it('gets its full time again from the next leader', async () => {
    const world = new SimReplicas(3);
    const lease = await leaseWithKey(world);
    await world.run(TTL_MS - 300);
    world.member(await world.elect()).crash();
    await world.until('another leader', () => world.leader() !== null);
    const since = world.now;
    await world.until('its end', () => holders(world, lease) === 0);
    expect(world.now - since).toBeGreaterThanOrEqual(TTL_MS);
    expect(world.now - since).toBeLessThan(TTL_MS + 200);
  });

  it('is not kept alive by a leader that is deposed and does not know it', async () => {
    const world = new SimReplicas(3);
    const lease = await leaseWithKey(world);
    const old = await world.elect();
    await world.until('all to have the key', () => holders(world, lease) === 3);
    world.isolate(old);
    for (const { id, replica } of world.members) if (id !== old) replica?.peers.onClosed(old);
    await world.until('another leader', () => world.leader() !== old);
    expect(world.replica(old).coreStatus().role).toBe('leader');
    let answer: LeaseKeepAliveOutcome | null = null;
    world.replica(old).leases.keepAlive([lease], world.deadline(old, 5_000), (outcome) => {
      answer = outcome;
    });

    await world.until('an answer', () => answer !== null);
    expect(answer).toEqual({ ok: false, error: 'NO_QUORUM' });
  });

  it('is granted although a member has never run', async () => {
    const early = new SimReplicas(3);
    early.isolate(asNodeId('n3'));
    await early.elect();
    const grant = { type: 'grant-lease', ttlMs: TTL_MS, request: null } as const;
    expect(await apply(early, grant)).toMatchObject({ type: 'lease' });
  });
});

/**
 * Keeps a lease alive as a client does: asks each member in turn, and relies on the lease for its
 * time since the call.
 */
class LeaseHolder {
  readonly #world: SimReplicas;
  readonly lease: number;
  reliesUntil: number;
  #next = 0;

  constructor(world: SimReplicas, lease: number) {
    this.#world = world;
    this.lease = lease;
    this.reliesUntil = world.now;
  }

  keepAlive(): void {
    const calledAt = this.#world.now;
    const member = this.#world.members[this.#next++ % this.#world.members.length];
    if (member?.replica == null) return;

    this.#world.cluster.referee.leases.keepAliveArrived(member, this.lease);
    member.replica.leases.keepAlive(
      [this.lease],
      this.#world.deadline(member.id, 1_000),
      (outcome: LeaseKeepAliveOutcome) => {
        const ttlMs = outcome.ok ? (outcome.leases[0]?.ttlMs ?? 0) : 0;
        if (ttlMs > 0) this.reliesUntil = Math.max(this.reliesUntil, calledAt + ttlMs);
      },
    );
  }

  /** On a member that has applied the grant and not the end, or nothing of both. */
  get hasEnded(): boolean {
    return this.#world.members.some(
      ({ replica }) =>
        replica != null &&
        replica.appliedIndex > this.lease &&
        !replica.machine.leases.has(this.lease),
    );
  }
}

/** Sometimes begins or ends a fault. */
function injectFault(world: SimReplicas, id: NodeId, random: RandomSource): void {
  const fault = random.next();
  if (fault < 0.02) {
    world.isolate(id);
  } else if (fault < 0.06) {
    world.heal();
  } else if (fault < 0.08 && world.member(id).replica !== null) {
    world.member(id)[random.next() < 0.5 ? 'crash' : 'losePower']();
  } else if (fault < 0.12) {
    for (const member of world.members) member.start();
  }
}

/** No lease on which its holder relies may have expired. Returns the number of these leases. */
function checkReliedLeases({ now }: SimReplicas, all: readonly LeaseHolder[]): number {
  const relying = all.filter(({ reliesUntil }) => reliesUntil > now);
  for (const { hasEnded, lease, reliesUntil } of relying) {
    expect(hasEnded, `lease ${lease} at ${now}, relied on until ${reliesUntil}`).toBe(false);
  }
  return relying.length;
}

describe('whatever happens to the members', () => {
  it.each(Array.from({ length: 12 }, (_, seed) => seed + 1))(
    'no lease ends while its holder relies on it, and all end at last (seed %i)',
    async (seed) => {
      const world = new SimReplicas(3, seed);
      const random = createSeededRandom(seed).fork('faults');
      const holders = [await leaseWithKey(world), await leaseWithKey(world)].map(
        (lease) => new LeaseHolder(world, lease),
      );

      let relied = 0;
      for (let step = 0; step < 300; step += 1) {
        const id = world.members[random.integer(0, 3)]?.id ?? (await world.elect());
        injectFault(world, id, random);
        for (const holder of holders) if (step < 200 && random.next() < 0.7) holder.keepAlive();
        for (let ms = 0; ms < 100; ms += 10) {
          await world.run(10);
          relied += checkReliedLeases(world, holders);
        }
      }

      expect(relied).toBeGreaterThan(100);
      world.heal();
      for (const member of world.members) member.start();
      await world.until('the end of all leases', () =>
        world.members.every(({ replica }) => replica?.machine.leases.size === 0),
      );
    },
  );
});
