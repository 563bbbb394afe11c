/**
 * The checker trusts every history that the order of revisions accepts, so a wrong acceptance would
 * hide a bug of the store.
 */
import { expect, it } from 'vitest';
import { createSeededRandom, type RandomSource } from '../../src/base/random.ts';
import { splitByKeys } from '../../src/check/groups.ts';
import type { RecordedOperation } from '../../src/check/history.ts';
import { isLinearizableByRevision } from '../../src/check/suggested-order.ts';
import { searchSize } from '../support/search-size.ts';
import { isLinearizable } from './brute-force.ts';
import { get, life, mutate, put } from './histories.ts';

type History = readonly RecordedOperation[];

const isAccepted = (history: History): boolean =>
  splitByKeys(history).every(isLinearizableByRevision);

/** Changes the result, the revision or the times of one operation. */
function addLie(history: History, random: RandomSource): History {
  const at = random.integer(0, history.length);
  const operation = history[at];
  if (operation === undefined) return history;

  const choice = random.next();
  if (choice < 0.25) return mutate(history, random);
  if (choice < 0.5) {
    return history.with(at, {
      ...operation,
      revision: operation.revision === null ? null : random.integer(0, 8),
    });
  }

  const end = Math.max(...history.map((each) => each.return ?? each.call));
  const call = random.integer(0, Math.ceil(end) + 2);
  return history.with(at, {
    ...operation,
    call,
    return: operation.return === null ? null : call + random.integer(0, 3),
  });
}

function createLyingHistory(random: RandomSource): History {
  const flipCoin = (): boolean => random.next() < 0.5;
  let history: History = life(random, {
    operations: random.integer(3, 9),
    processes: random.integer(1, 6),
    keys: random.integer(1, 3),
    unknown: flipCoin() ? 0.3 : 0.6,
    ranges: flipCoin(),
    unique: flipCoin(),
    transactions: flipCoin(),
    revisions: true,
  });

  for (let lies = random.integer(1, 4); lies > 0; lies -= 1) history = addLie(history, random);
  return history;
}

it('accepts only what brute force accepts, when histories lie about results, revisions and times', () => {
  const seeds = searchSize(50_000, 3_000);
  const seen = { accepted: 0, wrong: 0 };
  for (let seed = 1; seed <= seeds; seed += 1) {
    const history = createLyingHistory(createSeededRandom(seed));
    if (!isLinearizable(history)) {
      seen.wrong += 1;
      expect(isAccepted(history), `seed ${seed}`).toBe(false);
    } else if (isAccepted(history)) {
      seen.accepted += 1;
    }
  }

  expect(seen.accepted).toBeGreaterThan(seeds / 2);
  expect(seen.wrong).toBeGreaterThan(seeds / 10);
});

// Random histories that are small enough for brute force need few writes of unknown outcome.
it('does not accept a history on which its search gives up', () => {
  // Each read needs a write of its own.
  const values = [...'ab'.repeat(8)];
  const writes = values.map((value, at) => put(`writer ${at}`, [0, null], 'k', value));
  const read = (value: string, at: number) =>
    get('reader', [2 * at + 1, 2 * at + 2], 'k', value, { revision: at + 1 });
  const history = [...writes, ...values.map(read)];
  expect(isAccepted(history)).toBe(true);
  // No write is left for one more read.
  expect(isAccepted([...history, read('a', values.length)])).toBe(false);
});
