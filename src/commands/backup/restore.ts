/** `restore FILE`: creates a new cluster with the keys of a backup. */

import { existsSync } from 'node:fs';
import { warnOfExposedTokens } from '../../base/file-system.ts';
import { LIMITS } from '../../base/limits.ts';
import { formatLine } from '../../base/text/advised-line.ts';
import { formatByteSize } from '../../base/text/byte-size.ts';
import { UsageError } from '../../base/usage-error.ts';
import { createMachineFolders } from '../../hosting/deploy/machine-folders.ts';
import { describeKeptPaths, listKeptPaths } from '../../hosting/local/folder/saved-files.ts';
import { findCluster } from '../../hosting/local/processes/find-cluster.ts';
import {
  assertClusterNameFree,
  createClusterFromBackup,
  type FormerCluster,
  type RestoreClusterOptions,
} from '../../hosting/recovery/restore-cluster.ts';
import { parseHostNames, parseMachineAddresses } from '../../hosting/system/machine-address.ts';
import { createSeed, type RestoredClusterInitialData } from '../../store/node/recovery/seed.ts';
import { writeInitialNodeData } from '../../store/offline/seed-data.ts';
import type { BackupDescription } from '../../store/storage/snapshots/backup-format.ts';
import { parseIntegerInRange } from '../flag.ts';
import { describeMachineFolders } from '../manage/init.ts';
import { warnOfFolderSettings, warnOfLocalSettings } from '../manage/setting-warnings.ts';
import { clusterSelectionFromOptions } from '../manage/stop.ts';
import { nodeSettings } from '../node-flags.ts';
import { requireUserConsent } from '../terminal/ask.ts';
import { installInterruptHandler } from '../terminal/interrupt.ts';
import type { CliCommandInvocation } from '../terminal/io.ts';
import { printLinesOrJson } from '../terminal/print.ts';
import { staleNotes } from './backup.ts';
import { loadBackupFile } from './backup-file.ts';
import { isLive, restoreOverNetwork } from './live.ts';
import { describeRestored, quotaNotes, restoredJson } from './wording.ts';

const DEFAULT_NODES = 5;

export async function runRestoreCommand(
  invocation: CliCommandInvocation<'restore'>,
): Promise<number> {
  if (isLive(invocation)) return restoreOverNetwork(invocation);
  const { for: platform, hostName, node, out } = invocation.flags;
  if (node.length === 0 && (platform !== null || hostName.length > 0)) {
    throw new UsageError('--for and --host-name need a --node for each machine');
  }
  if (node.length === 0 && out === null) return restoreHere(invocation);
  if (node.length === 0 || out === null) {
    throw new UsageError('--node and --out must be used together', {
      next: 'leave both out for a cluster on this machine',
    });
  }
  if (invocation.flags.replace) {
    throw new UsageError('--out writes a new folder, and replaces nothing', {
      next: 'leave out --replace',
    });
  }

  return restoreForMachines(invocation, node, out);
}

async function restoreHere(invocation: CliCommandInvocation<'restore'>): Promise<number> {
  const { io, globals, args } = invocation;
  const typedCount =
    args[1] === undefined ? null : parseIntegerInRange(args[1], 'COUNT', 1, LIMITS.maxNodes);
  const which = clusterSelectionFromOptions(globals);
  const [path = ''] = args;
  // Comes first, because the next refusal offers to delete the cluster.
  if (path.endsWith('/') && !existsSync(path)) {
    throw new UsageError(`there is no backup file ${path}`, {
      next: `to restore a folder of keys: ${formatLine('argv', 'revert', [], { prefix: path, ...invocation.globals.clusterFlags })}`,
    });
  }

  const ifExists = chooseIfExists(invocation);
  if (ifExists === 'refuse') await assertClusterNameFree(which);

  // A snapshot, or a backup of release 0.2.0, has no quota.
  const replaced = await findCluster(which).catch(() => null);
  const formerCount = ifExists === 'keep' ? replaced?.file.nodes.length : undefined;
  const count = typedCount ?? formerCount ?? DEFAULT_NODES;
  const restored = await load(invocation, replaced?.file.options.quotaBytes);
  const { dir, file, former } = await createClusterFromBackup(
    {
      ...which,
      ...restored.settings,
      count,
      ifExists,
      onReplace: () =>
        installInterruptHandler({ finishing: 'putting the restored cluster in place' }),
    },
    restored.seed,
  );

  warnOfExposedTokens(dir, io.err);
  warnOfLocalSettings(io, { dir, file });
  const kept = former?.fate === 'deleted' ? listKeptPaths(dir) : [];
  const lines = [
    ...describe(restored, file.name),
    `  nodes:     ${count}`,
    ...describeFormerCluster(former, file.name, ifExists),
    `  start:     ${formatLine('argv', 'start', [], invocation.globals.clusterFlags)}`,
    ...describeKeptPaths(kept),
  ];

  const cluster = { cluster: file.name, dir, clusterId: file.clusterId, nodes: file.nodes };
  const remains = former?.fate === 'kept' ? { keptIn: former.home } : kept.length > 0 && { kept };
  await printLinesOrJson(io, globals, lines, { ...cluster, ...toJson(restored), ...remains });
  return 0;
}

function chooseIfExists({
  flags,
  globals,
}: CliCommandInvocation<'restore'>): RestoreClusterOptions['ifExists'] {
  if (flags.replace) return 'keep';
  return globals.yes ? 'delete' : 'refuse';
}

function describeFormerCluster(
  former: FormerCluster | null,
  cluster: string,
  ifExists: RestoreClusterOptions['ifExists'],
): readonly string[] {
  if (former === null) {
    return ifExists === 'keep' ? [`  old data:  none, since there was no cluster ${cluster}`] : [];
  }
  const clients = '  clients:   must connect again, since the cluster has new ports and tokens';
  if (former.fate === 'deleted') return ['  old data:  deleted', clients];
  const start = formatLine('argv', 'start', [], { cluster, home: former.home });
  return [
    `  old data:  kept in ${former.home} until you delete it`,
    `  to open:   ${start}`,
    clients,
  ];
}

async function restoreForMachines(
  invocation: CliCommandInvocation<'restore'>,
  nodes: readonly string[],
  out: string,
): Promise<number> {
  const { io, globals, args, flags } = invocation;
  if (args[1] !== undefined) {
    throw new UsageError('the --node options already set the number of nodes', {
      next: `leave out "${args[1]}"`,
    });
  }

  const machines = parseMachineAddresses(nodes);
  if (machines.length > LIMITS.maxNodes) {
    throw new UsageError(`a cluster has at most ${LIMITS.maxNodes} nodes`);
  }

  const deployment = flags.for === null ? null : { platform: flags.for };
  const hostNames = parseHostNames(flags.hostName);
  const voters = machines.map(({ id }) => id);
  const restored = await load(invocation);
  const created = await createMachineFolders({
    out,
    machines,
    deployment,
    hostNames,
    settings: restored.settings,
    fillDataDir: (dataDir, { id, clusterId }) =>
      writeInitialNodeData({ id, dataDir }, clusterId, voters, restored.seed),
  });

  warnOfFolderSettings(io, created.dir, restored.settings, machines.length, true);
  const lines = [
    ...describe(restored, created.clusterName),
    ...describeMachineFolders(created, machines, deployment),
  ];

  await printLinesOrJson(io, globals, lines, { ...created, ...toJson(restored) });
  return 0;
}

interface LoadedBackup {
  readonly description: BackupDescription;
  readonly seed: RestoredClusterInitialData;
  readonly settings: ReturnType<typeof nodeSettings>;
}

async function load(
  invocation: CliCommandInvocation<'restore'>,
  formerQuota: number | null = null,
): Promise<LoadedBackup> {
  const { io, args, flags } = invocation;
  const confirmIncomplete = (problem: string): Promise<void> =>
    requireUserConsent(invocation, {
      level: 1,
      text: 'the restored cluster may lack acknowledged writes',
      details: [problem],
    });
  const { machine, description } = await loadBackupFile(args[0] ?? '-', {
    ...io,
    confirmIncomplete,
  });
  const settings = nodeSettings({
    ...flags,
    quota: flags.quota ?? description.quotaBytes ?? formerQuota,
  });

  return {
    description,
    settings,
    seed: createSeed(
      { machine, index: description.last.index, time: description.time },
      Date.now(),
    ),
  };
}

function describe(
  { description, seed, settings }: LoadedBackup,
  cluster: string,
): readonly string[] {
  return [
    ...describeRestored(description, seed.machine.revision, cluster),
    ...(settings.quotaBytes === undefined
      ? []
      : [`  quota:     ${formatByteSize(settings.quotaBytes)}`]),
    ...staleNotes(description).map((note) => `  backup:    ${note}`),
    ...quotaNotes(description, settings.quotaBytes),
  ];
}

const toJson = ({ description, seed }: LoadedBackup): object =>
  restoredJson(description, seed.machine.revision);
