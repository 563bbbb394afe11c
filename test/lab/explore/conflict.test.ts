/** The fault that holds an update between its read and its write. */
import assert from 'node:assert/strict';
import { setTimeout as delay } from 'node:timers/promises';
import { expect, it } from 'vitest';
import type { RaftKvClient } from '../../../src/cli/client-library.ts';
import {
  type ExploreOptions,
  explore,
  type World,
} from '../../../src/cli/testing/testing-library.ts';

type Test = (world: World) => unknown;
type Claim = (client: RaftKvClient) => Promise<boolean>;

const QUIET = { log: () => {}, file: false, combinations: 0 } as const;
const CONFLICTS: ExploreOptions = { ...QUIET, faults: ['conflict'] };
const HELD: ExploreOptions = { ...QUIET, replay: 'conflict at app#1' };

const take = (left: string | null): string | undefined => (left === null ? 'taken' : undefined);

const carefulClaim: Claim = async (client) => (await client.update('coupon', take)).changed;

const carelessClaim: Claim = async (client) => {
  let hasWon = false;
  await client.update('coupon', (left) => {
    hasWon ||= left === null;
    return take(left);
  });
  return hasWon;
};

function race(claim: Claim, gapMs: number, defaultDeadlineMs = 5_000): Test {
  return async (world) => {
    const wins = await Promise.all([
      world.spawn('ann', claim, { defaultDeadlineMs }),
      world.spawn('bob', (client) => delay(gapMs).then(() => claim(client))),
    ]);
    assert.equal(wins.filter(Boolean).length, 1);
  };
}

it.each([
  [300, 5_000, 'conflict at ann#1'],
  [300, 1_000, 'conflict at ann#1'],
  [10_000, 30_000, 'conflict 11s at ann#1'],
])(
  'finds a side effect with a rival after %i ms and a deadline of %i ms',
  async (gapMs, deadlineMs, replay) => {
    const careless = race(carelessClaim, gapMs, deadlineMs);
    await expect(explore(careless, CONFLICTS)).rejects.toMatchObject({ replay });
    await expect(explore(careless, { ...QUIET, replay })).rejects.toThrow(
      /ann +is held for \S+ between the read and the write of update coupon/,
    );

    const careful = await explore(race(carefulClaim, gapMs, deadlineMs), CONFLICTS);
    expect(careful).toMatchObject({ isComplete: true, untried: [] });
  },
);

it.each<[ExploreOptions['faults'], boolean]>([
  [undefined, false],
  [['delay'], false],
  [['delay', 'conflict'], true],
])('with the faults %j, is among those to try: %s', async (faults, isTried) => {
  // The limit ends the search before its first fault, so the result lists them all.
  const { untried } = await explore((world) => world.spawn('app', carefulClaim), {
    ...QUIET,
    ...(faults !== undefined && { faults }),
    maxRuns: 2,
  });

  const kinds = untried.flatMap((place) => place.kinds);
  expect([kinds.includes('delay'), kinds.includes('conflict')]).toEqual([true, isTried]);
});

it('fits only an update that may write', async () => {
  const main = async (client: RaftKvClient): Promise<void> => {
    await client.get('k');
    await client.update('k', () => undefined);
    await client.update('k', async () => 'v');
  };

  const { singleFaults } = await explore((world) => world.spawn('app', main), CONFLICTS);
  expect(singleFaults).toEqual({ total: 1, tried: 1 });
});

it('holds only the first attempt, and lets the rest of the program run', async () => {
  const attempts: unknown[] = [];
  const main = async (client: RaftKvClient): Promise<void> => {
    const startedAt = Date.now();
    const seconds = (): number => Math.floor((Date.now() - startedAt) / 1_000);
    setTimeout(() => void client.put('k', `put at ${seconds()}`), 1_000);

    const { value } = await client.update('k', (old) => {
      attempts.push([seconds(), old]);
      return 'updated';
    });
    attempts.push([seconds(), value]);
  };

  await explore((world) => world.spawn('app', main), HELD);
  expect(attempts).toEqual([
    [0, null],
    [4, 'put at 1'],
    [4, 'updated'],
  ]);
});

it('gives the program the error of a function that rejects during the hold', async () => {
  const error = new Error('refused');
  let caught: unknown;
  const test: Test = async (world) => {
    caught = await world.spawn('app', (client) =>
      client.update('k', () => Promise.reject(error)).catch((thrown: unknown) => thrown),
    );
  };

  await explore(test, HELD);
  expect(caught).toBe(error);
});
