/**
 * Faults of links, each described once: its command, its rules for messages, and the kinds that a
 * torture run draws. A new one is an entry here and its command in
 * commands/faults/fault-commands.ts.
 */
import type { NodeId } from '../../base/brand.ts';
import type { MessageKind } from '../../protocol/status/trace.ts';
import type { FaultCommandDescriptor } from './descriptor.ts';
import {
  bridgePartitionGroups,
  createLinkFault,
  createNodeIsolationFaults,
  createPartitionFaults,
  ringPartitionGroups,
} from './presets.ts';

export interface IsolateNodesFaultAction {
  readonly type: 'isolate';
  readonly nodes: readonly NodeId[];
  readonly forMs: number | null;
}

/**
 * Fault action: cuts the links between groups of nodes. A node in two groups keeps its links with
 * both.
 */
export interface PartitionNodesFaultAction {
  readonly type: 'partition';
  readonly groups: readonly (readonly NodeId[])[];
  readonly forMs: number | null;
}

/** One direction between two different nodes. */
export interface Link {
  readonly from: NodeId;
  readonly to: NodeId;
}

/** The links from each node of `from` to each other node of `to`. */
export interface LinkSet {
  readonly from: readonly NodeId[];
  readonly to: readonly NodeId[];
  readonly bothWays: boolean;
}

export interface ImpairLinkFaultAction extends LinkSet {
  readonly type: 'link';
  readonly drop: number;
  readonly delayMs: readonly [number, number];
  readonly duplicate: number;
  readonly only?: MessageKind;
  readonly forMs: number | null;
  /**
   * Whether this link fault replaces the newest one on exactly the same links; `undo` then
   * restores the replaced fault.
   */
  readonly instead?: boolean;
}

export type LinkFaultAction =
  IsolateNodesFaultAction | PartitionNodesFaultAction | ImpairLinkFaultAction;

export const formatGroups = (groups: readonly (readonly NodeId[])[]): string =>
  groups.map((group) => group.join(',')).join(' / ');

export const formatLinkEnds = ({ from, to }: Pick<LinkSet, 'from' | 'to'>): string =>
  `${from.join(',')} ${to.join(',')}`;

export function coversLink(set: LinkSet, { from, to }: Link): boolean {
  const isForward = set.from.includes(from) && set.to.includes(to);
  const isBackward = set.bothWays && set.from.includes(to) && set.to.includes(from);
  return from !== to && (isForward || isBackward);
}

export const connectsNodes = (set: LinkSet, one: NodeId, other: NodeId): boolean =>
  coversLink({ ...set, bothWays: true }, { from: one, to: other });

const listEnds = ({ from, to }: LinkSet): readonly NodeId[] => [...new Set([...from, ...to])];

/** Lists each link once, even if the ends overlap, since the delays of two rules would add up. */
export function listLinks(set: LinkSet): readonly Link[] {
  const nodes = listEnds(set);
  return nodes
    .flatMap((from) => nodes.map((to) => ({ from, to })))
    .filter((link) => coversLink(set, link));
}

export const haveSameLinks = (one: LinkSet, other: LinkSet): boolean =>
  listLinks(one).every((link) => coversLink(other, link)) &&
  listLinks(other).every((link) => coversLink(one, link));

export const LINK_FAULTS = {
  isolate: {
    summary: 'Cut nodes off from all the others, in both directions.',
    examples: ['isolate leader', 'isolate n4 --for 30s'],
    needs: 'link-faults',
    affectedNodes: ({ nodes }) => nodes,
    formatCommand: ({ nodes }) => `isolate ${nodes.join(',')}`,
    linkRules: ({ nodes }, all, until) =>
      nodes.flatMap((node) => createNodeIsolationFaults(node, all, until)),
    torture: {
      'isolate-leader': ({ followers, leader }) =>
        followers.length === 0 ? null : { type: 'isolate', nodes: [leader], forMs: null },
    },
  } satisfies FaultCommandDescriptor<IsolateNodesFaultAction>,
  partition: {
    summary: 'Split the cluster into groups that cannot reach each other.',
    examples: [
      'partition n1,n2 / n3,n4,n5',
      'partition leader --for 10s',
      'partition minority',
      'partition ring',
      'partition bridge n3',
    ],
    needs: 'link-faults',
    affectedNodes: ({ groups }) => [...new Set(groups.flat())],
    formatCommand: ({ groups }) => `partition ${formatGroups(groups)}`,
    linkRules: ({ groups }, _, until) => createPartitionFaults(groups, until),
    torture: {
      'partition-leader': ({ all, followers, leader, minority }) =>
        minority < 1 ? null : splitOff([leader, ...followers.slice(0, minority - 1)], all),
      'partition-follower': ({ all, followers, minority }) =>
        minority < 1 ? null : splitOff(followers.slice(0, minority), all),
      // A torture run partitions at least four nodes into a ring: in a smaller one, each node is a
      // neighbour of every other.
      ring: ({ all }) =>
        all.length < 4
          ? null
          : { type: 'partition', groups: ringPartitionGroups(all), forMs: null },
      bridge: ({ all }) => {
        const middle = all[Math.floor(all.length / 2)];
        if (all.length < 3 || middle === undefined) return null;
        return { type: 'partition', groups: bridgePartitionGroups(all, middle), forMs: null };
      },
    },
  } satisfies FaultCommandDescriptor<PartitionNodesFaultAction>,
  link: {
    summary: 'Drop, delay or duplicate messages from some nodes to others.',
    examples: [
      'link n1 n5 --drop 1',
      'link leader n3 --delay 80ms..120ms --both',
      'link leader all --delay 200ms --both',
      'link n2 n3 --drop 20% --duplicate 0.1 --for 1m',
      'link n2 n3 --drop 40% --instead',
      'link leader n4 --drop 1 --only append',
    ],
    needs: 'link-faults',
    affectedNodes: listEnds,
    formatCommand: formatLinkCommand,
    linkRules: (action, _, until) => {
      const { delayMs, drop, duplicate, only } = action;
      const effect = { drop, delayMs, duplicate, ...(only && { only }), until };
      return listLinks(action).map(({ from, to }) => createLinkFault(from, to, effect));
    },
    torture: {
      'one-way': ({ followers: [one], leader, random }) =>
        one === undefined
          ? null
          : impair(leader, one, random.next() < 0.5, { drop: 1, bothWays: false }),
      loss: ({ followers: [one], leader, random }) =>
        one === undefined ? null : impair(leader, one, true, { drop: 0.1 + random.next() * 0.4 }),
      delay: ({ followers: [one], leader, random }) =>
        one === undefined
          ? null
          : impair(leader, one, true, {
              delayMs: [random.integer(5, 50), random.integer(50, 250)],
            }),
      duplication: ({ followers: [, two], leader, random }) =>
        two === undefined
          ? null
          : impair(leader, two, true, { duplicate: 0.3 + random.next() * 0.7, delayMs: [0, 20] }),
    },
  } satisfies FaultCommandDescriptor<ImpairLinkFaultAction>,
};

function splitOff(side: readonly NodeId[], all: readonly NodeId[]): PartitionNodesFaultAction {
  return { type: 'partition', groups: [side, all.filter((id) => !side.includes(id))], forMs: null };
}

/**
 * Creates a link fault between the leader and another node, in both directions unless `effect` says
 * otherwise.
 */
function impair(
  leader: NodeId,
  other: NodeId,
  isFromLeader: boolean,
  effect: Partial<ImpairLinkFaultAction>,
): ImpairLinkFaultAction {
  const [from, to] = isFromLeader ? [leader, other] : [other, leader];
  return {
    type: 'link',
    from: [from],
    to: [to],
    bothWays: true,
    drop: 0,
    delayMs: [0, 0],
    duplicate: 0,
    forMs: null,
    ...effect,
  };
}

function formatLinkCommand({
  bothWays,
  delayMs: [least, most],
  drop,
  duplicate,
  from,
  only,
  to,
}: ImpairLinkFaultAction): string {
  return [
    `link ${formatLinkEnds({ from, to })}`,
    drop > 0 ? `--drop ${drop}` : '',
    most > 0 ? `--delay ${least === most ? `${most}ms` : `${least}ms..${most}ms`}` : '',
    duplicate > 0 ? `--duplicate ${duplicate}` : '',
    only === undefined ? '' : `--only ${only}`,
    bothWays ? '--both' : '',
  ]
    .filter((part) => part !== '')
    .join(' ');
}
