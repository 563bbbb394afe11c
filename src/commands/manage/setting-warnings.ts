/** Refuses settings that `start` would not apply, and warns of those that cannot work together. */

import { basename, join } from 'node:path';
import { LIMITS } from '../../base/limits.ts';
import { escapeForTerminal } from '../../base/safe.ts';
import { formatLine } from '../../base/text/advised-line.ts';
import { formatByteSize } from '../../base/text/byte-size.ts';
import { joinWithConjunction as list } from '../../base/text/wording.ts';
import { UsageError } from '../../base/usage-error.ts';
import { findSlowHeartbeat } from '../../cluster/settings.ts';
import type { ClusterConfig } from '../../hosting/local/folder/file-schemas.ts';
import { cliCommandForCluster, findUnusedClusterDir } from '../../hosting/local/folder/home.ts';
import type { StartClusterOptions } from '../../hosting/local/launch/lifecycle.ts';
import { findCluster, findMemberProcesses } from '../../hosting/local/processes/find-cluster.ts';
import type { ClusterSettings } from '../../protocol/status/status.ts';
import type { CliCommandInvocation, CliIo } from '../terminal/io.ts';
import { repeatLine } from '../terminal/repeat-line.ts';

/**
 * The flags of `start` that an existing cluster cannot take. A stopped one takes --base-port.
 */
const FLAG_NAMES = {
  heartbeatMs: 'heartbeat-ms',
  electionMs: 'election-ms',
  quotaBytes: 'quota',
  leaseReads: 'lease-reads',
  snapshotEntries: 'snapshot-entries',
  historyChanges: 'history',
  operationLog: 'operation-log',
  basePort: 'base-port',
} as const;
type FixedSetting = keyof typeof FLAG_NAMES;

const ETCD_DEFAULTS = { heartbeatMs: 100, electionMs: 1_000 };

interface LocalCluster {
  readonly dir: string;
  readonly file: ClusterConfig;
}

function warn({ err }: CliIo, text: string): void {
  err.write(`warning: ${escapeForTerminal(text)}\n`);
}

/** The values that hold, with the defaults. */
function settingsOf({
  engine,
  nodes,
  options,
}: ClusterConfig): Pick<ClusterConfig['options'], FixedSetting> {
  const { heartbeatMs, electionMs, snapshotEntries } = LIMITS;
  const historyChanges =
    options.etcdApi === undefined ? LIMITS.historyChanges : LIMITS.etcdHistoryChanges;
  const defaults =
    engine === undefined
      ? { heartbeatMs, electionMs, snapshotEntries, historyChanges }
      : ETCD_DEFAULTS;
  return { ...defaults, ...options, basePort: options.basePort ?? nodes[0]?.port ?? null };
}

/** The settings may be the cause of the failure. */
export async function warnAfterFailedStart(io: CliIo, wanted: StartClusterOptions): Promise<void> {
  const cluster = await findCluster(wanted).catch(() => null);
  if (cluster !== null) warnOfLocalSettings(io, cluster);
}

/** An existing cluster keeps its settings, so a start with others would not do what was asked. */
export async function refuseIgnoredSettings(
  invocation: CliCommandInvocation,
  wanted: StartClusterOptions,
): Promise<void> {
  // The start itself creates a missing cluster, and explains one that cannot be read.
  const cluster = await findCluster(wanted).catch(() => null);
  if (cluster === null) return;

  const { dir, file } = cluster;
  const own = settingsOf(file);
  const differing = (Object.keys(FLAG_NAMES) as FixedSetting[]).filter(
    (name) => (wanted[name] ?? own[name]) !== own[name],
  );
  if (differing.length === 0) return;

  const isStopped = (await findMemberProcesses(dir, file)).every(({ state }) => state === 'down');
  const ignored = differing.filter((name) => name !== 'basePort' || !isStopped);
  if (ignored.length === 0) return;

  const describe = (name: FixedSetting): string => {
    const value = own[name];
    if (typeof value !== 'number') return `--${FLAG_NAMES[name]} not set`;
    return `--${FLAG_NAMES[name]} ${name === 'quotaBytes' ? formatByteSize(value) : value}`;
  };

  const flags = list(ignored.map((name) => `--${FLAG_NAMES[name]}`));
  const line = repeatLine(
    'start',
    { ...invocation, args: [String(wanted.count ?? file.nodes.length)] },
    {
      ...(file.engine !== undefined && { engine: file.engine }),
      // The existing cluster has these ports.
      ...(!ignored.includes('basePort') && { 'base-port': null }),
      'etcd-port': null,
      cluster: basename(findUnusedClusterDir(dir)),
    },
  );

  throw new UsageError(
    `'${file.name}' exists and keeps its settings (${ignored.map(describe).join('; ')})`,
    {
      next: `leave out ${flags}, or start another cluster: ${line}`,
    },
  );
}

/** etcd checks its own settings. */
export function warnOfLocalSettings(io: CliIo, { dir, file }: LocalCluster): void {
  const slow =
    file.engine === undefined ? findSlowHeartbeat(file.options, file.nodes.length) : null;
  if (slow === null) return;
  const flags = `--heartbeat-ms ${settingsOf(file).heartbeatMs} --election-ms ${slow.electionMs}`;
  const line = cliCommandForCluster(
    findUnusedClusterDir(dir),
    `start ${file.nodes.length} ${flags}`,
  );
  warn(io, `${slow.text} For a cluster that keeps its leader, start another one: ${line}`);
}

/** `dir` is an operator's folder. `isNew`: its nodes have never run. */
export function warnOfFolderSettings(
  io: CliIo,
  dir: string,
  settings: Pick<ClusterSettings, 'heartbeatMs' | 'electionMs'>,
  nodeCount: number,
  isNew: boolean,
): void {
  const slow = findSlowHeartbeat(settings, nodeCount);
  if (slow === null) return;
  const sync = formatLine('argv', 'sync', [], { offline: isNew, cluster: dir });
  const edit = `${isNew ? 'To correct --election-ms, set' : 'Set'} "electionMs": ${slow.electionMs} under "settings" in ${join(dir, 'access.json')}`;
  warn(io, `${slow.text} ${edit}, and run: ${sync}`);
}
