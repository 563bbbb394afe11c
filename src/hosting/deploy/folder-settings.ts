/**
 * Reads the cluster's settings from the operator's folder, and gives them to the configurations of
 * its nodes.
 */
import { z } from 'zod';
import {
  describeResolution,
  type ResolvedSettings,
  resolveSettings,
} from '../../cluster/settings.ts';
import type { ClusterSettings, MemberStatus } from '../../protocol/status/status.ts';
import { clusterSettingsSchema } from '../../protocol/status/status-schema.ts';
import { clusterSettingsOf, NodeConfig } from '../../store/node/config/config.ts';
import { parseJsonFileTextOrNull } from '../local/folder/file-schemas.ts';
import { isPath } from '../local/folder/home.ts';
import { machineOf } from '../system/machine-address.ts';
import { readPrivateFile } from '../system/private-files.ts';
import {
  type ConnectionConfig,
  DEFAULT_ETCD_PORT,
  operatorFolderPaths as paths,
} from './operator-folder.ts';

const MAX_FILE_BYTES = 65_536;

export interface FolderSettings extends ResolvedSettings {
  /** The port of etcd's API for each member; empty unless the cluster serves it. */
  readonly etcdPorts: ReadonlyMap<string, number>;
  /** The `hostNames` in each node's folder. */
  readonly hostNames: ReadonlyMap<string, readonly string[]>;
  /** Sentences for the operator. */
  readonly notes: readonly string[];
}

/** `statuses` has only the nodes that respond. */
export async function readFolderSettings(
  dir: string,
  access: ConnectionConfig,
  statuses: readonly MemberStatus[],
): Promise<FolderSettings> {
  const read = async <T>(schema: z.ZodType<T>, path: string): Promise<T | null> =>
    parseJsonFileTextOrNull(
      schema,
      (await readPrivateFile(path, MAX_FILE_BYTES).catch(() => null)) ?? '',
    );

  const folders = new Map<string, ClusterSettings>();
  const hostNames = new Map<string, readonly string[]>();
  for (const { id } of access.members) {
    const config = await read(NodeConfig, paths.config(dir, id));
    if (config === null) continue;
    folders.set(id, clusterSettingsOf(config));
    hostNames.set(id, config.hostNames ?? []);
  }

  const members = statuses.filter(({ id }) => access.members.some((member) => member.id === id));
  const running = new Map(
    members.flatMap(({ id, settings }) =>
      settings === undefined ? [] : [[id, settings] as const],
    ),
  );

  const record = await read(
    z.object({ written: clusterSettingsSchema(), running: clusterSettingsSchema() }),
    paths.synced(dir),
  );

  const resolved = resolveSettings({
    home: access.settings,
    record,
    folders: [...folders.values()],
    running,
  });

  const known = [...running, ...folders].flatMap(([id, { etcdApi }]) =>
    etcdApi?.port === undefined ? [] : [[id, etcdApi.port] as const],
  );

  const { etcdApi } = resolved.settings;
  const etcdPorts =
    etcdApi === undefined
      ? new Map()
      : assignPorts(access.members, etcdApi.port ?? DEFAULT_ETCD_PORT, new Map(known));

  return {
    ...resolved,
    etcdPorts,
    hostNames,
    notes: describeResolution(resolved, running, { cluster: isPath(dir) ? dir : `./${dir}` }),
  };
}

/**
 * A member keeps its port. The others get the first one from `first` on that no member uses on
 * their machine.
 */
function assignPorts(
  members: ConnectionConfig['members'],
  first: number,
  known: ReadonlyMap<string, number>,
): Map<string, number> {
  const machines = members.map(machineOf);
  const ports = new Map(known);
  for (const { host, id } of machines.filter((machine) => !known.has(machine.id))) {
    const used = machines
      .filter((other) => other.host === host)
      .flatMap((other) => [other.port, ports.get(other.id)]);
    let port = first;
    while (used.includes(port)) port += 1;
    ports.set(id, port);
  }
  return ports;
}

/** The node keeps the port, URL and certificates of its etcd API. */
export function applySettings(
  config: NodeConfig,
  { dropped, etcdPorts, settings }: FolderSettings,
): NodeConfig {
  const { etcdApi, ...others } = settings;
  const updated = { ...config, ...others };
  for (const name of dropped) delete updated[name];
  const port = etcdPorts.get(config.id);
  if (etcdApi === undefined || port === undefined) return updated;
  const { noLogin: _, ...own } = config.etcdApi ?? {};
  return { ...updated, etcdApi: { ...own, ...etcdApi, port } };
}
