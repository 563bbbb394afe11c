/**
 * An operator who upgrades a simulated cluster one node at a time while the faults go on, and who
 * sometimes goes back. A node that is down gets its new release at its next start.
 */
import { createSeededRandom, type RandomSource } from '../../../base/random.ts';
import { NEWEST_LEVEL } from '../../../protocol/raft/level.ts';
import type { SimCluster } from '../machine/cluster.ts';
import type { SimNode } from '../machine/node.ts';

const SHARE_OF_SEEDS = 0.25;
const SHARE_OF_DOWNGRADES = 0.2;
/** The operator has time for this many steps for each node, so that most upgrades finish. */
const STEPS_PER_NODE = 3;
const MAX_DOWNTIME_MS = 300;

export const drawUpgrade = (seed: number): boolean =>
  createSeededRandom(seed).fork('upgrade').next() < SHARE_OF_SEEDS;

export interface UpgradeContext {
  readonly cluster: SimCluster;
  readonly random: RandomSource;
  readonly restartLater: (node: SimNode, delayMs: number) => void;
}

export class UpgradeOperator {
  readonly #context: UpgradeContext;
  readonly #meanGapMs: number;
  #isDone = false;

  constructor(context: UpgradeContext, durationMs: number) {
    this.#context = context;
    this.#meanGapMs = durationMs / (STEPS_PER_NODE * context.cluster.nodes.size);
    this.#stepLater();
  }

  /** Upgrades all nodes that are left. The healing of the faults starts them again. */
  finish(): void {
    const { nodes, releases } = this.#context.cluster;
    this.#isDone = true;
    releases.upgradeAll();
    for (const node of nodes.values()) {
      if (node.level < NEWEST_LEVEL) node.crash('it gets the newest release');
    }
  }

  #stepLater(): void {
    const { cluster, random } = this.#context;
    cluster.queue.after(2 * random.next() * this.#meanGapMs, () => {
      if (this.#isDone) return;
      this.#step();
      this.#stepLater();
    });
  }

  #step(): void {
    const { cluster, random, restartLater } = this.#context;
    const release = random.next() < SHARE_OF_DOWNGRADES ? 'last' : 'newest';
    const candidates = [...cluster.nodes.values()].filter(
      ({ id }) => cluster.releases.isOld(id) === (release === 'newest'),
    );
    const node = candidates[random.integer(0, Math.max(1, candidates.length))];
    if (node === undefined) return;

    cluster.releases.install(node.id, release);
    if (!node.isRunning) return;
    node.crash(`it gets the ${release} release`);
    restartLater(node, random.next() * MAX_DOWNTIME_MS);
  }
}
