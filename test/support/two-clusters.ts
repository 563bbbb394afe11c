/** The clusters prod and staging, each with the real state machine and without a socket. */

import { UsageError } from '../../src/base/usage-error.ts';
import type { ClusterDriver } from '../../src/cluster/driver.ts';
import { createWriteProtection, withWriteGate } from '../../src/cluster/write-gate.ts';
import type { OtherClusters } from '../../src/commands/other-clusters.ts';
import { FakeDriver } from './fake-driver.ts';
import { fakeClusterStatus } from './fake-picture.ts';
import { connect, type Network } from './one-node-client.ts';

type Keys = Readonly<Record<string, string>>;

export interface TwoClusters {
  readonly prod: ClusterDriver;
  readonly staging: ClusterDriver;
  readonly clusters: OtherClusters;
  /** The number of sources that are open. */
  readonly countOpen: () => number;
  readonly readProd: () => Promise<Keys>;
}

async function create(name: string, keys: Keys, network: Network): Promise<ClusterDriver> {
  const { kv } = connect(network);
  for (const [key, value] of Object.entries(keys)) await kv.put(key, value);
  return { ...new FakeDriver({ ...fakeClusterStatus(3), name }), kv, clusterId: name };
}

/** `network` carries the writes to prod. */
export async function createTwoClusters(
  keys: { readonly prod: Keys; readonly staging: Keys },
  network: Network = (serve) => serve(),
): Promise<TwoClusters> {
  const prod = await create('prod', keys.prod, network);
  const staging = await create('staging', keys.staging, (serve) => serve());
  let open = 0;
  const clusters: OtherClusters = {
    listNames: async () => ['prod', 'staging'],
    survey: async () => [],
    openToRead: async (name) => {
      const driver = [prod, staging].find(({ clusterId }) => clusterId === name);
      if (name === 'silent') throw new Error('no node answers');
      if (driver === undefined) throw new UsageError(`there is no cluster "${name}"`);
      open += 1;
      const close = async (): Promise<void> => {
        open -= 1;
      };
      return withWriteGate(
        { ...driver, close },
        createWriteProtection({ isOpen: false, pinned: name }),
      );
    },
  };

  const readProd = async (): Promise<Keys> =>
    Object.fromEntries((await prod.kv.range({})).kvs.map(({ key, value }) => [key, value]));
  return { prod, staging, clusters, countOpen: () => open, readProd };
}
