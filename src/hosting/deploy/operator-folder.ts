/**
 * Reads the operator's folder: what `init` writes for a cluster on several machines.
 * `--cluster ./prod` selects it.
 *
 *     prod/access.json  prod/{client,admin,peer}.token  prod/ca.crt  prod/ca.key
 *     prod/synced.json  the settings at the last update; see ../settings.ts
 *     prod/life.json    the life of the cluster that commands have used; see life-file.ts
 *     prod/deployment.json  the platform that runs the nodes, if any; see ../deployment/deployment.ts
 *     prod/n1/          one folder for each machine, to be copied there; see machine-folders.ts
 */
import { join, resolve } from 'node:path';
import { z } from 'zod';
import { ClusterError } from '../../base/cluster-error.ts';
import { createUrlSchema } from '../../base/field-schemas.ts';
import { LIMITS } from '../../base/limits.ts';
import { assertUnix } from '../../base/platform.ts';
import type { SettingsRecord } from '../../cluster/settings.ts';
import { clusterSettingsSchema } from '../../protocol/status/status-schema.ts';
import type { AccessTokenRole } from '../local/folder/directory.ts';
import { EtcdApiSettings, parseJsonFileOrThrow } from '../local/folder/file-schemas.ts';
import { readPrivateFile } from '../system/private-files.ts';

/** Settings that all nodes of a cluster share; each has a default. */
const SharedNodeSettings = z.strictObject({
  ...clusterSettingsSchema().shape,
  etcdApi: EtcdApiSettings.optional(),
});
export type SharedNodeSettings = z.infer<typeof SharedNodeSettings>;

/**
 * `access.json`: the members' URLs, which the operator's commands use, and the settings of the
 * whole cluster.
 */
export const ConnectionConfig = z.strictObject({
  clusterName: z.string().min(1).max(64),
  clusterId: z.string().regex(/^[0-9a-f]{32}$/),
  members: z
    .array(z.strictObject({ id: z.string().min(1), url: createUrlSchema('wss') }))
    .min(1)
    .max(LIMITS.maxNodes),
  settings: SharedNodeSettings,
});
export type ConnectionConfig = z.infer<typeof ConnectionConfig>;

export const TOKEN_ROLES: readonly AccessTokenRole[] = ['client', 'admin', 'peer'];
export const DEFAULT_ETCD_PORT = 2379;
const FILE_BYTES = 65_536;

export const operatorFolderPaths = {
  access: (dir: string) => join(dir, 'access.json'),
  synced: (dir: string) => join(dir, 'synced.json'),
  deployment: (dir: string) => join(dir, 'deployment.json'),
  life: (dir: string) => join(dir, 'life.json'),
  token: (dir: string, role: AccessTokenRole) => join(dir, `${role}.token`),
  authority: (dir: string) => join(dir, 'ca.crt'),
  authorityKey: (dir: string) => join(dir, 'ca.key'),
  node: (dir: string, id: string) => join(dir, id),
  config: (dir: string, id: string) => join(dir, id, 'node.json'),
  data: (dir: string, id: string) => join(dir, id, 'data'),
} as const;

export async function readConnectionConfig(dir: string): Promise<ConnectionConfig> {
  assertUnix('Deployments');
  const path = operatorFolderPaths.access(resolve(dir));
  const text = await readOperatorFile(path);
  return parseJsonFileOrThrow(
    ConnectionConfig,
    text,
    path,
    'Correct it, or name the nodes with --url.',
  );
}

export const encodeConnectionConfig = (access: ConnectionConfig): string =>
  `${JSON.stringify(access, null, 2)}\n`;

export const encodeSettingsRecord = (record: SettingsRecord): string =>
  `${JSON.stringify(record, null, 2)}\n`;

export async function readOperatorFile(path: string): Promise<string> {
  const text = await readPrivateFile(path, FILE_BYTES);
  if (text === null) {
    throw new ClusterError(`${path} is missing. Name the folder that raftkv-tui init created.`);
  }
  return text;
}
