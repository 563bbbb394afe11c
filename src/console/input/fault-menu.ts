/** Builds the console's menu of faults to inject (`f`): key, command and predicted effect of each item. Pure. */
import type { NodeId } from '../../base/brand.ts';
import type { ClusterAction, ClusterDriverCapability } from '../../ops/cluster/driver.ts';
import { parsePartitionGroups } from '../../ops/commands/node-set.ts';
import { predictActionConsequence } from '../../ops/explain/consequence.ts';
import { type ConsoleState, selectedConsoleNodeIds } from '../state/state.ts';

export interface FaultMenuItem {
  readonly key: string;
  readonly label: string;
  /** The command that does the same as this item of the fault menu, as a user would type it. */
  readonly line: string;
  /** The action that this item of the fault menu runs at once; null puts `line` on the command line to be edited first. */
  readonly action: ClusterAction | null;
  readonly preview: string;
  readonly level: 0 | 1 | 2;
}

export function buildFaultMenu(state: ConsoleState): readonly FaultMenuItem[] {
  const nodes = selectedConsoleNodeIds(state);
  const [first] = nodes;
  if (first === undefined) return [];
  const can = (capability: ClusterDriverCapability): boolean => state.capabilities.has(capability);
  return [
    ...(can('process-faults') ? processItems(state, nodes) : []),
    ...(can('link-faults') ? linkItems(state, nodes, first) : []),
    ...(nodes.length === 1 ? steering(state, first) : []),
    ...(can('defragmentation') ? databaseItems(state, nodes) : []),
    ...(nodes.length === 1 && can('member-changes') ? memberItems(state, first) : []),
  ];
}

function processItems(state: ConsoleState, nodes: readonly NodeId[]): readonly FaultMenuItem[] {
  const names = nodes.join(',');
  const states = new Set(state.status.nodes.filter(({ id }) => nodes.includes(id)).map((node) => node.state));
  return [
    ...(states.has('up') || states.has('paused')
      ? [item(state, 'k', 'kill -9', `kill ${names}`, { type: 'kill', nodes, forMs: null })]
      : []),
    ...(states.has('down') ? [item(state, 'r', 'restart', `restart ${names}`, { type: 'restart', nodes })] : []),
    ...(states.has('up') ? [item(state, 'z', 'pause', `pause ${names}`, { type: 'pause', nodes, forMs: null })] : []),
    ...(states.has('paused') ? [item(state, 'g', 'resume', `resume ${names}`, { type: 'resume', nodes })] : []),
  ];
}

function linkItems(state: ConsoleState, nodes: readonly NodeId[], first: NodeId): readonly FaultMenuItem[] {
  const names = nodes.join(',');
  const rest = state.status.nodes.map(({ id }) => id).filter((id) => !nodes.includes(id));
  const far = nodes[1] ?? state.status.nodes.find(({ id }) => id !== first && id === state.status.leader)?.id ?? rest[0];
  if (rest.length === 0 && nodes.length < 2) return [];
  const partition: ClusterAction = { type: 'partition', groups: [nodes, rest], forMs: null };
  return [
    item(state, 'i', 'isolate', `isolate ${names}`, { type: 'isolate', nodes, forMs: null }),
    ...(nodes.length > 1 && rest.length > 0
      ? [item(state, 'p', 'partition', `partition ${names} / ${rest.join(',')}`, partition)]
      : []),
    ...(nodes.length === 1 ? shapes(state, first) : []),
    ...(far === undefined
      ? []
      : [
          written('o', 'cut 1-way', `cut ${first} ${far}`),
          written('l', 'latency', `link ${first} ${far} --delay 80ms..120ms --both`),
          written('d', 'drop', `link ${first} ${far} --drop 30% --both`),
          written('x', 'duplicate', `link ${first} ${far} --duplicate 30% --both`),
        ]),
  ];
}

/** Items of the fault menu that partition the network in a named way: `minority`, `bridge` or `ring`. */
function shapes(state: ConsoleState, node: NodeId): readonly FaultMenuItem[] {
  const all = state.status.nodes.map(({ id }) => id);
  const scope = { status: state.status, marked: [], cursor: null, random: () => 0 };
  const shape = (key: string, label: string, text: string): FaultMenuItem =>
    item(state, key, label, `partition ${text}`, { type: 'partition', groups: parsePartitionGroups(text, scope), forMs: null });
  return [
    ...(all.length >= 3 ? [shape('m', 'minority', 'minority'), shape('b', 'bridge', `bridge ${node}`)] : []),
    ...(all.length >= 4 ? [shape('n', 'ring', 'ring')] : []),
  ];
}

function steering(state: ConsoleState, node: NodeId): readonly FaultMenuItem[] {
  const hasOtherData = state.status.nodes.some(({ id, status }) => id === node && status?.divergence !== undefined);
  const transfer: ClusterAction = { type: 'transfer', to: node };
  const canTransfer =
    state.capabilities.has('transfer-leadership') && state.status.leader !== node && state.status.leader !== null;
  return [
    ...(state.capabilities.has('elections') ? [item(state, 'e', 'election', `elect ${node}`, { type: 'campaign', node })] : []),
    ...(canTransfer ? [item(state, 't', 'transfer', `transfer ${node}`, transfer)] : []),
    ...(hasOtherData ? [written('f', 'refill', `refill ${node}`)] : []),
    ...(state.status.faults.length > 0 ? [item(state, 'h', 'heal all', 'heal', { type: 'heal', fault: null })] : []),
  ];
}

/** Menu items that free storage on the nodes of an etcd cluster, the most effective first. */
const databaseItems = (state: ConsoleState, nodes: readonly NodeId[]): readonly FaultMenuItem[] => [
  item(state, 'c', 'compact', 'compact', { type: 'compact', revision: null }),
  item(state, 'v', 'defragment', `defragment ${nodes.join(',')}`, { type: 'defragment', nodes }),
  ...(state.status.nodes.some(({ alarms = [] }) => alarms.length > 0)
    ? [item(state, 'a', 'disarm', 'disarm', { type: 'disarm' })]
    : []),
];

/**
 * Menu items that list or change the members. They open the command line instead of acting at once: a removed node cannot
 * rejoin under its name.
 */
function memberItems({ capabilities, status }: ConsoleState, node: NodeId): readonly FaultMenuItem[] {
  const leader = status.nodes.find(({ id }) => id === status.leader);
  const isLearner = leader?.status?.configuration.learners.includes(node) === true;
  // A node on this machine moves to a free port. For any other node the user types the address.
  const addressPrompt = capabilities.has('process-faults') ? '' : '=';
  return [
    written('=', 'members', 'member ls'),
    written('+', 'add node', 'member add'),
    written('-', 'remove', `member remove ${node}`),
    ...(isLearner ? [written('^', 'promote', `member promote ${node}`)] : []),
    written('>', 'move', `member update ${node}${addressPrompt}`),
  ];
}

function item(state: ConsoleState, key: string, label: string, line: string, action: ClusterAction): FaultMenuItem {
  const { level, text } = predictActionConsequence(state.status, action);
  return { key, label, line, action, preview: text, level };
}

const written = (key: string, label: string, line: string): FaultMenuItem => ({
  key,
  label,
  line,
  action: null,
  preview: `opens the command line: ${line}`,
  level: 0,
});
