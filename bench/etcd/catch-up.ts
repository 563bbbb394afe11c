/**
 * Measures how long a follower that was cut off needs to catch up over long links, in this store
 * and in etcd. Run with:
 *
 *     npm run bench -- catch-up [OTHER_CLONE] [--from snapshot|log] [--megabytes 24]
 *       [--round-trip-ms 80] [--mbits 100] [--writers 0] [--value-bytes 256] [--trials 1]
 *
 * A built OTHER_CLONE takes the place of etcd. With --mbits, all peer traffic shares one link; use
 * it with OTHER_CLONE, since etcd's traffic crosses the link twice because of its proxy. Writers
 * put values at the leader during the catch-up. Needs a build, Linux, etcd, `unshare`, `ip`, `tc`,
 * `socat` and /dev/net/tun. It runs in a network namespace of its own.
 */
import { execFile } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { resolve } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { promisify } from 'node:util';
import { findCluster } from '../../src/hosting/local/processes/find-cluster.ts';
import { argumentsOf } from '../arguments.ts';
import { Cleanup } from '../cleanup.ts';
import { formatSamples, printMarkdown, tableHead, tableRow } from '../samples.ts';
import { EtcdClient } from './etcd-client.ts';
import { lengthen } from './long-link.ts';
import { narrow, runInNamespace } from './namespace.ts';

const { values, positionals } = argumentsOf(import.meta.filename, {
  from: { type: 'string', default: 'snapshot' },
  megabytes: { type: 'string', default: '24' },
  'round-trip-ms': { type: 'string', default: '80' },
  mbits: { type: 'string' },
  writers: { type: 'string', default: '0' },
  'value-bytes': { type: 'string', default: '256' },
  trials: { type: 'string', default: '1' },
});
const HERE = resolve(import.meta.dirname, '../..');
/**
 * etcd keeps 5,000 entries before its snapshot, and a follower of this store is far behind from
 * 4,096.
 */
const KEYS = values.from === 'log' ? 24_000 : 8_000;
const SNAPSHOT_ENTRIES = values.from === 'log' ? 100_000 : KEYS;
const LOADERS = 32;
const LIMIT_MS = 300_000;
const cleanup = new Cleanup();

async function fill(client: EtcdClient): Promise<void> {
  const valueBytes = (Number(values.megabytes) * 1e6) / KEYS;
  const load = async (first: number): Promise<void> => {
    for (let at = first; at < KEYS; at += LOADERS) {
      await client.put(`key-${at}`, randomBytes(valueBytes >> 1).toString('hex'));
    }
    // These entries cause a snapshot that has all keys.
    if (values.from !== 'log') {
      for (let at = first; at < KEYS; at += LOADERS) await client.put('filler', '');
    }
  };

  await Promise.all(Array.from({ length: LOADERS }, (_, first) => load(first)));
  await client.put('last', 'v');
}

function keepWriting(client: EtcdClient): { completed: number; isOver: boolean } {
  const writes = { completed: 0, isOver: false };
  const value = 'x'.repeat(Number(values['value-bytes']));
  const count = (): void => {
    writes.completed += 1;
  };

  const write = async (key: string): Promise<void> => {
    while (!writes.isOver) {
      await client.put(key, value).then(count, () => sleep(100, undefined, { ref: false }));
    }
  };

  for (let writer = 0; writer < Number(values.writers); writer += 1) void write(`writer-${writer}`);
  return writes;
}

/** Returns the figures of one trial, in the order of the columns. */
async function measure(build: string, flags: readonly string[]): Promise<readonly number[]> {
  const env = { ...process.env, RAFTKV_HOME: cleanup.home('raftkv-catch-up-') };
  const run = async (line: string): Promise<string> =>
    (
      await promisify(execFile)(
        process.execPath,
        [resolve(build, 'bin/raftkv-tui.js'), '--yes', ...line.split(' ')],
        { env },
      )
    ).stdout;

  const status = async (): Promise<{ leader: string; term: number }> =>
    JSON.parse(await run('status --json'));
  await run(`start 3 --detach --snapshot-entries ${SNAPSHOT_ENTRIES} ${flags.join(' ')}`);
  const endpoints: string[] = JSON.parse(await run('env --json')).ETCDCTL_ENDPOINTS.split(',');
  const urls = endpoints.map((endpoint) => endpoint.replace(/^(http:\/\/)?/, 'http://'));
  const open = (id: string): EtcdClient => new EtcdClient(urls[Number(id.slice(1)) - 1] ?? '');
  const { leader, term } = await status();
  const [returning = ''] = ['n1', 'n2', 'n3'].filter((id) => id !== leader);
  const client = open(leader);

  // A node without any revision would propose one for each read below.
  await client.put('first', 'v');
  await run(`fault isolate ${returning}`);
  await fill(client);
  await sleep(3_000);

  // The members of etcd reach each other through their proxies.
  const { file } = await findCluster({ home: env.RAFTKV_HOME });
  const peerPorts = file.nodes.map(({ peerPort, port }) => peerPort ?? port);
  const shorten = await lengthen(Number(values['round-trip-ms']), peerPorts);
  cleanup.add(shorten);

  // TCP must not know the link from before its delay. BBR would keep the round trip of loopback for
  // up to ten seconds, take the link for full, and then speed up by only a quarter in eight round
  // trips. A restart gives the follower new connections.
  await run(`fault restart ${returning}`);
  const reader = open(returning);
  const widen = values.mbits === undefined ? null : narrow(Number(values.mbits), urls);
  const writes = keepWriting(client);
  await sleep(2_000);
  await run('fault heal 1');
  const startedAt = performance.now();
  const before = writes.completed;
  while ((await reader.get('last', { consistency: 'stale' }).catch(() => null)) === null) {
    if (performance.now() - startedAt > LIMIT_MS) throw new Error(`${returning} has not caught up`);
    await sleep(20);
  }

  const seconds = (performance.now() - startedAt) / 1_000;
  const rate = (writes.completed - before) / seconds;
  writes.isOver = true;
  widen?.();
  await shorten();
  const elections = (await status()).term - term;
  for (const each of [client, reader]) each.close();
  await run('stop');
  return [seconds, rate, elections];
}

async function compare(): Promise<void> {
  const [clone] = positionals;
  const ownFlags = ['--etcd-api', '--etcd-no-login'];
  const otherFlags = clone === undefined ? ['--engine', 'etcd', '--etcd-no-login'] : ownFlags;
  const ours: (readonly number[])[] = [];
  const theirs: (readonly number[])[] = [];
  for (let trial = 0; trial < Number(values.trials); trial += 1) {
    ours.push(await measure(HERE, ownFlags));
    theirs.push(await measure(clone ?? HERE, otherFlags));
  }

  const columns = ['seconds', 'puts/s', 'elections'].slice(0, values.writers === '0' ? 1 : 3);
  const otherName = clone === undefined ? 'etcd' : 'other build';
  printMarkdown(
    tableHead([
      'from',
      'MB',
      'round trip, ms',
      ...columns.flatMap((name) => [name, `${name}, ${otherName}`]),
    ]),
  );

  const cells = columns.flatMap((_, at) =>
    [ours, theirs].map((trials) => formatSamples(trials.map((figures) => figures[at] ?? 0))),
  );
  printMarkdown(tableRow([values.from, values.megabytes, values['round-trip-ms'], ...cells]));
}

await runInNamespace(import.meta.filename, cleanup, compare);
