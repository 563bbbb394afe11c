import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import {
  LOCAL_ETCD_CLUSTER_ENGINE,
  openLocalEtcdCluster,
} from '../../src/drivers/etcd/local-etcd.ts';
import type { StartClusterOptions } from '../../src/hosting/local/launch/launch.ts';
import { startCluster } from '../../src/hosting/local/launch/lifecycle.ts';
import type { DriverUnderTest } from './driver-contract.ts';

export async function startEtcdUnderTest(
  options: Partial<StartClusterOptions> = {},
): Promise<DriverUnderTest & { readonly urls: readonly string[] }> {
  const home = await mkdtemp(join(tmpdir(), 'raftkv-etcd-'));
  const { dir, file, hold } = await startCluster({
    home,
    name: 'real',
    count: 3,
    engine: LOCAL_ETCD_CLUSTER_ENGINE,
    detach: false,
    ...options,
  });

  const driver = await openLocalEtcdCluster(dir, file, { watch: true, ...hold });
  return {
    driver,
    urls: file.nodes.map(({ url }) => url),
    run: (work) => work,
    until: async (isSo, patienceMs) => {
      const giveUpAt = performance.now() + patienceMs;
      while (!(await isSo())) {
        if (performance.now() > giveUpAt) return false;
        await sleep(50);
      }
      return true;
    },
    close: async () => {
      await driver.close();
      await rm(home, { recursive: true, force: true });
    },
  };
}
