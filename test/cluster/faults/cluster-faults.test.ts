import { describe, expect, it } from 'vitest';
import { asNodeId } from '../../../src/base/brand.ts';
import { createSeededRandom } from '../../../src/base/random.ts';
import {
  formatFaultCommand,
  listLinksCutByFault,
  listNodesAffectedByFault,
} from '../../../src/cluster/faults/cluster-faults.ts';
import type { TortureFaultTargets } from '../../../src/cluster/faults/descriptor.ts';
import { LINK_FAULTS, type LinkFaultAction } from '../../../src/cluster/faults/link-faults.ts';
import { parseFault } from '../../../src/cluster/faults/parse-fault.ts';

const ALL = ['n1', 'n2', 'n3', 'n4', 'n5'].map(asNodeId);

function targets(seed: number): TortureFaultTargets {
  const [leader = asNodeId('n1'), ...followers] = ALL;
  return {
    leader,
    followers,
    all: ALL,
    minority: 2,
    damaged: new Set(),
    random: createSeededRandom(seed),
    seed,
  };
}

type Draw = (targets: TortureFaultTargets) => LinkFaultAction | null;
const DRAWS = Object.values(LINK_FAULTS).flatMap(({ torture }) => Object.entries<Draw>(torture));

describe('a fault of links', () => {
  it.each(DRAWS)('%s is parsed back from its command', (_, draw) => {
    for (let seed = 1; seed <= 20; seed += 1) {
      const action = draw(targets(seed));
      if (action === null) throw new Error('five nodes are enough for every fault');
      const cut = listLinksCutByFault(action, ALL);
      expect(
        parseFault(action.type, formatFaultCommand(action), listNodesAffectedByFault(action)),
      ).toEqual(action);
      expect(cut.length > 0).toBe(action.type !== 'link' || action.drop === 1);
    }
  });

  it('has no effect where another release wrote an unknown kind or flag', () => {
    const link = parseFault('link', 'link n1 n2 --delay soon --drop half --jitter 3', []);
    expect(link).toMatchObject({ from: ['n1'], to: ['n2'], delayMs: [0, 0], drop: 0 });
    expect(listLinksCutByFault(parseFault('flood' as never, 'flood n1', ALL), ALL)).toEqual([]);
  });
});
