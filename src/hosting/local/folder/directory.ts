/**
 * Creates, reads and deletes the folder of a local cluster. Everything read from the folder is
 * validated.
 */

import { randomBytes } from 'node:crypto';
import { existsSync } from 'node:fs';
import { readdir, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { basename, dirname, join } from 'node:path';
import { ClusterError, systemErrorCodeOf } from '../../../base/cluster-error.ts';
import {
  CAN_MOVE_OPEN_FOLDERS,
  fsyncDir,
  fsyncFile,
  isBusyError,
  isDeviceName,
  removeFolder,
  rename,
} from '../../../base/file-system.ts';
import {
  LIMITED_TOKEN_FILE,
  MAX_TOKEN_FILE_BYTES,
  parseFirstAccessToken,
} from '../../../store/node/config/access-tokens.ts';
import type { NodeConfig } from '../../../store/node/config/config.ts';
import {
  assertPrivateDir,
  createPrivateDir,
  createPrivateFile,
  ensureClustersHome,
  readPrivateFile,
  replacePrivateFile,
} from '../../system/private-files.ts';
import {
  createTemporaryFolder,
  hiddenStemOf,
  reserveTemporaryPath,
} from '../../system/temporary.ts';
import { etcdApiConfigOf } from './etcd-api.ts';
import type { ClusterConfig } from './file-schemas.ts';
import { cliCommandForCluster, clusterDirPath, isClusterName } from './home.ts';
import {
  isOperatorFolder,
  refuseOperatorFolder,
  refuseToDeleteAuthority,
} from './operator-guard.ts';

export type AccessTokenRole = 'client' | 'admin' | 'peer';
const ROLES: readonly AccessTokenRole[] = ['client', 'admin', 'peer'];
const FILE_BYTES = 65_536;
const TOKEN = /^[0-9a-f]{64}$/;

export const clusterFilePaths = {
  cluster: (dir: string) => join(dir, 'cluster.json'),
  token: (dir: string, role: AccessTokenRole) => join(dir, `${role}.token`),
  faults: (dir: string) => join(dir, 'faults.json'),
  endedFaults: (dir: string) => join(dir, 'ended-faults.json'),
  plan: (dir: string) => join(dir, 'plan.json'),
  /** Exists until the cluster has served for the first time, and so marks one without any data. */
  neverServed: (dir: string) => join(dir, 'never-served'),
  savedMemory: (dir: string) => join(dir, 'saved-memory.json'),
  /**
   * The guard of an attached console keeps this file open, which must not keep `rm` from removing
   * the cluster.
   */
  guardLog: (dir: string) =>
    CAN_MOVE_OPEN_FOLDERS ? join(dir, 'guard.log') : join(tmpdir(), 'raftkv-guard.log'),
  proxy: (dir: string) => join(dir, 'proxy.json'),
  proxyLog: (dir: string) => join(dir, 'proxy.log'),
  node: (dir: string, id: string) => join(dir, id),
  /** Path of the node's log of disk operations, which is outside of its data folder. */
  operations: (dir: string, id: string) => join(dir, id, 'operations.log'),
  config: (dir: string, id: string) => join(dir, id, 'node.json'),
  etcdConfig: (dir: string, id: string) => join(dir, id, 'etcd.json'),
  log: (dir: string, id: string) => join(dir, id, 'node.log'),
  process: (dir: string, id: string) => join(dir, id, 'pid.json'),
  data: (dir: string, id: string) => join(dir, id, 'data'),
} as const;

/**
 * Atomic; throws if the name is taken. The folder survives a power failure only after
 * `fsyncClusterDir`.
 */
export async function createClusterDir(home: string, config: ClusterConfig): Promise<string> {
  if (isDeviceName(config.name)) {
    throw new ClusterError(
      `Windows reserves the name '${config.name}' for a device. Choose another one.`,
    );
  }

  await ensureClustersHome(home);
  const dir = clusterDirPath(home, config.name);
  using folder = createTemporaryFolder(hiddenStemOf(dir));
  const draft = folder.path;
  try {
    await Promise.all([
      ...ROLES.map((role) =>
        createPrivateFile(clusterFilePaths.token(draft, role), createAccessToken()),
      ),
      createPrivateFile(clusterFilePaths.cluster(draft), textOf(config)),
      createPrivateFile(clusterFilePaths.neverServed(draft), ''),
      ...config.nodes.map(async ({ id }) => {
        await createPrivateDir(clusterFilePaths.node(draft, id));
        await createPrivateDir(clusterFilePaths.data(draft, id));
      }),
    ]);
    // Gives the new cluster's folder its final name. A folder cannot be renamed onto one that
    // contains files, so only one of two concurrent creations succeeds.
    await rename(draft, dir);
  } catch (error) {
    if (systemErrorCodeOf(error) === 'ENOTEMPTY' || systemErrorCodeOf(error) === 'EEXIST') {
      throw new ClusterError(`A cluster named '${config.name}' already exists in ${home}.`);
    }
    throw error;
  }

  return dir;
}

/**
 * Creates a random access token as the content of a token file: 64 hexadecimal digits and a line
 * break.
 */
export const createAccessToken = (): string => `${randomBytes(32).toString('hex')}\n`;

/**
 * Syncs the tokens, configurations and folder names, without which the data are useless. Nodes may
 * start meanwhile.
 */
export async function fsyncClusterDir(dir: string, ids: readonly string[]): Promise<void> {
  await Promise.all(
    ids.map(async (id) => {
      const etcdConfig = clusterFilePaths.etcdConfig(dir, id);
      await fsyncFile(existsSync(etcdConfig) ? etcdConfig : clusterFilePaths.config(dir, id));
      await fsyncDir(clusterFilePaths.node(dir, id));
    }),
  );
  await fsyncDir(dir);
  await fsyncDir(dirname(dir));
}

/**
 * Reads and validates cluster.json; null if there is no such cluster. Throws if the file is damaged
 * or accessible to other users. `written` is the configuration that this program has written
 * itself: if the file still holds it, it is not validated again.
 */
export async function readClusterConfig(
  dir: string,
  written: ClusterConfig | null = null,
): Promise<ClusterConfig | null> {
  try {
    await assertPrivateDir(dir);
  } catch (error) {
    if (systemErrorCodeOf(error) === 'ENOENT') return null;
    throw error;
  }

  const path = clusterFilePaths.cluster(dir);
  const text = await readPrivateFile(path, FILE_BYTES);
  if (text === null) return null;
  if (written !== null && text === textOf(written)) return written;

  const { ClusterConfig, parseJsonFileOrThrow } = await import('./file-schemas.ts');
  const next = `Its data is kept. Make this folder a cluster of its own with: ${cliCommandForCluster(dir, 'separate')}`;
  const file = parseJsonFileOrThrow(ClusterConfig, text, path, next);
  if (file.name !== basename(dir)) {
    throw new ClusterError(`${path} says '${file.name}', not '${basename(dir)}'. ${next}`);
  }

  return file;
}

/**
 * Call it before you say that there is no such cluster. Throws if the folder has the files of one,
 * except for cluster.json.
 */
export async function assertConfigNotLost(dir: string): Promise<void> {
  const path = clusterFilePaths.cluster(dir);
  if ((await listNodeFolders(dir)) === null || existsSync(path)) return;
  throw new ClusterError(
    `${path} is missing, but the nodes' data are kept. Put that file back, or write a new one with new ports and tokens and the default settings: ${cliCommandForCluster(dir, 'separate')}`,
  );
}

/** Reads cluster.json without checking its name, which differs in a copy. Null if it is damaged. */
export async function readUncheckedClusterConfig(dir: string): Promise<ClusterConfig | null> {
  const { ClusterConfig, parseJsonFileTextOrNull } = await import('./file-schemas.ts');
  return parseJsonFileTextOrNull(
    ClusterConfig,
    (await readPrivateFile(clusterFilePaths.cluster(dir), FILE_BYTES)) ?? '',
  );
}

/**
 * Lists the nodes with a subfolder in the cluster's folder, without reading its configuration; null
 * when there is no cluster. Throws for an operator's folder. Every command that creates, repairs,
 * replaces or deletes a cluster relies on that.
 */
export async function listNodeFolders(dir: string): Promise<readonly string[] | null> {
  refuseOperatorFolder(dir);
  try {
    await assertPrivateDir(dir);
    const names = await readdir(dir);
    const folders = names.filter((name) => /^n[1-9]\d{0,3}$/.test(name)).sort(byNumber);
    const hasData = (id: string): boolean => existsSync(clusterFilePaths.data(dir, id));
    // Without cluster.json, the token and the data show that this is a cluster, and not some folder
    // of the user's.
    const isCluster =
      names.includes(basename(clusterFilePaths.cluster(dir))) ||
      (existsSync(clusterFilePaths.token(dir, 'peer')) && folders.some(hasData));
    return isCluster ? folders : null;
  } catch (error) {
    if (systemErrorCodeOf(error) === 'ENOENT') return null;
    throw error;
  }
}

/** Also lists the members whose folders are missing, since their processes may still run. */
export async function listNodeIds(dir: string): Promise<readonly string[] | null> {
  const folders = await listNodeFolders(dir);
  if (folders === null) return null;
  const members =
    (await readUncheckedClusterConfig(dir).catch(() => null))?.nodes.map(({ id }) => id) ?? [];
  return [...new Set([...folders, ...members])].sort(byNumber);
}

export const hasNodeConfig = (dir: string, id: string): boolean =>
  existsSync(clusterFilePaths.config(dir, id)) || existsSync(clusterFilePaths.etcdConfig(dir, id));

const byNumber = (one: string, other: string): number =>
  one.localeCompare(other, 'en', { numeric: true });

/**
 * Replaces a cluster's configuration and tokens. This locks out all clients that have the old
 * tokens.
 */
export async function replaceClusterIdentity(dir: string, config: ClusterConfig): Promise<void> {
  await rm(join(dir, LIMITED_TOKEN_FILE), { force: true });
  await Promise.all(
    ROLES.map((role) =>
      replacePrivateFile(clusterFilePaths.token(dir, role), createAccessToken(), { durable: true }),
    ),
  );
  await writeClusterConfig(dir, config);
}

const textOf = (config: ClusterConfig): string => `${JSON.stringify(config, null, 2)}\n`;

export async function writeClusterConfig(dir: string, config: ClusterConfig): Promise<void> {
  await replacePrivateFile(clusterFilePaths.cluster(dir), textOf(config), { durable: true });
}

/** Throws a ClusterError if the token is missing or invalid. */
export async function readAccessToken(dir: string, role: AccessTokenRole): Promise<string> {
  const path = clusterFilePaths.token(dir, role);
  const text = await readPrivateFile(path, MAX_TOKEN_FILE_BYTES);
  const token = parseFirstAccessToken(text ?? '');
  if (text === null) throw new ClusterError(`${path} is missing.`);
  if (!TOKEN.test(token)) throw new ClusterError(`${path} does not hold a token.`);
  return token;
}

/**
 * Writes the configuration file of each node in `ids`. Done before every start, since ports may
 * have changed.
 */
export async function writeNodeConfigs(
  dir: string,
  file: ClusterConfig,
  ids: readonly string[],
): Promise<void> {
  const members = file.nodes.map(({ id, url }) => ({ id, url }));
  const { basePort: _, operationLog, etcdApi: _etcdApi, ...timing } = file.options;
  const selected = file.nodes.filter(({ id }) => ids.includes(id));
  await Promise.all(
    selected.map(async ({ id, joins, port }) => {
      const path = clusterFilePaths.config(dir, id);
      const before = await readPrivateFile(path, FILE_BYTES).catch(() => null);
      const config: NodeConfig = {
        id,
        clusterId: file.clusterId,
        ...(file.dataId === undefined ? {} : { dataClusterId: file.dataId }),
        clusterName: file.name,
        listen: { host: '127.0.0.1', port },
        members,
        ...(joins === true ? { joins } : {}),
        dataDir: 'data',
        tokens: { client: '../client.token', admin: '../admin.token', peer: '../peer.token' },
        faults: {
          enabled: true,
          planFile: '../plan.json',
          ...(operationLog === true ? { operationLog: 'operations.log' } : {}),
        },
        ...timing,
        ...etcdApiConfigOf(file, id),
        ...clientLimitsIn(before),
      };

      const text = `${JSON.stringify(config, null, 2)}\n`;
      // An unchanged configuration file of a node is not rewritten: a full disk has no space for
      // that.
      if (before === text) return;

      await replacePrivateFile(path, text, { durable: false });
    }),
  );
}

/** Sorted. Includes symbolic links, so that `ls` can report what is wrong with them. */
export async function listClusterNames(home: string): Promise<readonly string[]> {
  try {
    const entries = await readdir(home, { withFileTypes: true });
    return entries
      .filter(
        (entry) => (entry.isDirectory() || entry.isSymbolicLink()) && isClusterName(entry.name),
      )
      .map((entry) => entry.name)
      .filter((name) => !isOperatorFolder(join(home, name)))
      .sort();
  } catch (error) {
    if (systemErrorCodeOf(error) === 'ENOENT') return [];
    throw error;
  }
}

/** Deletes a cluster's folder. It is renamed first, so that no command finds it half deleted. */
export async function deleteClusterDir(dir: string): Promise<void> {
  refuseToDeleteAuthority(dir);
  using trash = reserveTemporaryPath(hiddenStemOf(dir));
  await rename(dir, trash.path).catch((cause: unknown) => {
    if (!isBusyError(cause)) throw cause;
    throw new ClusterError(
      `${dir} could not be deleted. Close any program or terminal that uses it, and try again.`,
      { cause },
    );
  });
  await removeFolder(trash.path);
}

/**
 * The limits that a user has set in a node's node.json, which cluster.json does not have. The node
 * checks their values.
 */
function clientLimitsIn(text: string | null): Pick<NodeConfig, 'maxConnections' | 'maxWatches'> {
  try {
    const { maxConnections, maxWatches } = JSON.parse(text ?? '{}');
    return { maxConnections, maxWatches };
  } catch {
    return {};
  }
}
