/**
 * Simulated faults that disturb elections: late copies of messages, leaders that soon fail, and
 * changes of the leader at bad moments.
 */
import type { NodeId } from '../../../../base/brand.ts';
import type { MillisecondRange } from '../../machine/disk.ts';
import type { SimLeaderChurnOptions } from '../leader-churn.ts';
import { defineSimFault, defineSimNodeFault } from './descriptor.ts';

/**
 * Simulated faults that are frequent in some seeds: there, a quarter of all faults is of one of
 * these kinds.
 */
export const SIM_DISTURBANCE_FAULTS = {
  /** Simulated fault: delivers late copies of some Raft messages, possibly during a later term. */
  echo: defineSimFault<{
    readonly probability: number;
    readonly delayMs: MillisecondRange;
    readonly forMs: number;
  }>({
    draw: (draw) => {
      draw.linkValues();
      return {
        probability: draw.random.next() * 0.5,
        delayMs: [0, draw.ms(100, 2_500)],
        forMs: draw.ms(500, 3_000),
      };
    },
    inject: (echo, { cluster: { network }, later }) => {
      network.echo = echo;
      later(echo.forMs, () => {
        if (network.echo === echo) network.echo = null;
      });
    },
  }),

  'short-reigns': defineSimFault<SimLeaderChurnOptions & { readonly forMs: number }>({
    draw: (draw) => {
      draw.linkValues();
      const { random } = draw;
      return {
        reach: random.next() < 0.4 ? 0 : random.next() * 0.7,
        reignMs: [0, draw.ms(5, 300)],
        awayMs: [10, draw.ms(50, 1_200)],
        crash: random.next() < 0.6,
        untilCommit: random.next() < 0.5,
        campaigns: random.next() < 0.5 ? 0 : random.next() * 0.6,
        forMs: draw.ms(800, 4_000),
      };
    },
    inject: (options, { leaderChurn, later }) => {
      leaderChurn.begin(options);
      later(options.forMs, () => leaderChurn.end(options));
    },
  }),
};

export const SIM_ELECTION_FAULTS = {
  transfer: defineSimNodeFault<{ readonly node: NodeId }>({
    draw: (draw) => {
      const { id } = draw.nodeValues();
      return id === undefined ? null : { node: id };
    },
    inject: ({ id }, _, { cluster }) => cluster.leader()?.replica?.transferLeadership(id),
  }),

  /** The network loses each message that tells the target of a transfer to campaign. */
  'lost-handover': defineSimFault<{ readonly forMs: number }>({
    inject: ({ forMs }, { cluster: { network }, later }) => {
      network.losesHandovers = true;
      later(forMs, () => {
        network.losesHandovers = false;
      });
    },
  }),

  campaign: defineSimNodeFault<{ readonly node: NodeId }>({
    draw: (draw) => {
      const { id } = draw.nodeValues();
      return id === undefined ? null : { node: id };
    },
    inject: ({ replica }) => replica?.campaign(),
  }),
};
