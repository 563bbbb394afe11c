/**
 * Commands that show the state of the whole cluster, and those that manage it without injecting
 * faults.
 */

import { alignTextColumns } from '../../base/text/columns.ts';
import { type CommandParamSpec, type CommandSpec, defineCommand } from '../command.ts';
import { getRequiredArgument, nodeScope } from '../common-args.ts';
import { flag } from '../flag.ts';
import { parseNodeSet, parseSingleNodeId } from '../node-set.ts';
import {
  clusterStatusExitCode,
  clusterStatusJson,
  formatClusterStatus,
  isStopped,
} from '../status-report.ts';
import { awaitTransfer } from './await-transfer.ts';

const REFRESH_MS = 1_000;
const NODE: CommandParamSpec = {
  name: 'node',
  kind: 'node',
  summary: 'a node: n2, or random',
  required: true,
};

const status = defineCommand({
  name: 'status',
  group: 'clusters',
  summary: 'Show every node with its role, term and log positions.',
  flags: { failIfStopped: flag.switch('exit with 4 if a local cluster is stopped, as ping does') },
  examples: ['status'],
  effect: 'reads',
  run: async ({ driver }, { flags }) => {
    await driver.refresh(REFRESH_MS);
    const status = driver.status();
    const exit =
      flags.failIfStopped && status.dir !== null && isStopped(status)
        ? 4
        : clusterStatusExitCode(status);
    return { lines: formatClusterStatus(status), json: clusterStatusJson(status), exit };
  },
});

const nodes = defineCommand({
  name: 'nodes',
  group: 'clusters',
  summary: 'List the nodes with their addresses and processes.',
  examples: ['nodes'],
  effect: 'reads',
  run: async ({ driver }) => {
    // Only the processes of a local cluster can be seen without asking.
    if (driver.status().dir === null) await driver.refresh(REFRESH_MS);
    const list = driver.status().nodes;
    const rows = list.map((node) => [
      node.id,
      node.unknown === undefined ? node.state : 'unknown',
      node.pid === null ? '-' : String(node.pid),
      node.url,
    ]);

    return {
      lines: alignTextColumns([['NODE', 'STATE', 'PID', 'URL'], ...rows], [2]),
      json: {
        nodes: list.map(({ id, state, pid, url, unknown = null }) => ({
          id,
          state,
          pid,
          url,
          unknown,
        })),
      },
      exit: 0,
    };
  },
});

const transfer = defineCommand({
  name: 'transfer',
  group: 'clusters',
  summary: 'Transfer leadership to a node. Writes wait meanwhile.',
  params: [NODE],
  examples: ['transfer n3'],
  effect: 'changes',
  needs: 'transfer-leadership',
  action: (context, args) => ({
    type: 'transfer',
    to: parseSingleNodeId(getRequiredArgument(args, 'node'), nodeScope(context)),
  }),
  awaitEffect: async (context, action, accepted) =>
    action.type === 'transfer' ? awaitTransfer(context, action.to, accepted) : accepted,
});

const elect = defineCommand({
  name: 'elect',
  aliases: ['campaign'],
  group: 'clusters',
  summary: 'Make a node start an election now. It cannot replace a healthy leader.',
  params: [NODE],
  examples: ['elect n2'],
  effect: 'changes',
  needs: 'elections',
  action: (context, args) => ({
    type: 'campaign',
    node: parseSingleNodeId(getRequiredArgument(args, 'node'), nodeScope(context)),
  }),
});

const trust = defineCommand({
  name: 'trust',
  group: 'backup and recovery',
  summary:
    'Let nodes that have halted as out of date continue with the data that they have. Run doctor first.',
  params: [
    {
      name: 'nodes',
      kind: 'node-set',
      summary: 'the nodes whose disks are right: n1,n2',
      required: true,
    },
  ],
  examples: ['trust n1,n2'],
  effect: 'irreversible',
  needs: 'trust',
  action: (context, args) => ({
    type: 'trust',
    nodes: parseNodeSet(getRequiredArgument(args, 'nodes'), nodeScope(context)),
  }),
});

const stop = defineCommand({
  name: 'stop',
  group: 'clusters',
  summary: 'Stop all nodes; their data stays on disk.',
  examples: ['stop'],
  surfaces: ['shell'],
  cluster: 'local',
  effect: 'changes',
  needs: 'stop-cluster',
  action: () => ({ type: 'stop' }),
});

export const CLUSTER_COMMANDS: readonly CommandSpec[] = [
  status,
  nodes,
  transfer,
  elect,
  trust,
  stop,
];
