/**
 * Takes a member that etcd has removed out of the folder of a local cluster, so that no command
 * starts or lists it again.
 */

import { existsSync } from 'node:fs';
import type { NodeId } from '../../base/brand.ts';
import { rename } from '../../base/file-system.ts';
import { poll } from '../../base/wait.ts';
import { removeNodesFromLedger } from '../../cluster/faults/ledger.ts';
import { withClusterFolderLock } from '../../hosting/local/folder/control-lock.ts';
import {
  clusterFilePaths,
  readClusterConfig,
  writeClusterConfig,
} from '../../hosting/local/folder/directory.ts';
import { readLedger, writeLedger } from '../../hosting/local/folder/ledger-file.ts';
import { findNodeProcess, stopNode } from '../../hosting/local/processes/processes.ts';
import { syncProxy } from '../../hosting/local/processes/proxy-control.ts';

/**
 * A removed leader runs for another second, so that its followers learn that the removal is
 * committed.
 */
const EXIT_MS = 3_000;

/**
 * Resolves with the folder that keeps the member's data; null for the last member, since
 * cluster.json must list one.
 */
export async function retireMember(dir: string, node: NodeId): Promise<string | null> {
  await poll(async () => (await findNodeProcess(dir, node)).state !== 'up', { timeoutMs: EXIT_MS });
  return withClusterFolderLock(dir, async () => {
    const file = await readClusterConfig(dir);
    const nodes = file?.nodes.filter(({ id }) => id !== node) ?? [];
    if (file === null || nodes.length === 0 || nodes.length === file.nodes.length) return null;

    await writeLedger(dir, removeNodesFromLedger(await readLedger(dir), [node], ['kill', 'pause']));
    await stopNode(dir, node);
    await writeClusterConfig(dir, { ...file, nodes });
    const movedTo = `${clusterFilePaths.node(dir, node)}-removed`;
    if (existsSync(clusterFilePaths.node(dir, node))) {
      await rename(clusterFilePaths.node(dir, node), movedTo);
    }

    await syncProxy(dir);
    return movedTo;
  });
}
