/**
 * Updates the operator's folder. `access.json`, the tokens and the authority are the source, and
 * each node's folder follows them. An update is planned first, so that a missing file stops a
 * command before it changes the cluster. Writing it twice is harmless.
 */

import { constants, existsSync } from 'node:fs';
import { access as checkAccess, mkdir } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { ClusterError } from '../../base/cluster-error.ts';
import { fsyncDir } from '../../base/file-system.ts';
import { editedFileText } from '../../base/text/edited-text.ts';
import type { DeploymentFile } from '../../cluster/platform/layout.ts';
import type { Deployment } from '../../cluster/platform/platform.ts';
import type { MemberStatus } from '../../protocol/status/status.ts';
import { LIMITED_TOKEN_FILE } from '../../store/node/config/access-tokens.ts';
import { NodeConfig } from '../../store/node/config/config.ts';
import { belongTogether } from '../../store/node/config/load-config.ts';
import { formatMembersFile, MEMBERS_FILE_NAME } from '../../store/node/config/members-file.ts';
import { moveDataAside } from '../../store/offline/replace-data.ts';
import { parseJsonFileOrThrow } from '../local/folder/file-schemas.ts';
import {
  type CertificateWithKey,
  isSignedBy,
  issueNodeCertificate,
  isUsable,
  renewAuthority,
} from '../system/certificates.ts';
import { machineOf } from '../system/machine-address.ts';
import { readPrivateFile, replacePrivateFile } from '../system/private-files.ts';
import { loadTokenFile, TOKEN_KINDS } from '../system/token-files.ts';
import { deploymentFiles, describeDelivery, isInContainers, readDeployment } from './deployment.ts';
import { applySettings, type FolderSettings, readFolderSettings } from './folder-settings.ts';
import { assertPodsFit } from './kubernetes.ts';
import { findConfigProblem, nodeConfigOf } from './machine-folders.ts';
import {
  type ConnectionConfig,
  encodeConnectionConfig,
  encodeSettingsRecord,
  operatorFolderPaths as paths,
  readOperatorFile,
} from './operator-folder.ts';
import { describeRestarts } from './restart-notes.ts';

export interface UpdateOptions {
  /** The node that is about to be set up. The update fails unless its folder can be completed. */
  readonly target?: string;
  readonly statuses?: readonly MemberStatus[];
  /** Replaces the token files of all nodes, not only those of `target`. */
  readonly copiesTokens?: boolean;
  /** Renews all certificates. The cluster may never have run, so the data of `restore` stay. */
  readonly renews?: boolean;
  /** Names to add to `hostNames` of every node. */
  readonly addedNames?: readonly string[];
  /** The members before a change, which is refused if the platform cannot follow it. */
  readonly previous?: ConnectionConfig['members'];
  /** Members that are meant to stay without a vote. */
  readonly learners?: readonly string[];
}

type Member = ConnectionConfig['members'][number];
type Write = () => Promise<void>;

export interface FolderUpdate {
  readonly access: ConnectionConfig;
  readonly deployment: Deployment | null;
  /** Notes for the operator about the settings and tokens. */
  readonly notes: readonly string[];
  readonly write: Write;
}

interface Source extends UpdateOptions {
  readonly dir: string;
  readonly access: ConnectionConfig;
  readonly settings: FolderSettings;
  readonly ca: string;
  readonly caKey: string | null;
  readonly deployment: Deployment | null;
}

/** A member with the node.json that its folder has, and the one that it should have. */
interface NodeChange {
  readonly member: Member;
  readonly found: NodeConfig | null;
  readonly config: NodeConfig;
}

const MAX_FILE_BYTES = 65_536;
const read = (path: string): Promise<string | null> => readPrivateFile(path, MAX_FILE_BYTES);

/**
 * Reads and checks all that the update needs, without writing anything. Rejects with a
 * ClusterError.
 */
export async function planFolderUpdate(
  dir: string,
  wanted: ConnectionConfig,
  options: UpdateOptions,
): Promise<FolderUpdate> {
  await assertWritable(dir);
  const settings = await readFolderSettings(dir, wanted, options.statuses ?? []);
  const access = { ...wanted, settings: settings.settings };
  const authority = {
    ca: await readOperatorFile(paths.authority(dir)),
    caKey: await read(paths.authorityKey(dir)),
  };

  const deployment = planDeployment(await readDeployment(dir), access, options);
  let source: Source = { ...options, ...authority, dir, access, settings, deployment };
  if (options.renews === true) {
    source = { ...source, ca: await renewAuthority(authorityOf(source)) };
  }

  // A new node cannot be started before all other folders know of it.
  const members = access.members.toSorted(
    (a, b) => Number(a.id === options.target) - Number(b.id === options.target),
  );

  const changes = await planConfigs(source, members);
  const writes = await Promise.all(changes.map((change) => planNode(source, change)));
  const configs = access.members.flatMap(
    ({ id }) => changes.find(({ member }) => member.id === id)?.config ?? [],
  );

  const files = deploymentFiles(deployment, configs, {
    hasLimitedTokens: existsSync(join(dir, LIMITED_TOKEN_FILE)),
  });

  const tokenNotes = options.copiesTokens === true ? await describeChangedTokens(source) : [];
  const rolloutNotes = await describeRollout(source, files);
  const write = async (): Promise<void> => {
    await writeIfChanged(paths.authority(dir), source.ca);
    for (const writeNode of writes) await writeNode?.();
    for (const { path, text, isEditable } of files) {
      const file = join(dir, path);
      if (existsSync(dirname(file)) && !(isEditable && existsSync(file))) {
        await writeIfChanged(file, text);
      }
    }

    if (deployment !== null) {
      await writeIfChanged(paths.deployment(dir), `${JSON.stringify(deployment)}\n`);
    }

    await writeIfChanged(paths.access(dir), encodeConnectionConfig(access));
    await writeIfChanged(paths.synced(dir), encodeSettingsRecord(settings.record));
  };

  return { access, deployment, notes: [...settings.notes, ...rolloutNotes, ...tokenNotes], write };
}

function planDeployment(
  found: Deployment | null,
  { clusterName, members }: ConnectionConfig,
  { learners = [], previous, statuses = [] }: UpdateOptions,
): Deployment | null {
  if (found?.platform !== 'kubernetes') return found;
  if (previous !== undefined) assertPodsFit(clusterName, found, previous, members);
  const voters: readonly string[] =
    statuses.find(({ role }) => role === 'leader')?.configuration.voters ?? [];
  const known = [...(found.learners ?? []), ...learners];
  const current = members
    .map(({ id }) => id)
    .filter((id) => known.includes(id) && !voters.includes(id));
  return { ...found, learners: current.length === 0 ? undefined : current };
}

async function describeRollout(
  { access, deployment, dir }: Source,
  files: readonly DeploymentFile[],
): Promise<readonly string[]> {
  if (deployment === null || !isInContainers(deployment)) return [];
  const notes: string[] = [];
  for (const { path, text: after } of files.filter(({ isEditable }) => !isEditable)) {
    const before = await read(join(dir, path)).catch(() => null);
    if (before !== null) {
      notes.push(...describeRestarts(deployment, access.clusterName, { path, before, after }));
    }
  }

  if (
    notes.length === 0 ||
    deployment.platform !== 'kubernetes' ||
    deployment.fixedTemplate === true
  ) {
    return notes;
  }

  return [
    ...notes,
    `To make that the last such restart, add "fixedTemplate": true to ${paths.deployment(dir)}, and run sync --offline before you apply it.`,
  ];
}

async function planConfigs(
  source: Source,
  members: readonly Member[],
): Promise<readonly NodeChange[]> {
  const { access, addedNames = [], deployment, settings } = source;
  const existing = await Promise.all(members.map(({ id }) => readConfig(source, id)));

  // A new member gets the names that all others have, such as that of their load balancer.
  const [first = [], ...others] = existing
    .filter((config) => config !== null)
    .map(({ hostNames = [] }) => hostNames);

  const hostNames = first.filter((name) => others.every((names) => names.includes(name)));
  return members.map((member, at) => {
    const found = existing[at] ?? null;
    const fresh = nodeConfigOf(machineOf(member), access, { deployment, hostNames });
    const config = applySettings(updateConfig(found, fresh, member), settings);
    if (addedNames.length > 0) {
      config.hostNames = [...new Set([...(config.hostNames ?? []), ...addedNames])];
    }
    return { member, found, config };
  });
}

async function planNode(source: Source, change: NodeChange): Promise<Write | null> {
  const { member, found, config } = change;
  const { dir, access } = source;
  const folder = paths.node(dir, member.id);
  const data = paths.data(dir, member.id);
  const isTarget = member.id === source.target;
  if (found === null && !isTarget && source.caKey === null) return null;

  const configError = findConfigProblem(config);
  if (configError !== undefined) {
    throw new ClusterError(
      `${member.id} could not start with the settings in ${paths.access(dir)}, so nothing was changed: ${configError}`,
    );
  }

  const files = await planCertificate(source, change, isTarget || found === null);
  if (isTarget || found === null || source.copiesTokens === true) {
    for (const [name, text] of await readTokens(dir, folder)) files.set(name, text);
  }

  const isOtherHistory = found !== null && found.clusterId !== access.clusterId;
  const hasChanged =
    source.renews !== true &&
    (isTarget || isOtherHistory || !isSameList(found?.members ?? [], access.members, 'url'));

  // A node writes members.json when it starts. Data without it come from `restore`, and contain the
  // first members.
  const hasOldData = isOtherHistory || (hasChanged && !existsSync(join(folder, MEMBERS_FILE_NAME)));
  if (hasChanged || (found === null && isInContainers(source.deployment))) {
    files.set(
      MEMBERS_FILE_NAME,
      formatMembersFile({ members: access.members, configured: access.members }),
    );
  }

  files.set('node.json', `${JSON.stringify(config, null, 2)}\n`);
  return async () => {
    if (hasOldData && existsSync(data)) await moveDataAside(data, `${folder}-data`);
    await mkdir(data, { recursive: true, mode: 0o700 });
    for (const [name, text] of files) await writeIfChanged(join(folder, name), text);
    await fsyncDir(dir);
  };
}

async function describeChangedTokens({
  access: { members },
  deployment,
  dir,
}: Source): Promise<readonly string[]> {
  const step = describeDelivery(deployment, dir) ?? 'copy it to each machine';
  const notes: string[] = [];
  for (const kind of TOKEN_KINDS) {
    const { text } = await loadTokenFile(dir, kind);
    const copies = await Promise.all(
      members.map(({ id }) => read(join(paths.node(dir, id), `${kind}.token`)).catch(() => null)),
    );
    const ifMissing = kind === 'limited' ? '' : text;
    if (copies.some((copy) => (copy ?? ifMissing) !== text)) {
      notes.push(`${kind}.token has changed: ${step}.`);
    }
  }

  return notes;
}

/**
 * The token files for a node's folder. They are checked here, because a node refuses a file with a
 * bad line, and keeps revoked tokens. If limited.token was deleted, its copy is emptied: copying a
 * folder to a machine deletes no file there.
 */
async function readTokens(dir: string, folder: string): Promise<ReadonlyMap<string, string>> {
  const files = new Map<string, string>();
  for (const kind of TOKEN_KINDS) {
    const { text } = await loadTokenFile(dir, kind);
    if (text !== '' || existsSync(join(folder, `${kind}.token`))) files.set(`${kind}.token`, text);
  }
  return files;
}

async function readConfig({ dir, access, ca }: Source, id: string): Promise<NodeConfig | null> {
  const folder = paths.node(dir, id);
  const path = paths.config(dir, id);
  if (!existsSync(folder)) return null;

  await assertWritable(folder);
  const text = await readPrivateFile(path, MAX_FILE_BYTES, editedFileText);
  if (text === null) return null;

  const config = parseJsonFileOrThrow(
    NodeConfig,
    text,
    path,
    'Correct it, or move its folder away.',
  );

  // `recover` changes the cluster id, but not the authority.
  const isOurs =
    config.clusterId === access.clusterId || isSignedBy(await read(join(folder, 'node.crt')), ca);
  if (isOurs && config.id === id) return config;

  throw new ClusterError(
    `${folder} belongs to another node or cluster, so nothing was changed. Move it away.`,
  );
}

/** Keeps what the operator has edited, such as `logLevel`, and `listen` unless the node moves. */
function updateConfig(found: NodeConfig | null, fresh: NodeConfig, member: Member): NodeConfig {
  if (found === null) return { ...fresh, joins: true };
  const { clusterId, members } = fresh;
  const stays = found.members.some(({ id, url }) => id === member.id && url === member.url);

  // Only the first members may begin a cluster. With `joins`, an empty disk never votes before the
  // others have answered.
  const isFirst = found.clusterId === clusterId && isSameList(found.members, members, 'id');
  return {
    ...found,
    clusterId,
    members,
    listen: stays ? found.listen : fresh.listen,
    ...(isFirst ? {} : { joins: true }),
  };
}

async function planCertificate(
  source: Source,
  { member, config }: NodeChange,
  isNeeded: boolean,
): Promise<Map<string, string>> {
  const { host, id } = machineOf(member);
  if (source.renews !== true) {
    const folder = paths.node(source.dir, id);
    const certificate = await read(join(folder, 'node.crt'));
    const key = await read(join(folder, 'node.key'));
    if (certificate !== null && key !== null && isUsable({ certificate, key }, host)) {
      return new Map();
    }
    if (!isNeeded && source.caKey === null) return new Map();
  }

  const { certificate, key } = await issueNodeCertificate(
    authorityOf(source),
    id,
    host,
    ...(config.hostNames ?? []),
  );

  return new Map(Object.entries({ 'ca.crt': source.ca, 'node.key': key, 'node.crt': certificate }));
}

function authorityOf({ dir, ca, caKey }: Source): CertificateWithKey {
  const path = paths.authorityKey(dir);
  if (caKey !== null && belongTogether(ca, caKey)) return { certificate: ca, key: caKey };
  const problem = caKey === null ? 'is missing' : 'is not the key of ca.crt';
  throw new ClusterError(
    `${path} ${problem}, so nothing was changed. It signs certificates: put it back, and repeat the command.`,
  );
}

function isSameList(
  one: readonly Member[],
  other: readonly Member[],
  field: keyof Member,
): boolean {
  return (
    one.length === other.length &&
    one.every((a) => other.some((b) => a.id === b.id && a[field] === b[field]))
  );
}

async function assertWritable(dir: string): Promise<void> {
  await checkAccess(`${dir}/`, constants.W_OK).catch(() => {
    throw new ClusterError(`${dir} is not a folder that can be written, so nothing was changed.`);
  });
}

async function writeIfChanged(path: string, text: string): Promise<void> {
  if ((await read(path).catch(() => null)) !== text) {
    await replacePrivateFile(path, text, { durable: true });
  }
}
