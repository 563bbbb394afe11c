/**
 * How often a test of 20 calls runs per second in `explore` and with `startCluster`, and how long
 * the search takes for the programs of test/lab/explore/programs.ts, in their naive and careful
 * forms. Run with:
 *
 *     npm run bench -- explore [--only rate|naive|careful]
 */
import type { RaftKvClient } from '../src/cli/client-library.ts';
import type * as Testing from '../src/cli/testing/testing-library.ts';
import { argumentsOf } from './arguments.ts';

const { only } = argumentsOf(import.meta.filename, { only: { type: 'string' } }).values;
const REAL_RUNS = 5;
const QUIET = { log: () => {}, file: false } as const;

async function twentyCalls(client: RaftKvClient): Promise<void> {
  for (let round = 0; round < 10; round += 1) {
    await client.put(`key/${round}`, 'value');
    await client.get(`key/${round}`);
  }
}

async function perSecond(runs: number, run: () => Promise<unknown>): Promise<number> {
  const startedAt = performance.now();
  for (let done = 0; done < runs; done += 1) await run();
  return (1_000 * runs) / (performance.now() - startedAt);
}

async function measureRates(): Promise<void> {
  // The built library, whose nodes start as fast as they do for its users.
  const { explore, startCluster }: typeof Testing = await import(
    new URL('../dist/testing.js', import.meta.url).href
  );

  const test = (world: Testing.World): unknown => world.spawn('app', twentyCalls);
  const search = async (options: Testing.ExploreOptions): Promise<number> => {
    const startedAt = performance.now();
    const { runs } = await explore(test, { ...QUIET, ...options });
    return (1_000 * runs) / (performance.now() - startedAt);
  };

  // The first search includes loading and compiling the simulator.
  const whole = await search({});
  const delaysOnly = await search({ faults: ['delay'] });
  const real = await perSecond(REAL_RUNS, async () => {
    await using cluster = await startCluster();
    await twentyCalls(await cluster.client());
  });

  console.log(`startCluster: ${real.toFixed(2)} runs/s`);
  for (const [name, rate] of Object.entries({
    'a whole first search': whole,
    'then one with delays only': delaysOnly,
  })) {
    console.log(
      `explore, ${name}: ${rate.toFixed(1)} runs/s, ${Math.round(rate / real)} times as many`,
    );
  }
}

async function measureSearches(isCareful: boolean): Promise<void> {
  const { explore } = await import('../src/cli/testing/testing-library.ts');
  const { PROGRAMS } = await import('../test/lab/explore/programs.ts');
  for (const [name, test] of Object.entries(PROGRAMS)) {
    const startedAt = performance.now();
    const outcome = await explore((world) => test(world, isCareful), QUIET).then(
      ({ summary }) => summary,
      (error: Error) => `fails with ${Object(error).replay ?? error.message}`,
    );
    console.log(
      `${name}, ${isCareful ? 'careful' : 'naive'}: ${((performance.now() - startedAt) / 1_000).toFixed(1)} s, ${outcome}`,
    );
    if (outcome.startsWith('fails') === isCareful) process.exitCode = 1;
  }
}

if ((only ?? 'naive') === 'naive') await measureSearches(false);
if ((only ?? 'careful') === 'careful') await measureSearches(true);
if ((only ?? 'rate') === 'rate') await measureRates();
