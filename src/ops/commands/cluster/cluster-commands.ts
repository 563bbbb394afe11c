/** Commands that show the state of the whole cluster, and those that manage it without injecting faults. */

import { alignTextColumns } from '../../../base/text/columns.ts';
import type { CommandParamSpec, CommandSpec } from '../command.ts';
import { getRequiredArgument, nodeSelectionContextFromCommand } from '../flags.ts';
import { parseSingleNodeId } from '../node-set.ts';
import { executeAndDescribeClusterAction } from '../run-action.ts';
import { clusterStatusExitCode, clusterStatusJson, formatClusterStatus } from '../status-report.ts';

const REFRESH_MS = 1_000;
const NODE: CommandParamSpec = { name: 'node', kind: 'node', summary: 'a node: n2, or random', required: true };

const status: CommandSpec = {
  name: 'status',
  aliases: [],
  group: 'cluster',
  summary: 'Show every node with its role, term and log positions.',
  params: [],
  flags: [],
  examples: ['status'],
  surfaces: ['argv', 'shell', 'key'],
  needs: null,
  run: async ({ driver }) => {
    await driver.refresh(REFRESH_MS);
    const status = driver.status();
    return { lines: formatClusterStatus(status), json: clusterStatusJson(status), exit: clusterStatusExitCode(status) };
  },
};

const nodes: CommandSpec = {
  name: 'nodes',
  aliases: [],
  group: 'cluster',
  summary: 'List the nodes with their addresses and processes.',
  params: [],
  flags: [],
  examples: ['nodes'],
  surfaces: ['argv', 'shell'],
  needs: null,
  run: async ({ driver }) => {
    const list = driver.status().nodes;
    const rows = list.map((node) => [node.id, node.state, node.pid === null ? '-' : String(node.pid), node.url]);
    return {
      lines: alignTextColumns([['NODE', 'STATE', 'PID', 'URL'], ...rows], [2]),
      json: { nodes: list.map(({ id, state, pid, url }) => ({ id, state, pid, url })) },
      exit: 0,
    };
  },
};

const transfer: CommandSpec = {
  name: 'transfer',
  aliases: [],
  group: 'cluster',
  summary: 'Transfer leadership to a node without downtime.',
  params: [NODE],
  flags: [],
  examples: ['transfer n3'],
  surfaces: ['argv', 'shell', 'key'],
  needs: 'transfer-leadership',
  needsOnlyToken: true,
  action: (context, args) => ({
    type: 'transfer',
    to: parseSingleNodeId(getRequiredArgument(args, 'node'), nodeSelectionContextFromCommand(context)),
  }),
  run: (context, args) =>
    executeAndDescribeClusterAction(context.driver, {
      type: 'transfer',
      to: parseSingleNodeId(getRequiredArgument(args, 'node'), nodeSelectionContextFromCommand(context)),
    }),
};

const elect: CommandSpec = {
  name: 'elect',
  aliases: ['campaign'],
  group: 'cluster',
  summary: 'Make a node start an election now; a working leader stays.',
  params: [NODE],
  flags: [],
  examples: ['elect n2'],
  surfaces: ['argv', 'shell', 'key'],
  needs: 'elections',
  needsOnlyToken: true,
  action: (context, args) => ({
    type: 'campaign',
    node: parseSingleNodeId(getRequiredArgument(args, 'node'), nodeSelectionContextFromCommand(context)),
  }),
  run: (context, args) =>
    executeAndDescribeClusterAction(context.driver, {
      type: 'campaign',
      node: parseSingleNodeId(getRequiredArgument(args, 'node'), nodeSelectionContextFromCommand(context)),
    }),
};

const stop: CommandSpec = {
  name: 'stop',
  aliases: [],
  group: 'cluster',
  summary: 'Stop all nodes; their data stays on disk.',
  params: [],
  flags: [],
  examples: ['stop'],
  surfaces: ['shell', 'key'],
  needs: 'stop-cluster',
  action: () => ({ type: 'stop' }),
  run: ({ driver }) => executeAndDescribeClusterAction(driver, { type: 'stop' }),
};

export const CLUSTER_COMMANDS: readonly CommandSpec[] = [status, nodes, transfer, elect, stop];
