/**
 * Decides where the user will type an advised command, and which flags it needs there to reach the
 * same cluster.
 */

import { type CommandWords, formatLine, type TypedFlags } from '../base/text/advised-line.ts';
import type { ClusterStatus } from '../cluster/driver.ts';
import { clusterFlagsOfFolder } from '../hosting/local/folder/home.ts';
import { argvName, type CommandContext } from './command.ts';

type ClusterFolders = Pick<ClusterStatus, 'dir' | 'operatorDir'> &
  Partial<Pick<ClusterStatus, 'name' | 'ownName'>>;

/** A command's context is one. Without a driver or a status, no cluster is open. */
export interface AdviceTarget
  extends Partial<Pick<CommandContext, 'surface' | 'clusterFlags' | 'commands' | 'driver'>> {
  readonly status?: ClusterFolders;
}

/**
 * A line from a prompt is typed in another terminal, so it has the cluster's name or folder if
 * there is one.
 */
export function clusterFlagsOf({
  surface,
  clusterFlags = {},
  driver,
  status = driver?.status(),
}: AdviceTarget): TypedFlags {
  if (surface === 'argv' || status === undefined) return clusterFlags;
  if (status.ownName !== undefined) return { cluster: status.name };
  if (status.dir !== null) return clusterFlagsOfFolder(status.dir);
  return status.operatorDir === undefined ? clusterFlags : { cluster: status.operatorDir };
}

/**
 * For a line that takes a change back or finishes it. It may run after the default cluster has
 * changed, so it names its cluster even if the user did not.
 */
export function namingCluster(target: AdviceTarget): AdviceTarget {
  const { clusterFlags = {} } = target;
  if ('cluster' in clusterFlags) return target;
  return {
    ...target,
    clusterFlags: { ...clusterFlagsOf({ ...target, surface: 'shell' }), ...clusterFlags },
  };
}

export function isTypedAtPrompt({ surface, commands }: AdviceTarget, name: string): boolean {
  return (
    surface !== 'argv' &&
    (commands?.some((spec) => spec.name === name && spec.surfaces.includes('shell')) ?? true)
  );
}

/**
 * `command` begins with its name in the shell. It is written for the command line if the user is
 * there, or if the shell lacks it.
 */
export function formatCommand(
  target: AdviceTarget,
  command: CommandWords,
  args: readonly string[] = [],
  flags: TypedFlags = {},
): string {
  const [name = '', ...rest] = typeof command === 'string' ? command.split(' ') : command;
  const namesCluster = rest.includes('--cluster');
  if (isTypedAtPrompt(target, name) && !namesCluster) {
    return formatLine('prompt', command, args, flags);
  }

  const spec = target.commands?.find(
    (each) => each.name === name && each.surfaces.includes('argv'),
  );

  const words = [...(spec === undefined ? name : argvName(spec)).split(' '), ...rest];
  const selecting = spec?.cluster === 'none' || name === '--version' ? {} : clusterFlagsOf(target);

  // Other clusters are looked for in the home of this one.
  const cluster =
    namesCluster || name === 'ls' ? { home: clusterFlagsOf(target)['home'] } : selecting;
  return formatLine('argv', typeof command === 'string' ? words.join(' ') : words, args, {
    ...flags,
    ...cluster,
  });
}
