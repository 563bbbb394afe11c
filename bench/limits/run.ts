/**
 * The costliest legal requests on three nodes: the longest turn of any node's event loop, and the
 * elections. Exits with 1 after an election or a turn of over 100 ms. Run with:
 *
 *     npm run bench -- limits [--busy] [--row TEXT] [GROUP...]
 *
 *   GROUP    values, reads, deletes, history, snapshot or latency; default: all. `latency` prints the latency of puts
 *            during snapshots, with its load
 *   --busy   for a machine that has other work: judges the processor time of turns, with an election timeout of 5 s
 *   --row    measures only the rows whose name contains TEXT; the other rows of a group run too, since they write its data
 */
import { randomBytes } from 'node:crypto';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { LIMITS } from '../../src/base/limits.ts';
import { pause, poll } from '../../src/base/wait.ts';
import { ClusterClient } from '../../src/client/cluster-client.ts';
import { readAccessToken } from '../../src/hosting/local/folder/directory.ts';
import { startCluster, stopCluster } from '../../src/hosting/local/launch/lifecycle.ts';
import { RawCluster } from '../../test/support/raw-cluster.ts';
import { argumentsOf } from '../arguments.ts';
import { Cleanup } from '../cleanup.ts';
import { keyAt, valueAt } from '../million/load.ts';
import { tableHead, tableRow } from '../samples.ts';
import { describeSnapshotLatency } from './snapshot-latency.ts';

const MAX_TURN_MS = 100;
const SNAPSHOT_KEYS = 50_000;
const { values: flags, positionals } = argumentsOf(import.meta.filename, {
  busy: { type: 'boolean', default: false },
  row: { type: 'string', default: '' },
});
const cleanup = new Cleanup();
const home = cleanup.home('raftkv-limits-');
const turnsFile = join(home, 'turns');
process.env['RAFTKV_TURNS_FILE'] = turnsFile;
process.env['NODE_OPTIONS'] =
  `${process.env['NODE_OPTIONS'] ?? ''} --import ${import.meta.resolve('./turn-probe.ts')}`;

const times = <T>(count: number, make: (at: number) => T): T[] =>
  Array.from({ length: count }, (_, at) => make(at));
const TEXT = 'x'.repeat(LIMITS.valueBytes);
const ZEROS = '\0'.repeat(LIMITS.valueBytes);
const RANDOM = randomBytes(LIMITS.valueBytes);
const longKey = (at: number): string =>
  String((at * 7_919) % 10_000).padStart(LIMITS.keyBytes, 'k');

async function measure(
  cluster: RawCluster,
  name: string,
  run: () => Promise<unknown>,
): Promise<void> {
  if (!name.includes(flags.row)) {
    await run();
    return;
  }

  const term = async (): Promise<number> =>
    Math.max(...(await cluster.settle()).map((status) => status.term));
  const before = await term();
  writeFileSync(turnsFile, '');
  const startedAt = performance.now();
  await run();
  const tookMs = performance.now() - startedAt;
  const elections = (await term()) - before;
  await pause(20);
  const turns = readFileSync(turnsFile, 'utf8')
    .split('\n')
    .map((line) => line.split(' ').map(Number));

  const [longestMs = 0, , waitMs = 0] = turns.reduce((a, b) => ((b[0] ?? 0) > (a[0] ?? 0) ? b : a));
  const processorMs = Math.max(...turns.map((turn) => turn[1] ?? 0));
  if (elections > 0 || (flags.busy ? processorMs : longestMs) > MAX_TURN_MS) process.exitCode = 1;
  console.log(
    tableRow([
      name,
      ...[tookMs, longestMs, waitMs, processorMs, elections].map((each) => each.toFixed(0)),
    ]),
  );
}

async function fill(
  cluster: RawCluster,
  count: number,
  put: (at: number) => object,
): Promise<void> {
  for (let from = 0; from < count; from += 100) {
    await cluster.call('kv.txn', {
      success: times(100, (at) => ({ type: 'put', ...put(from + at) })),
    });
  }
}

/** Opens watches on the leader. The returned function waits for a number of events. */
async function watch(
  cluster: RawCluster,
  ranges: readonly object[],
): Promise<(count: number) => Promise<void>> {
  let events = 0;
  for (let from = 0; from < ranges.length; from += LIMITS.watchesPerConnection) {
    const socket = await cluster.connect(cluster.leader, (notice) => {
      events += notice.events.length;
    });
    for (const range of ranges.slice(from, from + LIMITS.watchesPerConnection)) {
      await socket.request('kv.watch', range);
    }
  }

  return async (count) => {
    if ((await poll(() => events >= count, { timeoutMs: 60_000 })) === null) {
      throw new Error(`${events} of ${count} events came`);
    }
  };
}

const GROUPS: Record<string, (cluster: RawCluster, client: ClusterClient) => Promise<void>> = {
  async values(cluster, client) {
    for (const [name, value] of [
      ['text', TEXT],
      ['random bytes', RANDOM],
      ['zeros', ZEROS],
    ] as const) {
      await measure(cluster, `10 puts and gets of 1 MiB of ${name}`, async () => {
        for (let round = 0; round < 10; round += 1) {
          await client.put(name, value);
          await (typeof value === 'string' ? client.get(name) : client.getBytes(name));
        }
      });
    }

    const swap = { key: 'zeros', expect: ZEROS, value: ZEROS.slice(0, 524_000) };
    await measure(cluster, 'cas of 1.5 MiB of zeros', () => cluster.call('kv.cas', swap));
    await measure(cluster, 'the same through a follower', () =>
      cluster.call('kv.cas', swap, (cluster.leader + 1) % 3),
    );

    for (const each of [
      { target: 'version', operand: 0 },
      { target: 'value', value: '' },
    ]) {
      const compare = times(LIMITS.transactionComparisons, () => ({
        key: 'random bytes',
        result: 'greater',
        ...each,
      }));
      await measure(cluster, `128 comparisons of the ${each.target} of 1 MiB`, () =>
        cluster.call('kv.txn', { compare, success: [{ type: 'delete', key: 'a' }] }),
      );
    }

    await measure(cluster, 'a page of the log with these entries', () =>
      cluster.call('node.log', { from: 12, limit: 256 }),
    );
  },
  async reads(cluster, client) {
    await measure(cluster, '100 puts of 1 MiB at once', () =>
      Promise.all(times(100, (at) => client.put(`file/${at}`, RANDOM))),
    );

    await measure(cluster, '100 gets of 1 MiB at once', () =>
      Promise.all(times(100, (at) => cluster.call('kv.get', { key: `file/${at}` }))),
    );

    await measure(cluster, '100 swaps that fail and return 1 MiB', () =>
      Promise.all(
        times(100, () => cluster.call('kv.cas', { key: 'file/0', expect: '', value: '' })),
      ),
    );

    await measure(cluster, 'a page of these keys, and of their values', () =>
      Promise.all([true, false].map((keysOnly) => cluster.call('kv.range', { keysOnly }))),
    );

    const events = await watch(
      cluster,
      // Watches of the same range would share one notification.
      times(100, (at) => ({ start: 'watched', end: `watched${at}` })),
    );

    await measure(cluster, 'a put of 1 MiB with 100 watches', () =>
      Promise.all([client.put('watched', TEXT), events(100)]),
    );

    await measure(cluster, 'a delete of 100 MiB', () => client.deleteRange({ prefix: 'file/' }));
  },
  async deletes(cluster) {
    const count = LIMITS.changesPerRevision;
    const base64 = randomBytes(2_048).toString('base64');
    const { lease } = await cluster.call('lease.grant', { ttlMs: LIMITS.maxLeaseTtlMs });
    await fill(cluster, count, (at) => ({ key: longKey(at), base64, lease }));
    await measure(cluster, 'usage of keys of 1 KiB with 4,096 separators', () =>
      cluster.call('kv.usage', { separators: '€'.repeat(4_096) }),
    );

    await measure(cluster, 'the keys of a lease with 10,000 keys of 1 KiB', () =>
      cluster.call('lease.timeToLive', { lease, keys: true }),
    );

    await measure(cluster, 'its revocation, with values of 2 KiB', () =>
      cluster.call('lease.revoke', { lease }),
    );

    await fill(cluster, count, (at) => ({ key: `d/${at}`, value: 'v' }));
    const success = times(128, (at) =>
      at % 2 === 0 ? { type: 'delete', prefix: '' } : { type: 'range' },
    );

    await measure(cluster, '128 deletes and reads of the same 10,000 keys', () =>
      cluster.call('kv.txn', { success }),
    );

    await fill(cluster, count, (at) => ({ key: `d/${at}`, base64 }));
    const ranges = times(LIMITS.minWatches - 1, (at) =>
      at < 2_000 ? { key: `d/${at}` } : { prefix: `idle/${at}` },
    );

    const events = await watch(cluster, [...ranges, { prefix: '', prevKv: true }]);
    await measure(cluster, 'a delete of 10,000 keys with 4,096 watches', () =>
      Promise.all([
        cluster.call('kv.txn', { success: success.slice(0, 1) }),
        events(count + 2_000),
      ]),
    );
  },
  async history(cluster) {
    await fill(cluster, 1_000, (at) => ({ key: `${at}`, value: 'old' }));
    const { revision } = await cluster.call('kv.get', { key: '0' });
    await fill(cluster, 49_000, (at) => ({
      key: `${at % 2 === 0 ? at : at % 1_000}`,
      value: 'new',
    }));

    await measure(cluster, '1,000 keys from before 49,000 changes', () =>
      cluster.call('kv.range', { revision }),
    );

    await measure(cluster, '10 of them', () => cluster.call('kv.range', { revision, limit: 10 }));
    await measure(cluster, 'a view of that revision', () =>
      cluster.call('view.open', { revision }),
    );
  },
  async snapshot(cluster, client) {
    for (const key of ['a', 'b']) {
      await client.put(key, Buffer.alloc(LIMITS.valueBytes - 100, 0xff));
    }
    const { session } = await cluster.call('session.open', {});
    const success = [{ type: 'range' }, { type: 'delete', key: 'c' }];
    await measure(cluster, '3 transactions that return 2 MiB of bytes each', () =>
      Promise.all(
        times(3, (at) => cluster.call('kv.txn', { success, session, sequence: 2 ** 52 + at })),
      ),
    );
    await measure(cluster, 'a snapshot with their replies', () => cluster.snapshot());
  },
  async latency(cluster, client) {
    await fill(cluster, SNAPSHOT_KEYS, (at) => ({
      key: keyAt(at, SNAPSHOT_KEYS),
      value: valueAt(at),
    }));
    console.log(`\n${await describeSnapshotLatency(client, SNAPSHOT_KEYS)}`);
  },
};

try {
  const columns = [
    'took, ms',
    'longest turn, ms',
    'of which waiting for a core',
    'most processor time in a turn, ms',
  ];
  console.log(tableHead(['request', ...columns, 'elections']));
  for (const name of positionals.length > 0 ? positionals : Object.keys(GROUPS)) {
    const group = GROUPS[name];
    if (group === undefined) throw new Error(`There is no group ${name}; see --help.`);
    const { dir, file } = await startCluster({
      home,
      name,
      count: 3,
      ...(flags.busy && { electionMs: 5_000 }),
      ...(['snapshot', 'latency'].includes(name) && { snapshotEntries: 20 }),
    });
    using cluster = await RawCluster.open(dir, file.nodes);
    const client = new ClusterClient({
      endpoints: file.nodes,
      token: await readAccessToken(dir, 'client'),
      defaultDeadlineMs: 60_000,
    });
    await group(cluster, client).finally(() => client.close());
    await stopCluster({ home, name });
  }
} finally {
  await cleanup.run();
}
