/**
 * Protects clusters from changes: `config set read-only NAME` refuses all writes to that cluster,
 * whichever name or address selects it.
 */
import { resolve } from 'node:path';
import type { ClusterDriver, WriteProtection } from '../../cluster/driver.ts';
import { createWriteProtection, withWriteGate } from '../../cluster/write-gate.ts';
import { readClusterConfig } from '../../hosting/local/folder/directory.ts';
import { resolveClusterDir } from '../../hosting/local/processes/find-cluster.ts';
import { deriveEtcdId } from '../../protocol/etcd/derived-id.ts';
import { addressesOf, listRemoteClusters, type RemoteCluster } from './remote-clusters.ts';
import { type Environment, readUserSettings } from './settings-file.ts';

/** What is known about a cluster. Its own name alone may also be that of another one. */
export interface ClusterIdentity {
  readonly ownName: string;
  /** The other names by which it was found. */
  readonly names?: readonly string[];
  readonly id?: string | undefined;
  /** The URLs of its nodes, and the absolute path of its folder from `init`. */
  readonly addresses?: readonly string[];
}

const originOf = (address: string): string =>
  /^\w+:\/\//.test(address)
    ? (URL.parse(address)?.origin.replace('//localhost:', '//127.0.0.1:') ?? address)
    : address;

/** A cluster of this store has a second id in etcd's API. */
const isSameId = (one: string, other: string): boolean =>
  one === other ||
  deriveEtcdId(one, '').toString(16) === other ||
  deriveEtcdId(other, '').toString(16) === one;

/** A recovery changes the id of a cluster, but neither its own name nor its addresses. */
function isEntryOf(
  { id, ownName, addresses = [] }: ClusterIdentity,
  remote: RemoteCluster,
): boolean {
  if (id !== undefined && isSameId(id, remote.id)) return true;
  const origins = addresses.map(originOf);
  const sharesAddress = addressesOf(remote).some((each) => origins.includes(originOf(each)));
  return sharesAddress && (id === undefined || ownName === remote.ownName);
}

/** The name under which the preferences protect the cluster; null if they do not. */
export function findReadOnlyName(env: Environment, cluster: ClusterIdentity): string | null {
  const { readOnly } = readUserSettings(env);
  if (readOnly === undefined) return null;

  const stored = listRemoteClusters(env)
    .filter((remote) => isEntryOf(cluster, remote))
    .flatMap(({ name, ownName }) => [name, ownName]);
  return [...(cluster.names ?? []), cluster.ownName, ...stored].find(readOnly) ?? null;
}

function protectionOf(env: Environment, cluster: ClusterIdentity, isOpen = true): WriteProtection {
  return createWriteProtection({ isOpen, pinned: findReadOnlyName(env, cluster) });
}

export const readOnlyReasonOf = (env: Environment, cluster: ClusterIdentity): string | undefined =>
  protectionOf(env, cluster).pinned ?? undefined;

/** For a command that finds out only while it runs whether it changes the cluster, or which one. */
export const assertClusterNotReadOnly = (env: Environment, cluster: ClusterIdentity): void =>
  protectionOf(env, cluster).setOpen(true);

/** A cluster that is missing or damaged has only its name. Its command reports that. */
export async function readLocalIdentity(
  home: string | null,
  name: string,
): Promise<ClusterIdentity> {
  try {
    const file = await readClusterConfig(resolveClusterDir({ name, home: home ?? undefined }));
    // etcd chooses an id of its own, which the file lacks.
    const id = file?.engine === undefined ? file?.clusterId : undefined;
    return { ownName: name, id, addresses: file?.nodes.map(({ url }) => url) ?? [] };
  } catch {
    return { ownName: name };
  }
}

/**
 * Finds the read-only cluster of this machine that serves one of `urls`. Members of etcd do not
 * report that name.
 */
export async function findPinnedLocalName(
  env: Environment,
  home: string | null,
  urls: readonly string[],
): Promise<string | undefined> {
  const { readOnly } = readUserSettings(env);
  if (readOnly === undefined) return undefined;
  const { listClusters } = await import('../../hosting/local/launch/lifecycle.ts');
  const origins = urls.map(originOf);
  const clusters = await listClusters(home ?? undefined);
  return clusters.find(
    ({ name, nodes }) => readOnly(name) && nodes.some(({ url }) => origins.includes(url)),
  )?.name;
}

/** `localName` is the result of `findPinnedLocalName`. */
export function protectWrites(
  driver: ClusterDriver,
  {
    env,
    isOpen,
    localName,
  }: {
    readonly env: Environment;
    readonly isOpen: boolean;
    readonly localName?: string | undefined;
  },
): ClusterDriver {
  const { name, ownName = name, nodes, operatorDir } = driver.status();
  const identity = {
    ownName,
    names: [name, localName ?? name],
    id: driver.clusterId,
    addresses: [...nodes.map(({ url }) => url), ...(operatorDir ? [resolve(operatorDir)] : [])],
  };
  return withWriteGate(driver, protectionOf(env, identity, isOpen));
}
