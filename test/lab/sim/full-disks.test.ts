/** All nodes of a cluster on disks that are full: it goes on without writes, under any leader. */
import { describe, expect, it } from 'vitest';
import { asNodeId, type NodeId } from '../../../src/base/brand.ts';
import { createSeededRandom } from '../../../src/base/random.ts';
import { SimCluster } from '../../../src/lab/sim/machine/cluster.ts';
import { type SimNode, simDeadlineFromNow } from '../../../src/lab/sim/machine/node.ts';
import { encodeKvCommand } from '../../../src/store/kv/command-text.ts';
import type { KvCommand } from '../../../src/store/kv/commands.ts';
import { RUNS_FULL_SEARCHES, searchSize } from '../../support/search-size.ts';

const ANSWER_MS = 3_000;

class World {
  readonly cluster: SimCluster;
  #writes = 0;

  constructor(seed: number, nodes = 3) {
    this.cluster = new SimCluster({
      random: createSeededRandom(seed),
      nodes,
      latencyMs: [0.2, 1],
      syncMs: [0.2, 1],
      segmentBytes: 262_144,
      note: () => {},
      onDown: (node, byItself) => expect([node, byItself]).toEqual([node, false]),
    });
    this.cluster.start();
    expect(this.write('put', 'before')).toBe('ok');
  }

  get leader(): SimNode {
    const { cluster } = this;
    expect(
      cluster.until(() => cluster.hasLeader(), 10_000),
      'somebody leads',
    ).toBe(true);
    const leader = cluster.leader();
    if (leader === null) throw new Error('nobody leads');
    return leader;
  }

  fill(full: boolean, ids: readonly string[] = ['n1', 'n2', 'n3']): void {
    for (const [id, { disk }] of this.cluster.nodes) if (ids.includes(id)) disk.fill(full);
  }

  write(type: 'put' | 'delete', key: string, length = 10): string {
    this.#writes += 1;
    const value = String(this.#writes).padEnd(length, 'x');
    const command: KvCommand = type === 'put' ? { type, key, value, request: null } : { type, key, request: null };
    return this.#answer(({ clock, replica }, done) =>
      replica?.propose(
        encodeKvCommand(command),
        simDeadlineFromNow(clock, ANSWER_MS),
        (outcome) => done(outcome.ok ? 'ok' : outcome.error),
        { growsStore: type === 'put' },
      ),
    );
  }

  read(): string {
    return this.#answer(({ clock, replica }, done) =>
      replica?.read(simDeadlineFromNow(clock, ANSWER_MS), (outcome) => done(outcome.ok ? 'ok' : outcome.error)),
    );
  }

  transfer(to: NodeId): void {
    this.leader.replica?.transferLeadership(to);
    this.cluster.until(() => this.cluster.leader()?.id === to, 2_000);
  }

  #answer(ask: (leader: SimNode, done: (answer: string) => void) => void): string {
    let answer: string | null = null;
    ask(this.leader, (told) => {
      answer = told;
    });
    this.cluster.until(() => answer !== null, 2 * ANSWER_MS);
    return answer ?? 'none';
  }
}

describe('a leader whose disk is full', () => {
  it.each([['n1'], ['n1', 'n2']])('hands over to a node with room, as long as a majority has (full: %s)', (...full) => {
    const env = new World(11, 5);
    env.transfer(asNodeId('n1'));
    env.fill(true, full);
    const { term: before = 0 } = env.leader.replica?.coreStatus() ?? {};
    expect(env.cluster.until(() => env.write('put', 'x', 20_000) === 'ok' && !full.includes(env.leader.id), 20_000)).toBe(true);
    expect(env.leader.replica?.coreStatus().term).toBeGreaterThan(before);
    for (let i = 0; i < 20; i += 1) expect(env.write('put', 'x', 20_000)).toBe('ok');
  });
});

describe('a cluster whose disks are all full', () => {
  it.each([1, 2, 3, 4, 5].slice(0, searchSize(5)))(
    'reads, deletes and changes its leader, and writes once there is room (seed %i)',
    (seed) => {
      const env = new World(seed);
      env.fill(true);
      // Entries in flight when the disks became full block no later ones, however large they are.
      for (let i = 0; i < 4; i += 1) env.write('put', `large-${i}`, 60_000);
      expect(env.write('put', 'small')).toBe('STORAGE_FULL');
      for (const id of ['n1', 'n2', 'n3', 'n1']) {
        env.transfer(asNodeId(id));
        expect(env.read()).toBe('ok');
        expect(env.write('delete', `before-${id}`)).toBe('ok');
        expect(env.write('put', 'small')).toBe('STORAGE_FULL');
      }
      env.leader.crash();
      expect(env.read()).toBe('ok');
      env.fill(false);
      for (const node of env.cluster.nodes.values()) if (!node.isRunning) node.start();
      env.cluster.until(() => env.write('put', 'after') === 'ok', 10_000);
      expect(env.write('put', 'after', 60_000)).toBe('ok');
      expect(env.cluster.until(() => env.cluster.hasConverged(), 20_000)).toBe(true);
    },
  );

  it.runIf(RUNS_FULL_SEARCHES)('keeps its leader once each has tried whether another has room', () => {
    const env = new World(7);
    env.fill(true);
    while (env.write('put', 'x', 20_000) !== 'STORAGE_FULL') {}
    expect(env.read()).toBe('ok');
    env.cluster.until(() => false, 15_000);
    const { id } = env.leader;
    const { elections } = env.cluster;
    env.cluster.until(() => false, 60_000);
    expect([env.leader.id, env.cluster.elections - elections, env.read()]).toEqual([id, 0, 'ok']);
  });
});
