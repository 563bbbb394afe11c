/** All commands. A name is unique on each surface. */

import { type CommandWords, formatLine } from '../base/text/advised-line.ts';
import { didYouMean } from '../base/text/suggest.ts';
import { UsageError } from '../base/usage-error.ts';
import type { DriverCapability } from '../cluster/driver.ts';
import { type AdviceTarget, clusterFlagsOf, formatCommand } from './advised-command.ts';
import { CAN_STOP_COMMAND } from './cluster/can-stop-command.ts';
import { CLIENTS_COMMAND } from './cluster/clients-command.ts';
import { CLUSTER_COMMANDS } from './cluster/cluster-commands.ts';
import { ETCD_MAINTENANCE_COMMANDS } from './cluster/database-commands.ts';
import { DOCTOR_COMMAND } from './cluster/doctor-command.ts';
import { MEMBER_COMMAND } from './cluster/member-command.ts';
import { REFILL_NODE_COMMAND } from './cluster/refill-command.ts';
import { WHY_COMMAND } from './cluster/why-command.ts';
import type { CommandSpec, CommandSurface } from './command.ts';
import { CONSOLE_ONLY_COMMANDS } from './console-commands.ts';
import { DEBUG_COMMANDS } from './debug-commands.ts';
import { FAULT_COMMANDS } from './faults/fault-commands.ts';
import { AT_COMMAND } from './keys/at-command.ts';
import { EDIT_COMMAND } from './keys/edit-command.ts';
import { KEY_HISTORY_COMMANDS } from './keys/history-commands.ts';
import { KEY_VALUE_COMMAND_SPECS } from './keys/kv-commands.ts';
import { OUTPUT_FORMAT_COMMAND } from './output.ts';
import { PROGRAM_COMMANDS } from './program-commands.ts';
import { USE_COMMAND } from './use-command.ts';

export const COMMAND_REGISTRY: readonly CommandSpec[] = [
  ...KEY_VALUE_COMMAND_SPECS,
  ...KEY_HISTORY_COMMANDS,
  ...PROGRAM_COMMANDS,
  ...FAULT_COMMANDS,
  ...CLUSTER_COMMANDS,
  CLIENTS_COMMAND,
  ...ETCD_MAINTENANCE_COMMANDS,
  MEMBER_COMMAND,
  REFILL_NODE_COMMAND,
  WHY_COMMAND,
  DOCTOR_COMMAND,
  CAN_STOP_COMMAND,
  EDIT_COMMAND,
  AT_COMMAND,
  USE_COMMAND,
  OUTPUT_FORMAT_COMMAND,
  ...CONSOLE_ONLY_COMMANDS,
  ...DEBUG_COMMANDS,
];

/** With `capabilities` null, commands are not filtered by what the cluster supports. */
export function listAvailableCommands(
  surface: CommandSurface,
  capabilities: ReadonlySet<DriverCapability> | null,
): readonly CommandSpec[] {
  return COMMAND_REGISTRY.filter(
    (spec) =>
      (spec.surfaces.includes(surface) ||
        (surface === 'console' && spec.surfaces.includes('shell'))) &&
      (capabilities === null || spec.needs === null || capabilities.has(spec.needs)),
  );
}

export function findCommand(
  name: string,
  specs: readonly CommandSpec[] = listAvailableCommands('shell', null),
): CommandSpec | null {
  const wanted = name.toLowerCase();
  return specs.find((spec) => spec.name === wanted || spec.aliases.includes(wanted)) ?? null;
}

export function commandNamesAndAliases(specs: readonly CommandSpec[]): readonly string[] {
  return specs.flatMap((spec) => [spec.name, ...spec.aliases]);
}

/** Suggests the most similar name. `others` are further valid words to suggest. */
export function unknownCommandError(
  name: string,
  specs: readonly CommandSpec[],
  column: number | null = null,
  others: readonly string[] = [],
): UsageError {
  const next =
    didYouMean(name, [...commandNamesAndAliases(specs), ...others, 'help', 'fault']) ??
    'help lists all commands';
  return new UsageError(`there is no command "${name}"`, { column, next });
}

/**
 * For a name that a surface does not know: throws a UsageError that says where the line works, if
 * it does anywhere.
 */
export function rejectCliOnlyCommand(
  target: AdviceTarget,
  name: string,
  command: CommandWords,
  args: readonly string[] = [],
): void {
  const spec = findCommand(name, COMMAND_REGISTRY);
  if (spec === null || spec.isHidden === true) return;

  const format = (words: CommandWords, rest: readonly string[] = []): string =>
    formatCommand(
      { surface: 'argv', commands: COMMAND_REGISTRY, clusterFlags: clusterFlagsOf(target) },
      words,
      rest,
    );

  const line = formatLine('prompt', command, args);
  const [place, next] = {
    argv: ['on the command line', format(command, args)],
    shell: ['in the shell and in the console', `open ${format('sh')}, then type: ${line}`],
    console: [
      'in the console',
      `open ${format(spec.needs === 'virtual-time' ? 'debug' : 'attach')}, then type :${line}`,
    ],
  }[spec.surfaces[0] ?? 'argv'];

  throw new UsageError(`${spec.name} works ${place}, not here`, { next: next ?? null });
}
