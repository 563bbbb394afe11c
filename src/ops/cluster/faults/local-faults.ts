/** Applies faults to the processes and files of a cluster on this machine. */

import { asNodeId, type NodeId } from '../../../base/brand.ts';
import { ClusterError } from '../../../base/cluster-error.ts';
import { RpcError } from '../../../base/errors.ts';
import type { ClusterClient } from '../../../client/cluster-client.ts';
import { isSelective } from '../../../store/fault/plan.ts';
import { withClusterFolderLock } from '../files/control-lock.ts';
import { readClusterConfig, writeNodeConfigs } from '../files/directory.ts';
import type { ClusterConfig } from '../files/file-schemas.ts';
import { findMemberProcesses } from '../files/find-cluster.ts';
import { assertNoRunningClusterCopy } from '../launch/other-copy.ts';
import { createLocalClusterClient } from '../local-client.ts';
import { findNodeProcess, killNode, pauseNode, resumeNode, spawnNodeProcess, stopNode } from '../processes/processes.ts';
import { connectMembers, syncProxy } from '../proxy/proxy-control.ts';
import { type ClientFaultSupport, FaultController, type FaultHost } from './fault-controller.ts';
import { readLedger, writeLedger } from './ledger.ts';
import { corruptNodeLog } from './log-corruption.ts';
import { readDiskOperationLog, simulatePowerLoss } from './power-loss.ts';

/** A node that does not answer in time gets the plan with the next change, or from a file when it starts. */
const PUSH_MS = 1_500;

/** `admin` is null for etcd, whose proxy applies the fault rules. */
export function localFaults(dir: string, file: ClusterConfig, owner: string, admin: ClusterClient | null): FaultController {
  const isEtcd = file.engine === 'etcd';
  // The nodes share one proxy process, which must be started only once.
  let proxyWork: Promise<unknown> = Promise.resolve();
  const inTurn = <T>(work: (dir: string) => Promise<T>): Promise<T> => {
    const result = proxyWork.then(() => work(dir));
    proxyWork = result.catch(() => null);
    return result;
  };
  const startEtcd = async (node: string): Promise<number> => {
    await writeNodeConfigs(dir, file, [node]);
    const { pid } = await spawnNodeProcess(dir, node);
    const [problem] = await inTurn(connectMembers);
    if (problem !== undefined) throw new ClusterError(`${problem.node} ${problem.reason}`);
    return pid;
  };
  const host: FaultHost = {
    lock: (work) => withClusterFolderLock(dir, work),
    read: () => readLedger(dir),
    write: (ledger) => writeLedger(dir, ledger),
    now: () => Date.now(),
    members: async () => ((await readClusterConfig(dir)) ?? file).nodes.map(({ id }) => asNodeId(id)),
    state: async (node) => (await findNodeProcess(dir, node)).state,
    control: async (node, verb) => {
      if (verb === 'start') return isEtcd ? startEtcd(node) : (await spawnNodeProcess(dir, node)).pid;
      if (verb === 'stop') return stopNode(dir, node).then(() => null);
      return { kill: killNode, pause: pauseNode, resume: resumeNode }[verb](dir, node);
    },
    losePower: async (node, random) => `${await simulatePowerLoss(dir, node, random)} changes not synced`,
    corrupt: (node, random) => corruptNodeLog(dir, node, random),
    push: async (node, { clients, ...others }) => {
      if (admin === null) return void (await inTurn(syncProxy));
      const support = clients === undefined ? 'none' : await clientFaultSupport(admin, node);
      const known = clients?.filter((rule) => support === 'selective' || !isSelective(rule));
      const plan = support === 'none' ? others : { ...others, clients: known };
      await admin.admin(node, 'fault.set', { plan }, { deadlineMs: PUSH_MS });
    },
    ...(admin !== null && { clientFaultSupport: (node) => clientFaultSupport(admin, node) }),
    // A node would join a running copy of this cluster, since both have the same ports and tokens.
    assertCanStart: async () => {
      const config = await readClusterConfig(dir);
      if (config !== null) await assertNoRunningClusterCopy(dir, config, await findMemberProcesses(dir, config));
    },
    assertCanLosePower: (node) => readDiskOperationLog(dir, node),
  };
  return new FaultController(host, owner);
}

/** The list of clients and their faults came with the same release. */
async function clientFaultSupport(admin: ClusterClient, node: NodeId): Promise<ClientFaultSupport> {
  try {
    const { selectsWrites } = await admin.call('node.clients', {}, { node, deadlineMs: PUSH_MS });
    return selectsWrites === true ? 'selective' : 'plain';
  } catch (error) {
    if (error instanceof RpcError && error.kind === 'METHOD_NOT_FOUND') return 'none';
    throw error;
  }
}

/** Runs `work` with a fault controller, for programs that have no cluster driver. */
export async function withLocalFaults<T>(
  dir: string,
  owner: string,
  work: (faults: FaultController, config: ClusterConfig) => Promise<T>,
): Promise<T> {
  const file = await readClusterConfig(dir);
  if (file === null) throw new ClusterError(`The cluster in ${dir} no longer exists.`);
  const admin = file.engine === 'etcd' ? null : await createLocalClusterClient(dir, file, 'admin');
  try {
    return await work(localFaults(dir, file, owner, admin), file);
  } finally {
    admin?.close();
  }
}
