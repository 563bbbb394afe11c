/**
 * The schedule of faults in a torture test: the same for the same seed and kinds. The nodes that a
 * fault hits depend on the leader of that moment.
 */
import { createSeededRandom, type RandomSource } from '../../base/random.ts';
import { EXCLUSIVE_FAULTS, type TortureFaultKind } from './kinds.ts';

export interface PlannedTortureFault {
  readonly kind: TortureFaultKind;
  /** Seed for all other choices of the planned fault: nodes, delays, lost data. */
  readonly seed: number;
}

export interface TortureEpochFaultPlan {
  readonly number: number;
  readonly faults: readonly PlannedTortureFault[];
  readonly holdMs: number;
}

const HOLD_MS = [800, 2_400] as const;
/** Probability that an epoch of a torture test has two faults, if both may be combined. */
const TOGETHER = 0.4;

/**
 * Generates the epochs of a torture test without end. Every kind of fault comes once before any
 * repeats.
 */
export function* generateTortureEpochs(
  seed: number,
  kinds: readonly TortureFaultKind[],
): Generator<TortureEpochFaultPlan, never> {
  const random = createSeededRandom(seed).fork('torture');
  let deck: TortureFaultKind[] = [];
  for (let number = 1; ; number += 1) {
    if (deck.length === 0) deck = shuffleItems(kinds, random);
    const first = deck.shift();
    const taken = first === undefined ? [] : [first];
    const [next] = deck;
    const mayPair =
      first !== undefined &&
      !EXCLUSIVE_FAULTS.includes(first) &&
      next !== undefined &&
      !EXCLUSIVE_FAULTS.includes(next);
    if (random.next() < TOGETHER && mayPair) taken.push(...deck.splice(0, 1));
    const faults = taken.map((kind) => ({ kind, seed: random.integer(0, 2 ** 32) }));
    yield { number, faults, holdMs: random.integer(HOLD_MS[0], HOLD_MS[1]) };
  }
}

export function shuffleItems<T>(all: readonly T[], random: RandomSource): T[] {
  const left = [...all];
  for (let last = left.length - 1; last > 0; last -= 1) {
    const other = random.integer(0, last + 1);
    const a = left[last];
    const b = left[other];
    if (a !== undefined && b !== undefined) [left[last], left[other]] = [b, a];
  }
  return left;
}
