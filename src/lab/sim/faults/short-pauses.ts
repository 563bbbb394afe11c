/** Draws the constant short pauses that some seeds add to their other faults. */
import { createSeededRandom, type RandomSource } from '../../../base/random.ts';
import { createSimNodeIds } from '../machine/node-settings.ts';
import type { ScheduledSimFault } from './faults.ts';

const SHARE_OF_SEEDS = 0.25;
/** An ordinary full disk begins to refuse writes only once, which seldom happens during a pause. */
const SHARE_OF_FULL_DISKS = 0.4;
const PAUSES = { kind: 'short-pauses', onMs: [2, 30], offMs: [2, 20] } as const;
const FULL_DISK = {
  kind: 'nearly-full-disk',
  onMs: [100, 400],
  offMs: [200, 700],
  delayMs: [10, 40],
} as const;

/** Uses its own random stream, so that the other draws of the seed do not change. */
export function hasShortPauses(seed: number): boolean {
  return createSeededRandom(seed).fork('has pauses').next() < SHARE_OF_SEEDS;
}

export function drawShortPauses(
  nodes: number,
  endMs: number,
  random: RandomSource,
): readonly ScheduledSimFault[] {
  return createSimNodeIds(nodes).flatMap((node): readonly ScheduledSimFault[] => {
    const atMs = Math.floor((random.next() * endMs) / 10);
    const scope = { node, atMs, forMs: endMs - atMs };
    const pauses = { ...scope, ...PAUSES, seed: random.integer(0, 2 ** 16) };
    if (random.next() >= SHARE_OF_FULL_DISKS) return [pauses];
    return [pauses, { ...scope, ...FULL_DISK, seed: random.integer(0, 2 ** 16) }];
  });
}
