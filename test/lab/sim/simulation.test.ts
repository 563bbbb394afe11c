import { afterAll, describe, expect, it } from 'vitest';
import { createSeededRandom } from '../../../src/base/random.ts';
import { SIM_FAULT_KINDS } from '../../../src/lab/sim/faults/faults.ts';
import { randomFaultSchedule } from '../../../src/lab/sim/faults/nemesis.ts';
import { generateSimOptions, type SimOptions } from '../../../src/lab/sim/options.ts';
import { type SimResult, simulateCluster } from '../../../src/lab/sim/run.ts';
import { RUNS_FULL_SEARCHES, searchSize } from '../../support/search-size.ts';

const SEEDS = searchSize(40, 3);

const runs = new Map<string, Promise<SimResult>>();
afterAll(() => runs.clear());

/** Several tests look at the same seeds, and each seed runs only once. */
function simulateOnce(options: SimOptions): Promise<SimResult> {
  const key = JSON.stringify(options);
  const run = runs.get(key) ?? simulateCluster({ options });
  runs.set(key, run);
  return run;
}

describe('a simulated cluster', () => {
  // Each seed has its own time limit, since one limit for all of them would measure the load of the
  // machine.
  it.each(Array.from({ length: SEEDS }, (_, at) => at + 1))(
    'violates no invariant with seed %i',
    async (seed) => {
      expect((await simulateOnce(generateSimOptions(seed))).failure).toBeNull();
    },
  );

  it('keeps every invariant under faults, and recovers when they are healed', async () => {
    const results: SimResult[] = [];
    for (let seed = 1; results.length < SEEDS; seed += 1) {
      expect(seed, 'few seeds are excused').toBeLessThanOrEqual(SEEDS + 2);
      const result = await simulateOnce(generateSimOptions(seed));
      expect(result.failure, `seed ${seed}`).toBeNull();
      // An excused seed ends at a loss that no node could prevent, so another takes its place.
      if (!result.figures.excuse) results.push(result);
    }

    const sum = (part: (result: SimResult) => number): number =>
      results.reduce((total, result) => total + part(result), 0);

    // Runs in which nothing happens would prove nothing.
    expect(sum(({ figures }) => figures.operations.ok)).toBeGreaterThan(SEEDS * 150);
    expect(sum(({ figures }) => figures.operations.unknown)).toBeGreaterThan(0);
    expect(sum(({ figures }) => figures.restarts)).toBeGreaterThan(SEEDS * 3);
    expect(sum(({ figures }) => figures.elections)).toBeGreaterThan(SEEDS * 3);
    expect(results.every(({ schedule }) => schedule.length >= 20)).toBe(true);
    expect(results.every(({ figures }) => figures.historyChecked)).toBe(true);
  }, 180_000);

  it.runIf(RUNS_FULL_SEARCHES)(
    'injects every kind of fault in some seed',
    async () => {
      const missing = new Set<string>(SIM_FAULT_KINDS);
      for (let seed = 1; seed <= 300 && missing.size > 0; seed += 1) {
        const options = generateSimOptions(seed);
        const schedule = randomFaultSchedule(options, createSeededRandom(seed).fork('nemesis'));
        if (!schedule.some(({ kind }) => missing.has(kind))) continue;
        for (const kind of Object.keys((await simulateOnce(options)).figures.faults)) {
          missing.delete(kind);
        }
      }
      expect([...missing]).toEqual([]);
    },
    120_000,
  );

  it('lets transactions change several keys at once, and leases expire', async () => {
    const done = new Map<string, number>();
    const names = [
      'transaction true',
      'transaction false',
      'grant-lease',
      'keep-alive',
      'revoke-lease',
      'compact',
    ];

    const listRare = (): readonly string[] => names.filter((name) => (done.get(name) ?? 0) <= 5);
    for (
      let seed = 1;
      seed <= 12 && (seed <= searchSize(6, 3) || listRare().length > 0);
      seed += 1
    ) {
      // A hardship begins when the load is over. The first test has those of these seeds.
      const { failure, figures, operations } = await simulateOnce(
        generateSimOptions(seed, { transactions: true, hardship: null, bursts: false }),
      );
      expect(failure, `seed ${seed}`).toBeNull();
      expect(figures.historyChecked).toBe(true);
      for (const { action, result } of operations) {
        const name =
          result.outcome === 'ok' && result.type === 'transaction'
            ? `transaction ${result.succeeded}`
            : action.type;
        if (result.outcome === 'ok') done.set(name, (done.get(name) ?? 0) + 1);
      }
    }

    expect(listRare()).toEqual([]);
  }, 60_000);

  it.each([1, 2, 9])(
    'runs with %i nodes',
    async (nodes) => {
      for (let seed = 1; seed <= 2; seed += 1) {
        const { failure, figures } = await simulateCluster({
          options: generateSimOptions(seed, { nodes, seconds: 4 }),
        });
        expect(failure, `seed ${seed}`).toBeNull();
        expect(figures.operations.ok).toBeGreaterThan(0);
      }
    },
    30_000,
  );

  it('is deterministic for a seed', async () => {
    const lines: string[] = [];
    const options = generateSimOptions(7, { seconds: 6 });
    const first = await simulateCluster({
      options,
      onTrace: (line) => lines.push(JSON.stringify(line)),
    });

    let place = 0;
    const second = await simulateCluster({
      options,
      onTrace: (line) => {
        if (JSON.stringify(line) !== lines[place]) {
          throw new Error(`step ${place} differs: ${lines[place]}`);
        }
        place += 1;
      },
    });

    expect(second).toEqual(first);
    expect(place).toBe(first.figures.steps);
    expect(
      (await simulateCluster({ options: generateSimOptions(8, { seconds: 6 }) })).hash,
    ).not.toBe(first.hash);
  }, 30_000);

  it('damages the disks of at most a minority, for any seed', () => {
    for (let seed = 1; seed <= 200; seed += 1) {
      const options = { ...generateSimOptions(seed), faultKinds: ['bit-rot' as const] };
      const schedule = randomFaultSchedule(options, createSeededRandom(seed));
      const isCorrupted = new Set(
        schedule.flatMap((fault) => (fault.kind === 'bit-rot' ? [fault.node] : [])),
      );
      expect(isCorrupted.size).toBeLessThanOrEqual((options.nodes - 1) >> 1);
    }
  });
});
