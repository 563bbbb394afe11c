/** The generated parts of docs/reference/commands.md. */
import { GLOBAL_FLAGS } from '../../src/cli/global-flags.ts';
import { flagHelp } from '../../src/cli/help.ts';
import { argvExamples, paramHelp } from '../../src/cli/program.ts';
import type { CommandSpec } from '../../src/ops/commands/command.ts';
import { argvName } from '../../src/ops/commands/command.ts';
import { type Flags, listFlags } from '../../src/ops/commands/flag.ts';
import { COMMAND_REGISTRY } from '../../src/ops/commands/registry.ts';
import { anchorOf, code, plain, table } from './markdown.ts';

const GROUPS = Map.groupBy(
  COMMAND_REGISTRY.filter(({ isHidden }) => isHidden !== true),
  ({ group }) => group,
);
const PLACES = { argv: 'command line', shell: 'shell', console: 'console' };

const isOnArgv = (spec: CommandSpec): boolean => spec.surfaces.includes('argv');
/** `:` marks a command that needs a prompt. */
const titleOf = (spec: CommandSpec): string => (isOnArgv(spec) ? argvName(spec) : `:${spec.name}`);

function flagRows(flags: Flags): string[][] {
  return listFlags(flags).map((flag) => {
    const { term, summary } = flagHelp(flag);
    return [code(term), plain(summary) + (flag.isPromptOnly === true ? ' (shell and console only)' : '')];
  });
}

function section(spec: CommandSpec): string {
  const params = spec.params.map(paramHelp);
  const rows = [...params.map(({ term, summary }) => [code(term), plain(summary)]), ...flagRows(spec.flags)];
  const aliases = spec.aliases.length === 0 ? '' : ` Aliases: ${spec.aliases.map(code).join(', ')}.`;
  const examples = isOnArgv(spec) ? argvExamples(spec).map((line) => `raftkv-tui ${line}`) : spec.examples;
  return [
    `### ${titleOf(spec)}`,
    plain(spec.summary),
    `Usage: ${code([titleOf(spec), ...params.map(({ term }) => term)].join(' '))} (${spec.surfaces.map((each) => PLACES[each]).join(', ')}).${aliases}`,
    ...(rows.length === 0 ? [] : [table(['argument', 'meaning'], rows)]),
    ['```sh', ...examples, '```'].join('\n'),
  ].join('\n\n');
}

export function commandIndex(): string {
  const seen: string[] = [];
  const link = (spec: CommandSpec): string => {
    const anchor = anchorOf(titleOf(spec));
    const earlier = seen.filter((each) => each === anchor).length;
    seen.push(anchor);
    return `[${code(titleOf(spec))}](#${anchor}${earlier === 0 ? '' : `-${earlier}`})`;
  };
  return table(
    ['group', 'commands'],
    [...GROUPS].map(([group, specs]) => [group, specs.map(link).join(', ')]),
  );
}

export const globalFlagTable = (): string => table(['flag', 'meaning'], flagRows(GLOBAL_FLAGS));

export const commandSections = (): string =>
  [...GROUPS].flatMap(([group, specs]) => [`## Commands: ${group}`, ...specs.map(section)]).join('\n\n');
