/** Formats help texts from the registry of commands. */

import { alignTextColumns } from '../base/text/columns.ts';
import type { CommandGroup, CommandSpec } from '../commands/command.ts';
import { describeFlag, formatFlag, listFlags } from '../commands/flag.ts';
import { formatCommandUsage } from '../commands/parse-arguments.ts';

export function formatCommandList(specs: readonly CommandSpec[]): readonly string[] {
  const groups: readonly CommandGroup[] = [...new Set(specs.map((spec) => spec.group))];
  const width = Math.max(...specs.map((spec) => spec.name.length)) + 2;
  const lines = groups.flatMap((group) => [
    group,
    ...specs
      .filter((spec) => spec.group === group)
      .map((spec) => `  ${spec.name.padEnd(width)}${spec.summary}`),
    '',
  ]);

  return [
    ...lines,
    'help COMMAND explains a command. Nodes: n2, n1,n3, leader, followers, random, minority, all, !leader.',
    'A number before a command repeats it until it fails: 5 put k v. -w table or -w json after a command changes its output.',
    'Many commands of redis-cli and etcdctl work too: setnx, exists, keys user:*, get P --prefix, member list.',
  ];
}

export function formatCommandHelp(spec: CommandSpec): readonly string[] {
  const rows = [
    ...spec.params.map((param) => [param.name.toUpperCase(), param.summary] as const),
    ...listFlags(spec.flags).map((flag) => [formatFlag(flag), describeFlag(flag)] as const),
  ];

  const aliases = spec.aliases.length === 0 ? [] : [`also: ${spec.aliases.join(', ')}`];
  return [
    formatCommandUsage(spec),
    spec.summary,
    ...aliases,
    ...alignTextColumns(rows).map((line) => `  ${line}`),
    ...spec.examples.map((example) => `  > ${example}`),
  ];
}
