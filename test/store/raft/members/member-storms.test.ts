import { describe, expect, it } from 'vitest';
import { ELECTION_MS } from '../../../support/core-cluster.ts';
import { CALM_LIMIT_MS, CoreStorm, type Wipes } from '../../../support/core-storm.ts';
import { RUNS_FULL_SEARCHES, searchCases } from '../../../support/search-size.ts';

/**
 * CoreCluster checks Raft's invariants after every step; in the end all members must apply one more
 * entry.
 */
function storms(
  size: number,
  seeds: number,
  wipes: Wipes,
  leases: { readonly leaseMs?: number } = {},
) {
  const total = { committed: 0, changes: 0, wipes: 0 };
  for (let seed = 1; seed <= seeds; seed += 1) {
    try {
      const storm = new CoreStorm(size, seed, leases, wipes, true);
      const report = storm.run(6_000);
      storm.calm(CALM_LIMIT_MS);
      total.committed += report.committed;
      total.changes += report.changes;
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

describe('members that change in any weather', () => {
  it.each(searchCases([1, 2, 3, 5], [3]))(
    'lose no committed entry and go on, from %i nodes on',
    (size) => {
      // Large clusters commit less in the same time.
      const total = storms(size, size < 5 ? 60 : 100, 'none');
      expect(total.committed).toBeGreaterThan(1_000);
      expect(total.changes).toBeGreaterThan(120);
    },
    30_000,
  );

  it.each(searchCases([3, 4], [3]))(
    'may lose a minority of the disks, from %i nodes on',
    (size) => {
      const total = storms(size, size < 4 ? 60 : 80, 'minority');
      expect(total.changes).toBeGreaterThan(120);
      expect(total.wipes).toBeGreaterThan(100);
    },
    30_000,
  );

  it.runIf(RUNS_FULL_SEARCHES)(
    'read by lease what is newest',
    () => {
      expect(storms(3, 60, 'none', { leaseMs: ELECTION_MS }).changes).toBeGreaterThan(50);
    },
    30_000,
  );
});
