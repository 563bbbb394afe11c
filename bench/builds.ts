/**
 * Compares the cost of a call in two builds: the processor time of three nodes, and calls per
 * second. Both clusters run at once and take short turns, so that other load on the machine hits
 * both alike. Each set starts new processes. Compare a build with itself to see the noise. Run
 * with:
 *
 *     npm run bench -- builds OTHER_CLONE [--load put|put-2k|get] [--etcd-api] [--clients 64]
 *       [--connections 1] [--at leader|follower|all] [--calls 3000] [--turns 10] [--sets 20]
 *
 * `--at` selects the nodes that the connections of `--etcd-api` go to.
 */
import { execFile } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { resolve } from 'node:path';
import { promisify } from 'node:util';
import { asNodeId } from '../src/base/brand.ts';
import { RaftKvClient } from '../src/cli/client-library.ts';
import { stopCluster } from '../src/hosting/local/launch/lifecycle.ts';
import { argumentsOf } from './arguments.ts';
import { Cleanup } from './cleanup.ts';
import { EtcdClient } from './etcd/etcd-client.ts';
import { printMarkdown, tableHead, tableRow } from './samples.ts';

const { values, positionals } = argumentsOf(import.meta.filename, {
  clients: { type: 'string', default: '64' },
  connections: { type: 'string', default: '1' },
  load: { type: 'string', default: 'put' },
  'etcd-api': { type: 'boolean', default: false },
  at: { type: 'string', default: 'leader' },
  calls: { type: 'string', default: '3000' },
  turns: { type: 'string', default: '10' },
  sets: { type: 'string', default: '20' },
});
const clients = Number(values.clients);
const calls = Number(values.calls);
const turns = Number(values.turns);
const sets = Number(values.sets);
const HERE = resolve(import.meta.dirname, '..');
const VALUE = values.load === 'put-2k' ? randomBytes(2_048) : 'x'.repeat(256);
const WARM_UP_TURNS = 3;
const NODES = ['n1', 'n2', 'n3'].map(asNodeId);

if (!['put', 'put-2k', 'get'].includes(values.load)) {
  console.error(`There is no load ${values.load}: put, put-2k, get.`);
  process.exit(2);
}

if (!(values['etcd-api'] ? ['leader', 'follower', 'all'] : ['leader']).includes(values.at)) {
  console.error('--at takes leader, and with --etcd-api also follower or all.');
  process.exit(2);
}

interface Cost {
  processorMs: number;
  elapsedMs: number;
}

const cleanup = new Cleanup();

async function startCluster(
  build: string,
): Promise<{ turn(): Promise<Cost>; stop(): Promise<unknown> }> {
  const home = cleanup.home('raftkv-builds-');
  const start = [
    'start',
    '3',
    '--detach',
    '--home',
    home,
    ...(values['etcd-api'] ? ['--etcd-api', '--etcd-no-login'] : []),
  ];

  await promisify(execFile)(process.execPath, [resolve(build, 'bin/raftkv-tui.js'), ...start]);
  const client = await RaftKvClient.local({ home });
  const statuses = () => Promise.all(NODES.map((id) => client.status(id)));
  const etcdUrls = (await statuses())
    .filter(({ role }) => values.at === 'all' || role === values.at)
    .map(({ etcdApi }) => etcdApi?.url);
  const open = async (_: unknown, at: number) =>
    values['etcd-api']
      ? new EtcdClient(etcdUrls[at % etcdUrls.length] ?? '')
      : RaftKvClient.local({ home });
  const targets = await Promise.all(Array.from({ length: Number(values.connections) }, open));
  const close = (): void => {
    for (const each of [client, ...targets]) each.close();
  };

  cleanup.add(close);
  const processorMs = async (): Promise<number> =>
    (await statuses()).reduce(
      (sum, { processor }) => sum + (processor?.userMs ?? 0) + (processor?.systemMs ?? 0),
      0,
    );

  const stop = (): Promise<unknown> => {
    close();
    return stopCluster({ home, name: 'default' });
  };

  await client.put('key', VALUE);
  const turn = async (): Promise<Cost> => {
    const before = await processorMs();
    const startedAt = performance.now();
    let left = calls;
    const work = async (_: unknown, at: number): Promise<void> => {
      const target = targets[at % targets.length] ?? client;
      while (left-- > 0) {
        await (values.load === 'get'
          ? target.get('key')
          : target.put(`key/${left % 1_000}`, VALUE));
      }
    };

    await Promise.all(Array.from({ length: clients }, work));
    return {
      elapsedMs: performance.now() - startedAt,
      processorMs: (await processorMs()) - before,
    };
  };

  return { turn, stop };
}

/** Returns the total cost in the other build and in this one. */
async function measureSet(ownStartsFirst: boolean): Promise<readonly [Cost, Cost]> {
  const side = async (build: string) => ({
    ...(await startCluster(build)),
    cost: { processorMs: 0, elapsedMs: 0 },
  });

  const builds = [positionals[0] ?? HERE, HERE] as const;
  const sides = [
    await side(builds[ownStartsFirst ? 1 : 0]),
    await side(builds[ownStartsFirst ? 0 : 1]),
  ] as const;

  for (let at = -WARM_UP_TURNS; at < turns; at += 1) {
    for (const { cost, turn } of at % 2 === 0 ? sides : sides.toReversed()) {
      const { elapsedMs, processorMs } = await turn();
      if (at < 0) continue;
      cost.elapsedMs += elapsedMs;
      cost.processorMs += processorMs;
    }
  }

  await Promise.all(sides.map(({ stop }) => stop()));
  return ownStartsFirst ? [sides[1].cost, sides[0].cost] : [sides[0].cost, sides[1].cost];
}

const percent = (ratio: number): string =>
  `${ratio < 1 ? '' : '+'}${(100 * (ratio - 1)).toFixed(1)} %`;
const ratios: { readonly processor: number; readonly rate: number }[] = [];
printMarkdown(
  tableHead(['set', 'µs a call, other', 'µs a call, this', 'processor time', 'calls per second']),
);
try {
  for (let set = 1; set <= sets; set += 1) {
    const [other, own] = await measureSet(set % 2 === 0);
    const processor = own.processorMs / other.processorMs;
    const rate = other.elapsedMs / own.elapsedMs;
    ratios.push({ processor, rate });
    const micros = [other, own].map(({ processorMs }) =>
      ((1_000 * processorMs) / (calls * turns)).toFixed(1),
    );
    printMarkdown(tableRow([`${set}`, ...micros, percent(processor), percent(rate)]));
  }
} finally {
  await cleanup.run();
}
const means = (['processor', 'rate'] as const).map((name) =>
  formatMean(ratios.map((each) => each[name])),
);
printMarkdown(tableRow(['mean ± standard error', '', '', ...means]));

/** The geometric mean, in which twice and half as fast cancel out. */
function formatMean(factors: readonly number[]): string {
  const samples = factors.map(Math.log);
  const mean = samples.reduce((sum, each) => sum + each, 0) / samples.length;
  const variance =
    samples.reduce((sum, each) => sum + (each - mean) ** 2, 0) / Math.max(1, samples.length - 1);
  return `${percent(Math.exp(mean))} ± ${(100 * Math.sqrt(variance / samples.length)).toFixed(1)}`;
}
