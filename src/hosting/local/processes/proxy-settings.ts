/**
 * What the peer proxies of a local etcd cluster must do, as the cluster's files and processes say.
 */
import { asNodeId, type NodeId } from '../../../base/brand.ts';
import { combineActiveFaultRules } from '../../../cluster/faults/ledger.ts';
import type { LinkFault } from '../../../protocol/fault/plan.ts';
import { readPrivateFile } from '../../system/private-files.ts';
import { clusterFilePaths, listNodeFolders } from '../folder/directory.ts';
import { type EtcdPeerPorts, parseEtcdPeerPorts } from '../folder/etcd-config.ts';
import { readLedger } from '../folder/ledger-file.ts';
import { findNodeProcess } from './processes.ts';

/** The proxy process holds this lock on the cluster's folder. */
export const PROXY_LOCK = 'proxy';

export interface ProxiedMember extends EtcdPeerPorts {
  readonly id: NodeId;
  /** Null while the member is down. */
  readonly pid: number | null;
}

export interface ProxySettings {
  readonly members: readonly ProxiedMember[];
  readonly links: readonly LinkFault[];
}

/** `proxy.json`, with which the proxy process confirms its settings. */
export interface ProxyReport {
  readonly pid: number;
  readonly settings: ProxySettings;
  /** Members whose peer port is in use by another program. */
  readonly blocked: readonly NodeId[];
}

export const needsProxy = ({ pid }: ProxiedMember): boolean => pid !== null;

/** Empty for a cluster of this store, and for a folder that no longer exists. */
export async function readEtcdMembers(dir: string): Promise<readonly ProxiedMember[]> {
  const found = await Promise.all(
    ((await listNodeFolders(dir)) ?? []).map(async (id) => {
      const ports = parseEtcdPeerPorts(
        await readPrivateFile(clusterFilePaths.etcdConfig(dir, id), 65_536).catch(() => null),
      );
      return ports === null
        ? []
        : [{ id: asNodeId(id), ...ports, pid: (await findNodeProcess(dir, id)).pid }];
    }),
  );
  return found.flat();
}

/** Null if no running member needs a proxy. */
export async function readProxySettings(dir: string): Promise<ProxySettings | null> {
  const members = await readEtcdMembers(dir);
  return members.some(needsProxy)
    ? { members, links: combineActiveFaultRules(await readLedger(dir)).links }
    : null;
}
