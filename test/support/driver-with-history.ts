import type { KvClient } from '../../src/client/kv-client.ts';
import type { ClusterDriver } from '../../src/cluster/driver.ts';
import { FakeDriver } from './fake-driver.ts';

/** A driver for `kv`, whose nodes report that they keep this many changes. */
export function driverWithHistory(kv: KvClient, historyChanges: number): ClusterDriver {
  const driver = new FakeDriver();
  const nodes = driver.status().nodes.map((node) => ({
    ...node,
    status: node.status && { ...node.status, settings: { historyChanges } },
  }));
  const status = { ...driver.status(), nodes };
  return { ...driver, kv, status: () => status };
}
