/** Commands for engines with database files: free space and disarm alarms. */
import type { CommandContext, CommandSpec, ParsedCommandArguments } from '../command.ts';
import { getRequiredArgument, nodeSelectionContextFromCommand } from '../flags.ts';
import { parseNodeSet } from '../node-set.ts';
import { executeAndDescribeClusterAction } from '../run-action.ts';

const defragmentAction = (context: CommandContext, args: ParsedCommandArguments) =>
  ({
    type: 'defragment',
    nodes: parseNodeSet(getRequiredArgument(args, 'nodes'), nodeSelectionContextFromCommand(context)),
  }) as const;

const defragment: CommandSpec = {
  name: 'defragment',
  aliases: ['defrag'],
  group: 'cluster',
  summary: 'Shrink the database files, one node after the other, the leader last. Each node answers nothing meanwhile.',
  params: [{ name: 'nodes', kind: 'node-set', summary: 'nodes: n2, n1,n3 or all', required: true }],
  flags: [],
  examples: ['defragment all', 'defragment n2'],
  surfaces: ['argv', 'shell', 'key'],
  needs: 'defragmentation',
  needsOnlyToken: true,
  action: defragmentAction,
  run: (context, args) => executeAndDescribeClusterAction(context.driver, defragmentAction(context, args)),
};

const disarm: CommandSpec = {
  name: 'disarm',
  aliases: [],
  group: 'cluster',
  summary: 'End all alarms, such as NOSPACE, so that writes are accepted again.',
  params: [],
  flags: [],
  examples: ['disarm'],
  surfaces: ['argv', 'shell', 'key'],
  needs: 'alarms',
  needsOnlyToken: true,
  action: () => ({ type: 'disarm' }),
  run: ({ driver }) => executeAndDescribeClusterAction(driver, { type: 'disarm' }),
};

export const ETCD_MAINTENANCE_COMMANDS: readonly CommandSpec[] = [defragment, disarm];
