/** Records one of each other kind of file that users keep. */
import { globSync } from 'node:fs';
import { ReleasedCluster } from './released-cluster.ts';
import { packFiles, type Sample } from './sample.ts';

export const EXPORT_FORMATS = ['ndjson', 'json', 'tsv', 'csv'];
export const PREFERENCES = {
  theme: 'mono',
  'read-only': 'prod',
  colon: 'required',
  'keys.undo': 'z',
};

const TEXTS = {
  'db/host': 'ä 漢 😀',
  'db/port': '01234',
  'odd, "key"': 'tab\tand\nline\\',
  empty: '',
};

export interface ExpectedFiles {
  /** What the exports have. */
  readonly texts: Readonly<Record<string, string>>;
  /** The keys of the backup, as `kv.range` has returned them. */
  readonly kvs: readonly { readonly key: string; readonly base64?: string }[];
}

export async function recordFiles(program: string): Promise<Sample<ExpectedFiles>> {
  using cluster = new ReleasedCluster(program);
  cluster.run('start 2 --detach --lease-reads');

  // A connection would not answer the node's pings while a command runs.
  const call = async <Result>(method: string, params: object): Promise<Result> => {
    using wire = await cluster.connect();
    return await wire.call<Result>(method, { ...params, forward: true });
  };

  for (const [key, value] of Object.entries(TEXTS)) await call('kv.put', { key, value });
  for (const format of EXPORT_FORMATS) cluster.run(`export export.${format}`);

  const { lease } = await call<{ lease: number }>('lease.grant', { ttlMs: 86_400_000 });
  await call('kv.put', { key: 'db/port', base64: '/wA=', lease });
  const { kvs } = await call<Pick<ExpectedFiles, 'kvs'>>('kv.range', {});
  cluster.run('backup keys.backup');

  cluster.run('fault link n1 n2 --delay 20ms');
  cluster.run('init --for systemd --node n1=host1:7000 --node n2=host2:7000 --out prod');
  for (const [name, value] of Object.entries(PREFERENCES)) {
    cluster.run(`config set ${name} ${value}`);
  }

  // A node writes what it knows of its peers' disks when it stops, at the latest.
  cluster.run('fault restart n1 --yes');

  const patterns = [
    '{export.*,keys.backup}',
    'config/**/*.json',
    'home/default/{cluster.json,faults.json,n1/node.json}',
    'home/default/n1/data/{features,peer-disks}.json',
    'prod/{access.json,deployment.json,n1/node.json}',
  ];
  return {
    release: cluster.run('--version'),
    files: packFiles(cluster.root, globSync(patterns, { cwd: cluster.root }), cluster.secrets),
    expected: { texts: TEXTS, kvs },
  };
}
