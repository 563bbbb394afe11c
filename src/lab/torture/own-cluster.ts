/**
 * Starts a new cluster for one torture run, and stops it after the run. If this program dies, a guard process stops the nodes.
 */
import { existsSync } from 'node:fs';
import { rm } from 'node:fs/promises';
import { join } from 'node:path';
import { ClusterError } from '../../base/cluster-error.ts';
import { ClusterClient } from '../../client/client.ts';
import type { KvClient } from '../../client/kv-client.ts';
import type { ClusterDriver } from '../../ops/cluster/driver.ts';
import { readAccessToken } from '../../ops/cluster/files/directory.ts';
import { startCluster } from '../../ops/cluster/launch/lifecycle.ts';
import { openLocalCluster } from '../../ops/cluster/open-driver.ts';

export interface TortureCluster {
  readonly driver: ClusterDriver;
  readonly clients: readonly KvClient[];
  /** A new client that knows the first members. The caller closes it. */
  readonly connect: () => ClusterClient;
  readonly home: string;
  end(keep: boolean): Promise<void>;
}

const NAME = 'torture';
/** Low enough that a load of some seconds causes snapshots and snapshot transfers. */
const SNAPSHOT_ENTRIES = 200;

/** Rejects with a ClusterError if the cluster does not start, or if an earlier run left its cluster in `folder`. */
export async function startTortureCluster(
  folder: string,
  nodes: number,
  clients: number,
  etcdApi = false,
): Promise<TortureCluster> {
  const home = join(folder, 'cluster');
  // The cluster of an earlier run is refused: the torture test would take its keys and values for violations.
  if (existsSync(home))
    throw new ClusterError(`${home} holds the cluster of an earlier run. Choose another folder, or delete it.`);
  const options = { operationLog: true, snapshotEntries: SNAPSHOT_ENTRIES, detach: false, ...(etcdApi && { etcdApi: {} }) };
  const { dir, file, hold } = await startCluster({ home, name: NAME, count: nodes, ...options });
  const driver = await openLocalCluster(NAME, { home, ...(hold ?? {}) });
  const token = await readAccessToken(dir, 'client');
  const connect = (): ClusterClient => new ClusterClient({ endpoints: file.nodes, token });
  // Each client of the torture test has its own connection, like a separate program, so that a waiting client does not block the
  // others.
  const ports = Object.values(file.options.etcdApi?.ports ?? {});
  const etcd = etcdApi ? await import('./etcd-clients.ts') : null;
  const own = Array.from({ length: clients }, (_, index) => {
    if (etcd !== null) return etcd.createEtcdClient(ports, index, token);
    const kv = connect();
    return { kv, close: () => kv.close() };
  });
  await driver.refresh(1_000);
  return {
    driver,
    clients: own.map(({ kv }) => kv),
    connect,
    home,
    end: async (keep) => {
      for (const client of own) client.close();
      await driver.close();
      if (!keep) await rm(home, { recursive: true, force: true });
    },
  };
}
