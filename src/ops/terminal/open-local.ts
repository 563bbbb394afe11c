/** Opens a cluster on this machine with the driver for its database: this store or etcd. */
import type { ClusterDriver } from '../cluster/driver.ts';
import { readClusterConfig } from '../cluster/files/directory.ts';
import { resolveClusterDir } from '../cluster/files/find-cluster.ts';
import { type OpenLocalClusterOptions, openLocalCluster } from '../cluster/open-driver.ts';

export async function openAnyLocalCluster(
  name: string,
  options: OpenLocalClusterOptions,
): Promise<ClusterDriver> {
  const dir = resolveClusterDir({ name, home: options.home });
  const file = await readClusterConfig(dir);
  if (file?.engine !== 'etcd') return openLocalCluster(name, options);
  const { openLocalEtcdCluster } = await import('../etcd/local-etcd.ts');
  return openLocalEtcdCluster(dir, file, { watch: true, ...options });
}
