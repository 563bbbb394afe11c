/**
 * The names that `cluster add` gives to remote clusters. An entry of the preferences has addresses
 * and absolute paths, never a secret, and says which cluster has answered there.
 */

import { z } from 'zod';
import { ClusterError } from '../../base/cluster-error.ts';
import { formatLine } from '../../base/text/advised-line.ts';
import { UsageError } from '../../base/usage-error.ts';
import type { ClusterDriver, ClusterStatus } from '../../cluster/driver.ts';
import { listClusterNames } from '../../hosting/local/folder/directory.ts';
import { defaultClustersHome } from '../../hosting/local/folder/home.ts';
import type { EtcdLoginOptions } from './etcd-target.ts';
import { type Environment, readUserSettings, userSettingsPath } from './settings-file.ts';

const optionalText = z.string().min(1).optional();

const RemoteEntry = z
  .object({
    id: z.string(),
    ownName: z.string(),
    folder: optionalText,
    urls: z.array(z.string()).default([]),
    tokenFile: optionalText,
    caFile: optionalText,
    certFile: optionalText,
    keyFile: optionalText,
    user: optionalText,
    passwordFile: optionalText,
    skipsVerification: z.boolean().optional(),
  })
  .refine(({ folder, urls }) => (folder === undefined) !== (urls.length === 0));
export type RemoteEntry = z.infer<typeof RemoteEntry>;

export type RemoteCluster = RemoteEntry & { readonly name: string };

/** The fields of a `ClusterTarget` that say how to connect. */
export interface Connection {
  /** The name of a local cluster, or a folder. `urls` take precedence. */
  readonly cluster: string;
  readonly urls: readonly string[];
  readonly tokenFile: string | null;
  readonly caFile: string | null;
  readonly etcd?: EtcdLoginOptions;
  /** The entry from which the other fields come, if the cluster was selected by such a name. */
  readonly remote?: RemoteCluster;
}

export const listRemoteNames = (env: Environment): readonly string[] =>
  [...(readUserSettings(env).remotes?.keys() ?? [])].sort();

/** Leaves out damaged entries. */
export function listRemoteClusters(env: Environment): readonly RemoteCluster[] {
  return [...(readUserSettings(env).remotes ?? [])].flatMap(([name, stored]) => {
    const entry = RemoteEntry.safeParse(stored).data;
    return entry === undefined ? [] : { ...entry, name };
  });
}

/** A home that cannot be read has none. */
export async function listLocalNames(home: string | null): Promise<readonly string[]> {
  try {
    return await listClusterNames(home ?? defaultClustersHome());
  } catch {
    return [];
  }
}

/** Local clusters come first. */
export async function listKnownNames(
  env: Environment,
  home: string | null,
): Promise<readonly string[]> {
  return [...new Set([...(await listLocalNames(home)), ...listRemoteNames(env)])];
}

/**
 * Null if no remote cluster has this name. Throws a UsageError if its entry is damaged, or if a
 * local cluster has the name too.
 */
export async function findRemoteCluster(
  env: Environment,
  home: string | null,
  name: string,
): Promise<RemoteCluster | null> {
  if (!listRemoteNames(env).includes(name)) return null;

  const forget = formatLine('argv', 'cluster forget', [name]);
  if ((await listLocalNames(home)).includes(name)) {
    throw new UsageError(`${name} is the name of both a local and a remote cluster`, {
      next: `run ${forget}, and add the remote cluster under another name`,
    });
  }

  const remote = listRemoteClusters(env).find((each) => each.name === name);
  if (remote !== undefined) return remote;
  throw new UsageError(`the entry of ${name} in ${userSettingsPath(env)} is damaged`, {
    next: `store it again with cluster add, or run ${forget}`,
  });
}

export function connectionOf(remote: RemoteCluster): Connection {
  const { name, folder, urls, tokenFile = null, caFile = null } = remote;
  const { certFile = null, keyFile = null, user = null, passwordFile = null } = remote;
  const skipsVerification = remote.skipsVerification === true;
  return {
    cluster: folder ?? name,
    urls,
    tokenFile,
    caFile,
    etcd: { certFile, keyFile, user, passwordFile, skipsVerification },
    remote,
  };
}

/** The variables of etcdctl may hold the login of another cluster, so a name never uses them. */
export const loginEnvironmentOf = ({ remote }: Connection, env: Environment): Environment =>
  remote === undefined ? env : {};

export const addressesOf = ({ folder, urls }: RemoteEntry): readonly string[] =>
  folder === undefined ? urls : [folder];

/** `found` describes the cluster that has answered instead of `remote`. */
export function otherClusterError(remote: RemoteCluster, found: string): ClusterError {
  const add = formatLine('argv', 'cluster add', [remote.name, ...addressesOf(remote)], {
    'token-file': remote.tokenFile,
    ca: remote.caFile,
    cert: remote.certFile,
    key: remote.keyFile,
    user: remote.user,
    'password-file': remote.passwordFile,
    'insecure-skip-tls-verify': remote.skipsVerification,
  });

  return new ClusterError(
    `Another cluster answers for ${remote.name}: ${found}, instead of ${describeIdentity(remote.ownName, remote.id)}. Nothing was done.\nIf that is right, as after a restore, store it with: ${add}`,
  );
}

export const describeIdentity = (ownName: string, id: string): string =>
  `${ownName} with the id ${id.slice(0, 8)}`;

/** Gives the driver's status the user's name for the cluster. */
export function withRemoteName(driver: ClusterDriver, name: string): ClusterDriver {
  // Callers recognize an unchanged status by its identity.
  const renamed = new WeakMap<ClusterStatus, ClusterStatus>();
  const rename = (own: ClusterStatus): ClusterStatus => ({ ...own, name, ownName: own.name });
  return { ...driver, status: () => renamed.getOrInsertComputed(driver.status(), rename) };
}
