/** Shared parts of the commands that inject or heal faults. */

import { UsageError } from '../../../base/usage-error.ts';
import { PROCESS_AND_LINK_FAULTS } from '../../../store/fault/cluster-faults.ts';
import type { ClusterAction } from '../../cluster/driver.ts';
import type { CommandContext, CommandParamSpec, CommandSpec, ParsedCommandArguments } from '../command.ts';
import { FAULT_DURATION_FLAG, getDurationFlagMs, nodeSelectionContextFromCommand } from '../flags.ts';
import { parseNodeSet } from '../node-set.ts';
import { executeAndDescribeClusterAction } from '../run-action.ts';

export const NODES_PARAM: CommandParamSpec = {
  name: 'nodes',
  kind: 'node-set',
  summary: 'n2, n1,n3, leader, followers, random, minority, all, !leader (in the console: the selected ones)',
  required: false,
};
type Build = (context: CommandContext, args: ParsedCommandArguments) => ClusterAction;
type Base = Pick<CommandSpec, 'name' | 'summary' | 'params' | 'flags' | 'examples' | 'needs'> & {
  readonly aliases?: readonly string[];
};

export function createFaultCommandSpec(base: Base, action: Build): CommandSpec {
  return {
    aliases: [],
    ...base,
    group: 'faults',
    surfaces: ['argv', 'shell', 'key'],
    action,
    run: (context, args) => executeAndDescribeClusterAction(context.driver, action(context, args)),
  };
}

/** Name, summary, examples and required capability of a fault's command, from its descriptor. */
export function createBaseFaultCommandSpec(
  kind: keyof typeof PROCESS_AND_LINK_FAULTS,
): Pick<Base, 'name' | 'summary' | 'examples' | 'needs'> {
  const { examples, needs, summary } = PROCESS_AND_LINK_FAULTS[kind];
  return { name: kind, summary, examples, needs };
}

/** Creates a fault command whose only parameter is a set of nodes. */
export function createNodeSetFaultCommandSpec(kind: 'kill' | 'pause' | 'isolate'): CommandSpec {
  return createFaultCommandSpec(
    { ...createBaseFaultCommandSpec(kind), params: [NODES_PARAM], flags: [FAULT_DURATION_FLAG] },
    (context, args) => ({ type: kind, nodes: parseTargetNodes(context, args), forMs: getDurationFlagMs(args, 'for') }),
  );
}

export function parseTargetNodes(context: CommandContext, args: ParsedCommandArguments): ReturnType<typeof parseNodeSet> {
  const text = args.values.get('nodes');
  if (text !== undefined) return parseNodeSet(text, nodeSelectionContextFromCommand(context));
  if (context.marked.length === 0 && context.cursor === null) {
    throw new UsageError('which nodes?', { next: 'name them: n2, n1,n3, leader, followers, random, minority, all' });
  }
  return parseNodeSet('marked', nodeSelectionContextFromCommand(context));
}
