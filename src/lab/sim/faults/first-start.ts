/**
 * The first start of a simulated cluster: when its nodes start, and how they learn that the cluster
 * is new.
 */

import { majority } from '../../../base/majority.ts';
import { createSeededRandom } from '../../../base/random.ts';

export interface SimClusterFirstStartPlan {
  /**
   * True: an operator says that the simulated cluster is new. False: the nodes find out by asking
   * each other.
   */
  readonly isConfirmed: boolean;
  /**
   * Whether the first member campaigns as soon as a majority is up, instead of after an election
   * timeout.
   */
  readonly campaigns: boolean;
  readonly delaysMs: readonly number[];
}

export const SIM_IMMEDIATE_FIRST_START: SimClusterFirstStartPlan = {
  isConfirmed: true,
  campaigns: false,
  delaysMs: [],
};

const LONGEST_DELAY_MS = 1_500;

/**
 * Draws how a new simulated cluster starts. Uses its own random stream, so that other draws of the
 * seed do not change.
 */
export function randomFirstStart(seed: number, nodes: number): SimClusterFirstStartPlan {
  const random = createSeededRandom(seed).fork('first start');
  if (random.next() < 0.5) return SIM_IMMEDIATE_FIRST_START;

  const isConfirmed = random.next() < 0.4;
  const isTogether = random.next() < 0.3;
  const first = majority(nodes);
  const delay = (index: number): number => {
    // A majority of the simulated nodes is launched first, as the command `start` does with large
    // stores.
    if (isTogether || (isConfirmed && index < first)) return random.next() * 20;
    return random.next() * LONGEST_DELAY_MS;
  };

  return {
    isConfirmed,
    campaigns: isConfirmed,
    delaysMs: Array.from({ length: nodes }, (_, index) => delay(index)),
  };
}
