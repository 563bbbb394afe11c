/** Warns of settings that a command does not apply, and of settings that cannot work together. */

import { basename, join } from 'node:path';
import { LIMITS } from '../../base/limits.ts';
import { escapeForTerminal } from '../../base/safe.ts';
import { formatLine } from '../../base/text/advised-line.ts';
import { formatByteSize } from '../../base/text/byte-size.ts';
import { joinWithConjunction as list } from '../../base/text/wording.ts';
import type { ClusterSettings } from '../../store/replica/status.ts';
import type { ClusterConfig } from '../cluster/files/file-schemas.ts';
import { findCluster } from '../cluster/files/find-cluster.ts';
import { cliCommandForCluster, findUnusedClusterDir } from '../cluster/files/home.ts';
import type { StartClusterOptions } from '../cluster/launch/lifecycle.ts';
import { findSlowHeartbeat } from '../cluster/settings.ts';
import type { CliCommandInvocation, CliIo } from '../terminal/io.ts';
import { repeatLine } from '../terminal/repeat-line.ts';

/**
 * The flags of `start` that an existing cluster ignores. Only a running one ignores --base-port.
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

/**
 * Returns a form of the warning that fits the console's status line; null if the cluster has all
 * the wanted settings.
 */
export function warnOfStartSettings(
  invocation: CliCommandInvocation,
  wanted: StartClusterOptions,
  cluster: LocalCluster,
): string | null {
  const warning = warnOfIgnoredSettings(invocation, wanted, cluster);
  warnOfLocalSettings(invocation.io, cluster);
  return warning;
}

/** The settings may be the cause of the failure. The error itself explains a wrong --base-port. */
export async function warnAfterFailedStart(
  invocation: CliCommandInvocation,
  { basePort: _, ...wanted }: StartClusterOptions,
): Promise<void> {
  const cluster = await findCluster(wanted).catch(() => null);
  if (cluster !== null) warnOfStartSettings(invocation, wanted, cluster);
}

function warnOfIgnoredSettings(
  invocation: CliCommandInvocation,
  wanted: StartClusterOptions,
  { dir, file }: LocalCluster,
): string | null {
  const own = settingsOf(file);
  const ignored = (Object.keys(FLAG_NAMES) as FixedSetting[]).filter(
    (name) => (wanted[name] ?? own[name]) !== own[name],
  );
  if (ignored.length === 0) return null;

  const describe = (name: FixedSetting): string => {
    const value = own[name];
    if (typeof value !== 'number') return `--${FLAG_NAMES[name]} not set`;
    return `--${FLAG_NAMES[name]} ${name === 'quotaBytes' ? formatByteSize(value) : value}`;
  };

  const flags = `${list(ignored.map((name) => `--${FLAG_NAMES[name]}`))} ${ignored.length === 1 ? 'is' : 'are'} ignored`;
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

  const cause = `because '${file.name}' exists and keeps its settings (${ignored.map(describe).join('; ')})`;
  warn(
    invocation.io,
    `${flags}, ${cause}. To get what you asked for, start another cluster: ${line}`,
  );

  return `${flags}: '${file.name}' exists. Use another --cluster NAME.`;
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
