import { describe, expect, it } from 'vitest';
import { asNodeId } from '../../../src/base/brand.ts';
import { createSeededRandom } from '../../../src/base/random.ts';
import { formatFaultCommand, listLinksCutByCommand, listLinksCutByFault } from '../../../src/store/fault/cluster-faults.ts';
import type { TortureFaultTargets } from '../../../src/store/fault/descriptor.ts';
import { LINK_FAULTS, type LinkFaultAction } from '../../../src/store/fault/link-faults.ts';

const ALL = ['n1', 'n2', 'n3', 'n4', 'n5'].map(asNodeId);

function targets(seed: number): TortureFaultTargets {
  const [leader = asNodeId('n1'), ...followers] = ALL;
  return { leader, followers, all: ALL, minority: 2, damaged: new Set(), random: createSeededRandom(seed), seed };
}

type Draw = (targets: TortureFaultTargets) => LinkFaultAction | null;
const DRAWS = Object.values(LINK_FAULTS).flatMap(({ torture }) => Object.entries<Draw>(torture));

describe('a fault of links', () => {
  it.each(DRAWS)('%s is known by its command: the same links are cut', (_, draw) => {
    for (let seed = 1; seed <= 20; seed += 1) {
      const action = draw(targets(seed));
      if (action === null) throw new Error('five nodes are enough for every fault');
      const cut = listLinksCutByFault(action, ALL);
      expect(listLinksCutByCommand(action.type, formatFaultCommand(action), ALL).toSorted()).toEqual(cut.toSorted());
      expect(cut.length > 0).toBe(action.type !== 'link' || action.drop === 1);
    }
  });
});
