/**
 * This store and etcd on the same machine, in the same run, with the same generator, in many short
 * rounds that alternate. A ratio is the median over the pairs of rounds, so a drift of the machine
 * cancels out. Linux. Run with:
 *
 *     npm run bench -- etcd [--nodes 3,5] [--rounds 20] [--seconds 0.4] [--only put,get]
 *       [--clients 1,64,256,256/16] [--value-size 256] [--large-puts 50000] [--etcd-api]
 *       [--spread] [--json FILE]
 *
 * `--etcd-api`: this store gets the same gRPC client as etcd, apart from watches. `--spread`: the
 * connections of that client go to all nodes in turn, instead of to the leader. `--clients`:
 * CLIENTS with a connection each, or CLIENTS/CONNECTIONS. `--only put:64` gives one load its own.
 * Loads: the mixes of `raftkv-tui bench`, and
 * - cold: one client's first 2,500 puts, with a new cluster for each round
 * - put-2k: `--large-puts` puts of 2 KiB of random bytes, enough for several snapshots, in at most
 *   five rounds with new clusters
 * - renew: renewals of 10,000 leases by one client
 * - fan-out: a put, until 1,000 watches have reported it
 * - idle-watches: puts of 64 clients beside 10,000 watches of other keys, and without them
 * - limit: one client against three bare processes that only pass a message over ws and sync it
 */
import { writeFileSync } from 'node:fs';
import { BENCH_MIXES } from '../../src/commands/programs/lab.ts';
import { argumentsOf } from '../arguments.ts';
import { Cleanup } from '../cleanup.ts';
import { describeMachine } from '../machine.ts';
import { formatFigure, printMarkdown } from '../samples.ts';
import { startBare } from './bare.ts';
import { type Contender, startEtcd, startOurs } from './contenders.ts';
import { etcdMissing } from './etcd-cluster.ts';
import { fanOut, type Load, putsBesideIdleWatches, randomPuts, renewals } from './loads.ts';
import {
  type Measured,
  measureColdPuts,
  measureInTurn,
  measureLongRun,
  prepare,
} from './measure.ts';
import { formatRow, type Rounds, type Row, TABLE_HEAD } from './table.ts';

const { values } = argumentsOf(import.meta.filename, {
  nodes: { type: 'string', default: '3,5' },
  rounds: { type: 'string', default: '20' },
  seconds: { type: 'string', default: '0.4' },
  'value-size': { type: 'string', default: '256' },
  'large-puts': { type: 'string', default: '50000' },
  only: { type: 'string', default: 'put,get' },
  clients: { type: 'string', default: '1,64,256,256/16' },
  'etcd-api': { type: 'boolean', default: false },
  spread: { type: 'boolean', default: false },
  json: { type: 'string' },
});
const clientOptions = { etcdApi: values['etcd-api'], spread: values.spread };
const valueBytes = Number(values['value-size']);
const wanted = values.only.split(',').map((each) => {
  const [name = '', clients = values.clients] = each.split(':');
  return { name, clients: clients.split(',') };
});
const LOADS: readonly string[] = [
  ...BENCH_MIXES,
  'cold',
  'put-2k',
  'renew',
  'fan-out',
  'idle-watches',
  'limit',
];
const COLD_PUTS = 2_500;
const MAX_LONG_ROUNDS = 5;

const missing = etcdMissing();
const unknown = wanted.find(({ name }) => !LOADS.includes(name));
if (missing !== null || unknown !== undefined) {
  console.error(missing ?? `There is no load ${unknown?.name}: ${LOADS.join(', ')}.`);
  process.exit(missing === null ? 2 : 1);
}

if (values.spread && !values['etcd-api']) {
  console.error("--spread needs --etcd-api, since this store's own client finds the leader.");
  process.exit(2);
}

const cleanup = new Cleanup();
const home = cleanup.home('raftkv-etcd-');
const rows: Row[] = [];
try {
  console.log(`${describeMachine()}\n`);
  printMarkdown(TABLE_HEAD);
  for (const nodes of values.nodes.split(',').map(Number)) await compareAt(nodes);
  if (values.json !== undefined) writeFileSync(values.json, `${JSON.stringify(rows, null, 2)}\n`);
} finally {
  await cleanup.run();
}

function report(row: Row): void {
  rows.push(row);
  printMarkdown(formatRow(row));
}

/** Each round has a new cluster, and only one store runs at a time. */
async function measureAlone(
  nodes: number,
  rounds: number,
  measure: (store: Contender) => Promise<Measured>,
): Promise<Pick<Row, 'against' | 'first' | 'nodes' | 'second'>> {
  const first: Measured[] = [];
  const second: Measured[] = [];
  for (let round = 0; round < rounds; round += 1) {
    const newHome = cleanup.home('raftkv-alone-');
    const sides = [
      { measured: first, start: () => startOurs(newHome, nodes, clientOptions) },
      { measured: second, start: () => startEtcd(newHome, nodes, cleanup, clientOptions) },
    ];
    for (const { measured, start } of round % 2 === 0 ? sides : sides.toReversed()) {
      const store = await start();
      measured.push(await measure(store).finally(() => store.stop()));
    }
  }

  return { nodes, against: 'etcd', first, second };
}

async function compareCold(nodes: number): Promise<void> {
  const rounds = await measureAlone(nodes, Number(values.rounds), (store) =>
    measureColdPuts(store, COLD_PUTS, valueBytes),
  );
  report({ ...rounds, load: `the first ${formatFigure(COLD_PUTS)} puts`, clients: '1 / 1' });
}

async function compareLargePuts(nodes: number, size: string): Promise<void> {
  const [clients = 1, connections = clients] = size.split('/').map(Number);
  const puts = Number(values['large-puts']);
  const rounds = await measureAlone(
    nodes,
    Math.min(MAX_LONG_ROUNDS, Number(values.rounds)),
    (store) => measureLongRun(randomPuts(store, clients, connections), puts),
  );

  report({
    ...rounds,
    load: `${formatFigure(puts)} puts of 2 KiB of random bytes`,
    clients: `${clients} / ${connections}`,
  });
}

async function compareAt(nodes: number): Promise<void> {
  const warm = wanted.filter(({ name }) => name !== 'cold' && name !== 'put-2k');
  for (const { name, clients } of wanted) {
    if (name === 'cold') await compareCold(nodes);
    if (name === 'put-2k') for (const size of clients) await compareLargePuts(nodes, size);
  }

  if (warm.length === 0) return;
  const stores = await Promise.all([
    startOurs(home, nodes, clientOptions),
    startEtcd(home, nodes, cleanup, clientOptions),
  ]);

  try {
    for (const store of stores) await prepare(store);
    for (const { name, clients } of warm) {
      for await (const row of compare(stores, name, clients)) report({ nodes, ...row });
    }
  } finally {
    await Promise.all(stores.map((store) => store.stop()));
  }
}

async function* compare(
  stores: readonly Contender[],
  name: string,
  sizes: readonly string[],
): AsyncGenerator<Omit<Row, 'nodes'>> {
  const withEtcd = async (
    load: string,
    loadOf: (store: Contender) => Load | Promise<Load>,
  ): Promise<Omit<Row, 'nodes'>> => {
    const loads = await Promise.all(stores.map(loadOf));
    const [first = [], second = []] = await run(loads);
    return {
      load,
      clients: `${loads[0]?.clients} / ${loads[0]?.connections}`,
      against: 'etcd',
      first,
      second,
    };
  };

  if (name === 'limit') {
    yield* compareWithLimit(stores);
  } else if (name === 'idle-watches') {
    yield* compareIdleWatches(stores);
  } else if (name === 'keep-alive') {
    for (const size of sizes) yield* compareKeepAlives(stores, size);
  } else if (name === 'renew') {
    yield withEtcd('renewal, of 10,000 leases', renewals);
  } else if (name === 'fan-out') {
    yield withEtcd('a change to 1,000 watches', fanOut);
  } else {
    const mix = BENCH_MIXES.find((each) => each === name) ?? 'put';
    for (const size of sizes) {
      const [clients = 1, connections = clients] = size.split('/').map(Number);
      yield await withEtcd(mix, (store) => ({ store, mix, valueBytes, clients, connections }));
    }
  }
}

/** A renewal waits for a majority here. In etcd it does not, but a linearizable get does. */
async function* compareKeepAlives(
  stores: readonly Contender[],
  size: string,
): AsyncGenerator<Omit<Row, 'nodes'>> {
  const [clients = 1, connections = clients] = size.split('/').map(Number);
  const loadOf = (store: Contender, mix: 'keep-alive' | 'get'): Load => ({
    store,
    mix,
    valueBytes,
    clients,
    connections,
  });
  const [first = [], keepAlives = [], gets = []] = await run([
    ...stores.map((store) => loadOf(store, 'keep-alive')),
    ...stores.slice(1).map((etcd) => loadOf(etcd, 'get')),
  ]);

  const row = { load: 'keep-alive', clients: `${clients} / ${connections}`, first };
  yield { ...row, against: 'etcd', second: keepAlives };
  yield { ...row, against: "etcd's get", second: gets };
}

async function* compareIdleWatches(
  stores: readonly Contender[],
): AsyncGenerator<Omit<Row, 'nodes'>> {
  const load = 'put beside 10,000 idle watches';
  const clients = '64 / 64';
  const loads = stores.map(putsBesideIdleWatches);
  const [first = [], etcd = [], alone = []] = await run([
    ...loads,
    ...loads.slice(0, 1).map(({ surround: _, ...rest }) => rest),
  ]);
  yield { load, clients, against: 'etcd', first, second: etcd };
  yield { load, clients, against: 'no watches', first, second: alone };
}

async function* compareWithLimit(stores: readonly Contender[]): AsyncGenerator<Omit<Row, 'nodes'>> {
  const bare = await Promise.all([startBare(home, 'thread'), startBare(home, 'loop')]);
  const others = { put: ['bare, a thread writes', 'bare, the event loop writes'], get: ['bare'] };
  try {
    for (const mix of ['put', 'get'] as const) {
      const measured = [...stores.slice(0, 1), ...bare].slice(0, 1 + others[mix].length);
      const [first = [], ...rest] = await run(
        measured.map((store) => ({ store, mix, valueBytes, clients: 1, connections: 1 })),
      );
      for (const [i, against] of others[mix].entries()) {
        yield { load: mix, clients: '1 / 1', against, first, second: rest[i] ?? [] };
      }
    }
  } finally {
    for (const each of bare) each.stop();
  }
}

async function run(loads: readonly Load[]): Promise<readonly Rounds[]> {
  try {
    return await measureInTurn(loads, Number(values.rounds), Number(values.seconds));
  } finally {
    for (const load of loads) load.close?.();
  }
}
