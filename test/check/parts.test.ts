import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { createSeededRandom } from '../../src/base/random.ts';
import { compareByCodePoints } from '../../src/check/key-span.ts';
import { LinearizedOperationSet } from '../../src/check/linearized-operation-set.ts';
import { UnclaimedRevisions } from '../../src/check/revision-gaps.ts';
import { VisitedStates } from '../../src/check/visited-states.ts';
import { anyCodePoint } from '../support/code-points.ts';

/** A walk of a search: places and takes back, mostly at the front. */
function walk(
  seed: number,
  visit: (placed: LinearizedOperationSet, model: ReadonlySet<number>) => void,
): void {
  const random = createSeededRandom(seed);
  const unending = Array.from({ length: 150 }, () => random.next() < 0.2);
  const placed = new LinearizedOperationSet(unending);
  const order: number[] = [];
  for (let step = 0; step < 400; step += 1) {
    const missing = [...unending.keys()].filter((at) => !order.includes(at));
    const next = missing[random.integer(0, 6)];
    if (random.next() < 0.6 && next !== undefined) {
      placed.add(next);
      order.push(next);
    } else {
      const last = order.pop();
      if (last !== undefined) placed.remove(last);
    }
    visit(placed, new Set(order));
  }
}

describe('the set of placed operations', () => {
  it('writes equal words for equal sets, and only for them, within its size', async () => {
    await fc.assert(
      fc.property(fc.integer(), (seed) => {
        const written = new Map<string, string>();
        const hashes = new Map<string, number>();
        walk(seed, (placed, model) => {
          const target = new Int32Array(64).fill(7);
          const end = placed.write(target, 0);
          expect(end).toBe(placed.size);
          const words = target.subarray(0, end).join();
          const name = [...model].sort((a, b) => a - b).join();
          expect(written.get(words) ?? name).toBe(name);
          expect(hashes.get(name) ?? placed.hash).toBe(placed.hash);
          written.set(words, name);
          hashes.set(name, placed.hash);
        });

        expect(new Set(written.values()).size).toBe(written.size);
      }),
      { numRuns: 5 },
    );
  });
});

describe('the cache of configurations', () => {
  it('recognises each visited configuration, and no other', () => {
    for (const seed of [1, 2, 3]) {
      const cache = new VisitedStates();
      const known = new Set<string>();
      const nameOf = (model: ReadonlySet<number>, state: number): string =>
        `${state}: ${[...model].sort((x, y) => x - y).join()}`;
      walk(seed, (placed, model) => {
        const state = model.size % 3;
        expect(cache.add(placed, state)).toBe(!known.has(nameOf(model, state)));
        known.add(nameOf(model, state));
      });
      expect(known.size).toBeGreaterThan(100);
      walk(seed, (placed, model) => expect(cache.add(placed, model.size % 3)).toBe(false));
    }
  });

  it('distinguishes configurations with the same hash', () => {
    const cache = new VisitedStates();
    const forged = (word: number) => ({
      hash: 42,
      size: 1,
      write: (target: Int32Array, at: number) => {
        target[at] = word;
        return at + 1;
      },
    });

    for (let word = 0; word < 2_000; word += 1) expect(cache.add(forged(word), 0)).toBe(true);
    for (let word = 0; word < 2_000; word += 1) expect(cache.add(forged(word), 0)).toBe(false);
    expect(cache.add(forged(5), 1)).toBe(true);
  });
});

describe('free revisions', () => {
  it('are the lowest unclaimed ones, each returned once', () => {
    const free = new UnclaimedRevisions([1, 2, 4, 5, 8]);
    expect(free.firstIn(0, 2)).toBeNull();
    expect(free.firstIn(0, 9)).toBe(3);
    free.take(3);
    expect(free.firstIn(0, 9)).toBe(6);
    expect(free.firstIn(6, 9)).toBe(7);
    expect(free.firstIn(7, 8)).toBeNull();
    expect(free.firstIn(8, 9)).toBe(9);
  });
});

describe('the order of keys', () => {
  it('is that of their bytes', async () => {
    await fc.assert(
      fc.property(fc.string({ unit: anyCodePoint }), fc.string({ unit: anyCodePoint }), (a, b) => {
        expect(Math.sign(compareByCodePoints(a, b))).toBe(
          Math.sign(Buffer.compare(Buffer.from(a), Buffer.from(b))),
        );
      }),
    );
  });
});
