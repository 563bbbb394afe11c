import { expect, it } from 'vitest';
import { generateSimOptions } from '../../../src/lab/sim/options.ts';

const SEEDS = Array.from({ length: 400 }, (_, at) => at + 1);

it('changes the members of every seed when asked, and of a third otherwise', () => {
  for (const seed of SEEDS) {
    const { memberChanges } = generateSimOptions(seed, { changeMembers: true });
    expect(memberChanges, `seed ${seed}`).toBeGreaterThan(0);
  }

  const changing = SEEDS.map((seed) => generateSimOptions(seed)).filter(
    ({ memberChanges }) => memberChanges > 0,
  );

  expect(changing.length / SEEDS.length).toBeGreaterThan(0.25);
  expect(changing.length / SEEDS.length).toBeLessThan(0.4);

  // A seed that changes them anyway is the same run.
  for (const options of changing) {
    expect(generateSimOptions(options.seed, { changeMembers: true })).toEqual(options);
  }
});
