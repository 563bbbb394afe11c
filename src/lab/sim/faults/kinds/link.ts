/**
 * Faults of the network between simulated nodes: partitions, lost, late, repeated and reordered
 * messages, closed connections.
 */
import type { NodeId } from '../../../../base/brand.ts';
import { majority } from '../../../../base/majority.ts';
import {
  createLinkFault,
  createNodeIsolationFaults,
  createPartitionFaults,
  toBidirectionalLinkFaults,
} from '../../../../cluster/faults/presets.ts';
import type { LinkFault } from '../../../../protocol/fault/plan.ts';
import type { MillisecondRange } from '../../machine/disk.ts';
import { SIM_EXTREME_CLOCK_RATES, setSimNodeClockRate } from './clock.ts';
import { defineSimFault, defineSimNodeFault, type SimFaultDescriptor } from './descriptor.ts';
import type { FaultRandomizer, SimFaultTarget } from './fault-randomizer.ts';

export interface SimPartitionOptions {
  readonly groups: readonly (readonly NodeId[])[];
  readonly forMs: number;
}

export interface SimNodePair {
  readonly from: NodeId;
  readonly to: NodeId;
}

const definePartition = (hasBridge: boolean): SimFaultDescriptor<SimPartitionOptions> =>
  defineSimFault({
    draw: (draw) => {
      const { forMs } = draw.linkValues();
      return draw.nodes.length < 3 ? null : { groups: draw.twoGroups(hasBridge), forMs };
    },
    inject: ({ groups, forMs }, { cluster, disturbLinks }) => {
      // Nodes that joined later are dealt out to the groups.
      const joined = [...cluster.nodes.keys()].filter((id) => !groups.flat().includes(id));
      const all = groups.map((group, index) => [
        ...group,
        ...joined.filter((_, i) => i % groups.length === index),
      ]);
      disturbLinks(createPartitionFaults(all), forMs);
    },
  });

const defineFaultOfAllLinks = <Options extends object>(
  drawOptions: (draw: FaultRandomizer) => Options,
  toFault: (options: Options) => Parameters<typeof createLinkFault>[2],
): SimFaultDescriptor<Options & { readonly forMs: number }> =>
  defineSimFault({
    draw: (draw) => {
      const { forMs } = draw.linkValues();
      return { ...drawOptions(draw), forMs };
    },
    inject: (options, { disturbLinks }) =>
      disturbLinks(
        toBidirectionalLinkFaults(createLinkFault('*', '*', toFault(options))),
        options.forMs,
      ),
  });

/**
 * Draws the clock rate of an isolated simulated leader: with a slow clock it considers itself
 * leader for longer.
 */
function drawIsolatedClockRate({ random, clocksRunAlike }: FaultRandomizer): number {
  const rate = random.next() < 0.4 ? SIM_EXTREME_CLOCK_RATES.slowest + random.next() * 0.2 : 1;
  return clocksRunAlike ? 1 : rate;
}

export const SIM_LINK_FAULTS = {
  isolate: defineSimFault<{
    readonly node: SimFaultTarget;
    readonly clockRate: number;
    readonly forMs: number;
  }>({
    draw: (draw) => {
      const { forMs } = draw.linkValues();
      return { node: draw.target(), clockRate: drawIsolatedClockRate(draw), forMs };
    },
    inject: ({ node: target, clockRate, forMs }, context) => {
      const node = context.find(target);
      if (node !== null && clockRate !== 1) setSimNodeClockRate(node, clockRate, forMs, context);
      const isolated: readonly LinkFault[] =
        node === null ? [] : createNodeIsolationFaults(node.id, [...context.cluster.nodes.keys()]);
      context.disturbLinks(isolated, forMs);
    },
  }),

  partition: definePartition(false),
  /** Simulated fault: a network partition in which one node reaches both groups. */
  bridge: definePartition(true),

  /**
   * A partition that also loses the messages in transit. The node stays alone, or with a bare
   * majority of one half of its configuration that has as few voters of the other half as possible.
   */
  split: defineSimNodeFault<{
    readonly node: SimFaultTarget;
    readonly keeps: 'none' | 'voters' | 'outgoing';
    readonly forMs: number;
  }>({
    inject: (node, { keeps, forMs }, { cluster, disturbLinks }) => {
      const { voters = [], outgoing = [] } = node.replica?.coreStatus().configuration ?? {};
      const half = { none: [], voters, outgoing }[keeps];
      const rank = (id: NodeId): number =>
        id === node.id ? -1 : Number(voters.includes(id) && outgoing.includes(id));
      const near = [
        node.id,
        ...half.toSorted((a, b) => rank(a) - rank(b)).slice(0, majority(half.length)),
      ];
      const far = [...cluster.nodes.keys()].filter((id) => !near.includes(id));
      for (const a of near) for (const b of far) cluster.network.loseMessages(a, b);
      disturbLinks(createPartitionFaults([near, far]), forMs);
    },
  }),

  /** Simulated fault: the network drops all messages that a node sends, or all that it receives. */
  'one-way': defineSimFault<{
    readonly node: SimFaultTarget;
    readonly direction: 'out' | 'in';
    readonly forMs: number;
  }>({
    draw: (draw) => {
      const { forMs } = draw.linkValues();
      return { node: draw.target(), direction: draw.random.next() < 0.5 ? 'out' : 'in', forMs };
    },
    inject: ({ node: target, direction, forMs }, { find, disturbLinks }) => {
      const id = find(target)?.id;
      const [from, to] = direction === 'out' ? [id, '*' as const] : ['*' as const, id];
      disturbLinks(
        from === undefined || to === undefined ? [] : [createLinkFault(from, to, { drop: 1 })],
        forMs,
      );
    },
  }),

  'one-link': defineSimFault<SimNodePair & { readonly forMs: number }>({
    draw: (draw) => {
      const { from, to, forMs } = draw.linkValues();
      return from === undefined || to === undefined ? null : { from, to, forMs };
    },
    inject: ({ from, to, forMs }, { disturbLinks }) =>
      disturbLinks([createLinkFault(from, to, { drop: 1 })], forMs),
  }),

  loss: defineFaultOfAllLinks(
    ({ random }) => ({ probability: 0.01 + random.next() * 0.4 }),
    ({ probability }) => ({ drop: probability }),
  ),
  duplication: defineFaultOfAllLinks(
    ({ random }) => ({ probability: random.next() * 0.6 }),
    ({ probability }) => ({ duplicate: probability, delayMs: [0, 5] }),
  ),
  delay: defineFaultOfAllLinks(
    (draw): { readonly delayMs: MillisecondRange } => {
      const ms = draw.ms(5, 250);
      return { delayMs: [ms, ms] };
    },
    ({ delayMs }) => ({ delayMs }),
  ),
  /**
   * Simulated fault: the network delays each message by its own time, so that messages overtake
   * each other.
   */
  reordering: defineFaultOfAllLinks(
    (draw): { readonly delayMs: MillisecondRange } => ({ delayMs: [0, draw.ms(5, 400)] }),
    ({ delayMs }) => ({ delayMs }),
  ),

  /** Simulated fault: closes the connection between two nodes. Both notice it. */
  reset: defineSimFault<SimNodePair>({
    draw: (draw) => {
      const { from, to } = draw.linkValues();
      return from === undefined || to === undefined ? null : { from, to };
    },
    inject: ({ from, to }, { cluster }) => cluster.network.reset(from, to),
  }),
};
