/** The generated parts of docs/reference/commands.md. The summary, flags and examples of a command are left to `--help`. */
import { GLOBAL_FLAGS } from '../../src/cli/global-flags.ts';
import { flagHelp } from '../../src/cli/help.ts';
import { paramHelp } from '../../src/cli/program.ts';
import { argvName, type CommandSpec } from '../../src/ops/commands/command.ts';
import { listFlags } from '../../src/ops/commands/flag.ts';
import { COMMAND_REGISTRY } from '../../src/ops/commands/registry.ts';
import { code } from './markdown.ts';

const GROUPS = Map.groupBy(
  COMMAND_REGISTRY.filter(({ isHidden }) => isHidden !== true),
  ({ group }) => group,
);

/** `$` marks a command of the command line only, and `:` one that needs a prompt. */
function nameOf(spec: CommandSpec): string {
  if (!spec.surfaces.includes('argv')) return `:${spec.name}`;
  return spec.surfaces.length === 1 ? `$ ${argvName(spec)}` : argvName(spec);
}

function item(spec: CommandSpec): string {
  const usage = [nameOf(spec), ...spec.params.map((param) => paramHelp(param).term)].join(' ');
  const aliases = spec.aliases.length === 0 ? '' : ` (also ${spec.aliases.map(code).join(', ')})`;
  return `- ${code(usage)}${aliases}`;
}

export const globalFlagList = (): string =>
  listFlags(GLOBAL_FLAGS)
    .map((flag) => code(flagHelp(flag).term))
    .join(', ');

export const commandSections = (): string =>
  [...GROUPS]
    .flatMap(([group, specs]) => [`## ${group.charAt(0).toUpperCase()}${group.slice(1)}`, specs.map(item).join('\n')])
    .join('\n\n');
