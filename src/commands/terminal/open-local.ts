/** Opens a cluster on this machine with the driver for its database: this store or etcd. */
import type { ClusterDriver } from '../../cluster/driver.ts';
import {
  type OpenLocalClusterOptions,
  openLocalCluster,
} from '../../drivers/native/open-driver.ts';
import { readClusterConfig } from '../../hosting/local/folder/directory.ts';
import { resolveClusterDir } from '../../hosting/local/processes/find-cluster.ts';

export async function openAnyLocalCluster(
  name: string,
  options: OpenLocalClusterOptions,
): Promise<ClusterDriver> {
  const dir = resolveClusterDir({ name, home: options.home });
  const file = await readClusterConfig(dir);
  if (file?.engine !== 'etcd') return openLocalCluster(name, options);
  const { openLocalEtcdCluster } = await import('../../drivers/etcd/local-etcd.ts');
  return openLocalEtcdCluster(dir, file, { watch: true, ...options });
}
