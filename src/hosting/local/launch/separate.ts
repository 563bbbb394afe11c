/**
 * Turns a copy of a cluster into a separate cluster that keeps its data. See
 * docs/decisions/0009-copies.md.
 */

import { randomBytes } from 'node:crypto';
import { existsSync } from 'node:fs';
import { rm } from 'node:fs/promises';
import { basename } from 'node:path';
import { ClusterError } from '../../../base/cluster-error.ts';
import { removeFolder } from '../../../base/file-system.ts';
import { mayHoldData } from '../../../store/offline/data-files.ts';
import { readDataOwner } from '../../../store/offline/stopped-node.ts';
import { findFreePorts } from '../../system/ports.ts';
import { withClusterFolderLock } from '../folder/control-lock.ts';
import {
  clusterFilePaths,
  readUncheckedClusterConfig,
  replaceClusterIdentity,
} from '../folder/directory.ts';
import { etcdApiFolder } from '../folder/etcd-api.ts';
import { etcdWalPath } from '../folder/etcd-config.ts';
import type { ClusterConfig } from '../folder/file-schemas.ts';
import { cliCommandForCluster } from '../folder/home.ts';
import { clearLedger } from '../folder/ledger-file.ts';
import { type ClusterSelector, findClusterFolder } from '../processes/find-cluster.ts';
import { withNodeDataLocked } from '../processes/idle-data.ts';
import { createMemberConfig } from '../processes/usable-ports.ts';
import { assertStoreFiles } from './engine.ts';

export interface ClusterWithNewIdentity {
  readonly dir: string;
  readonly file: ClusterConfig;
}

/**
 * Gives a stopped cluster a new id, new ports and new tokens. This also repairs a cluster whose
 * folder was renamed, or whose cluster.json or tokens are lost. Rejects with a ClusterError while
 * one of its nodes runs.
 */
export async function assignNewClusterIdentity(
  which: ClusterSelector,
): Promise<ClusterWithNewIdentity> {
  const { dir, ids } = await findClusterFolder(which);
  return withClusterFolderLock(dir, () =>
    withNodeDataLocked(dir, ids, async () => {
      const former = await readUncheckedClusterConfig(dir);
      if (former !== null) assertStoreFiles('separate', former);
      const members = former?.nodes.map(({ id }) => id) ?? ids;
      const ports = await findFreePorts(members.length);
      const etcdApi = former?.options.etcdApi;
      const file: ClusterConfig = {
        name: basename(dir),
        clusterId: randomBytes(16).toString('hex'),
        dataId: former?.dataId ?? former?.clusterId ?? (await clusterOfData(dir, ids)),
        createdAt: former?.createdAt ?? Date.now(),
        nodes: members.map((id, index) => createMemberConfig(id, ports[index] ?? 0)),
        options: {
          ...former?.options,
          basePort: null,
          ...(etcdApi && { etcdApi: { noLogin: etcdApi.noLogin } }),
        },
      };

      await removeFolder(etcdApiFolder(dir));
      await replaceClusterIdentity(dir, file);
      await clearLedger(dir);
      await Promise.all(ids.map((id) => rm(clusterFilePaths.process(dir, id), { force: true })));
      return { dir, file };
    }),
  );
}

/** Reads the cluster id from the nodes' data files, since cluster.json may be lost. */
async function clusterOfData(dir: string, ids: readonly string[]): Promise<string> {
  const dataDirs = ids.map((id) => clusterFilePaths.data(dir, id));
  for (const dataDir of dataDirs) {
    const owner = await readDataOwner(dataDir).catch(() => null);
    if (owner !== null) return owner.clusterId;
  }

  if (dataDirs.some(mayHoldData) || ids.some((id) => existsSync(etcdWalPath(dir, id)))) {
    throw new ClusterError(
      `Nothing was changed: the data in ${dir} cannot be read without their cluster.json. Put that file back.`,
    );
  }

  throw new ClusterError(
    `No node in ${dir} has data that could be kept. Delete the folder with: ${cliCommandForCluster(dir, 'rm')}`,
  );
}
