/**
 * Draws member changes for a simulated run: nodes join with empty disks, leave, or change their
 * address, while other faults happen.
 */
import { asNodeId, type NodeId } from '../../../base/brand.ts';
import { createSeededRandom, type RandomSource } from '../../../base/random.ts';
import type { ScheduledSimFault } from './faults.ts';

const MAX_CHANGES = 8;

/**
 * 0 in most seeds, unless `inEverySeed`. Uses its own random stream, so that the other draws do not
 * change.
 */
export function randomMemberChangeCount(seed: number, inEverySeed = false): number {
  const random = createSeededRandom(seed).fork('member changes');
  return random.next() < 0.35 || inEverySeed ? random.integer(1, MAX_CHANGES + 1) : 0;
}

/** Time that a cluster gets to shrink before faults at random times begin. */
export const SHRINK_MS = 3_500;

/**
 * Removes one leader after the other, down to the last voter. No other node takes over, so each
 * completes its own removal.
 */
export const SHRINK_FAULTS: readonly ScheduledSimFault[] = [
  { kind: 'lost-handover', forMs: 3 * SHRINK_MS, atMs: 0 },
  ...[300, 1_500, 2_500, 5_000].map(
    (atMs) => ({ kind: 'remove-member', node: 'leader', atMs }) as const,
  ),
];

export function randomMemberChanges(
  count: number,
  random: RandomSource,
  members: readonly NodeId[],
  { fromMs, endMs }: { readonly fromMs: number; readonly endMs: number },
): readonly ScheduledSimFault[] {
  const present = [...members];
  const anyone = (): NodeId | undefined => present[random.integer(0, present.length)];
  const times = Array.from({ length: count }, () => random.integer(fromMs, endMs)).toSorted(
    (a, b) => a - b,
  );

  const later = random.fork('later');
  let named = members.length;
  return times.flatMap((atMs): readonly ScheduledSimFault[] => {
    const pick = random.next();
    const node = anyone();
    if (pick < 0.1 && node !== undefined) return [{ kind: 'update-member', node, atMs }];
    if (pick < 0.5 && node !== undefined && present.length > 1) {
      const leaves = random.next() < 0.4 ? 'leader' : node;
      if (leaves !== 'leader') present.splice(present.indexOf(leaves), 1);
      const removal: ScheduledSimFault = { kind: 'remove-member', node: leaves, atMs };
      return later.next() < 0.5
        ? [removal]
        : [removal, { kind: 'reuse-name', atMs: later.integer(atMs, endMs) }];
    }

    named += 1;
    const added = asNodeId(`n${named}`);
    present.push(added);
    const addition: ScheduledSimFault = {
      kind: 'add-member',
      node: added,
      staysLearner: random.next() < 0.15,
      atMs,
    };

    const kind = later.next();
    if (kind < 0.25 && node !== undefined && members.length >= 3) {
      return [addition, ...missChange(node, added, atMs, endMs)];
    }
    if (kind < 0.5) return [addition];

    return [
      addition,
      {
        kind: 'promote-member',
        node: added,
        isForced: later.next() < 0.3,
        atMs: later.integer(atMs, endMs),
      },
    ];
  });
}

/** A node is away while another one joins, and finds that one as its leader at the healing. */
function missChange(
  away: NodeId,
  added: NodeId,
  atMs: number,
  endMs: number,
): readonly ScheduledSimFault[] {
  return [
    { kind: 'isolate', node: away, clockRate: 1, forMs: endMs, atMs: atMs - 1 },
    { kind: 'transfer', node: added, atMs: endMs },
  ];
}
