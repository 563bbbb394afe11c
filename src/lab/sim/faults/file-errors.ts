/**
 * Draws simulated errors of opening, reading and renaming files. Nodes do that mostly when they start, so each error comes with a
 * restart.
 */
import { asNodeId, type NodeId } from '../../../base/brand.ts';
import type { RandomSource } from '../../../base/random.ts';
import type { ScheduledSimFault } from './faults.ts';

const SHARE_OF_SEEDS = 0.3;
const MAX_ERRORS = 6;
/** File operations that may succeed before the injected error: about as many as a start needs. */
const MAX_PASSED = 12;

/** `random` must be used for nothing else, so that the seed's other faults do not depend on these. */
export function randomFileErrors(nodes: number, endMs: number, random: RandomSource): readonly ScheduledSimFault[] {
  if (random.next() >= SHARE_OF_SEEDS) return [];
  const kinds = ['open-error', 'read-error', 'rename-error'] as const;
  return Array.from({ length: random.integer(1, MAX_ERRORS + 1) }, () => {
    const node: NodeId | 'leader' = random.next() < 0.3 ? 'leader' : asNodeId(`n${random.integer(1, nodes + 1)}`);
    return {
      kind: kinds[random.integer(0, kinds.length)] ?? 'read-error',
      node,
      passed: random.integer(0, MAX_PASSED),
      downMs: random.integer(20, 1_000),
      atMs: random.integer(0, endMs),
    };
  });
}
