/** Faults of the clocks of simulated nodes. */

import type { SimNode } from '../../machine/node.ts';
import type { SimFaultContext } from './descriptor.ts';
import { defineSimNodeFault } from './descriptor.ts';
import type { SimFaultTarget } from './fault-randomizer.ts';

/** A correct clock has the rate 1. Leader leases are shortened by the quotient of these two. */
export const SIM_EXTREME_CLOCK_RATES = { slowest: 0.4, fastest: 2 } as const;

export function setSimNodeClockRate(
  { clock }: SimNode,
  rate: number,
  forMs: number,
  { later }: SimFaultContext,
): void {
  clock.setRate(rate);
  later(forMs, () => clock.setRate(1));
}

export interface SimClockStepOptions {
  readonly node: SimFaultTarget;
  readonly byMs: number;
}

export const SIM_CLOCK_FAULTS = {
  'clock-rate': defineSimNodeFault<{
    readonly node: SimFaultTarget;
    readonly rate: number;
    readonly forMs: number;
  }>({
    draw: (draw) => {
      const { node } = draw.nodeValues();
      return {
        node,
        rate: 0.5 + draw.random.next() * (SIM_EXTREME_CLOCK_RATES.fastest - 0.5),
        forMs: draw.ms(200, 4_000),
      };
    },
    inject: (node, { rate, forMs }, context) => setSimNodeClockRate(node, rate, forMs, context),
  }),

  /**
   * Simulated fault: sets the wall clock of a node forward or back by up to an hour; the monotonic
   * clock continues.
   */
  'clock-jump': defineSimNodeFault<SimClockStepOptions>({
    draw: (draw) => ({ node: draw.nodeValues().node, byMs: draw.ms(-3_600_000, 3_600_000) }),
    inject: ({ clock }, { byMs }) => clock.jump(byMs),
  }),

  /**
   * Simulated fault: moves the monotonic clock of a node forward, as if the machine had been
   * suspended.
   */
  'clock-leap': defineSimNodeFault<SimClockStepOptions>({
    draw: (draw) => ({ node: draw.nodeValues().node, byMs: draw.ms(50, 3_000) }),
    inject: ({ clock }, { byMs }) => clock.leap(byMs),
  }),
};
