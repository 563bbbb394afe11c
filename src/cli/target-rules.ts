/** Checks that a command can run on the cluster that the user selected. */
import { UsageError } from '../base/usage-error.ts';
import { isPathRatherThanClusterName } from '../ops/cluster/files/home.ts';
import type { CommandSpec } from '../ops/commands/command.ts';
import { listAvailableCommands } from '../ops/commands/registry.ts';
import { isClusterUrl } from '../ops/terminal/etcd-target.ts';
import type { GlobalCliOptions } from '../ops/terminal/io.ts';
import type { CliOnlyCommandSpec } from './argv-command.ts';
import { CLI_ONLY_COMMANDS, formatFullCliCommandName } from './argv-commands.ts';

/** Whether a command works on a remote cluster. Commands that control processes need the cluster's folder. */
export function canRunOnRemoteCluster(command: CommandSpec | CliOnlyCommandSpec): boolean {
  if (!('needs' in command)) return command.cluster === 'any';
  if (command.needsOnlyToken === true) return true;
  return command.needs === null && command.action === undefined && command.group !== 'faults';
}

/** Throws a UsageError if the command needs a local cluster but a remote one is selected, or if the preferences are damaged. */
export function assertCliCommandSupportsCluster(
  command: CommandSpec | CliOnlyCommandSpec,
  globals: GlobalCliOptions,
  args: readonly string[],
): void {
  const { cluster, urls, tokenFile, caFile, unclear } = globals;
  const option = urls.length > 0 ? '--url' : isPathRatherThanClusterName(cluster) ? `--cluster ${cluster}` : null;
  const takesFolder = urls.length === 0 && 'cluster' in command && command.cluster === 'folder';
  if (option !== null && !takesFolder && !canRunOnRemoteCluster(command)) {
    throw new UsageError(`${formatFullCliCommandName(command)} cannot be used with ${option}: it works only on this machine`, {
      next: `by url work: ${namesByUrl().join(', ')}`,
    });
  }
  if (urls.length > 0 || (command.name === 'attach' && args.some((word) => isClusterUrl(word)))) return;
  if (tokenFile !== null || caFile !== null) {
    throw new UsageError(`${tokenFile === null ? '--ca' : '--token-file'} belongs to a --url, and there is none`, {
      next: 'add --url ws://HOST:PORT, or leave it out for the cluster on this machine',
    });
  }
  if (unclear != null && ('needs' in command || command.cluster !== undefined)) {
    throw new UsageError(unclear, { next: 'correct the line, or name both: --home DIR --cluster NAME' });
  }
}

function namesByUrl(): readonly string[] {
  return [...CLI_ONLY_COMMANDS, ...listAvailableCommands('argv', null)]
    .filter(canRunOnRemoteCluster)
    .map(formatFullCliCommandName);
}
