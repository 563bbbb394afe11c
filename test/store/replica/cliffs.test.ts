/**
 * Searches for cliffs: doubles one cost at a time under steady writes, as long as a write fits well
 * into its deadline. At each step, the cluster must also replace its leader.
 * docs/internals/limits.md says where service ends.
 */
import { describe, expect, it } from 'vitest';
import {
  BYTES_PER_MS,
  onLinks,
  putBurst,
  putSteadily,
  throughFollower,
  type World,
} from '../../support/narrow-links.ts';
import { searchCases } from '../../support/search-size.ts';

interface Costs {
  /** A write of the log takes two such operations. */
  readonly diskMs?: number;
  readonly roundTripMs?: number;
  readonly megabits?: number;
  readonly valueBytes?: number;
}

interface Place {
  readonly nodes: number;
  readonly at: 'leader' | 'follower';
}

const WRITES = 40;
const FAILOVER_MS = 15_000;

/**
 * The steps of each cost, each twice as costly as the one before. `npm test` takes only the last
 * two.
 */
const SWEEPS = {
  'the time of a sync': [25, 50, 100, 200, 400].map((diskMs) => ({ diskMs })),
  'the round trip': [19, 38, 75, 150, 300].map((roundTripMs) => ({ roundTripMs })),
  'the time of a byte': [16, 8, 4, 2, 1].map((megabits) => ({ megabits, valueBytes: 30_000 })),
  'the size of values': [10, 20, 40, 80, 160].map((kilobytes) => ({
    megabits: 4,
    valueBytes: 1_000 * kilobytes,
  })),
} satisfies Readonly<Record<string, readonly Costs[]>>;

const OF_LINKS: readonly string[] = [
  'the round trip',
  'the time of a byte',
] satisfies (keyof typeof SWEEPS)[];

const PLACES: readonly Place[] = [
  { nodes: 1, at: 'leader' },
  { nodes: 3, at: 'leader' },
  { nodes: 3, at: 'follower' },
];

const createValue = ({ valueBytes = 100 }: Costs): string => 'x'.repeat(valueBytes);

async function measure(
  nodes: number,
  costs: Costs,
  run: (world: World) => Promise<number>,
): Promise<number> {
  const { diskMs = 0, megabits, roundTripMs = 2 } = costs;
  let result = 0;
  const test = async (world: World): Promise<void> => {
    for (const { disk } of world.cluster.voters) disk.slow([diskMs, diskMs]);
    result = await run(world);
    if (nodes > 1) await failOver(world, costs);
  };

  await onLinks(megabits === undefined ? null : megabits * BYTES_PER_MS, test, {
    nodes,
    roundTripMs,
  });

  return result;
}

/**
 * Kills the leader, while links and disks may still have a backlog. The others must then store a
 * value.
 */
async function failOver({ cluster, kv, leader, machine }: World, costs: Costs): Promise<void> {
  machine.blockedNode = null;
  (cluster.leader() ?? leader).crash();
  const put = kv.put('after', createValue(costs), { deadlineMs: FAILOVER_MS });
  await expect(put, `a failover with ${JSON.stringify(costs)}`).resolves.toBeDefined();
}

/** How many of ten puts a second succeed within the default deadline. */
function countCompleted({ at, nodes }: Place, costs: Costs): Promise<number> {
  return measure(nodes, costs, async (world) => {
    const kv = at === 'leader' ? world.kv : throughFollower(world)();
    const value = createValue(costs);
    const outcomes = await putSteadily(kv, world.pause, { count: WRITES, everyMs: 100, value });
    return outcomes.filter((outcome) => outcome === 'ok').length;
  });
}

describe.each(searchCases(PLACES, PLACES.slice(-1)))(
  'steady writes at the $at of $nodes',
  (place) => {
    const sweeps = Object.entries<readonly Costs[]>(SWEEPS).filter(
      ([name]) => place.nodes > 1 || !OF_LINKS.includes(name),
    );

    it.each(sweeps)('keep a third of their rate when %s doubles', async (_, steps) => {
      let before = WRITES;
      for (const costs of searchCases(steps, steps.slice(-2))) {
        const completed = await countCompleted(place, costs);
        expect(completed, JSON.stringify(costs)).toBeGreaterThanOrEqual(before / 3);
        before = completed;
      }
    });
  },
);

const IDLE_LINKS: readonly Costs[] = [...SWEEPS['the time of a sync'], ...SWEEPS['the round trip']];

it.each(searchCases(IDLE_LINKS, [{ diskMs: 400 }]))(
  'a follower stores as much of a burst as the leader, with %o',
  async (costs) => {
    const atLeader = await measure(3, costs, (world) => putBurst(world, world.leader, 40, 30_000));
    const atFollower = await measure(3, costs, (world) =>
      putBurst(world, world.followers[0] ?? expect.fail(), 40, 30_000),
    );
    expect(atLeader).toBeGreaterThan(0);
    expect(atFollower).toBeGreaterThanOrEqual(atLeader);
  },
);
