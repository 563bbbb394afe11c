/**
 * What the start of a local cluster leaves to the database program that its nodes run. etcd's is in
 * drivers/etcd/local-etcd.ts.
 */
import { ClusterError } from '../../../base/cluster-error.ts';
import { writeNodeConfigs } from '../folder/directory.ts';
import type { ClusterConfig } from '../folder/file-schemas.ts';
import { choosePorts, createMemberConfig } from '../processes/usable-ports.ts';
import type { ClusterLeaderInfo, LeaderWaitOptions } from './wait-for-leader.ts';

export interface LocalClusterEngine {
  /** The value of `engine` in cluster.json. */
  readonly name: ClusterConfig['engine'];
  /** Why a cluster must keep its first ports. Absent if they can change. */
  readonly fixedPortsReason?: string;
  createMembers(count: number, ports: PortOptions): Promise<ClusterConfig['nodes']>;
  writeConfigs(dir: string, config: ClusterConfig, ids: readonly string[]): Promise<void>;
  /** Resolves when the launched nodes have a leader that serves requests. */
  waitForLeader(
    dir: string,
    config: ClusterConfig,
    options: LeaderWaitOptions,
  ): Promise<ClusterLeaderInfo>;
}

export interface PortOptions {
  /**
   * The first of consecutive ports. Default: free ports, which are stored in the cluster's
   * configuration.
   */
  readonly basePort?: number;
  /**
   * For a new cluster of etcd: the first of consecutive peer ports. Default: the ports after the
   * client ports.
   */
  readonly peerBasePort?: number;
  /** For a new cluster of etcd: whether its client ports demand a certificate. Default false. */
  readonly etcdLogin?: boolean;
}

export const STORE_ENGINE: LocalClusterEngine = {
  name: undefined,
  createMembers: async (count, { basePort }) => {
    const ports = await choosePorts(count, basePort);
    return ports.map((port, index) => createMemberConfig(`n${index + 1}`, port));
  },
  writeConfigs: writeNodeConfigs,
  // This module is loaded while the nodes start, since loading takes about as long as their start.
  waitForLeader: async (...args) => (await import('./wait-for-leader.ts')).waitForLeader(...args),
};

/** For a command that would take the data of another engine for lost, or make it unusable. */
export function assertStoreFiles(command: string, { name, engine }: ClusterConfig): void {
  if (engine === undefined) return;
  throw new ClusterError(
    `${command} works only on the files of this store, and '${name}' runs ${engine}. Nothing was changed. ` +
      'To copy its keys to a new cluster, use backup and import.',
  );
}
