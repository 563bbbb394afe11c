import { expect, it } from 'vitest';
import { LIMITS } from '../../src/base/limits.ts';
import { WriteWindow } from '../../src/client/write-window.ts';

it('starts writes in order as room is freed, and skips one that has stopped waiting', async () => {
  const window = new WriteWindow();
  const large = LIMITS.inflightPerConnectionBytes;
  const places = [large, large, 1, large, 1].map((units) => window.enter(units));
  const started: number[] = [];
  for (const [at, { turn }] of places.entries()) void Promise.resolve(turn).then(() => started.push(at));
  const leave = async (at: number): Promise<number[]> => {
    await Promise.resolve(places[at]?.leave());
    return started.splice(0);
  };
  expect([await leave(1), await leave(0), await leave(2), await leave(3)]).toEqual([[0], [2, 3], [], [4]]);
});
