/**
 * SIGTERM on simulated nodes, under writes without a session, which no client can repeat safely.
 */
import { describe, expect, it } from 'vitest';
import { asMillis } from '../../../src/base/brand.ts';
import { sleep } from '../../../src/base/clock.ts';
import type { RpcError } from '../../../src/base/errors.ts';
import { LIMITS } from '../../../src/base/limits.ts';
import { createSeededRandom } from '../../../src/base/random.ts';
import type { SimCluster } from '../../../src/lab/sim/machine/cluster.ts';
import { SIM_TOKENS } from '../../../src/lab/sim/machine/host.ts';
import type { SimNode } from '../../../src/lab/sim/machine/node.ts';
import { simUrlOf } from '../../../src/lab/sim/machine/node-settings.ts';
import { connectRpcSocket } from '../../../src/protocol/connection/connect.ts';
import { runUntil, simCluster } from '../../support/sim-cluster.ts';

class World {
  readonly cluster: SimCluster;
  /** The outcome of the write to each key: `ok` or the kind of its error. */
  readonly outcomes = new Map<string, string>();
  #keys = 0;
  #isWriting = true;

  constructor(seed: number, latencyMs: number) {
    this.cluster = simCluster({
      random: createSeededRandom(seed),
      latencyMs: [latencyMs / 2, latencyMs],
      syncMs: [1, 5],
    });
  }

  get nodes(): readonly SimNode[] {
    return [...this.cluster.nodes.values()];
  }

  async startUnderLoad(): Promise<SimNode> {
    this.cluster.start();
    await this.cluster.until(() => this.cluster.hasLeader(), 10_000);
    for (const node of [...this.nodes, ...this.nodes]) void this.#write(node);
    await this.cluster.pass(300);
    return this.cluster.leader() as SimNode;
  }

  /** Resolves with the virtual time that the nodes took to stop. */
  async terminate(...nodes: readonly SimNode[]): Promise<number> {
    const { queue } = this.cluster;
    const startedAt = queue.now;
    let endedAt = Number.POSITIVE_INFINITY;
    void Promise.all(nodes.map((node) => node.terminate())).then(() => {
      endedAt = queue.now;
    });
    await this.cluster.until(() => Number.isFinite(endedAt), 10_000);
    return endedAt - startedAt;
  }

  /** Restarts `nodes`, and returns when they have the whole log again but have not applied it. */
  async restartWithSlowReplay(...nodes: readonly SimNode[]): Promise<void> {
    await this.cluster.pass(2_500);
    this.#isWriting = false;
    await this.cluster.pass(100);
    for (const node of nodes) {
      node.crash();
      node.startWithSlowReplay(20);
    }

    await this.cluster.pass(400);
    const { lastIndex, peers } = this.cluster.leader()?.replica?.coreStatus() ?? {};
    expect(peers?.map(({ matchIndex }) => matchIndex)).toEqual([lastIndex, lastIndex]);
    expect(nodes.filter(({ isReplayingSlowly }) => !isReplayingSlowly)).toEqual([]);
  }

  async successorOf(leader: SimNode): Promise<string | undefined> {
    const hasChanged = (): boolean => ![null, leader].includes(this.cluster.leader());
    await runUntil(this.cluster, 'another leader', hasChanged, LIMITS.electionMs);
    return this.cluster.leader()?.id;
  }

  async #write({ id }: SimNode): Promise<void> {
    const host = this.cluster.clientHost(`client-of-${id}`);
    const target = { url: simUrlOf(id), token: SIM_TOKENS.client };
    for (; this.#isWriting; await sleep(host.clock, 50)) {
      const socket = await connectRpcSocket(
        target,
        { handlers: new Map(), log: () => {} },
        host,
      ).catch(() => null);
      for (; this.#isWriting && socket?.isOpen; await sleep(host.clock, 5)) {
        this.#keys += 1;
        const key = `key${this.#keys}`;
        const put = socket.request('kv.put', { key, value: key, forward: true });
        this.outcomes.set(
          key,
          await put.then(
            () => 'ok',
            ({ kind }: RpcError) => kind,
          ),
        );
      }
    }
  }
}

describe('SIGTERM', () => {
  it.each([10, 50])(
    'leaves no write in doubt in a rolling restart, with links of up to %i ms',
    async (latencyMs) => {
      const world = new World(latencyMs, latencyMs);
      const { cluster, outcomes } = world;
      const first = await world.startUnderLoad();
      for (const node of [first, ...world.nodes.filter((each) => each !== first)]) {
        expect(await world.terminate(node)).toBeLessThan(LIMITS.stopMs);
        expect(cluster.leader()).not.toBeNull();
        node.start();
        await cluster.pass(700);
      }

      const kinds = new Set(outcomes.values());
      expect([...kinds]).toEqual(expect.arrayContaining(['ok', 'SHUTTING_DOWN']));
      expect(kinds).not.toContain('UNKNOWN_OUTCOME');
      const store = cluster.leader()?.replica?.machine;
      expect(
        [...outcomes].filter(([key, outcome]) => (outcome === 'ok') !== Boolean(store?.get(key))),
      ).toEqual([]);
    },
  );

  it('does not wait for a majority that has gone', async () => {
    const world = new World(1, 1);
    const leader = await world.startUnderLoad();
    for (const node of world.nodes) if (node !== leader) node.crash();
    expect(await world.terminate(leader)).toBeLessThan(50);
  });

  it('waits only so long for writes that cannot commit', async () => {
    const world = new World(1, 1);
    const leader = await world.startUnderLoad();
    for (const node of world.nodes) if (node !== leader) node.pause();
    await world.cluster.pass(50);
    expect(await world.terminate(leader)).toBeLessThan(LIMITS.stopMs + 50);
  });

  it('hands over to another voter if the first one stops too', async () => {
    const world = new World(1, 1);
    const leader = await world.startUnderLoad();
    const stopped = leader.terminate();
    await world.cluster.queue.advance(
      world.cluster.queue.now + 100,
      () => leader.replica?.coreStatus().transferTo !== null,
    );

    world.nodes.find(({ id }) => id === leader.replica?.coreStatus().transferTo)?.crash();
    await world.cluster.pass(LIMITS.stopMs);
    await stopped;
    expect(
      world.nodes.filter(({ isRunning }) => isRunning).map(({ replica }) => replica?.term),
    ).toEqual([2]);
  });
});

describe('a leader beside a voter that replays its log', () => {
  const stop = (leader: SimNode): void => void leader.terminate();
  const remove = ({ clock, id, replica }: SimNode): void =>
    replica?.members.change({
      change: { type: 'remove', id },
      isForced: false,
      deadline: asMillis(clock.now() + 5_000),
      done: () => {},
    });

  async function startWorld() {
    const world = new World(1, 10);
    const leader = await world.startUnderLoad();
    // With equal logs, the first follower would be chosen.
    const [first, second] = world.nodes.filter((node) => node !== leader) as [SimNode, SimNode];
    return { world, leader, first, second };
  }

  it.each([
    ['stops', stop],
    ['is removed', remove],
  ])('hands over to the other voter when it %s', async (_, leave) => {
    const { world, leader, first, second } = await startWorld();
    await world.restartWithSlowReplay(first);
    leave(leader);
    expect(await world.successorOf(leader)).toBe(second.id);
  });

  it('still hands over if all other voters replay', async () => {
    const { world, leader, first, second } = await startWorld();
    await world.restartWithSlowReplay(first, second);
    stop(leader);
    expect(await world.successorOf(leader)).toBe(first.id);
  });

  it('obeys a transfer that names this voter', async () => {
    const { world, leader, first } = await startWorld();
    await world.restartWithSlowReplay(first);
    leader.replica?.transferLeadership(first.id);
    expect(await world.successorOf(leader)).toBe(first.id);
  });
});
