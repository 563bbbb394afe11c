/**
 * Every step of every disk of a small cluster is a moment at which its process can die, or its
 * power go.
 */
import { describe, expect, it } from 'vitest';
import { asNodeId, type NodeId } from '../../../src/base/brand.ts';
import { createSeededRandom } from '../../../src/base/random.ts';
import { createNodeIsolationFaults } from '../../../src/cluster/faults/presets.ts';
import type { SimCluster } from '../../../src/lab/sim/machine/cluster.ts';
import { type SimNode, simDeadlineFromNow } from '../../../src/lab/sim/machine/node.ts';
import { encodeKvCommand } from '../../../src/store/kv/command-text.ts';
import { RUNS_LONG_SEARCHES } from '../../support/search-size.ts';
import { simCluster } from '../../support/sim-cluster.ts';

const NODES = 3;
const DOWN_MS = 60;
/**
 * Often, and with hardly anything left of the log, so that a node that was down needs a snapshot.
 */
const SNAPSHOTS = { entries: 5, share: 0, tailEntries: 1, chunkBytes: 2_048 };
/** A dozen of these do not fit into one segment. */
const FILLER = 'x'.repeat(900);

interface Death {
  readonly what: 'its process is killed' | 'its power goes' | 'the power of all goes';
  /** Decides what is left of writes that were under way or not yet synced. */
  readonly seed: number;
}

interface CrashPoint extends Death {
  readonly node: NodeId;
  /** Steps of its disk before the one that it does not come to. */
  readonly steps: number;
}

class Story {
  readonly cluster: SimCluster;
  readonly #acknowledged = new Map<string, string>();
  reached = false;
  /** Entries on the disk of a deposed leader that are replaced. */
  lostTail = 0;

  constructor({ node, steps, what, seed }: CrashPoint) {
    this.cluster = simCluster({
      random: createSeededRandom(seed),
      nodes: NODES,
      snapshotPolicy: SNAPSHOTS,
      segmentBytes: 8_192,
      onDown: (_, byItself) => expect(byItself).toBe(false),
    });

    const victim = this.#node(node);
    victim.disk.armCrash(/./, steps);
    victim.whenCrashPoint(what !== 'its process is killed', () => {
      this.reached = true;
      const downs = what === 'the power of all goes' ? [...this.cluster.nodes.values()] : [victim];
      for (const down of downs) {
        if (down !== victim) down.losePower();
        this.cluster.queue.after(DOWN_MS, () => down.start());
      }
    });
  }

  /**
   * Boot, election, entries over the end of a segment, a tail that another leader replaces, and
   * more entries.
   */
  async run(): Promise<void> {
    const { cluster } = this;
    cluster.start();
    await cluster.until(
      () => [...cluster.nodes.values()].every(({ replica }) => replica !== null),
      500,
    );

    cluster.nodes.get(asNodeId('n1'))?.replica?.campaign();
    for (let key = 0; key < 9; key += 1) await this.#put(`a${key}`);
    await this.#replaceTail();
    for (let key = 0; key < 2; key += 1) await this.#put(`c${key}`);
    expect(
      await cluster.until(() => cluster.hasConverged(), 10_000),
      'all nodes become equal',
    ).toBe(true);

    for (const node of cluster.nodes.values()) {
      cluster.referee.checkLast(node);
      for (const [key, value] of this.#acknowledged) {
        expect(node.replica?.machine.get(key)?.value).toBe(value);
      }
      expect(node.replica?.machine.get('lost')).toBeNull();
    }
  }

  async #replaceTail(): Promise<void> {
    const { cluster } = this;
    // A node that died before its first write must hear from every member, so it could not help to
    // replace an isolated leader.
    const hasEntries = ({ replica }: SimNode): boolean =>
      (replica?.coreStatus().durableIndex ?? 0) > 0;
    expect(
      await cluster.until(() => [...cluster.nodes.values()].every(hasEntries), 10_000),
      'all have joined',
    ).toBe(true);

    const old = await this.#leader();
    cluster.setLinks(createNodeIsolationFaults(old.id, [...cluster.nodes.keys()]));
    for (let count = 0; count < 3; count += 1) this.#propose(old, 'lost', String(count), () => {});
    const isDeposed = (): boolean => {
      const leader = cluster.leader();
      return leader !== null && leader !== old;
    };

    expect(await cluster.until(isDeposed, 10_000), 'another leads').toBe(true);
    await this.#put('b0');
    const { commitIndex = 0, durableIndex = 0 } = old.replica?.coreStatus() ?? {};
    this.lostTail = durableIndex - commitIndex;
    cluster.setLinks([]);
    expect(await cluster.until(() => cluster.hasConverged(), 10_000), 'the tail is replaced').toBe(
      true,
    );
  }

  /**
   * Retries until the write is acknowledged. Each try has a value of its own, since an earlier one
   * may have succeeded.
   */
  async #put(key: string): Promise<void> {
    for (let attempt = 0; attempt < 20; attempt += 1) {
      let outcome: boolean | null = null;
      const value = `${key}.${attempt} ${FILLER}`;
      this.#propose(await this.#leader(), key, value, (ok) => {
        outcome = ok;
      });
      await this.cluster.until(() => outcome !== null, 1_000);
      if (outcome === true) {
        this.#acknowledged.set(key, value);
        return;
      }
    }

    throw new Error(`nobody acknowledges ${key}`);
  }

  #propose(
    { clock, replica }: SimNode,
    key: string,
    value: string,
    done: (ok: boolean) => void,
  ): void {
    const data = encodeKvCommand({ type: 'put', key, value, request: null });
    if (replica === null) done(false);
    else replica.propose(data, simDeadlineFromNow(clock, 1_000), ({ ok }) => done(ok));
  }

  async #leader(): Promise<SimNode> {
    await this.cluster.until(() => this.cluster.leader() !== null, 10_000);
    const leader = this.cluster.leader();
    if (leader === null) throw new Error('nobody leads');
    return leader;
  }

  #node(id: NodeId): SimNode {
    const node = this.cluster.nodes.get(id);
    if (node === undefined) throw new Error(`no node ${id}`);
    return node;
  }
}

const DEATHS: readonly Death[] = [
  { what: 'its process is killed', seed: 1 },
  { what: 'its power goes', seed: 2 },
  { what: 'its power goes', seed: 3 },
  { what: 'the power of all goes', seed: 4 },
  { what: 'the power of all goes', seed: 5 },
];

describe('a cluster of three', () => {
  const cases = ['n1', 'n2', 'n3'].flatMap((victim) =>
    DEATHS.map((death) => ({ victim, ...death })),
  );

  // Outside of `npm run prove`, each node dies in one way, at every ninth step.
  const stride = RUNS_LONG_SEARCHES ? 1 : 9;
  it.each(RUNS_LONG_SEARCHES ? cases : cases.filter((_, i) => i % 7 === 0))(
    'loses nothing, whatever step the disk of $victim comes to when $what (seed $seed)',
    async ({ victim, ...death }) => {
      let story: Story;
      let steps = 0;
      do {
        story = new Story({ node: asNodeId(victim), steps, ...death });
        try {
          await story.run();
        } catch (error) {
          throw new Error(
            `before step ${steps}: ${error instanceof Error ? error.message : String(error)}`,
            { cause: error },
          );
        }
        steps += stride;
      } while (story.reached);

      // A story that has lost one of its parts would prove less.
      expect(steps).toBeGreaterThan(90);
      expect(story.lostTail).toBe(3);
    },
    60_000,
  );
});
