import { describe, expect, it } from 'vitest';
import { ELECTION_MS } from '../../support/core-cluster.ts';
import { CALM_LIMIT_MS, CoreStorm, type Wipes } from '../../support/core-storm.ts';
import { searchCases, searchSize } from '../../support/search-size.ts';

/**
 * CoreCluster checks Raft's invariants after every step: a committed entry that is forgotten ends
 * the storm.
 */
function storms(
  size: number,
  seeds: number,
  wipes: Wipes,
  leases: { readonly leaseMs?: number } = {},
) {
  const total = { committed: 0, wipes: 0 };
  for (let seed = 1; seed <= seeds; seed += 1) {
    try {
      const storm = new CoreStorm(size, seed, leases, wipes);
      const report = storm.run(6_000);
      if (wipes === 'minority') storm.calm(CALM_LIMIT_MS);
      total.committed += report.committed;
      total.wipes += report.wipes;
    } catch (error) {
      throw new Error(
        `${size} nodes, seed ${seed}: ${error instanceof Error ? error.message : error}`,
        { cause: error },
      );
    }
  }

  return total;
}

describe('Nodes that come back with an empty disk', () => {
  it.each(searchCases([2, 3, 4, 5, 6], [3, 4]))(
    'cost %i nodes no committed entry, and get their votes again, while the others are whole',
    (size) => {
      const seeds = searchSize(60, 40);
      const total = storms(size, seeds, 'minority');
      expect(total.committed).toBeGreaterThan(seeds * 5);
      expect(total.wipes).toBeGreaterThan(seeds);
    },
    30_000,
  );

  it.each(searchCases([3, 4, 5], [3]))(
    'make %i nodes halt rather than forget, while one disk is left',
    (size) => {
      const seeds = searchSize(100, 40);
      const total = storms(size, seeds, 'any');
      expect(total.committed).toBeGreaterThan(seeds * 3);
      expect(total.wipes).toBeGreaterThan(seeds);
    },
    30_000,
  );

  it('do not vote while a lease may rest on an answer of their former disk', () => {
    const seeds = searchSize(100, 40);
    const total = storms(5, seeds, 'minority', { leaseMs: ELECTION_MS });
    expect(total.wipes).toBeGreaterThan(seeds);
  }, 30_000);
});
