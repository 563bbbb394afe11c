/** The generated parts of docs/reference/commands.md. */
import { GLOBAL_FLAGS } from '../../src/cli/global-flags.ts';
import { argvExamples, flagHelp } from '../../src/cli/help.ts';
import { paramHelp } from '../../src/cli/program.ts';
import { argvName, type CommandSpec } from '../../src/commands/command.ts';
import { type Flags, listFlags } from '../../src/commands/flag.ts';
import { COMMAND_REGISTRY } from '../../src/commands/registry.ts';
import { anchorOf, code, plain, table } from './markdown.ts';

const GROUPS = Map.groupBy(
  COMMAND_REGISTRY.filter(({ isHidden }) => isHidden !== true),
  ({ group }) => group,
);

/** These forms are translated to another command before they are parsed, so no spec has them. */
const TRANSLATED_ROWS: Readonly<Record<string, readonly (readonly string[])[]>> = {
  get: [
    [
      code('--prefix'),
      'show all keys that begin with the key, as in etcdctl; this runs [`range`](#range)',
    ],
  ],
};

const nameOf = (spec: CommandSpec): string =>
  spec.surfaces.includes('argv') ? argvName(spec) : `:${spec.name}`;

function placeOf({ surfaces }: CommandSpec): readonly string[] {
  if (surfaces.length > 1) return [];
  if (surfaces.includes('argv')) return ['Only on the command line.'];
  return surfaces.includes('console') ? ['Only in the console.'] : [];
}

function flagRows(flags: Flags): readonly (readonly string[])[] {
  return listFlags(flags).map((flag) => {
    const { term, summary } = flagHelp(flag);
    return [code(term), plain(summary) + (flag.isPromptOnly === true ? ' (only at a prompt)' : '')];
  });
}

function commandSection(spec: CommandSpec): readonly string[] {
  const params = spec.params.map(paramHelp);
  const usage = code([nameOf(spec), ...params.map(({ term }) => term)].join(' '));
  const aliases = spec.aliases.length === 0 ? [] : [`Also ${spec.aliases.map(code).join(', ')}.`];
  const rows = [
    ...params.map(({ term, summary }) => [code(term), plain(summary)]),
    ...flagRows(spec.flags),
    ...(TRANSLATED_ROWS[spec.name] ?? []),
  ];

  const examples = spec.surfaces.includes('argv')
    ? argvExamples(spec).map((line) => `raftkv-tui ${line}`)
    : spec.examples.map((line) => `:${line}`);

  return [
    `### ${nameOf(spec)}`,
    [`${usage}: ${plain(spec.summary)}`, ...aliases, ...placeOf(spec)].join(' '),
    ...(rows.length === 0 ? [] : [table(['argument', 'meaning'], rows)]),
    ...(examples.length === 0 ? [] : [['```text', ...examples, '```'].join('\n')]),
  ];
}

export const globalFlagTable = (): string => table(['flag', 'meaning'], flagRows(GLOBAL_FLAGS));

export function commandSections(): string {
  const titleOf = (group: string): string => group.charAt(0).toUpperCase() + group.slice(1);
  // Headings with the same anchor, such as `stop` and `:stop`, are numbered in their order.
  const anchors: string[] = [];
  const link = (text: string, heading: string): string => {
    const anchor = anchorOf(heading);
    const earlier = anchors.filter((each) => each === anchor).length;
    anchors.push(anchor);
    return `[${text}](#${anchor}${earlier === 0 ? '' : `-${earlier}`})`;
  };

  const index = [...GROUPS].map(([group, specs]) => [
    link(titleOf(group), group),
    specs.map((spec) => link(code(nameOf(spec)), nameOf(spec))).join(', '),
  ]);

  const sections = [...GROUPS].flatMap(([group, specs]) => [
    `## ${titleOf(group)}`,
    ...specs.flatMap(commandSection),
  ]);

  return ['## All commands', table(['group', 'commands'], index), ...sections].join('\n\n');
}
