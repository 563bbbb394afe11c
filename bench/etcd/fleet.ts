/**
 * Thousands of clients on the leader of three nodes: on this store's port, on its port for etcd's
 * API, and on etcd. Linux. Run with:
 *
 *     npm run bench -- fleet [--levels 1000,2500,5000,10000] [--watches 100000] [--seconds 10]
 *       [--only own,etcd-api,etcd]
 *
 * At each level it measures the time to connect, the largest node's memory, the leader's processor
 * time while the clients are idle for `--seconds`, and a get from all clients at once. Then the
 * clients share the watches, and at last the leader is killed. It exits with 3 if a client of this
 * store fails, or if this store holds any election but the one after the kill.
 */

import { type ChildProcess, fork } from 'node:child_process';
import { once } from 'node:events';
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { argumentsOf } from '../arguments.ts';
import { Cleanup } from '../cleanup.ts';
import {
  BROKEN_BOUND_EXIT_CODE,
  formatFigure,
  printMarkdown,
  tableHead,
  tableRow,
} from '../samples.ts';
import { type Contender, startEtcd, startOurs } from './contenders.ts';
import { etcdMissing, etcdVersion } from './etcd-cluster.ts';
import type { Order } from './fleet-clients.ts';
import { cpuMicros, residentMiB } from './measure.ts';

/**
 * A client connects to each node during a failover, so one process would run out of file
 * descriptors.
 */
const PROCESSES = 2;

const { values } = argumentsOf(import.meta.filename, {
  levels: { type: 'string', default: '1000,2500,5000,10000' },
  watches: { type: 'string', default: '100000' },
  seconds: { type: 'string', default: '10' },
  only: { type: 'string', default: 'own,etcd-api,etcd' },
});
const cleanup = new Cleanup();
const STORES: Readonly<
  Record<string, { readonly name: string; start(home: string): Promise<Contender> }>
> = {
  own: { name: 'own port', start: (home) => startOurs(home, 3) },
  'etcd-api': { name: "etcd's API", start: (home) => startOurs(home, 3, { etcdApi: true }) },
  etcd: { name: 'etcd', start: (home) => startEtcd(home, 3, cleanup) },
};
const wanted = values.only.split(',');
const unknown = wanted.find((key) => !(key in STORES));
const etcdProblem = unknown === undefined && wanted.includes('etcd') ? etcdMissing() : null;
const problem = unknown === undefined ? etcdProblem : `There is no store ${unknown}.`;
if (problem !== null) {
  console.error(problem);
  process.exit(2);
}

try {
  if (wanted.includes('etcd')) console.log(`etcd is ${etcdVersion()}.\n`);
  const costs = [
    'largest node, MiB',
    'idle: % of a core',
    'a get from each at once, s',
    'elections',
    'failed',
  ];
  printMarkdown(tableHead(['store', 'clients', 'watches', 'step', 'step, s', ...costs]));
  for (const [key, { name, start }] of Object.entries(STORES).filter(([each]) =>
    wanted.includes(each),
  )) {
    const store = await start(cleanup.home('raftkv-fleet-'));
    const processes = Array.from({ length: PROCESSES }, () =>
      fork(join(import.meta.dirname, 'fleet-clients.ts')),
    );
    const endClients = (): void => {
      for (const child of processes) child.kill('SIGKILL');
    };
    cleanup.add(endClients);
    const isSound = await measure(name, store, processes).finally(endClients);
    if (!isSound && key !== 'etcd') process.exitCode = BROKEN_BOUND_EXIT_CODE;
    await store.stop();
  }
} finally {
  await cleanup.run();
}

/**
 * Prints a row for each step. Resolves with whether no client failed and no election was needless.
 */
async function measure(
  name: string,
  store: Contender,
  processes: readonly ChildProcess[],
): Promise<boolean> {
  let clients = 0;
  let watches = 0;
  let failed = 0;
  let isSound = true;
  let { term } = await store.leader();

  /** Resolves with the seconds that all processes took. */
  const run = async (order: Order): Promise<number> => {
    const began = performance.now();
    const answers = processes.map((child) => once(child, 'message'));
    for (const child of processes) child.send(order);
    for (const [failures] of await Promise.all(answers)) failed += Number(failures);
    return (performance.now() - began) / 1_000;
  };

  const report = async (step: string, seconds: number, expectedElections = 0): Promise<void> => {
    const { followers, leader: pid } = await store.servers();
    const before = cpuMicros([pid]);
    await sleep(1_000 * Number(values.seconds));
    const idlePercent = (cpuMicros([pid]) - before) / Number(values.seconds) / 10_000;
    const running = [pid, ...followers].filter((each) => existsSync(`/proc/${each}`));
    const costs = [Math.max(...running.map(residentMiB)), idlePercent, await run({ type: 'get' })];
    const now = await store.leader();
    const elections = now.term - term;
    isSound &&= failed === 0 && elections === expectedElections;
    printMarkdown(
      tableRow([
        name,
        ...[clients, watches].map(formatFigure),
        step,
        ...[seconds, ...costs, elections, failed].map(formatFigure),
      ]),
    );

    term = now.term;
    failed = 0;
  };

  let connectSeconds = 0;
  // Waits until the processes have started.
  await run({ type: 'get' });
  for (const level of values.levels.split(',').map(Number)) {
    connectSeconds += await run({
      type: 'connect',
      to: await store.leader(),
      count: Math.ceil((level - clients) / PROCESSES),
    });
    clients = level;
    await report('connect', connectSeconds);
  }

  const each = Math.ceil(Number(values.watches) / clients);
  watches = each * clients;
  if (each > 0) await report('watch', await run({ type: 'watch', each }));
  await run({ type: 'prepare' });
  const [survivor = ''] = (await store.leader()).others;
  const { leader: pid } = await store.servers();
  process.kill(pid, 'SIGKILL');
  await report('kill the leader', await run({ type: 'fail-over', survivor }), 1);
  return isSound;
}
