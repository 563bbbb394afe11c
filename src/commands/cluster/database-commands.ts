/** Commands for engines with database files: free space and disarm alarms. */

import { type CommandSpec, defineCommand } from '../command.ts';
import { getRequiredArgument, nodeScope } from '../common-args.ts';
import { parseNodeSet } from '../node-set.ts';

const defragment = defineCommand({
  name: 'defragment',
  aliases: ['defrag'],
  group: 'clusters',
  summary:
    'Shrink the database files one node at a time, the leader last (etcd only). Each node is blocked during its turn.',
  params: [{ name: 'nodes', kind: 'node-set', summary: 'nodes: n2, n1,n3 or all', required: true }],
  examples: ['defragment all', 'defragment n2'],
  effect: 'changes',
  needs: 'defragmentation',
  action: (context, args) => ({
    type: 'defragment',
    nodes: parseNodeSet(getRequiredArgument(args, 'nodes'), nodeScope(context)),
  }),
});

const disarm = defineCommand({
  name: 'disarm',
  group: 'clusters',
  summary: 'Clear all alarms, such as NOSPACE, so that writes are accepted again (etcd only).',
  examples: ['disarm'],
  effect: 'changes',
  needs: 'alarms',
  action: () => ({ type: 'disarm' }),
});

export const ETCD_MAINTENANCE_COMMANDS: readonly CommandSpec[] = [defragment, disarm];
