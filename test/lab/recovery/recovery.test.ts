import { expect, it } from 'vitest';
import { searchSize } from '../../support/search-size.ts';
import { RecoveryRun } from './run.ts';

it('a recovery over the network leaves one cluster, with every surviving write', async () => {
  const hasBegun: boolean[] = [];
  for (let seed = 1; seed <= searchSize(30, 16); seed += 1)
    hasBegun.push(await new RecoveryRun(seed).run().catch((error) => expect.fail(`seed ${seed}: ${error}`)));
  expect(hasBegun.filter(Boolean).length).toBeGreaterThan(hasBegun.length / 2);
});
