/**
 * Compares three nodes of this store and of etcd while all their peer traffic shares one narrow
 * link. Both have heartbeats of 50 ms, an election timeout of 500 ms and pre-votes, and get the
 * same gRPC client, whose own link is not limited. Run with:
 *
 *     npm run bench -- narrow-links [--mbits 1,8,100] [--seconds 13] [--only small,large]
 *
 * Needs Linux, etcd, `unshare`, `ip` and `tc`. It runs in a network namespace of its own, and
 * changes no interface of the machine. Exit code 3 if this store holds an election or completes
 * fewer writes.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { LIMITS } from '../../src/base/limits.ts';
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
import { narrow, runInNamespace } from './namespace.ts';

interface Load {
  readonly mbits: number;
  readonly valueBytes: number;
  readonly writers: number;
}

interface Outcome {
  readonly completed: number;
  readonly failed: number;
  readonly elections: number;
}

const { values } = argumentsOf(import.meta.filename, {
  mbits: { type: 'string', default: '1,8,100' },
  seconds: { type: 'string', default: '13' },
  only: { type: 'string', default: 'small,large' },
});
const PAUSE_AFTER_ERROR_MS = 100;
const cleanup = new Cleanup();

async function measure(store: Contender, { mbits, valueBytes, writers }: Load): Promise<Outcome> {
  const client = await store.open();
  await client.put('first', 'v');
  const { others, term, url } = await store.leader();
  const widen = narrow(mbits, [url, ...others]);
  const value = 'x'.repeat(valueBytes);
  const counts = { completed: 0, failed: 0 };
  let isOver = false;
  const write = async (key: string): Promise<void> => {
    while (!isOver) {
      try {
        await client.put(key, value);
        counts.completed += 1;
      } catch {
        counts.failed += 1;
        await sleep(PAUSE_AFTER_ERROR_MS);
      }
    }
  };

  for (let writer = 0; writer < writers; writer += 1) void write(`key-${writer}`);
  await sleep(Number(values.seconds) * 1_000);
  isOver = true;
  const inTime = { ...counts };
  client.close();
  widen();
  const elections = (await store.leader()).term - term;
  await store.stop();
  return { ...inTime, elections };
}

/** A large value needs a second for each follower, up to the limit of a value. */
function loadsAt(mbits: number): readonly Load[] {
  const large = { mbits, valueBytes: Math.min(125_000 * mbits, 1_000_000), writers: 4 };
  return values.only
    .split(',')
    .map((size) => (size === 'large' ? large : { mbits, valueBytes: 256, writers: 64 }));
}

async function compare(): Promise<void> {
  const { electionMs, heartbeatMs } = LIMITS;
  Object.assign(process.env, {
    ETCD_HEARTBEAT_INTERVAL: heartbeatMs,
    ETCD_ELECTION_TIMEOUT: electionMs,
    ETCD_PRE_VOTE: true,
  });

  const figures = ['completed', 'failed', 'elections'] as const;
  printMarkdown(
    tableHead([
      'Mbit/s',
      'bytes',
      'writers',
      ...figures.flatMap((name) => [name, `${name}, etcd`]),
    ]),
  );

  for (const load of values.mbits.split(',').map(Number).flatMap(loadsAt)) {
    const home = cleanup.home('raftkv-narrow-');
    const ours = await measure(await startOurs(home, 3, { etcdApi: true }), load);
    const etcd = await measure(await startEtcd(home, 3, cleanup), load);
    const cells = [
      load.mbits,
      load.valueBytes,
      load.writers,
      ...figures.flatMap((name) => [ours[name], etcd[name]]),
    ];
    printMarkdown(tableRow(cells.map(formatFigure)));
    if (ours.elections > 0 || ours.completed < etcd.completed) {
      process.exitCode = BROKEN_BOUND_EXIT_CODE;
    }
  }
}

await runInNamespace(import.meta.filename, cleanup, compare);
