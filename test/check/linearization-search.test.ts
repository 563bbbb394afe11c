import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { createSeededRandom } from '../../src/base/random.ts';
import { splitByKeys } from '../../src/check/groups.ts';
import type { RecordedOperation } from '../../src/check/history.ts';
import { checkLinearizability } from '../../src/check/linearizability-checker.ts';
import { LinearizationSearch } from '../../src/check/linearization-search.ts';
import { isLinearizableByRevision } from '../../src/check/suggested-order.ts';
import { searchSize } from '../support/search-size.ts';
import { isLinearizable } from './brute-force.ts';
import { cas, del, get, LIES, type LifeOptions, life, mutate, put, range } from './histories.ts';

/** By the search alone: the quick rules must not help it out. */
function searched(history: readonly RecordedOperation[]): boolean {
  return splitByKeys(history).every(
    (group) => new LinearizationSearch(group).run(1_000_000) === 'linearizable',
  );
}

const SMALL: LifeOptions = {
  operations: 7,
  processes: 3,
  keys: 2,
  unknown: 0.3,
  ranges: true,
  unique: false,
  revisions: false,
};

const lives = fc.record({
  seed: fc.integer(),
  operations: fc.integer({ min: 1, max: 7 }),
  processes: fc.integer({ min: 1, max: 5 }),
  keys: fc.integer({ min: 1, max: 3 }),
  unknown: fc.constantFrom(0, 0.3, 0.6),
  ranges: fc.boolean(),
  unique: fc.boolean(),
  transactions: fc.boolean(),
  lies: fc.integer({ min: 0, max: 3 }),
});

// The bug: the search gave up on one history in eight when many clients wrote at once. The order of
// the revisions explains them.
describe('the order that revisions suggest', () => {
  it('is accepted only for linearizable histories, and for most histories of a correct store', async () => {
    const runs = searchSize(4_000);
    const seen = { honest: 0, explained: 0, liesExplained: 0, liesRefused: 0 };
    await fc.assert(
      fc.property(lives, ({ seed, lies, ...options }) => {
        const random = createSeededRandom(seed);
        let history = life(random, { ...options, revisions: true });
        for (let lie = 0; lie < lies; lie += 1) history = mutate(history, random);
        const explained = splitByKeys(history).every(isLinearizableByRevision);
        if (explained) expect(isLinearizable(history)).toBe(true);
        if (lies === 0) seen.honest += 1;
        if (lies === 0 && explained) seen.explained += 1;
        if (lies > 0) seen[explained ? 'liesExplained' : 'liesRefused'] += 1;
      }),
      { numRuns: runs },
    );

    expect(seen.explained).toBeGreaterThan(seen.honest * 0.8);
    expect(seen.liesExplained).toBeGreaterThan(runs / 40);
    expect(seen.liesRefused).toBeGreaterThan(runs / 8);
  }, 60_000);

  // On a slow machine, the torture test's clients overlap so much that the full search gave up.
  it('explains most crowded histories with transactions and many unknown outcomes', () => {
    const options = {
      operations: 400,
      processes: 32,
      keys: 4,
      unknown: 0.15,
      ranges: true,
      unique: true,
      transactions: true,
    };

    const histories = Array.from({ length: 10 }, (_, at) =>
      life(createSeededRandom(at + 1), { ...options, revisions: true }),
    );

    const explained = histories.filter((history) =>
      splitByKeys(history).every(isLinearizableByRevision),
    );

    expect(explained.length).toBeGreaterThanOrEqual(8);
  });

  it('finds the one delete that a limited range has seen, among many writes that were lost', () => {
    const lost = Array.from({ length: 30 }, (_, at) =>
      put(`lost ${at}`, [0, null], `k${at % 3}`, `v${at}`),
    );
    const answer = { kvs: [{ key: 'k0', value: 'a' }], count: 1, more: false };
    const history = [
      put('writer', [0, 1], 'k0', 'a', { revision: 1 }),
      put('writer', [2, 3], 'k1', 'b', { revision: 2 }),
      ...lost,
      del('deleter', [4, null], 'k1', null),
      range('reader', [5, 6], { limit: 2 }, answer, { revision: 3 }),
    ];

    expect(splitByKeys(history).every(isLinearizableByRevision)).toBe(true);
  });
});

describe('a long chain of writes of unknown outcome', () => {
  const chain = (length: number): RecordedOperation[] => [
    ...Array.from({ length }, (_, at) =>
      cas(`c${at}`, [at, null], ['k', at === 0 ? null : `v${at - 1}`, `v${at}`], null),
    ),
    get('reader', [length, length + 1], 'k', `v${length - 1}`, { revision: length }),
  ];

  it('is ordered without a search, up to the limit', () => {
    expect(splitByKeys(chain(2_000)).every(isLinearizableByRevision)).toBe(true);
    expect(splitByKeys(chain(2_001)).every(isLinearizableByRevision)).toBe(false);
  });
});

describe('the search', () => {
  it('agrees with brute force on thousands of small histories', async () => {
    const runs = searchSize(4_000);
    let rejected = 0;
    await fc.assert(
      fc.property(lives, ({ seed, lies, ...options }) => {
        const random = createSeededRandom(seed);
        let history = life(random, { ...options, revisions: false });
        for (let lie = 0; lie < lies; lie += 1) history = mutate(history, random);
        const truth = isLinearizable(history);
        rejected += truth ? 0 : 1;
        expect(searched(history)).toBe(truth);
        expect(checkLinearizability(history).verdict).toBe(
          truth ? 'linearizable' : 'not-linearizable',
        );
      }),
      { numRuns: runs },
    );

    // A property that never meets a bad history would prove nothing.
    expect(rejected).toBeGreaterThan(runs / 8);
  }, 60_000);

  it.each(Object.keys(LIES))(
    'detects %s wherever brute force does',
    (kind) => {
      const seen = { rejected: 0, accepted: 0 };
      const seeds = searchSize(1_200);
      for (let seed = 1; seed <= seeds; seed += 1) {
        const random = createSeededRandom(seed);
        const options = {
          ...SMALL,
          operations: random.integer(4, 9),
          keys: random.integer(1, 3),
          unique: seed % 2 === 0,
        };
        const lie = LIES[kind]?.(life(random, options), random) ?? null;
        if (lie === null) continue;
        const truth = isLinearizable(lie);
        expect(checkLinearizability(lie).verdict, `seed ${seed}`).toBe(
          truth ? 'linearizable' : 'not-linearizable',
        );
        expect(searched(lie), `seed ${seed}`).toBe(truth);
        seen[truth ? 'accepted' : 'rejected'] += 1;
      }

      // Some lies cannot be told from the truth; hundreds can.
      expect(seen.rejected).toBeGreaterThan(seeds / 12);
    },
    60_000,
  );

  it('accepts the histories of a correct store', async () => {
    await fc.assert(
      fc.property(
        fc.integer(),
        fc.constantFrom(0, 0.05, 0.3),
        fc.boolean(),
        fc.boolean(),
        (seed, unknown, ranges, transactions) => {
          const options = {
            transactions,
            ...SMALL,
            operations: 300,
            processes: 6,
            keys: 3,
            unknown,
            ranges,
            unique: seed % 2 === 0,
            revisions: true,
          };

          expect(checkLinearizability(life(createSeededRandom(seed), options))).toMatchObject({
            verdict: 'linearizable',
            violations: [],
          });
        },
      ),
      { numRuns: searchSize(150) },
    );
  }, 60_000);

  // The bug: ranges over many keys and many unknown outcomes took a million configurations, and the
  // search gave up.
  it('does not try every subset of the deletes that no read has observed', () => {
    const keys = Array.from({ length: 12 }, (_, at) => `k${String(at).padStart(2, '0')}`);
    const rows = (from: number) => ({
      kvs: keys.slice(from).map((key) => ({ key, value: key })),
      more: false,
    });

    const history = [
      ...keys.map((key, at) => put('c1', [at * 2, at * 2 + 1], key, key)),
      ...keys.map((key, at) => del(`d${at}`, [50, null], key, null)),
      ...Array.from({ length: 40 }, (_, at) =>
        range('c1', [100 + at * 2, 101 + at * 2], {}, rows(0)),
      ),
      ...keys.map((_, at) => range('c1', [200 + at * 2, 201 + at * 2], {}, rows(at + 1))),
    ];

    expect(checkLinearizability(history, { budget: 100 })).toMatchObject({
      verdict: 'linearizable',
    });

    const back = range('c1', [300, 301], {}, rows(11));
    expect(checkLinearizability([...history, back], { budget: 1_000 })).toMatchObject({
      verdict: 'not-linearizable',
    });
  });
});
