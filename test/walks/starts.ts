/**
 * Where walks begin: at each step of each kind of member change, in clusters of each small size.
 */
import { assert } from '../../src/base/assert.ts';
import { asNodeId, type NodeId } from '../../src/base/brand.ts';
import type { MembershipChange } from '../../src/store/raft/members/change.ts';
import { ELECTION_MS } from '../support/core-cluster.ts';
import { TICK_MS, World } from './world.ts';

const LEADER = asNodeId('n1');

interface Kind {
  readonly name: string;
  readonly sizes: readonly number[];
  /** `last` is the last voter, and `extra` is the learner or the new node. */
  readonly change: (last: NodeId, extra: NodeId) => MembershipChange;
  /** Changes in which the leader disagrees longest with the others are drawn more often. */
  readonly weight?: number;
  readonly hasLearner?: boolean;
  readonly startsNode?: boolean;
  readonly losesHandovers?: boolean;
  /**
   * A write follows the change at once, and a follower needs more than an election timeout for each
   * write to its disk.
   */
  readonly isSlow?: boolean;
}

export const add = (id: NodeId): MembershipChange => ({
  type: 'add',
  id,
  url: `ws://${id}`,
  staysLearner: false,
});

const KINDS: readonly Kind[] = [
  { name: 'add a node', sizes: [1, 2, 3], change: (_, extra) => add(extra), startsNode: true },
  {
    name: 'add a node that does not run',
    sizes: [2, 3, 4],
    change: (_, extra) => add(extra),
    weight: 2,
  },
  {
    name: 'promote a learner',
    sizes: [1, 2, 3, 4],
    change: (_, id) => ({ type: 'promote', id }),
    hasLearner: true,
  },
  {
    name: 'remove a learner',
    sizes: [2, 3],
    change: (_, id) => ({ type: 'remove', id }),
    hasLearner: true,
  },
  { name: 'remove a follower', sizes: [2, 3, 4, 5], change: (id) => ({ type: 'remove', id }) },
  { name: 'remove the leader', sizes: [2, 3, 4], change: () => ({ type: 'remove', id: LEADER }) },
  {
    name: 'remove the leader without a handover',
    sizes: [2, 3, 4],
    weight: 4,
    change: () => ({ type: 'remove', id: LEADER }),
    losesHandovers: true,
  },
  {
    name: 'remove the leader on slow disks',
    sizes: [2, 3],
    change: () => ({ type: 'remove', id: LEADER }),
    isSlow: true,
    weight: 2,
  },
  {
    name: 'promote a learner on slow disks',
    sizes: [2],
    change: (_, id) => ({ type: 'promote', id }),
    hasLearner: true,
    isSlow: true,
  },
  {
    name: 'move a follower',
    sizes: [2, 3],
    change: (id) => ({ type: 'update', id, url: 'ws://moved' }),
  },
];

export interface Start {
  readonly kind: Kind;
  readonly size: number;
  /**
   * How often a node's term, log, disk or commit index has changed since the leader accepted the
   * change.
   */
  readonly step: number;
}

/** The starts of each kind and size, found by running the change to its end. */
export function listStarts(): readonly (readonly Start[])[] {
  return KINDS.flatMap((kind) =>
    kind.sizes.map((size) => {
      const world = begin({ kind, size, step: 0 }, 1, false);
      let steps = 0;
      // The election after a leader has left is not part of the change.
      while (world.leaders.length + world.cluster.wire.length > 0 && advance(world, kind)) {
        steps += 1;
      }
      return Array.from({ length: steps + 1 }, (_, step) => ({ kind, size, step }));
    }),
  );
}

export function begin({ kind, size, step }: Start, seed: number, hasLeases: boolean): World {
  const extra = asNodeId(`n${size + 1}`);
  const voters = Array.from({ length: size }, (_, place) => `n${place + 1}`);
  const learners = kind.hasLearner ? [extra] : [];
  const world = new World({
    ids: [...voters, ...learners],
    learners,
    seed,
    ...(hasLeases ? { leaseMs: ELECTION_MS / 2 } : {}),
  });

  const { cluster } = world;
  world.losesHandovers = kind.losesHandovers === true;
  world.pass(0);
  cluster.step(LEADER, { type: 'campaign' });
  world.flow();
  const change = kind.change(asNodeId(`n${size}`), extra);
  if (change.type === 'add') cluster.createNode(extra);
  if (change.type === 'add' && !kind.startsNode) world.stop(extra);
  assert(cluster.changeMembers(LEADER, change, true).ok, 'the leader accepts the change');
  if (kind.isSlow) cluster.propose(LEADER, 'first');
  for (let taken = 0; taken < step; taken += 1) advance(world, kind);
  return world;
}

/**
 * Runs until a node's state changes. Returns false if none does for longer than an election
 * timeout.
 */
function advance(world: World, { isSlow }: Kind): boolean {
  const { cluster, hung } = world;
  const state = (): number =>
    world.running.reduce(
      (sum, { core }) =>
        sum + (core ? core.term + core.lastIndex + core.durableIndex + core.commitIndex : 0),
      0,
    );

  const before = state();
  if (isSlow) for (const id of world.ids) if (id !== LEADER) hung.add(id);
  for (const end = cluster.now + ELECTION_MS; state() === before;) {
    if (world.step()) continue;
    if (cluster.now <= end) world.pass(TICK_MS);
    else if (hung.size > 0) hung.clear();
    else return false;
  }

  hung.clear();
  return true;
}
