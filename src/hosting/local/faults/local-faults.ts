/** Applies faults to the processes and files of a cluster on this machine. */

import { rm } from 'node:fs/promises';
import { asNodeId } from '../../../base/brand.ts';
import { ClusterError, errorMessageOf } from '../../../base/cluster-error.ts';
import type { RandomSource } from '../../../base/random.ts';
import { FaultController, type FaultHost } from '../../../cluster/faults/fault-controller.ts';
import { corruptNodeLog } from '../../../store/offline/faults/log-corruption.ts';
import { withClusterFolderLock } from '../folder/control-lock.ts';
import { clusterFilePaths, readClusterConfig } from '../folder/directory.ts';
import type { ClusterConfig } from '../folder/file-schemas.ts';
import { cliCommandForCluster } from '../folder/home.ts';
import { readLedger, recordEndedFaults, writeLedger } from '../folder/ledger-file.ts';
import { hasLostAllData } from '../launch/launch.ts';
import { findMemberProcesses } from '../processes/find-cluster.ts';
import { createLocalClusterClient } from '../processes/local-client.ts';
import { assertFoldersPresent } from '../processes/lost-files.ts';
import { type NodeAccess, proxiedMemberAccess, storeNodeAccess } from '../processes/node-access.ts';
import { assertNoRunningClusterCopy } from '../processes/other-copy.ts';
import {
  findNodeProcess,
  killNode,
  pauseNode,
  resumeNode,
  stopNode,
} from '../processes/processes.ts';
import {
  adviseStart,
  assertCanStartAgain,
  findProgramProblem,
} from '../processes/restart-check.ts';
import { readDiskOperationLog, simulatePowerLoss } from './power-loss.ts';

export function localFaults(
  dir: string,
  file: ClusterConfig,
  owner: string,
  access: NodeAccess,
): FaultController {
  const { start, repairCommand, ...rules } = access;
  const host: FaultHost = {
    lock: (work) => withClusterFolderLock(dir, work),
    read: () => readLedger(dir),
    write: (ledger, endedAt) => writeLedger(dir, ledger, endedAt),
    recordEnded: (faults) => recordEndedFaults(dir, faults),
    now: () => Date.now(),
    members: async () =>
      ((await readClusterConfig(dir)) ?? file).nodes.map(({ id }) => asNodeId(id)),
    state: async (node) => (await findNodeProcess(dir, node)).state,
    control: async (node, verb) => {
      if (verb === 'start') {
        return start(node).catch((error: unknown) => explainFailedStart(dir, node, error));
      }
      if (verb === 'stop') return stopNode(dir, node).then(() => null);
      return { kill: killNode, pause: pauseNode, resume: resumeNode }[verb](dir, node);
    },
    losePower: (node, random) => simulatePowerLoss(dir, node, random),
    corrupt: (node, random) => corruptLog(dir, node, random),
    ...rules,
    // A node would join a running copy of this cluster, since both have the same ports and tokens.
    assertCanStart: async (restarted = []) => {
      assertFoldersPresent(dir, restarted, repairCommand);
      const config = await readClusterConfig(dir);
      if (config !== null) {
        const processes = await findMemberProcesses(dir, config);
        await assertNoRunningClusterCopy(dir, config, processes);
        const keepsRunning = processes.some(
          ({ id, state }) => state !== 'down' && !restarted.includes(asNodeId(id)),
        );
        if (!keepsRunning && hasLostAllData(dir, config)) {
          throw new ClusterError(
            `No node has any data on its disk, so the store would start empty. For the next steps, run: ${cliCommandForCluster(dir, 'doctor')}`,
          );
        }
      }
      await assertCanStartAgain(dir, restarted);
    },
    startCommand: (nodes) => cliCommandForCluster(dir, `fault restart ${nodes.join(',')}`),
    assertCanLosePower: (node) => readDiskOperationLog(dir, node),
  };

  return new FaultController(host, owner);
}

/** A ClusterError has its own advice. Any other error comes from the operating system. */
async function explainFailedStart(dir: string, node: string, error: unknown): Promise<never> {
  if (error instanceof ClusterError) throw error;
  const reason = (await findProgramProblem(dir, node)) ?? errorMessageOf(error);
  throw new ClusterError(`${node} cannot start: ${reason}\n${adviseStart(dir, node)}`);
}

/** Runs `work` with a fault controller, for programs that have no cluster driver. */
export async function withLocalFaults<T>(
  dir: string,
  owner: string,
  work: (faults: FaultController, config: ClusterConfig) => Promise<T>,
): Promise<T> {
  const file = await readClusterConfig(dir);
  if (file === null) throw new ClusterError(`The cluster in ${dir} no longer exists.`);
  if (file.engine === 'etcd') {
    return work(localFaults(dir, file, owner, proxiedMemberAccess(dir, file)), file);
  }
  const admin = await createLocalClusterClient(dir, file, 'admin');
  try {
    return await work(localFaults(dir, file, owner, storeNodeAccess(dir, admin)), file);
  } finally {
    admin.close();
  }
}

async function corruptLog(dir: string, id: string, random: RandomSource): Promise<string> {
  const flipped = await corruptNodeLog(clusterFilePaths.data(dir, id), id, random);

  // The log of disk operations is deleted, since replaying it would undo the flipped bits. The node
  // starts a new one with a copy of its current files.
  await rm(clusterFilePaths.operations(dir, id), { force: true });
  return flipped;
}
