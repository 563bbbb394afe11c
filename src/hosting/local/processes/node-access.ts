/**
 * How the fault controller starts the nodes of each engine, and how the rules of faults reach them.
 */
import type { NodeId } from '../../../base/brand.ts';
import { ClusterError } from '../../../base/cluster-error.ts';
import type { ClusterClient } from '../../../client/cluster-client.ts';
import type { FaultHost } from '../../../cluster/faults/fault-controller.ts';
import { writeEtcdConfigs } from '../folder/etcd-config.ts';
import type { ClusterConfig } from '../folder/file-schemas.ts';
import {
  findFailedEtcdStarts,
  type RepairCommand,
  refillCommand,
  removeCommand,
  restoreNodeConfig,
} from './lost-files.ts';
import { spawnNodeProcess } from './processes.ts';
import { connectMembers, syncProxy } from './proxy-control.ts';

export interface NodeAccess extends Pick<FaultHost, 'push' | 'hasClientFaults'> {
  /** Resolves with the id of the new process. */
  readonly start: (node: NodeId) => Promise<number>;
  readonly repairCommand: RepairCommand;
}

/**
 * A node that does not answer in time gets the plan with the next change, or from a file when it
 * starts.
 */
const PUSH_MS = 1_500;

/** The nodes of this store apply the rules themselves. */
export function storeNodeAccess(dir: string, admin: ClusterClient): NodeAccess {
  return {
    start: async (node) => {
      await restoreNodeConfig(dir, node);
      return (await spawnNodeProcess(dir, node)).pid;
    },
    repairCommand: refillCommand,
    push: (node, plan) => admin.admin(node, 'fault.set', { plan }, { deadlineMs: PUSH_MS }),
    hasClientFaults: true,
  };
}

/** A proxy in front of the members of etcd applies the rules. */
export function proxiedMemberAccess(dir: string, file: ClusterConfig): NodeAccess {
  // The nodes share one proxy process, which must be started only once.
  let proxyWork: Promise<unknown> = Promise.resolve();
  const inTurn = <T>(work: (dir: string) => Promise<T>): Promise<T> => {
    const result = proxyWork.then(() => work(dir));
    proxyWork = result.catch(() => null);
    return result;
  };

  return {
    start: async (node) => {
      await writeEtcdConfigs(dir, file, [node]);
      const { pid } = await spawnNodeProcess(dir, node);
      const [problem] = [
        ...(await inTurn(connectMembers)),
        ...(await findFailedEtcdStarts(dir, [node])),
      ];
      if (problem !== undefined) throw new ClusterError(`${problem.node} ${problem.reason}`);
      return pid;
    },
    repairCommand: removeCommand,
    push: async () => void (await inTurn(syncProxy)),
  };
}
