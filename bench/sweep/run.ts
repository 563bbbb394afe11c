/**
 * What each command that reads or changes keys costs, through every surface, beside the cheapest
 * commands that move the same data, and beside etcdctl. Run with:
 *
 *     npm run bench -- sweep [OTHER_CLONE] [--keys 1000,100000] [--values short,documents,chinese]
 *       [--surfaces argv,json,sh,console,client,etcdctl] [--only JOB,JOB] [--rounds 1]
 *
 * Needs a build, Linux, etcd and etcdctl. A built OTHER_CLONE runs each job in turn with this one,
 * and gets a table of its own. Every single cost goes to standard error.
 */
import { resolve } from 'node:path';
import { argumentsOf } from '../arguments.ts';
import { Cleanup } from '../cleanup.ts';
import { formatFigure, median, printMarkdown } from '../samples.ts';
import { JOBS, type Job, startOf } from './jobs.ts';
import { VALUE_KINDS, type ValueKind } from './records.ts';
import { SweptStore } from './store.ts';
import { type Cost, hasJob, measure, measureEtcdctl, SURFACES, type Surface } from './surfaces.ts';
import { type Sample, SweepTable } from './table.ts';

const HERE = resolve(import.meta.dirname, '../..');
const STARTS = 3;

/** One surface of one build, on a store with data. */
interface Runner {
  readonly clone: string;
  readonly surface: Surface;
  readonly run: (job: Job) => Promise<Cost>;
}

/** Returns the names of a flag's list, in the order of `known`. */
function selected<Name extends string>(list: string | undefined, known: readonly Name[]): Name[] {
  const names = list?.split(',') ?? known;
  const unknown = names.find((name) => !known.some((each) => each === name));
  if (unknown !== undefined) throw new Error(`"${unknown}" is not one of: ${known.join(', ')}.`);
  return known.filter((name) => names.includes(name));
}

const { positionals, values } = argumentsOf(import.meta.filename, {
  keys: { type: 'string', default: '1000,100000' },
  values: { type: 'string' },
  surfaces: { type: 'string' },
  only: { type: 'string' },
  rounds: { type: 'string', default: '1' },
});
const clones = [HERE, ...positionals.map((clone) => resolve(clone))];
const surfaces = selected(values.surfaces, SURFACES);
const names = selected(
  values.only,
  JOBS.map(({ name }) => name),
);
const shownJobs = JOBS.filter(({ name }) => names.includes(name));
const comparedNames = new Set(shownJobs.flatMap(({ cheapest }) => cheapest));
const samples = new Map(clones.map((clone) => [clone, [] as Sample[]]));

/** The cheapest jobs always run on the command line, since all ratios need them. */
function isWanted(job: Job, surface: Surface): boolean {
  if (surface === 'argv' && comparedNames.has(job.name)) return true;
  return shownJobs.includes(job) && surfaces.includes(surface) && hasJob(surface, job);
}

async function startRunners(kind: ValueKind, keys: number, cleanup: Cleanup): Promise<Runner[]> {
  const runners: Runner[] = [];
  for (const clone of clones) {
    const store = new SweptStore(clone, cleanup.home('raftkv-sweep-'), kind, keys);
    await store.start();
    for (const surface of SURFACES.filter((name) => name !== 'etcdctl')) {
      runners.push({ clone, surface, run: (job) => measure(job, surface, store) });
    }
  }

  if (surfaces.includes('etcdctl')) {
    const etcd = new SweptStore(HERE, cleanup.home('raftkv-sweep-'), kind, keys);
    const url = await etcd.startEtcd(cleanup);
    runners.push({ clone: HERE, surface: 'etcdctl', run: (job) => measureEtcdctl(job, etcd, url) });
  }

  return runners;
}

function withoutStart(runner: Runner): Runner {
  const starts = new Map<Job, Cost[]>();
  const run = async (job: Job): Promise<Cost> => {
    const start = startOf(job);
    const costs = starts.get(start) ?? [];
    starts.set(start, costs);
    while (costs.length < STARTS) costs.push(await runner.run(start));

    const cost = await runner.run(job);
    const net = (clock: keyof Cost): number =>
      Math.max(0, cost[clock] - median(costs.map((each) => each[clock])));
    return { processorMs: net('processorMs'), elapsedMs: net('elapsedMs') };
  };
  return { ...runner, run };
}

async function sweep(kind: ValueKind, keys: number, cleanup: Cleanup): Promise<void> {
  const runners = (await startRunners(kind, keys, cleanup)).map(withoutStart);
  for (const job of JOBS) {
    const wanted = runners.filter(({ surface }) => isWanted(job, surface));
    for (let round = 0; round < Number(values.rounds); round += 1) {
      for (const { clone, run, surface } of round % 2 === 0 ? wanted : wanted.toReversed()) {
        const cost = await run(job);
        samples.get(clone)?.push({ job, surface, kind, keys, ...cost });

        const build = clone === HERE ? '' : ', other build';
        console.error(
          `${job.name}, ${keys} ${kind}, ${surface}${build}: ${formatFigure(cost.processorMs)} ms of processor time, ${formatFigure(cost.elapsedMs)} ms elapsed`,
        );
      }
    }
  }
}

for (const keys of values.keys.split(',').map(Number)) {
  for (const kind of selected(values.values, Object.keys(VALUE_KINDS) as ValueKind[])) {
    const cleanup = new Cleanup();
    await sweep(kind, keys, cleanup).finally(() => cleanup.run());
  }
}

for (const [clone, ofClone] of samples) {
  if (clone !== HERE) console.log(`\n${clone}:\n`);
  for (const line of new SweepTable(ofClone).lines(shownJobs)) printMarkdown(line);
}
