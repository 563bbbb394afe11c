/** All nodes of a cluster on disks that are full: it goes on without writes, under any leader. */
import { describe, expect, it } from 'vitest';
import { asNodeId, type NodeId } from '../../../src/base/brand.ts';
import { createSeededRandom } from '../../../src/base/random.ts';
import type { SimCluster } from '../../../src/lab/sim/machine/cluster.ts';
import { type SimNode, simDeadlineFromNow } from '../../../src/lab/sim/machine/node.ts';
import { encodeKvCommand } from '../../../src/store/kv/command-text.ts';
import type { KvCommand } from '../../../src/store/kv/commands.ts';
import { RUNS_FULL_SEARCHES, searchSize } from '../../support/search-size.ts';
import { simCluster } from '../../support/sim-cluster.ts';

const ANSWER_MS = 3_000;

class World {
  readonly cluster: SimCluster;
  #writes = 0;

  constructor(seed: number, nodes: number) {
    this.cluster = simCluster({
      random: createSeededRandom(seed),
      nodes,
      onDown: (node, byItself) => expect([node, byItself]).toEqual([node, false]),
    });
  }

  static async start(seed: number, nodes = 3): Promise<World> {
    const world = new World(seed, nodes);
    world.cluster.start();
    expect(await world.write('put', 'before')).toBe('ok');
    return world;
  }

  async leader(): Promise<SimNode> {
    const { cluster } = this;
    expect(await cluster.until(() => cluster.hasLeader(), 10_000), 'somebody leads').toBe(true);
    const leader = cluster.leader();
    if (leader === null) throw new Error('nobody leads');
    return leader;
  }

  fill(full: boolean, ids: readonly string[] = ['n1', 'n2', 'n3']): void {
    for (const [id, { disk }] of this.cluster.nodes) if (ids.includes(id)) disk.fill(full);
  }

  write(type: 'put' | 'delete', key: string, length = 10): Promise<string> {
    this.#writes += 1;
    const value = String(this.#writes).padEnd(length, 'x');
    const command: KvCommand =
      type === 'put' ? { type, key, value, request: null } : { type, key, request: null };
    return this.#answer(({ clock, replica }, done) =>
      replica?.propose(
        encodeKvCommand(command),
        simDeadlineFromNow(clock, ANSWER_MS),
        (outcome) => done(outcome.ok ? 'ok' : outcome.error),
        { growsStore: type === 'put' },
      ),
    );
  }

  read(): Promise<string> {
    return this.#answer(({ clock, replica }, done) =>
      replica?.read(simDeadlineFromNow(clock, ANSWER_MS), (outcome) =>
        done(outcome.ok ? 'ok' : outcome.error),
      ),
    );
  }

  async transfer(to: NodeId): Promise<void> {
    (await this.leader()).replica?.transferLeadership(to);
    await this.cluster.until(() => this.cluster.leader()?.id === to, 2_000);
  }

  /** Writes again until the write succeeds. */
  async writeUntilOk(key: string, length = 10): Promise<void> {
    const end = this.cluster.queue.now + 20_000;
    while ((await this.write('put', key, length)) !== 'ok') {
      expect(this.cluster.queue.now, 'a write succeeds').toBeLessThan(end);
      await this.cluster.pass(100);
    }
  }

  async #answer(ask: (leader: SimNode, done: (answer: string) => void) => void): Promise<string> {
    let answer: string | null = null;
    ask(await this.leader(), (told) => {
      answer = told;
    });
    await this.cluster.until(() => answer !== null, 2 * ANSWER_MS);
    return answer ?? 'none';
  }
}

describe('a leader whose disk is full', () => {
  it.each([['n1'], ['n1', 'n2']])(
    'hands over to a node with room, as long as a majority has (full: %s)',
    async (...full) => {
      const env = await World.start(11, 5);
      await env.transfer(asNodeId('n1'));
      env.fill(true, full);
      const { term: before = 0 } = (await env.leader()).replica?.coreStatus() ?? {};
      for (let i = 0; i < 20; i += 1) await env.writeUntilOk('x', 20_000);
      expect(full).not.toContain((await env.leader()).id);
      expect((await env.leader()).replica?.coreStatus().term).toBeGreaterThan(before);
      for (let i = 0; i < 20; i += 1) expect(await env.write('put', 'x', 20_000)).toBe('ok');
    },
  );
});

describe('a cluster whose disks are all full', () => {
  it.each([1, 2, 3, 4, 5].slice(0, searchSize(5)))(
    'reads, deletes and changes its leader, and writes once there is room (seed %i)',
    async (seed) => {
      const env = await World.start(seed);
      env.fill(true);

      // Entries in flight when the disks became full block no later ones, however large they are.
      for (let i = 0; i < 4; i += 1) await env.write('put', `large-${i}`, 60_000);
      expect(await env.write('put', 'small')).toBe('STORAGE_FULL');
      for (const id of ['n1', 'n2', 'n3', 'n1']) {
        await env.transfer(asNodeId(id));
        expect(await env.read()).toBe('ok');
        expect(await env.write('delete', `before-${id}`)).toBe('ok');
        expect(await env.write('put', 'small')).toBe('STORAGE_FULL');
      }

      (await env.leader()).crash();
      expect(await env.read()).toBe('ok');
      env.fill(false);
      for (const node of env.cluster.nodes.values()) if (!node.isRunning) node.start();
      await env.writeUntilOk('after');
      expect(await env.write('put', 'after', 60_000)).toBe('ok');
      expect(await env.cluster.until(() => env.cluster.hasConverged(), 20_000)).toBe(true);
    },
  );

  it.runIf(RUNS_FULL_SEARCHES)('keeps its leader, since no other node has room', async () => {
    const env = await World.start(7);
    env.fill(true);
    while ((await env.write('put', 'x', 20_000)) !== 'STORAGE_FULL') {}
    expect(await env.read()).toBe('ok');
    await env.cluster.pass(15_000);
    const { id } = await env.leader();
    const { elections } = env.cluster;
    await env.cluster.pass(60_000);
    expect([(await env.leader()).id, env.cluster.elections - elections, await env.read()]).toEqual([
      id,
      0,
      'ok',
    ]);
  });
});
