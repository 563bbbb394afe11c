/** Records the data folder of a node, with each kind of command in a snapshot and after it. */
import assert from 'node:assert/strict';
import { globSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { ReleasedCluster } from './released-cluster.ts';
import { packFiles, type Sample } from './sample.ts';
import type { Exchange, Wire } from './wire.ts';
import { Workload } from './workload.ts';

/** More than one workload has, so that the second one stays in the log. */
const SNAPSHOT_ENTRIES = 250;
const MAX_FILLERS = 2 * SNAPSHOT_ENTRIES;

/** What the release has answered. A later program must give at least the same fields. */
export interface ExpectedData {
  /** Reads of the keys with their versions, of their history, and of the leases. */
  readonly reads: readonly Exchange[];
  /** The writes of the sessions. A repetition gets the first reply, and changes nothing. */
  readonly writes: readonly Exchange[];
  /** The hash of the whole state, which nodes of different releases compare. */
  readonly checkpoint: { readonly index: number; readonly hash: number };
}

async function readStore(wire: Wire, format: number): Promise<Exchange[]> {
  const read = async (method: string, params: object): Promise<Exchange> => ({
    method,
    params,
    result: await wire.call(method, params),
  });

  const reads = [await read('kv.range', { limit: 1_000 })];
  if (format >= 2) {
    const { leases } = await wire.call<{ leases: { lease: number }[] }>('lease.list');
    for (const { lease } of leases) {
      const { result, ...call } = await read('lease.timeToLive', { lease, keys: true });
      const { remainingMs: _, ...lasting } = result as { remainingMs?: number };
      reads.push({ ...call, result: lasting });
    }
  }

  // Earlier formats do not store the history with a snapshot.
  if (format >= 4) reads.push(await read('kv.history', { key: 'snapshot/leased' }));
  return reads;
}

export async function recordData(program: string, format: number): Promise<Sample<ExpectedData>> {
  using cluster = new ReleasedCluster(program);
  const etcdFlags = format >= 3 ? ' --etcd-api --etcd-no-login' : '';
  cluster.run(`start 1 --detach --snapshot-entries ${SNAPSHOT_ENTRIES}${etcdFlags}`);
  const [etcdAddress = ''] = format >= 3 ? (/127\.0\.0\.1:\d+/.exec(cluster.run('env')) ?? []) : [];
  using wire = await cluster.connect();
  const listSnapshots = (): string[] => globSync('n1/data/snap/*.snap', { cwd: cluster.folder });

  const first = new Workload({ wire, format, etcdAddress }, 'snapshot/');
  await first.run(7_001);
  for (let count = 0; listSnapshots().length === 0; count += 1) {
    assert(count < MAX_FILLERS, 'The node takes no snapshot.');
    await wire.call('kv.put', { key: 'filler', value: '' });
  }

  const snapshots = listSnapshots();
  const second = new Workload({ wire, format, etcdAddress }, 'log/', first);
  await second.run(7_002);

  const reads = await readStore(wire, format);
  const { checkpoints } = await wire.call<{ checkpoints: ExpectedData['checkpoint'][] }>(
    'node.status',
  );
  const checkpoint = checkpoints.at(-1);
  assert(checkpoint !== undefined);

  cluster.run('stop');
  assert.deepEqual(listSnapshots(), snapshots, 'The second workload must stay in the log.');

  // The reserve is only room for a full disk, and a node writes it again.
  const paths = globSync(['cluster.json', 'n1/node.json', 'n1/data/**'], {
    cwd: cluster.folder,
    exclude: ['**/reserve'],
  }).filter((path) => statSync(join(cluster.folder, path)).isFile());

  return {
    release: cluster.run('--version'),
    files: packFiles(cluster.folder, paths, cluster.secrets),
    expected: { reads, writes: [...first.writes, ...second.writes], checkpoint },
  };
}
