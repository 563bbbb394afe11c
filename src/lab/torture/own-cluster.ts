/**
 * Starts a new cluster for one torture run, and stops it after the run. If this program dies, a
 * guard process stops the nodes.
 */
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { ClusterError } from '../../base/cluster-error.ts';
import { removeFolder } from '../../base/file-system.ts';
import { ClusterClient } from '../../client/cluster-client.ts';
import type { KvClient } from '../../client/kv-client.ts';
import type { ClusterDriver } from '../../cluster/driver.ts';
import { deliverNewToken } from '../../commands/manage/token.ts';
import { openAnyLocalCluster } from '../../commands/terminal/open-local.ts';
import { readAccessToken } from '../../hosting/local/folder/directory.ts';
import { type StartClusterOptions, startCluster } from '../../hosting/local/launch/lifecycle.ts';
import { addLimitedToken } from './limited-token.ts';

export interface TortureCluster {
  readonly driver: ClusterDriver;
  readonly clients: readonly KvClient[];
  /** A new client that knows the first members. The caller closes it. Null on etcd. */
  readonly connect: (() => ClusterClient) | null;
  readonly home: string;
  end(keep: boolean): Promise<void>;
}

/** This store through its own protocol or through etcd's API, or real etcd. */
export type TortureTarget = 'store' | 'etcd-api' | 'etcd';

const NAME = 'torture';
/** Low enough that a load of some seconds causes snapshots and snapshot transfers. */
const SNAPSHOT_ENTRIES = 200;

/**
 * Rejects with a ClusterError if the cluster does not start, or if an earlier run left its cluster
 * in `folder`.
 */
export async function startTortureCluster(
  folder: string,
  nodes: number,
  clients: number,
  target: TortureTarget = 'store',
): Promise<TortureCluster> {
  const home = join(folder, 'cluster');
  // The cluster of an earlier run is refused: the torture test would take its keys and values for
  // violations.
  if (existsSync(home)) {
    throw new ClusterError(
      `${home} holds the cluster of an earlier run. Choose another folder, or delete it.`,
    );
  }

  const isEtcd = target === 'etcd';
  const { dir, file, hold } = await startCluster({
    home,
    name: NAME,
    count: nodes,
    detach: false,
    ...(await optionsFor(target)),
  });

  const driver = await openAnyLocalCluster(NAME, { home, ...(hold ?? {}) });
  const token = await readAccessToken(dir, 'client');
  const connect = (): ClusterClient => new ClusterClient({ endpoints: file.nodes, token });

  const limitedToken = isEtcd ? token : await addLimitedToken(dir);
  if (limitedToken !== token) await deliverNewToken({ dir, file }, limitedToken);

  // Each client of the torture test has its own connection, like a separate program, so that a
  // waiting client does not block the others.
  const ports = isEtcd
    ? file.nodes.map(({ port }) => port)
    : Object.values(file.options.etcdApi?.ports ?? {});

  const etcd = target === 'store' ? null : await import('./etcd-clients.ts');
  const own = Array.from({ length: clients }, (_, index) => {
    const ownToken = index % 2 === 1 ? limitedToken : token;
    if (etcd !== null) return etcd.createEtcdClient(ports, index, isEtcd ? null : ownToken);
    const kv = new ClusterClient({ endpoints: file.nodes, token: ownToken });
    return { kv, close: () => kv.close() };
  });

  await driver.refresh(1_000);
  return {
    driver,
    clients: own.map(({ kv }) => kv),
    connect: isEtcd ? null : connect,
    home,
    end: async (keep) => {
      for (const client of own) client.close();
      await driver.close();
      if (!keep) await removeFolder(home);
    },
  };
}

async function optionsFor(target: TortureTarget): Promise<StartClusterOptions> {
  if (target !== 'etcd') {
    return {
      operationLog: true,
      snapshotEntries: SNAPSHOT_ENTRIES,
      ...(target === 'etcd-api' && { etcdApi: {} }),
    };
  }

  const { assertEtcdInstalled, LOCAL_ETCD_CLUSTER_ENGINE } = await import(
    '../../drivers/etcd/local-etcd.ts'
  );

  assertEtcdInstalled();
  return { engine: LOCAL_ETCD_CLUSTER_ENGINE };
}
