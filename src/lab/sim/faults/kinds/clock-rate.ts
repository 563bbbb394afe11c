/** Sets the clock rates of simulated nodes. */
import type { SimNode } from '../../machine/node.ts';
import type { SimFaultContext } from './descriptor.ts';

/**
 * Slowest and fastest rate that a fault may set for a simulated clock; 1 is correct. Leader leases are shortened by their
 * quotient.
 */
export const SIM_EXTREME_CLOCK_RATES = { slowest: 0.4, fastest: 2 } as const;

/** Lets the clock of a simulated node run at `rate` for `forMs` of virtual time. */
export function setSimNodeClockRate({ clock }: SimNode, rate: number, forMs: number, { later }: SimFaultContext): void {
  clock.setRate(rate);
  later(forMs, () => clock.setRate(1));
}
