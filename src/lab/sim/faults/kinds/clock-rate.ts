/** Sets the clock rates of simulated nodes. */
import type { SimNode } from '../../machine/node.ts';
import type { SimFaultContext } from './descriptor.ts';

/** A correct clock has the rate 1. Leader leases are shortened by the quotient of these two. */
export const SIM_EXTREME_CLOCK_RATES = { slowest: 0.4, fastest: 2 } as const;

export function setSimNodeClockRate({ clock }: SimNode, rate: number, forMs: number, { later }: SimFaultContext): void {
  clock.setRate(rate);
  later(forMs, () => clock.setRate(1));
}
