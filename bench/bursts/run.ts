/**
 * How long `Promise.all` over many puts, gets or updates takes on three nodes, and the client's
 * processor time and peak memory. The smaller burst is also made with npm's etcd3 on etcd. Needs
 * etcd and `npm run build`. Run with:
 *
 *     npm run bench -- bursts [--calls 10000] [--rounds 3]
 *
 * The larger burst has ten times the calls. It may take at most twelve times as long, and its
 * client at most 0.7 GB, or 1 GiB for updates.
 */
import { execFile } from 'node:child_process';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { argumentsOf } from '../arguments.ts';
import { Cleanup } from '../cleanup.ts';
import { freePort } from '../etcd/contenders.ts';
import { EtcdCluster, etcdMissing } from '../etcd/etcd-cluster.ts';
import { Ours } from '../etcd/subjects.ts';
import {
  BROKEN_BOUND_EXIT_CODE,
  formatFigure,
  formatSamples,
  median,
  printMarkdown,
  tableHead,
  tableRow,
} from '../samples.ts';
import type { Burst, BurstResult } from './program.ts';

const NODES = 3;
const GROWTH = 10;
const MAX_TIME_GROWTH = 12;
const MAX_PEAK_MIB = { put: 0.7e9 / 2 ** 20, get: 0.7e9 / 2 ** 20, update: 1_024 };

interface Row {
  readonly burst: Burst;
  readonly results: BurstResult[];
}

async function measure(burst: Burst): Promise<BurstResult> {
  const args = [join(import.meta.dirname, 'program.ts'), JSON.stringify(burst)];
  const { stdout } = await promisify(execFile)(process.execPath, args);
  return JSON.parse(stdout);
}

const secondsOf = ({ results }: Row): number[] => results.map(({ seconds }) => seconds);
const peaksOf = ({ results }: Row): number[] => results.map(({ peakMiB }) => peakMiB);

function printRow(row: Row): void {
  const { calls, operation, store } = row.burst;
  printMarkdown(
    tableRow([
      `${formatFigure(calls)} ${operation}s`,
      'etcd' in store ? 'etcd3 on etcd' : 'this store',
      formatSamples(secondsOf(row)),
      formatFigure(calls / median(secondsOf(row))),
      formatSamples(row.results.map(({ processorSeconds }) => processorSeconds)),
      formatSamples(peaksOf(row)),
    ]),
  );
}

function checkBounds(small: Row, large: Row): void {
  const growth = median(secondsOf(large)) / median(secondsOf(small));
  const peakMiB = median(peaksOf(large));
  if (growth <= MAX_TIME_GROWTH && peakMiB <= MAX_PEAK_MIB[large.burst.operation]) return;

  console.error(
    `The larger burst of ${large.burst.operation}s missed a bound: it took ${formatFigure(growth)} times as long, and ${formatFigure(peakMiB)} MiB.`,
  );
  process.exitCode = BROKEN_BOUND_EXIT_CODE;
}

const { values } = argumentsOf(import.meta.filename, {
  calls: { type: 'string', default: '10000' },
  rounds: { type: 'string', default: '3' },
});
const missing = etcdMissing();
if (missing !== null) throw new Error(missing);

const cleanup = new Cleanup();
try {
  const home = cleanup.home('raftkv-bursts-');
  const nodes = new Ours(home, NODES, cleanup);
  await nodes.launch();
  cleanup.add(() => nodes.stop());
  const members = EtcdCluster.launch(join(home, 'etcd'), NODES, await freePort(2 * NODES), cleanup);

  const ours = { home, cluster: 'ours' };
  const etcd = { etcd: (await members.leader()).url };
  const calls = Number(values.calls);
  const groups = (['put', 'get', 'update'] as const).map((operation) => {
    const row = (store: Burst['store'], count: number): Row => ({
      burst: { store, operation, calls: count },
      results: [],
    });
    return [row(ours, calls), row(etcd, calls), row(ours, GROWTH * calls)] as const;
  });

  // The small bursts warm both stores up.
  for (const [small, ofEtcd] of groups) {
    for (const { burst } of [small, ofEtcd]) await measure(burst);
  }
  for (let round = 0; round < Number(values.rounds); round += 1) {
    const rows = round % 2 === 0 ? groups.flat() : groups.flat().toReversed();
    for (const { burst, results } of rows) results.push(await measure(burst));
  }

  printMarkdown(
    tableHead([
      'burst',
      'client',
      'seconds',
      'calls/s',
      "client's processor seconds",
      "client's peak MiB",
    ]),
  );
  for (const row of groups.flat()) printRow(row);
  for (const [small, , large] of groups) checkBounds(small, large);
} finally {
  await cleanup.run();
}
