/**
 * Torture's check of the diagnosis, under faults that stop writes for longer than its own faults
 * do.
 */

import { expect, it, onTestFinished } from 'vitest';
import { LIMITS } from '../../src/base/limits.ts';
import { pause } from '../../src/base/wait.ts';
import { openLocalCluster } from '../../src/drivers/native/open-driver.ts';
import { DiagnosisCheck } from '../../src/lab/torture/diagnosis-check.ts';
import { searchCases } from '../support/search-size.ts';
import { sharedEmbeddedCluster } from './embedded-cluster.ts';
import { sharedCluster } from './in-home.ts';

const PATIENCE = { timeout: 30_000 };
const processes = sharedCluster();
// The check expects an error within 3 s, which holds for the program's default timeout. An extra
// election does not fail it.
const embedded = sharedEmbeddedCluster({ electionMs: LIMITS.electionMs });

const FAULTS = [
  'kill followers',
  'pause all',
  'disk all --hang',
  'partition n1 / n2 / n3',
  'disk followers --hang',
  'disk all --slow 5s',
  'disk all --full',
];

it.each(searchCases(FAULTS, ['disk followers --hang']))(
  'finds an error while puts fail under "%s", and nothing once it is healed',
  async (fault) => {
    const needsSignals = /^(kill|pause) /.test(fault);
    const cluster = await (needsSignals ? processes() : embedded());
    const driver = await openLocalCluster('default', { home: cluster.home, owner: 'cli' });
    const check = new DiagnosisCheck(driver);
    const stop = new AbortController();
    const writing = (async () => {
      while (!stop.signal.aborted) {
        await driver.kv.put('key', 'value', { deadlineMs: 500 }).then(
          () => check.putSucceeded(),
          () => {},
        );
        await pause(20, stop.signal);
      }
    })();

    onTestFinished(async () => {
      check.stop();
      stop.abort();
      await writing;
      await driver.close();
    });

    await expect.poll(() => check.problems(), PATIENCE).toEqual([]);
    await cluster.run(`fault ${fault}`);
    check.start();
    await expect.poll(() => check.outages, PATIENCE).toBeGreaterThan(0);
    expect(check.missed).toBe(0);
    await cluster.heal();
    await expect.poll(() => check.problems(), PATIENCE).toEqual([]);
  },
);
