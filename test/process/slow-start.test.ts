/** A process belongs to its node before it has locked the data, and etcd never takes that lock. */

import { afterEach, expect, it, vi } from 'vitest';
import { LOCAL_ETCD_CLUSTER_ENGINE } from '../../src/drivers/etcd/local-etcd.ts';
import { startCluster, stopCluster } from '../../src/hosting/local/launch/lifecycle.ts';
import { findMemberProcesses } from '../../src/hosting/local/processes/find-cluster.ts';
import { inspectOsProcess } from '../../src/hosting/system/process-table.ts';
import { needs } from '../support/programs.ts';
import { freshHome } from './in-home.ts';

const home = freshHome();
const SLOW_LOAD = 'Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 1000)';

afterEach(() => vi.unstubAllEnvs());

async function expectStartAndStop(options: Parameters<typeof startCluster>[0]): Promise<void> {
  const { dir, file } = await startCluster(options);
  const members = await findMemberProcesses(dir, file);
  expect(members.map(({ state }) => state)).toEqual(file.nodes.map(() => 'up'));
  await stopCluster({ home: home.path });
  for (const { pid } of members) {
    expect((await inspectOsProcess(pid ?? 0))?.state ?? 'ended').toBe('ended');
  }
}

it('starts and stops nodes that load slowly', async () => {
  vi.stubEnv(
    'NODE_OPTIONS',
    `${process.env['NODE_OPTIONS'] ?? ''} --import=data:text/javascript,${encodeURIComponent(SLOW_LOAD)}`,
  );
  await expectStartAndStop({ home: home.path, count: 3 });
});

it('starts and stops etcd', needs('etcd'), () =>
  expectStartAndStop({ home: home.path, count: 1, engine: LOCAL_ETCD_CLUSTER_ENGINE }),
);
