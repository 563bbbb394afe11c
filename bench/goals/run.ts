/**
 * The loads in which users wait, on three nodes: this build beside etcd and, if given, another
 * build, as ratios of paired rounds. It takes about a quarter of an hour, and needs Linux and etcd.
 * Run with:
 *
 *     npm run bench -- goals [OTHER_CLONE] [--only PART,PART] [--rounds 5] [--records N] [--keys N]
 *       [--dir DIR]
 *
 * - import: each round starts new clusters, and imports 200,000 records of 256 bytes with each
 *   build's own command. etcd gets them as transactions of 128, with as many records in flight.
 * - transactions: the same, but the builds import with --transactions.
 * - beside: the 99th percentile of the puts of one more client during such an import, and the
 *   number of elections.
 * - memory: each round starts new clusters, and reads the leader's memory after 9,000 small puts to
 *   1,000 keys on 16 connections.
 * - settled: the same after 60,000 puts of 256 bytes on 256 connections, and again after 20 idle
 *   seconds.
 * The other two parts need OTHER_CLONE:
 * - put: 256 clients on 16 connections, and one client, in 12 short rounds. Both builds get the
 *   client of this one.
 * - restart: from the command to the first put. Both builds start the same data, which the other
 *   one has written. `--dir` keeps its million keys in that folder, so that a later run need not
 *   write them again.
 */

import { createReadStream, existsSync, rmSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { createInterface } from 'node:readline';
import { setTimeout as sleep } from 'node:timers/promises';
import { LIMITS } from '../../src/base/limits.ts';
import { argumentsOf } from '../arguments.ts';
import { Cleanup } from '../cleanup.ts';
import { type Contender, startEtcd } from '../etcd/contenders.ts';
import { EtcdClient } from '../etcd/etcd-client.ts';
import { etcdMissing } from '../etcd/etcd-cluster.ts';
import {
  type Measurable,
  type Measured,
  measureInTurn,
  prepare,
  residentMiB,
} from '../etcd/measure.ts';
import { describeMachine } from '../machine.ts';
import { keyAt, valueAt } from '../million/load.ts';
import {
  formatFigure,
  formatRatios,
  median,
  printMarkdown,
  tableHead,
  tableRow,
} from '../samples.ts';
import { BuildCluster } from './build-cluster.ts';

const { values, positionals } = argumentsOf(import.meta.filename, {
  only: { type: 'string' },
  dir: { type: 'string' },
  rounds: { type: 'string', default: '5' },
  records: { type: 'string', default: '200000' },
  keys: { type: 'string', default: '1000000' },
});
const rounds = Number(values.rounds);
const records = Number(values.records);
const keys = Number(values.keys);
const BUILDS = { own: resolve(import.meta.dirname, '../..'), other: resolve(positionals[0] ?? '') };
const hasOther = positionals.length > 0;
const RIVALS = hasOther ? (['other', 'etcd'] as const) : (['etcd'] as const);
const NAMES = { other: 'the other build', etcd: 'etcd' };
const PARTS: Readonly<Record<string, () => Promise<void>>> = {
  import: () => compareImports([]),
  transactions: () => compareImports(['--transactions']),
  beside: compareBesideImports,
  memory: compareMemory,
  settled: compareSettledMemory,
  ...(hasOther && { put: comparePuts, restart: compareRestarts }),
};
const PUT_ROUNDS = 12;
const PUT_SECONDS = 0.4;
const SMALL_PUTS = {
  count: 9_000,
  keys: 1_000,
  clients: 16,
  valueAt: (at: number): string => `${at}`,
};
const FULL_LOAD = { count: 60_000, keys: 1_000, clients: 256, valueAt };
const IDLE_SECONDS = 20;
/** The default of `import --in-flight`. */
const IMPORT_IN_FLIGHT = 4_096;
const FILLERS = 4;
const BESIDE_PAUSE_MS = 2;

/** The figure of each round, by store. */
type Figures = Readonly<Record<'own' | 'other' | 'etcd', number[]>>;

const parts = values.only?.split(',') ?? Object.keys(PARTS);
const isUsageRight = positionals.length <= 1 && parts.every((part) => Object.hasOwn(PARTS, part));
const problem = isUsageRight
  ? etcdMissing()
  : 'The parts are import, transactions, beside, memory and settled. With the folder of one other build, there are also put and restart. See --help.';
if (problem !== null) {
  console.error(problem);
  process.exit(2);
}

const cleanup = new Cleanup();
const home = cleanup.home('raftkv-goals-');
try {
  console.log(`${describeMachine()}\n`);
  const rivals = RIVALS.map((side) => NAMES[side]);
  printMarkdown(
    tableHead(['what', 'this build', ...rivals, ...rivals.map((name) => `ratio to ${name}`)]),
  );
  for (const part of parts) await PARTS[part]?.();
  console.log(
    '\nFigures are medians. A ratio is the median over the pairs of rounds, with its 95 % interval unless it says otherwise.',
  );
} finally {
  await cleanup.run();
}

function writeRecords(): string {
  const file = join(home, 'records.ndjson');
  const lines = Array.from({ length: records }, (_, at) =>
    JSON.stringify({ key: keyAt(at, records), value: valueAt(at) }),
  );
  writeFileSync(file, `${lines.join('\n')}\n`);
  return file;
}

async function compareImports(flags: readonly string[]): Promise<void> {
  const file = writeRecords();
  const rates = await measureNewClusters((store) =>
    store instanceof BuildCluster ? store.import(file, flags) : importIntoEtcd(store, file),
  );

  printRow(
    `${['import', ...flags].join(' ')} of ${formatFigure(records)} records, per second`,
    rates,
  );
}

async function compareBesideImports(): Promise<void> {
  const file = writeRecords();
  const waits = noFigures();
  let elections = 0;
  for (const side of inTurn(hasOther ? (['own', 'other'] as const) : (['own'] as const))) {
    const cluster = await new BuildCluster(home, side).start(BUILDS[side]);
    await using client = await cluster.open();
    const { term } = await client.put('beside', '');

    let isImporting = true;
    const imported = cluster.import(file, []).finally(() => {
      isImporting = false;
    });
    const timesMs: number[] = [];
    while (isImporting) {
      const startedAt = performance.now();
      await client.put('beside', '');
      timesMs.push(performance.now() - startedAt);
      await sleep(BESIDE_PAUSE_MS);
    }

    await imported;
    if (side === 'own') elections += (await client.put('beside', '')).term - term;
    waits[side].push(timesMs.sort((a, b) => a - b)[Math.floor(0.99 * timesMs.length)] ?? 0);
    await cluster.remove();
  }

  printRow(`puts beside an import, 99th percentile in ms (${elections} elections)`, waits);
}

async function compareMemory(): Promise<void> {
  const figures = await measureNewClusters((store) => measureMemory(store, SMALL_PUTS));
  printRow(`the leader after ${formatFigure(SMALL_PUTS.count)} small puts, MiB`, figures);
}

async function compareSettledMemory(): Promise<void> {
  const loaded = noFigures();
  const settled = await measureNewClusters(async (store, side) => {
    loaded[side].push(await measureMemory(store, FULL_LOAD));
    const { leader } = await store.servers();
    await sleep(1_000 * IDLE_SECONDS);
    return residentMiB(leader);
  });

  printRow(
    `the leader after ${formatFigure(FULL_LOAD.count)} puts of ${FULL_LOAD.clients} clients, MiB`,
    loaded,
  );

  printRow(`the same after ${IDLE_SECONDS} idle seconds, MiB`, settled);
}

async function measureNewClusters(
  measure: (store: BuildCluster | Contender, side: keyof Figures) => Promise<number>,
): Promise<Figures> {
  const figures = noFigures();
  for (const side of inTurn(['own', ...RIVALS] as const)) {
    const store =
      side === 'etcd'
        ? await startEtcd(home, 3, cleanup)
        : await new BuildCluster(home, side).start(BUILDS[side]);
    figures[side].push(await measure(store, side));
    await (store instanceof BuildCluster ? store.remove() : removeEtcd(store));
  }
  return figures;
}

/**
 * Each client has a connection of its own. The puts of one would travel as batches, which leave far
 * less garbage.
 */
async function measureMemory(store: Measurable, load: typeof SMALL_PUTS): Promise<number> {
  let next = 0;
  await inParallel(load.clients, load.clients, async () => {
    const client = await store.open();
    for (let at = next++; at < load.count; at = next++) {
      await client.put(`small/${at % load.keys}`, load.valueAt(at));
    }
    client.close();
  });
  return residentMiB((await store.servers()).leader);
}

/** Returns the records per second. */
async function importIntoEtcd(etcd: Contender, file: string): Promise<number> {
  const client = new EtcdClient((await etcd.leader()).url);
  const startedAt = performance.now();
  const inFlight: Promise<void>[] = [];
  const batch: [key: string, value: string][] = [];
  for await (const line of createInterface({ input: createReadStream(file) })) {
    const { key, value } = JSON.parse(line);
    if (batch.push([key, value]) < LIMITS.batchWrites) continue;
    if (inFlight.length >= IMPORT_IN_FLIGHT / LIMITS.batchWrites) await inFlight.shift();
    inFlight.push(client.putAll(batch.splice(0)));
  }

  await Promise.all([...inFlight, client.putAll(batch)]);
  client.close();
  return (1_000 * records) / (performance.now() - startedAt);
}

async function removeEtcd(etcd: Contender): Promise<void> {
  await etcd.stop();
  rmSync(join(home, 'etcd-3'), { recursive: true, force: true });
}

async function comparePuts(): Promise<void> {
  const own = await new BuildCluster(home, 'own').start(BUILDS.own);
  const other = await new BuildCluster(home, 'other').start(BUILDS.other);
  const etcd = await startEtcd(home, 3, cleanup);
  const stores = [own, other, etcd];
  for (const store of stores) await prepare(store);
  const loads = [
    { what: '256 clients on 16 connections', clients: 256, connections: 16 },
    { what: 'one client', clients: 1, connections: 1 },
  ];

  for (const { what, ...load } of loads) {
    const trials = stores.map((store) => ({ store, ...load }));
    const measured = await measureInTurn(trials, PUT_ROUNDS, PUT_SECONDS);
    const figuresOf = (read: (round: Measured) => number): Figures => {
      const [first = [], second = [], third = []] = measured.map((each) => each.map(read));
      return { own: first, other: second, etcd: third };
    };
    printRow(
      `put, ${what}, per second`,
      figuresOf(({ perSecond }) => perSecond),
    );
    printRow(
      'the same, µs of all processes for each put',
      figuresOf(({ client, follower, leader }) => client + leader + 2 * follower),
    );
  }

  await Promise.all([own.remove(), other.remove(), removeEtcd(etcd)]);
}

async function fill(cluster: BuildCluster): Promise<void> {
  const filler = await cluster.open();
  const size = LIMITS.transactionOperations;
  await inParallel(FILLERS, Math.ceil(keys / size), (batch) => {
    const places = Array.from(
      { length: Math.min(size, keys - batch * size) },
      (_, at) => batch * size + at,
    );
    return filler.transaction({
      success: places.map((at) => ({ put: keyAt(at, keys), value: valueAt(at) })),
    });
  });

  filler.close();
}

async function compareRestarts(): Promise<void> {
  const dir = resolve(values.dir ?? home);
  const name = `restart-${keys}`;
  const cluster = new BuildCluster(dir, name);
  cleanup.add(() => cluster.stop().catch(() => {}));
  const filledMark = join(dir, name, 'filled');
  if (!existsSync(filledMark)) await fill(await cluster.start(BUILDS.other));
  writeFileSync(filledMark, '');
  const times = noFigures();
  for (const side of inTurn(['own', 'other'] as const)) {
    await cluster.stop();
    const startedAt = performance.now();
    await using client = await (await cluster.start(BUILDS[side])).open();
    await client.put('first', 'put');
    times[side].push(performance.now() - startedAt);
  }

  await cluster.stop();
  printRow(`restart with ${formatFigure(keys)} keys, ms to the first put`, times);
}

/**
 * Yields each side once in every round. Their order alternates, so that a drift of the machine
 * affects all alike.
 */
function* inTurn<Side>(sides: readonly Side[]): Generator<Side> {
  for (let round = 0; round < rounds; round += 1) {
    yield* round % 2 === 0 ? sides : sides.toReversed();
  }
}

async function inParallel(
  workers: number,
  count: number,
  run: (at: number) => Promise<unknown>,
): Promise<void> {
  let next = 0;
  const work = async (): Promise<void> => {
    while (next < count) await run(next++);
  };
  await Promise.all(Array.from({ length: workers }, work));
}

function noFigures(): Figures {
  return { own: [], other: [], etcd: [] };
}

function printRow(what: string, all: Figures): void {
  const { own } = all;
  const rivals = RIVALS.map((side) => all[side]);
  const medians = [own, ...rivals].map((figures) =>
    figures.length === 0 ? '' : formatFigure(median(figures)),
  );
  const ratios = rivals.map((figures) => (figures.length === 0 ? '' : formatRatios(own, figures)));
  printMarkdown(tableRow([what, ...medians, ...ratios]));
}
