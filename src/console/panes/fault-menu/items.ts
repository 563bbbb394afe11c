/**
 * Builds the console's menu of faults to inject (`f`): key, command and predicted effect of each
 * item.
 */

import type { NodeId } from '../../../base/brand.ts';
import type { ClusterAction } from '../../../cluster/actions.ts';
import type { DriverCapability } from '../../../cluster/driver.ts';
import type {
  ClientFaultAction,
  ClientLinkFaultAction,
} from '../../../cluster/faults/client-faults.ts';
import {
  formatFaultCommand,
  type NodeFaultAction,
} from '../../../cluster/faults/cluster-faults.ts';
import { formatFaultLabel } from '../../../cluster/faults/fault-label.ts';
import { parseNodeFaultFlags } from '../../../cluster/faults/node-fault-effect.ts';
import { parsePartitionGroups } from '../../../commands/node-set.ts';
import { listVoters } from '../../../explain/connectivity.ts';
import { predictActionConsequence } from '../../../explain/consequence.ts';
import { listUnsettledLines } from '../../actions/commands.ts';
import type { State } from '../../state/state.ts';

export interface FaultMenuItem {
  readonly group: string;
  readonly key: string;
  readonly label: string;
  /** What the item does, in a few words. Two columns of these fit into 120 cells. */
  readonly about: string;
  /** The equivalent command, as a user would type it. */
  readonly line: string;
  /** Runs immediately; null opens the prompt with `line`, to be edited first. */
  readonly action: ClusterAction | null;
  /** The predicted effect on this cluster. */
  readonly preview: string;
  readonly level: 0 | 1 | 2;
  /** The item has no row, but its key works. The row of its group names it. */
  readonly isHidden?: true;
}

type MenuState = Pick<State, 'status' | 'capabilities'> &
  Partial<Pick<State, 'transcript' | 'now'>>;
type Choice = Pick<FaultMenuItem, 'key' | 'label' | 'about' | 'line' | 'action' | 'isHidden'> &
  Partial<Pick<FaultMenuItem, 'preview'>>;

const STALL_MS = 2_000;

const NODE_FAULTS = [
  ['s', 'slow disk', 'makes every disk write slower', 'disk', 'slow', '20ms..80ms'],
  ['w', 'hung disk', 'blocks every disk write', 'disk', 'hang', true],
  ['u', 'full disk', 'leaves no room for new entries', 'disk', 'full', true],
  ['y', 'failing sync', 'fails one sync, which stops the node', 'disk', 'fail', 'sync'],
  ['C', 'fast clock', 'runs its timers twice as fast', 'clock', 'rate', '2'],
  ['J', 'clock jump', 'sets the wall clock an hour ahead', 'clock', 'jump', '1h'],
] as const;

/**
 * Lists the items for `nodes`, or for one `client` of theirs. The menu is empty if one of them has
 * left the cluster.
 */
export function buildFaultMenu(
  state: MenuState,
  nodes: readonly NodeId[],
  client?: string,
): readonly FaultMenuItem[] {
  const [first] = nodes;
  if (
    first === undefined ||
    !nodes.every((node) => state.status.nodes.some(({ id }) => id === node))
  ) {
    return [];
  }

  const can = (capability: DriverCapability): boolean => state.capabilities.has(capability);
  const groups: Readonly<Record<string, readonly Choice[]>> =
    client !== undefined
      ? { client: can('client-faults') ? oneClientChoices(state, nodes, client) : [] }
      : {
          process: can('process-faults') ? processChoices(state, nodes) : [],
          network: [
            ...(can('link-faults') ? linkChoices(state, nodes, first) : []),
            ...(can('client-faults') ? allClientsChoices(nodes) : []),
          ],
          'disk and clock': can('node-faults') ? nodeFaultChoices(nodes) : [],
          cluster: [
            ...(nodes.length === 1 ? raftChoices(state, first) : []),
            ...(can('defragmentation') ? databaseChoices(state, nodes) : []),
            ...(nodes.length === 1 && can('member-changes') ? memberChoices(state, first) : []),
          ],
        };

  const isNew = ({ action, line }: Choice): boolean =>
    action === null ||
    action.type === 'kill' ||
    action.type === 'pause' ||
    state.status.faults.every(({ label }) => label !== line);

  return Object.entries(groups).flatMap(([group, choices]) =>
    choices.filter(isNew).map((choice): FaultMenuItem => {
      if (choice.action === null) {
        return { preview: 'you can edit the command first', ...choice, group, level: 0 };
      }
      const { level, text } = predictActionConsequence(state.status, choice.action);
      return { ...choice, group, preview: text, level };
    }),
  );
}

export function faultMenuCursor(items: readonly FaultMenuItem[], selected: string): number {
  return items.findIndex(({ key }) => key === selected);
}

function processChoices(
  { status, capabilities }: MenuState,
  nodes: readonly NodeId[],
): readonly Choice[] {
  const names = nodes.join(',');
  const states = new Set(
    status.nodes.filter(({ id }) => nodes.includes(id)).map((node) => node.state),
  );

  const isAlive = states.has('up') || states.has('paused');
  return [
    ...(isAlive
      ? [
          actionChoice('k', 'kill -9', 'ends the process at once', `kill ${names}`, {
            type: 'kill',
            nodes,
            forMs: null,
          }),
        ]
      : []),
    ...(states.has('down')
      ? [
          actionChoice('r', 'restart', 'starts the process again', `restart ${names}`, {
            type: 'restart',
            nodes,
          }),
        ]
      : []),
    ...(states.has('up')
      ? [
          actionChoice('z', 'pause', 'freezes the process', `pause ${names}`, {
            type: 'pause',
            nodes,
            forMs: null,
          }),
        ]
      : []),
    ...(states.has('paused')
      ? [
          actionChoice('g', 'resume', 'lets the frozen process continue', `resume ${names}`, {
            type: 'resume',
            nodes,
          }),
        ]
      : []),
    ...(states.has('up') && capabilities.has('node-faults')
      ? [
          actionChoice(
            'S',
            'stall',
            `freezes the process for ${STALL_MS / 1_000} seconds`,
            `stall ${names} ${STALL_MS / 1_000}s`,
            { type: 'stall', nodes, stallMs: STALL_MS },
          ),
        ]
      : []),
    ...(isAlive && capabilities.has('power-loss')
      ? [
          actionChoice('P', 'power loss', 'kills it as a power cut would', `power-loss ${names}`, {
            type: 'power-loss',
            nodes,
            seed: null,
            forMs: null,
          }),
        ]
      : []),
    ...(capabilities.has('node-faults')
      ? [
          actionChoice('B', 'bit rot', 'damages the log and forces an election', `rot ${names}`, {
            type: 'rot',
            nodes,
            seed: null,
            force: false,
          }),
        ]
      : []),
  ];
}

function nodeFaultChoices(nodes: readonly NodeId[]): readonly Choice[] {
  return NODE_FAULTS.map(([key, label, about, type, flag, value]) => {
    const effect = parseNodeFaultFlags(type, new Map([[flag, value]]));
    const action = { type, nodes, effect, forMs: null } as NodeFaultAction;
    return actionChoice(key, label, about, formatFaultLabel(action), action);
  });
}

function linkChoices(state: MenuState, nodes: readonly NodeId[], first: NodeId): readonly Choice[] {
  const names = nodes.join(',');
  const rest = state.status.nodes.map(({ id }) => id).filter((id) => !nodes.includes(id));
  const far = nodes[1] ?? rest.find((id) => id === state.status.leader) ?? rest[0];
  if (far === undefined) return [];

  const partition: ClusterAction = { type: 'partition', groups: [nodes, rest], forMs: null };
  return [
    actionChoice('i', 'isolate', 'cuts it off from all other nodes', `isolate ${names}`, {
      type: 'isolate',
      nodes,
      forMs: null,
    }),
    ...(nodes.length > 1 && rest.length > 0
      ? [
          actionChoice(
            'p',
            'partition',
            'cuts the selected nodes off together',
            `partition ${names} / ${rest.join(',')}`,
            partition,
          ),
        ]
      : []),
    ...(nodes.length === 1 ? partitionChoices(state, first) : []),
    promptChoice('o', 'cut 1-way', 'cuts a link in one direction', `cut ${first} ${far}`),
    promptChoice(
      'l',
      'latency',
      'delays messages on all its links',
      `link ${names} all --delay 80ms..120ms --both`,
    ),
    ...(state.capabilities.has('stream-links')
      ? []
      : [
          promptChoice(
            'd',
            'drop',
            'loses some messages on all its links',
            `link ${names} all --drop 30% --both`,
          ),
          promptChoice(
            'x',
            'duplicate',
            'repeats some messages on all its links',
            `link ${names} all --duplicate 30% --both`,
          ),
        ]),
  ];
}

const clientChoice = (
  key: string,
  label: string,
  about: string,
  action: ClientFaultAction,
): Choice => actionChoice(key, label, about, formatFaultCommand(action), action);

function cutClient(client: string | null, nodes: readonly NodeId[]): ClientLinkFaultAction {
  return {
    type: 'client-link',
    client,
    nodes,
    direction: 'requests',
    bothWays: true,
    delayMs: null,
    forMs: null,
  };
}

function loseNextReply(client: string | null, nodes: readonly NodeId[], about: string): Choice {
  return clientChoice('L', 'lose reply', about, {
    type: 'lose-reply',
    client,
    nodes,
    share: 1,
    count: 1,
    forMs: null,
  });
}

function allClientsChoices(nodes: readonly NodeId[]): readonly Choice[] {
  return [
    clientChoice(
      'c',
      'cut clients',
      'blocks requests (your programs only)',
      cutClient(null, nodes),
    ),
    loseNextReply(null, nodes, 'drops one reply (your programs only)'),
  ];
}

/** A client may send its next call to any node, so only the cuts are limited to `nodes`. */
function oneClientChoices(
  { status }: MenuState,
  nodes: readonly NodeId[],
  client: string,
): readonly Choice[] {
  const all = status.nodes.map(({ id }) => id);
  const cut = cutClient(client, nodes);
  return [
    loseNextReply(client, all, 'drops the reply to its next write'),
    clientChoice('c', 'cut', 'blocks its requests and their replies', cut),
    clientChoice('o', 'cut requests', 'blocks its requests', { ...cut, bothWays: false }),
    clientChoice('r', 'cut replies', 'blocks the replies to its requests', {
      ...cut,
      bothWays: false,
      direction: 'replies',
    }),
    ...(all.length > nodes.length
      ? [clientChoice('i', 'isolate', 'cuts it off from all nodes', { ...cut, nodes: all })]
      : []),
    promptChoice(
      'l',
      'latency',
      'delays its requests',
      formatFaultCommand({ ...cut, nodes: all, bothWays: false, delayMs: [200, 200] }),
    ),
    ...(status.faults.length > 0
      ? [actionChoice('h', 'heal all', 'ends every fault', 'heal', { type: 'heal', fault: null })]
      : []),
  ];
}

function partitionChoices({ status }: MenuState, node: NodeId): readonly Choice[] {
  const all = status.nodes.map(({ id }) => id);
  const voters = listVoters(status);
  const layout = (key: string, label: string, about: string, text: string): Choice => {
    const groups = parsePartitionGroups(text, {
      status,
      marked: [],
      cursor: null,
      random: () => 0,
    });
    return actionChoice(key, label, about, `partition ${text}`, {
      type: 'partition',
      groups,
      forMs: null,
    });
  };

  // The node, and as many followers as leave a majority on the other side.
  const followers = voters.filter((id) => id !== node && id !== status.leader).toReversed();
  const joining = followers.slice(
    0,
    Math.floor((voters.length - 1) / 2) - (voters.includes(node) ? 1 : 0),
  );

  const minority = all.filter((id) => id === node || joining.includes(id));
  const majority = all.filter((id) => !minority.includes(id));
  const split: ClusterAction = { type: 'partition', groups: [minority, majority], forMs: null };
  return [
    ...(voters.length >= 3
      ? [
          actionChoice(
            'm',
            'partition',
            'cuts off a minority with this node',
            `partition ${minority.join(',')} / ${majority.join(',')}`,
            split,
          ),
        ]
      : []),
    ...(all.length >= 3
      ? [layout('b', 'bridge', 'only this node reaches both halves', `bridge ${node}`)]
      : []),
    ...(all.length >= 4
      ? [layout('n', 'ring', 'each node reaches only two neighbours', 'ring')]
      : []),
  ];
}

function raftChoices(
  { status, capabilities, transcript = [], now = 0 }: MenuState,
  node: NodeId,
): readonly Choice[] {
  const mayHaveFault =
    status.faults.length > 0 || listUnsettledLines({ transcript, now }).length > 0;
  const hasOtherData = status.nodes.some(
    (each) => each.id === node && each.status?.divergence !== undefined,
  );

  const isVoter = listVoters(status).includes(node);
  const canTransfer =
    isVoter &&
    capabilities.has('transfer-leadership') &&
    status.leader !== node &&
    status.leader !== null;

  return [
    ...(isVoter && capabilities.has('elections')
      ? [
          actionChoice('e', 'election', 'lets this node try to get elected', `elect ${node}`, {
            type: 'campaign',
            node,
          }),
        ]
      : []),
    ...(canTransfer
      ? [
          actionChoice('t', 'transfer', 'hands the leadership to this node', `transfer ${node}`, {
            type: 'transfer',
            to: node,
          }),
        ]
      : []),
    ...(hasOtherData
      ? [promptChoice('f', 'refill', 'copies its data again from the leader', `refill ${node}`)]
      : []),
    ...(mayHaveFault
      ? [actionChoice('h', 'heal all', 'ends every fault', 'heal', { type: 'heal', fault: null })]
      : []),
  ];
}

/** Frees storage on nodes with a database file, the most effective way first. */
const databaseChoices = ({ status }: MenuState, nodes: readonly NodeId[]): readonly Choice[] => [
  actionChoice('c', 'compact', 'discards old revisions', 'compact', {
    type: 'compact',
    revision: null,
  }),
  actionChoice('v', 'defragment', 'shrinks the database file', `defragment ${nodes.join(',')}`, {
    type: 'defragment',
    nodes,
  }),
  ...(status.nodes.some(({ alarms = [] }) => alarms.length > 0)
    ? [actionChoice('a', 'disarm', 'clears the alarms', 'disarm', { type: 'disarm' })]
    : []),
];

/**
 * These open the prompt instead of acting immediately: a removed node cannot rejoin under its name.
 */
function memberChoices({ capabilities, status }: MenuState, node: NodeId): readonly Choice[] {
  const leader = status.nodes.find(({ id }) => id === status.leader);
  const isLearner = leader?.status?.configuration.learners.includes(node) === true;

  // A node on this machine moves to a free port, unless it is behind a proxy. For any other node
  // the user types the address.
  const canMoveItself = capabilities.has('process-faults') && !capabilities.has('stream-links');
  const addressPrompt = canMoveItself ? '' : '=';
  const changes = [
    promptChoice('+', 'add node', 'adds a member', 'member add'),
    promptChoice('-', 'remove', 'removes this member', `member remove ${node}`),
    ...(isLearner
      ? [promptChoice('^', 'promote', 'makes this learner a voter', `member promote ${node}`)]
      : []),
    promptChoice(
      '>',
      'new address',
      'changes the address of this member',
      `member update ${node}${addressPrompt}`,
    ),
  ];

  // They are not faults, so they share one row.
  const preview = changes.map(({ key, label }) => `${key} ${label}`).join(', ');
  return [
    { ...promptChoice('=', 'members', 'lists, adds or removes members', 'member ls'), preview },
    ...changes.map((each) => ({ ...each, isHidden: true }) as const),
  ];
}

const actionChoice = (
  key: string,
  label: string,
  about: string,
  line: string,
  action: ClusterAction,
): Choice => ({
  key,
  label,
  about,
  line,
  action,
});
const promptChoice = (key: string, label: string, about: string, line: string): Choice => ({
  key,
  label,
  about,
  line,
  action: null,
});
