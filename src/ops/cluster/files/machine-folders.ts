/**
 * Writes one folder for each machine of a cluster, with everything its node needs, including a certificate. Only
 * `init`, `restore` and `member` load this module.
 *
 *     prod/n1/node.json  prod/n1/{client,admin,peer}.token  prod/n1/{ca.crt,node.crt,node.key}  prod/n1/data/
 */
import { randomBytes } from 'node:crypto';
import { mkdir, readdir, rename, rm } from 'node:fs/promises';
import { isIP } from 'node:net';
import { basename, dirname, join, resolve } from 'node:path';
import { ClusterError, systemErrorCodeOf } from '../../../base/cluster-error.ts';
import type { NodeConfig } from '../../../store/node/config.ts';
import { type CertificateWithKey, createCertificateAuthority, issueNodeCertificate } from './certificates.ts';
import { type AccessTokenRole, createAccessToken } from './directory.ts';
import { formatHostAndPort, type MachineAddress } from './machine-address.ts';
import {
  type ClusterConnectionConfig,
  encodeClusterConnectionConfig,
  operatorFolderPaths,
  readClusterConnectionConfig,
  type SharedNodeSettings,
} from './operator-folder.ts';
import { createPrivateDir, createPrivateFile, fsyncDir, readPrivateFile } from './private-files.ts';

const MAX_SECRET_BYTES = 65_536;

export interface NodeDeploymentFoldersOptions {
  /** Path of the operator's folder to create for a cluster on several machines. The folder may exist if it is empty. */
  readonly out: string;
  /** Name of the cluster. Default: the name of the folder `out`. */
  readonly clusterName?: string;
  readonly machines: readonly MachineAddress[];
  readonly settings?: SharedNodeSettings;
  /**
   * Writes initial data, such as those of a backup, into the empty data folder of each node. If this rejects, all created folders
   * are removed.
   */
  readonly fillDataDir?: (dataDir: string, node: CreatedNodeIdentity) => Promise<void>;
}

export interface CreatedNodeIdentity {
  readonly id: string;
  readonly clusterId: string;
}

export interface CreatedNodeDeploymentFolders extends ClusterConnectionConfig {
  /** Absolute path of the operator's folder, which contains one folder for each machine. */
  readonly dir: string;
}

/** Access tokens and the certificate authority of a cluster, from which the files in every node's folder are created. */
interface ClusterSecrets {
  readonly authority: CertificateWithKey;
  readonly tokens: Readonly<Record<AccessTokenRole, string>>;
}

/**
 * Creates the operator's folder of a new cluster on several machines, atomically and without overwriting anything. Rejects with a
 * ClusterError.
 */
export async function createNodeDeploymentFolders(options: NodeDeploymentFoldersOptions): Promise<CreatedNodeDeploymentFolders> {
  const dir = resolve(options.out);
  const access: ClusterConnectionConfig = {
    clusterName: options.clusterName ?? basename(dir),
    clusterId: randomBytes(16).toString('hex'),
    members: options.machines.map((machine) => ({ id: machine.id, url: remoteNodeWebSocketUrl(machine) })),
    settings: options.settings ?? {},
  };
  await refuseUsedFolder(dir);
  await mkdir(dirname(dir), { recursive: true });
  const draft = join(dirname(dir), `.new-${basename(dir)}-${randomBytes(6).toString('hex')}`);
  try {
    await createPrivateDir(draft);
    await fillDraft(draft, access, options);
    await fsyncDir(draft);
    // If two calls create the same folder at once, one wins entirely: a folder cannot be renamed onto a non-empty one.
    await rename(draft, dir);
    await fsyncDir(dirname(dir));
  } catch (error) {
    await rm(draft, { recursive: true, force: true });
    if (systemErrorCodeOf(error) === 'ENOTEMPTY' || systemErrorCodeOf(error) === 'EEXIST') await refuseUsedFolder(dir);
    throw error;
  }
  return { ...access, dir };
}

/**
 * Creates the folder of a machine that joins a running cluster, inside the operator's folder `dir`. `members` includes
 * the new machine. Resolves with the path of the new folder. Rejects with a ClusterError if that exists.
 */
export async function addNodeDeploymentFolder(
  dir: string,
  machine: MachineAddress,
  members: ClusterConnectionConfig['members'],
): Promise<string> {
  const [secrets, access] = [await readSecrets(dir), await readClusterConnectionConfig(dir)];
  const config = { ...nodeConfigOf(machine, { ...access, members: [...members] }), joins: true };
  const folder = resolve(operatorFolderPaths.node(dir, machine.id));
  try {
    await writeNodeFolder(dir, machine, secrets, config);
  } catch (error) {
    if (systemErrorCodeOf(error) === 'EEXIST') throw new ClusterError(`${folder} exists already, and nothing is overwritten.`);
    await deleteNodeDeploymentFolder(dir, machine.id);
    throw error;
  }
  return folder;
}

export async function deleteNodeDeploymentFolder(dir: string, id: string): Promise<void> {
  await rm(operatorFolderPaths.node(dir, id), { recursive: true, force: true });
}

/**
 * Replaces the folder of a member that moves to another machine by one with its new address and certificate. The old folder is
 * kept beside it.
 */
export async function replaceNodeDeploymentFolder(
  dir: string,
  machine: MachineAddress,
  members: ClusterConnectionConfig['members'],
): Promise<string> {
  const folder = operatorFolderPaths.node(dir, machine.id);
  const former = `${folder}-${new Date().toISOString().replace(/[:.]/g, '-')}`;
  await rename(folder, former).catch((error: unknown) => {
    if (systemErrorCodeOf(error) !== 'ENOENT') throw error;
  });
  return addNodeDeploymentFolder(dir, machine, members);
}

async function readSecrets(dir: string): Promise<ClusterSecrets> {
  const read = async (path: string): Promise<string> => {
    const text = await readPrivateFile(path, MAX_SECRET_BYTES);
    if (text !== null) return text;
    throw new ClusterError(`${path} is missing. Name the folder that raftkv-tui init has written: --out DIR`);
  };
  const [certificate, key] = [await read(operatorFolderPaths.authority(dir)), await read(operatorFolderPaths.authorityKey(dir))];
  const token = (role: AccessTokenRole): Promise<string> => read(operatorFolderPaths.token(dir, role));
  const tokens = { client: await token('client'), admin: await token('admin'), peer: await token('peer') };
  return { authority: { certificate, key }, tokens };
}

async function fillDraft(draft: string, access: ClusterConnectionConfig, options: NodeDeploymentFoldersOptions): Promise<void> {
  const authority = await createCertificateAuthority(access.clusterName);
  const secrets: ClusterSecrets = {
    authority,
    tokens: { client: createAccessToken(), admin: createAccessToken(), peer: createAccessToken() },
  };
  await writeSecrets(draft, secrets);
  await createPrivateFile(operatorFolderPaths.authorityKey(draft), authority.key);
  await createPrivateFile(operatorFolderPaths.access(draft), encodeClusterConnectionConfig(access));
  for (const machine of options.machines) {
    await writeNodeFolder(draft, machine, secrets, nodeConfigOf(machine, access));
    await options.fillDataDir?.(operatorFolderPaths.data(draft, machine.id), { id: machine.id, clusterId: access.clusterId });
  }
}

async function writeNodeFolder(
  dir: string,
  { id, host }: MachineAddress,
  secrets: ClusterSecrets,
  config: NodeConfig,
): Promise<void> {
  const folder = operatorFolderPaths.node(dir, id);
  const { certificate, key } = await issueNodeCertificate(secrets.authority, id, host);
  await createPrivateDir(folder);
  await createPrivateDir(operatorFolderPaths.data(dir, id));
  await writeSecrets(folder, secrets);
  await createPrivateFile(join(folder, 'node.crt'), certificate);
  await createPrivateFile(join(folder, 'node.key'), key);
  await createPrivateFile(operatorFolderPaths.config(dir, id), `${JSON.stringify(config, null, 2)}\n`);
  await fsyncDir(folder);
}

async function writeSecrets(folder: string, { authority, tokens }: ClusterSecrets): Promise<void> {
  await createPrivateFile(operatorFolderPaths.authority(folder), authority.certificate);
  for (const role of ['client', 'admin', 'peer'] as const) {
    await createPrivateFile(operatorFolderPaths.token(folder, role), tokens[role]);
  }
}

function nodeConfigOf(machine: MachineAddress, access: ClusterConnectionConfig): NodeConfig {
  return {
    id: machine.id,
    clusterId: access.clusterId,
    clusterName: access.clusterName,
    listen: { host: listenHostFor(machine.host), port: machine.port },
    tls: { certFile: 'node.crt', keyFile: 'node.key', caFile: 'ca.crt' },
    members: [...access.members],
    dataDir: 'data',
    tokens: { client: 'client.token', admin: 'admin.token', peer: 'peer.token' },
    ...access.settings,
  };
}

/** Returns the URL at which other nodes and clients reach the node on a machine. */
export const remoteNodeWebSocketUrl = (machine: MachineAddress): string => `wss://${formatHostAndPort(machine)}/`;

/**
 * Returns the address on which a node listens if others reach it at `host`: all interfaces, except for loopback. `host` itself
 * may be the address of a router or load balancer.
 */
function listenHostFor(host: string): string {
  const isLoopback = host === 'localhost' || host === '::1' || (isIP(host) === 4 && host.startsWith('127.'));
  if (isLoopback) return host;
  return isIP(host) === 6 ? '::' : '0.0.0.0';
}

async function refuseUsedFolder(dir: string): Promise<void> {
  try {
    const [first] = await readdir(dir);
    if (first === undefined) return;
    throw new ClusterError(`${dir} has files already, and none is overwritten. Name a new folder with --out.`);
  } catch (error) {
    if (systemErrorCodeOf(error) === 'ENOTDIR') throw new ClusterError(`${dir} is a file. Name a new folder with --out.`);
    if (systemErrorCodeOf(error) !== 'ENOENT') throw error;
  }
}
