import { expect, it } from 'vitest';
import { searchCases, searchSize } from '../../support/search-size.ts';
import { FIRST_SEED_WITH_OLD_CLIENT, RecoveryRun } from './run.ts';

/** In these seeds, two disks survive and one of them has fallen behind. Few others have that. */
const TWO_SURVIVORS = searchCases([75, 85, 91, 94], [75]);

it('a recovery over the network leaves one cluster, with every surviving write', async () => {
  const hasBegun: boolean[] = [];
  for (const seed of [
    ...TWO_SURVIVORS,
    ...Array.from({ length: searchSize(30, 16) }, (_, at) => at + 1),
  ]) {
    hasBegun.push(
      await new RecoveryRun(seed).run().catch((error) => expect.fail(`seed ${seed}: ${error}`)),
    );
  }
  expect(hasBegun.filter(Boolean).length).toBeGreaterThan(hasBegun.length / 2);
});

it('every call of a client that has lived through the change ends with the reason other-cluster', async () => {
  const hasBegun: boolean[] = [];
  for (const seed of Array.from(
    { length: searchSize(10, 3) },
    (_, at) => FIRST_SEED_WITH_OLD_CLIENT + at,
  )) {
    hasBegun.push(
      await new RecoveryRun(seed).run().catch((error) => expect.fail(`seed ${seed}: ${error}`)),
    );
  }
  expect(hasBegun).toContain(true);
});
