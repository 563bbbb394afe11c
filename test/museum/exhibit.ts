/**
 * One exhibit in a process of its own: plants the bug named in argv, then lets its catcher loose.
 * `control` is the code as it is. Prints lines of JSON: how many seeds were run, and in the end the
 * verdict.
 */
import { parseArgs } from 'node:util';
import type { Bug, Catcher } from './bug.ts';
import { BUGS } from './catalogue.ts';
import { plant } from './plant.ts';
import { rememberedSeed } from './remember.ts';
import { failuresOf } from './unit-tests.ts';
import type { ExhibitLine, Verdict } from './verdict.ts';

const say = (line: ExhibitLine): void => void process.stdout.write(`${JSON.stringify(line)}\n`);

type BySimulation = Extract<Catcher, { by: 'simulation' }>;

async function hunt(bug: Bug, most: number, searches: boolean): Promise<Verdict> {
  const { caught } = bug;
  if (caught.by === 'test') {
    const [failure] = await failuresOf(bug, [caught]);
    return {
      caught: failure !== undefined,
      seeds: null,
      seed: null,
      how: failure ?? `${caught.file} passes`,
    };
  }

  plant(bug);
  if (caught.by === 'scenario') {
    const { scenarioDiffers } = await import('./scenarios.ts');
    const how = scenarioDiffers(caught.name);
    return { caught: how !== null, seeds: null, seed: null, how: how ?? 'it comes out as written' };
  }

  const remembered = searches ? null : rememberedSeed(bug.name);
  if (caught.by === 'walks') return huntByWalks(caught.breaks, remembered);

  return huntBySeeds(caught, remembered, most, searches);
}

/** A walk takes a two-hundredth of the time of a seed, and catches less. */
const MAX_WALKS = 300_000;

async function huntByWalks(breaks: RegExp, remembered: number | null): Promise<Verdict> {
  const { walk } = await import('../walks/walk.ts');
  for (let tried = remembered === null ? 1 : 0; tried <= MAX_WALKS; tried += 1) {
    const seed = tried === 0 ? (remembered ?? 0) : tried;
    const [how = ''] = walk(seed)?.split('\n') ?? [];
    if (breaks.test(how)) return { caught: true, seeds: Math.max(tried, 1), seed, how };
    if (tried % 1_000 === 0) say({ type: 'progress', seeds: tried });
  }
  return { caught: false, seeds: MAX_WALKS, seed: null, how: `${MAX_WALKS} walks pass` };
}

const RECOVERY_SEEDS = 300;

/** The control fails if more than one of a hundred seeds is too slow. */
async function huntBySlowness(seeds: number): Promise<Verdict> {
  const { isSeedSlow, RECOVERY_P99_LIMIT_MS } = await import('./seeds.ts');
  let slow = 0;
  for (let seed = 1; seed <= seeds; seed += 1) {
    if (await isSeedSlow(seed)) slow += 1;
    const how = `${slow} of ${seed} seeds take over ${RECOVERY_P99_LIMIT_MS} ms to recover`;
    if (slow > seeds / 100 || seed === seeds) {
      return { caught: slow > seeds / 100, seeds: seed, seed: null, how };
    }
    say({ type: 'progress', seeds: seed });
  }
  throw new Error('no seeds to run');
}

async function huntBySeeds(
  caught: BySimulation,
  remembered: number | null,
  most: number,
  searches: boolean,
): Promise<Verdict> {
  const { scenarioDiffers } = await import('./scenarios.ts');
  const { simulateSeed, suitableSeeds } = await import('./seeds.ts');
  const others = new Map<string, number>();
  const fails = async (seed: number): Promise<string | null> => {
    const failure = await simulateSeed(seed, caught);
    if (failure === null || caught.breaks.test(failure.invariant)) return failure?.message ?? null;
    others.set(failure.invariant, (others.get(failure.invariant) ?? 0) + 1);
    return null;
  };

  if (remembered !== null) {
    const how = await fails(remembered);
    if (how !== null) return { caught: true, seeds: 1, seed: remembered, how };
  }

  const story = (): string | null =>
    caught.scenario === undefined ? null : scenarioDiffers(caught.scenario);
  const told = searches ? null : story();
  if (told !== null) {
    return { caught: true, seeds: remembered === null ? 0 : 1, seed: null, how: told };
  }

  let seeds = 0;
  for (const seed of suitableSeeds(caught)) {
    if (++seeds > most) break;
    const how = await fails(seed);
    if (how !== null) return { caught: true, seeds, seed, how };
    say({ type: 'progress', seeds });
  }

  const late = searches ? story() : null;
  if (late !== null) return { caught: true, seeds: most, seed: null, how: late };

  const seen = [...others].map(([what, count]) => `; ${count} times: ${what}`).join('');
  return { caught: false, seeds: most, seed: null, how: `${most} seeds pass${seen}` };
}

/** Without a bug nothing may fail: else it would prove nothing that an exhibit does. */
async function control(): Promise<Verdict> {
  const tests = BUGS.flatMap(({ caught }) => (caught.by === 'test' ? [caught] : []));
  const failed = [...(await failuresOf(null, tests))];
  const { scenarioDiffers } = await import('./scenarios.ts');
  const { optionsOf, simulateSeed } = await import('./seeds.ts');
  const { walk } = await import('../walks/walk.ts');
  let seeds = 0;
  const slowness = await huntBySlowness(RECOVERY_SEEDS);
  if (slowness.caught) failed.push(slowness.how);
  const ran = new Set<string>();
  for (const { caught, name } of BUGS) {
    let scenario: string | undefined;
    if (caught.by === 'scenario') scenario = caught.name;
    else if (caught.by === 'simulation') scenario = caught.scenario;
    if (scenario !== undefined) {
      failed.push(...[scenarioDiffers(scenario)].flatMap((how) => how ?? []));
    }
    const seed = rememberedSeed(name);
    if (caught.by === 'walks' && seed !== null) {
      failed.push(...[walk(seed)].flatMap((how) => how ?? []));
    }
    if (caught.by !== 'simulation' || seed === null) continue;
    const run = JSON.stringify(optionsOf(seed, caught));
    if (ran.has(run)) continue;
    ran.add(run);
    const failure = await simulateSeed(seed, caught);
    if (failure !== null) failed.push(`seed ${seed}: ${failure.message}`);
    seeds += 1;
    say({ type: 'progress', seeds });
  }

  return {
    caught: failed.length > 0,
    seeds,
    seed: null,
    how: failed.join('; ') || 'nothing fails',
  };
}

const { positionals, values } = parseArgs({
  allowPositionals: true,
  options: {
    seeds: { type: 'string', default: '300' },
    search: { type: 'boolean', default: false },
  },
});
const bug = BUGS.find(({ name }) => name === positionals[0]);
if (bug === undefined && positionals[0] !== 'control') {
  throw new Error(`there is no exhibit ${positionals[0]}`);
}
say({
  type: 'verdict',
  ...(bug === undefined ? await control() : await hunt(bug, Number(values.seeds), values.search)),
});
process.exit(0);
