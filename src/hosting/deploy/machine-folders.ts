/**
 * Writes one folder for each machine of a cluster, with everything its node needs, including a
 * certificate. folder-update.ts keeps them up to date.
 *
 *     prod/n1/node.json  prod/n1/{client,admin,peer}.token  prod/n1/{ca.crt,node.crt,node.key}  prod/n1/data/
 */

import { randomBytes } from 'node:crypto';
import { mkdir, readdir } from 'node:fs/promises';
import { isIP } from 'node:net';
import { basename, dirname, join, resolve } from 'node:path';
import { ClusterError, systemErrorCodeOf } from '../../base/cluster-error.ts';
import { fsyncDir, rename } from '../../base/file-system.ts';
import { assertUnix } from '../../base/platform.ts';
import type { Deployment } from '../../cluster/platform/platform.ts';
import { NodeConfig } from '../../store/node/config/config.ts';
import { describeNodeConfigErrors } from '../../store/node/config/config-errors.ts';
import { formatMembersFile, MEMBERS_FILE_NAME } from '../../store/node/config/members-file.ts';
import { type AccessTokenRole, createAccessToken } from '../local/folder/directory.ts';
import {
  type CertificateWithKey,
  createCertificateAuthority,
  issueNodeCertificate,
} from '../system/certificates.ts';
import { formatHostAndPort, type MachineAddress, machineOf } from '../system/machine-address.ts';
import { createPrivateDir, createPrivateFile } from '../system/private-files.ts';
import { reserveDraftFolder } from '../system/temporary.ts';
import { dataDirOf, deploymentFiles, isInContainers } from './deployment.ts';
import {
  type ConnectionConfig,
  DEFAULT_ETCD_PORT,
  encodeConnectionConfig,
  encodeSettingsRecord,
  operatorFolderPaths,
  type SharedNodeSettings,
  TOKEN_ROLES,
} from './operator-folder.ts';

/** What a new node.json needs besides the members and the settings. */
export interface NodeSurroundings {
  readonly deployment?: Deployment | null;
  /** Other names by which clients reach every node, such as that of a load balancer. */
  readonly hostNames?: readonly string[];
}

export interface MachineFoldersOptions extends NodeSurroundings {
  /**
   * Path of the operator's folder to create for a cluster on several machines. The folder may exist
   * if it is empty.
   */
  readonly out: string;
  /** Name of the cluster. Default: the name of the folder `out`. */
  readonly clusterName?: string;
  readonly machines: readonly MachineAddress[];
  readonly settings?: SharedNodeSettings;
  /** The image of the containers. */
  readonly image?: string;
  /** Whether Kubernetes updates a pod only when it is deleted. */
  readonly hasManualRollout?: boolean;
  /**
   * Writes initial data into each node's empty data folder. If it rejects, all created folders are
   * removed.
   */
  readonly fillDataDir?: (dataDir: string, node: CreatedNodeIdentity) => Promise<void>;
}

export interface CreatedNodeIdentity {
  readonly id: string;
  readonly clusterId: string;
}

export interface MachineFolders extends ConnectionConfig {
  /** Absolute path of the operator's folder, which contains one folder for each machine. */
  readonly dir: string;
}

/**
 * Access tokens and the certificate authority of a cluster, from which the files in every node's
 * folder are created.
 */
interface ClusterSecrets {
  readonly authority: CertificateWithKey;
  readonly tokens: Readonly<Record<AccessTokenRole, string>>;
}

/**
 * Creates the operator's folder atomically, without overwriting anything. Rejects with a
 * ClusterError.
 */
export async function createMachineFolders(
  options: MachineFoldersOptions,
): Promise<MachineFolders> {
  assertUnix('Deployments');
  const dir = resolve(options.out);
  const access: ConnectionConfig = {
    clusterName: options.clusterName ?? basename(dir),
    clusterId: randomBytes(16).toString('hex'),
    members: options.machines.map((machine) => ({
      id: machine.id,
      url: remoteNodeWebSocketUrl(machine),
    })),
    settings: options.settings ?? {},
  };

  const configs = options.machines.map((machine) => nodeConfigOf(machine, access, options));
  for (const config of configs) {
    const problem = findConfigProblem(config);
    if (problem !== undefined) {
      throw new ClusterError(`${config.id} could not start with these options: ${problem}`);
    }
  }

  const files = deploymentFiles(options.deployment ?? null, configs, {
    image: options.image,
    hasManualRollout: options.hasManualRollout === true,
  });

  await refuseUsedFolder(dir);
  await mkdir(dirname(dir), { recursive: true });
  using folder = reserveDraftFolder(dir);
  const draft = folder.path;
  try {
    await createPrivateDir(draft);
    await fillDraft(draft, access, options);
    for (const { path, text } of files) await createPrivateFile(join(draft, path), text);
    for (const { id } of configs) await fsyncDir(operatorFolderPaths.node(draft, id));
    folder.assertIntact();
    await fsyncDir(draft);
    // If two calls create the same folder at once, one wins entirely: a folder cannot be renamed
    // onto a non-empty one.
    await rename(draft, dir);
    await fsyncDir(dirname(dir));
  } catch (error) {
    if (systemErrorCodeOf(error) === 'ENOTEMPTY' || systemErrorCodeOf(error) === 'EEXIST') {
      await refuseUsedFolder(dir);
    }
    throw error;
  }

  return { ...access, dir };
}

async function fillDraft(
  draft: string,
  access: ConnectionConfig,
  options: MachineFoldersOptions,
): Promise<void> {
  const authority = await createCertificateAuthority(access.clusterName);
  const secrets: ClusterSecrets = {
    authority,
    tokens: { client: createAccessToken(), admin: createAccessToken(), peer: createAccessToken() },
  };

  await writeSecrets(draft, secrets);
  await createPrivateFile(operatorFolderPaths.authorityKey(draft), authority.key);
  await createPrivateFile(operatorFolderPaths.access(draft), encodeConnectionConfig(access));
  const record = { written: access.settings, running: access.settings };
  await createPrivateFile(operatorFolderPaths.synced(draft), encodeSettingsRecord(record));
  const { deployment = null } = options;
  if (deployment !== null) {
    await createPrivateFile(
      operatorFolderPaths.deployment(draft),
      `${JSON.stringify(deployment)}\n`,
    );
  }

  const members = formatMembersFile({ members: access.members, configured: access.members });
  for (const machine of options.machines) {
    await writeNodeFolder(draft, machine, secrets, nodeConfigOf(machine, access, options));
    if (isInContainers(deployment)) {
      await createPrivateFile(join(draft, machine.id, MEMBERS_FILE_NAME), members);
    }
    await options.fillDataDir?.(operatorFolderPaths.data(draft, machine.id), {
      id: machine.id,
      clusterId: access.clusterId,
    });
  }
}

async function writeNodeFolder(
  dir: string,
  { id, host }: MachineAddress,
  secrets: ClusterSecrets,
  config: NodeConfig,
): Promise<void> {
  const folder = operatorFolderPaths.node(dir, id);
  const { certificate, key } = await issueNodeCertificate(
    secrets.authority,
    id,
    host,
    ...(config.hostNames ?? []),
  );

  await createPrivateDir(folder);
  await createPrivateDir(operatorFolderPaths.data(dir, id));
  await writeSecrets(folder, secrets);
  await createPrivateFile(join(folder, 'node.crt'), certificate);
  await createPrivateFile(join(folder, 'node.key'), key);
  await createPrivateFile(
    operatorFolderPaths.config(dir, id),
    `${JSON.stringify(config, null, 2)}\n`,
  );
}

async function writeSecrets(folder: string, { authority, tokens }: ClusterSecrets): Promise<void> {
  await createPrivateFile(operatorFolderPaths.authority(folder), authority.certificate);
  for (const role of TOKEN_ROLES) {
    await createPrivateFile(operatorFolderPaths.token(folder, role), tokens[role]);
  }
}

/** The first reason not to give this node.json to a node; undefined if there is none. */
export function findConfigProblem(config: NodeConfig): string | undefined {
  const [problem] = describeNodeConfigErrors(config, NodeConfig.safeParse(config));
  // Peers know each other by the names in their certificates.
  const peer = config.members.find(({ id }) => id !== config.id && config.hostNames?.includes(id));
  return (
    problem ??
    (peer &&
      `hostNames: ${peer.id} is the name of another member, for which this node could then pass`)
  );
}

export function nodeConfigOf(
  machine: MachineAddress,
  access: ConnectionConfig,
  { deployment = null, hostNames = [] }: NodeSurroundings = {},
): NodeConfig {
  const { etcdApi, ...settings } = access.settings;
  // Nodes on one machine get consecutive ports.
  const index = access.members
    .filter((member) => machineOf(member).host === machine.host)
    .findIndex(({ id }) => id === machine.id);

  return {
    id: machine.id,
    clusterId: access.clusterId,
    clusterName: access.clusterName,
    listen: { host: listenHostFor(machine.host), port: machine.port },
    tls: { certFile: 'node.crt', keyFile: 'node.key', caFile: 'ca.crt' },
    members: [...access.members],
    ...(hostNames.length > 0 && { hostNames: [...hostNames] }),
    dataDir: dataDirOf(deployment, machine.id),
    tokens: { client: 'client.token', admin: 'admin.token', peer: 'peer.token' },
    ...settings,
    ...(etcdApi && {
      etcdApi: { ...etcdApi, port: (etcdApi.port ?? DEFAULT_ETCD_PORT) + Math.max(0, index) },
    }),
  };
}

/** Returns the URL at which other nodes and clients reach the node on a machine. */
export const remoteNodeWebSocketUrl = (machine: MachineAddress): string =>
  `wss://${formatHostAndPort(machine)}/`;

/**
 * All interfaces, except for loopback: `host` itself may be the address of a router or load
 * balancer.
 */
function listenHostFor(host: string): string {
  const isLoopback =
    host === 'localhost' || host === '::1' || (isIP(host) === 4 && host.startsWith('127.'));
  if (isLoopback) return host;
  // A name may have addresses of either family, and `::` accepts both.
  return isIP(host) === 4 ? '0.0.0.0' : '::';
}

async function refuseUsedFolder(dir: string): Promise<void> {
  try {
    const [first] = await readdir(dir);
    if (first === undefined) return;
    throw new ClusterError(
      `${dir} is not empty and will not be overwritten. Name a new folder with --out.`,
    );
  } catch (error) {
    if (systemErrorCodeOf(error) === 'ENOTDIR') {
      throw new ClusterError(`${dir} is a file. Name a new folder with --out.`);
    }
    if (systemErrorCodeOf(error) !== 'ENOENT') throw error;
  }
}
