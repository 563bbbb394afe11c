/** Draws which simulated machines lose their disks and come back with empty ones. */
import type { NodeId } from '../../../base/brand.ts';
import { majority } from '../../../base/majority.ts';
import { createSeededRandom, type RandomSource } from '../../../base/random.ts';
import type { ScheduledSimFault } from './faults.ts';

/**
 * Which simulated nodes may lose their disks. `minority`: so few that no data is lost, and all of
 * them may vote again. `majority`: most nodes at once, after which the cluster must stop serving.
 */
export type SimDiskLossExtent = 'none' | 'minority' | 'majority';

const MAX_LOSSES = 4;

export function chooseSimDiskLossExtent(seed: number, nodes: number): SimDiskLossExtent {
  const share = createSeededRandom(seed).fork('lost disks').next();
  if (nodes === 1 || share >= 0.45) return 'none';
  return share < 0.04 && nodes > 2 ? 'majority' : 'minority';
}

/** `damageable` are the nodes whose disks may fail. */
export function randomDiskLosses(
  lost: SimDiskLossExtent,
  random: RandomSource,
  { all, damageable }: { readonly all: readonly NodeId[]; readonly damageable: readonly NodeId[] },
  { fromMs, endMs }: { readonly fromMs: number; readonly endMs: number },
): readonly ScheduledSimFault[] {
  if (lost === 'none') return [];
  const atMs = (): number => random.integer(fromMs, endMs);
  const drawDowntimes = (nodes: readonly NodeId[]): readonly number[] =>
    nodes.map(() => random.integer(5, 1_500));
  if (lost === 'majority') {
    const nodes = all.slice(0, majority(all.length));
    return [
      {
        kind: 'new-disk',
        isMajority: true,
        nodes,
        awayMs: drawDowntimes(nodes),
        atMs: random.integer((fromMs + endMs) >> 1, endMs),
      },
    ];
  }

  const faults: ScheduledSimFault[] = [];
  for (let left = random.integer(1, MAX_LOSSES + 1); left > 0; left -= 1) {
    // In a simulated cluster of two nodes `damageable` is empty. Then only the first of them may
    // lose its disk.
    const eligible = damageable.length > 0 ? damageable : all.slice(0, 1);
    const nodes =
      random.next() < 0.5
        ? eligible
        : eligible.slice(random.integer(0, eligible.length)).slice(0, 1);
    const fault: ScheduledSimFault = {
      kind: 'new-disk',
      nodes,
      awayMs: drawDowntimes(nodes),
      atMs: atMs(),
    };
    faults.push(fault);
    const [other] = all.filter((id) => !eligible.includes(id));
    if (other === undefined || random.next() < 0.5) continue;
    const shortlyBefore = { node: other, atMs: Math.max(0, fault.atMs - random.integer(0, 300)) };
    const forMs = random.integer(100, 2_000);
    faults.push(
      random.next() < 0.5
        ? { kind: 'pause', ...shortlyBefore, forMs }
        : { kind: 'crash', ...shortlyBefore, downMs: forMs },
    );
  }

  return faults;
}
