/**
 * The figures of a cluster that no throughput test shows. Run with:
 *
 *     npm run bench -- figures [startup|failover|pause|cut|idle|all] [--nodes N] [--trials N]
 *
 * Uses a home of its own in the system's folder for temporary files and stops what it started.
 */
import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { LIMITS } from '../src/base/limits.ts';
import { ClusterClient } from '../src/client/cluster-client.ts';
import { LOCAL_ETCD_CLUSTER_ENGINE } from '../src/drivers/etcd/local-etcd.ts';
import { readAccessToken, readClusterConfig } from '../src/hosting/local/folder/directory.ts';
import { STORE_ENGINE } from '../src/hosting/local/launch/engine.ts';
import { startCluster, stopCluster } from '../src/hosting/local/launch/lifecycle.ts';
import { findNodeProcess } from '../src/hosting/local/processes/processes.ts';
import { argumentsOf } from './arguments.ts';
import { Cleanup } from './cleanup.ts';
import { etcdMissing } from './etcd/etcd-cluster.ts';
import { type Loss, leaderOf, lose, regain, untilCaughtUp } from './leader-loss.ts';
import { formatSamples, printMarkdown, record, tableHead, tableRow } from './samples.ts';

const PROGRAM = join(import.meta.dirname, '../bin/raftkv-tui.js');

const { positionals, values } = argumentsOf(import.meta.filename, {
  nodes: { type: 'string', default: '5' },
  trials: { type: 'string', default: '20' },
  seconds: { type: 'string', default: '20' },
});
const PARTS: readonly string[] = ['startup', 'failover', 'pause', 'cut', 'idle', 'all'];
const nodes = Number(values.nodes);
const trials = Number(values.trials);
const wanted = positionals[0] ?? 'all';
if (!PARTS.includes(wanted)) {
  console.error(`There is no figure ${wanted}: ${PARTS.join(', ')}.`);
  process.exit(2);
}
const cleanup = new Cleanup();
const home = cleanup.home('raftkv-figures-');

function summary(times: readonly number[]): string {
  const sorted = [...times].sort((a, b) => a - b);
  const at = (share: number): string =>
    (sorted[Math.min(sorted.length - 1, Math.floor(share * sorted.length))] ?? 0).toFixed(0);
  return `median ${at(0.5)} ms, least ${at(0)}, worst ${at(1)} (${sorted.length} trials)`;
}

async function client(name: string): Promise<ClusterClient> {
  const dir = join(home, name);
  const file = await readClusterConfig(dir);
  return new ClusterClient({
    endpoints: file?.nodes ?? [],
    token: await readAccessToken(dir, 'client'),
  });
}

/** From the command line's first instruction to the first acknowledged put. */
async function startup(): Promise<void> {
  const times: number[] = [];
  for (let trial = 0; trial < Math.min(trials, 10); trial += 1) {
    const name = `startup-${trial}`;
    const from = performance.now();
    execFileSync(
      process.execPath,
      [PROGRAM, 'start', `${nodes}`, '--detach', '--home', home, '--cluster', name, '--quiet'],
      {
        stdio: 'pipe',
      },
    );
    const kv = await client(name);
    await kv.put('first', 'put');
    times.push(performance.now() - from);
    kv.close();
    await stopCluster({ home, name });
  }

  console.log(`start ${nodes} --detach to the first accepted put: ${summary(times)}`);
}

/** From the loss of the leader to the next acknowledged write that was begun after it. */
async function failover(how: Loss): Promise<void> {
  const name = `failover-${how.toLowerCase()}`;
  const { dir, file } = await startCluster({ home, name, count: nodes });
  const ids = file.nodes.map(({ id }) => id);
  const kv = await client(name);
  const times: number[] = [];
  for (let trial = 0; trial < trials; trial += 1) {
    await kv.put(`before-${trial}`, 'x');
    const leader = await leaderOf(kv, ids);
    const from = performance.now();
    await lose(how, dir, leader);
    await kv.put(`after-${trial}`, 'x', { deadlineMs: 20_000 });
    times.push(performance.now() - from);
    await regain(how, dir, leader);
    await untilCaughtUp(kv, ids, leader);
  }

  kv.close();
  await stopCluster({ home, name });
  const what = `${how === 'cut' ? 'isolation' : how} of the leader to the next acknowledged write, ${nodes} nodes`;
  console.log(`${what}: ${summary(times)}`);
  record(what, times, 'ms');
}

function cpuSeconds(pid: number): number {
  const fields = readFileSync(`/proc/${pid}/stat`, 'utf8').split(') ')[1]?.split(' ') ?? [];
  return (Number(fields[11]) + Number(fields[12])) / 100;
}

const residentMiB = (pid: number): number =>
  Number(/VmRSS:\s+(\d+)/.exec(readFileSync(`/proc/${pid}/status`, 'utf8'))?.[1] ?? 0) / 1024;

/** A new node compiles its code for about this long, even if it is idle. */
const IDLE_WARM_UP_MS = 60_000;

/**
 * The processor time and memory of clusters without clients. Both stores run at once, with the same
 * heartbeats and timeouts.
 */
async function idle(): Promise<void> {
  const { heartbeatMs, electionMs } = LIMITS;
  const engines =
    etcdMissing() === null ? [STORE_ENGINE, LOCAL_ETCD_CLUSTER_ENGINE] : [STORE_ENGINE];
  const names = engines.map((_, at) => `idle-${at}`);
  const clusters: number[][] = [];
  for (const [at, engine] of engines.entries()) {
    const { dir, file } = await startCluster({
      home,
      name: `idle-${at}`,
      count: nodes,
      engine,
      heartbeatMs,
      electionMs,
    });
    clusters.push(
      await Promise.all(
        file.nodes.map(async ({ id }) => (await findNodeProcess(dir, id)).pid ?? 0),
      ),
    );
  }

  await sleep(IDLE_WARM_UP_MS);
  const seconds = Number(values.seconds);
  const usedSeconds = (pids: readonly number[]): number =>
    pids.reduce((sum, pid) => sum + cpuSeconds(pid), 0);
  const shares: number[][] = clusters.map(() => []);
  for (let trial = 0; trial < Math.min(trials, 5); trial += 1) {
    const before = clusters.map(usedSeconds);
    await sleep(seconds * 1_000);
    for (const [at, pids] of clusters.entries()) {
      shares[at]?.push((100 * (usedSeconds(pids) - (before[at] ?? 0))) / seconds);
    }
  }

  printMarkdown(
    tableHead([
      `${nodes} idle nodes, median (range)`,
      ...['this store', 'etcd'].slice(0, engines.length),
    ]),
  );

  printMarkdown(
    tableRow([
      'processor time of all nodes',
      ...shares.map((each) => formatSamples(each, '% of a core')),
    ]),
  );

  printMarkdown(
    tableRow([
      'memory of each node',
      ...clusters.map((pids) => formatSamples(pids.map(residentMiB), 'MiB')),
    ]),
  );

  for (const name of names) await stopCluster({ home, name });
}

try {
  if (wanted === 'startup' || wanted === 'all') await startup();
  if (wanted === 'failover' || wanted === 'all') await failover('SIGKILL');
  if (wanted === 'pause' || wanted === 'all') await failover('SIGSTOP');
  if (wanted === 'cut' || wanted === 'all') await failover('cut');
  if (wanted === 'idle' || wanted === 'all') await idle();
} finally {
  await cleanup.run();
}
