/**
 * Repeats each recipe of the client's guide on one client, as a service would, and checks that it
 * leaves nothing behind. test/process/guide-blocks.test.ts runs them with their own imports.
 */
import { compileFunction } from 'node:vm';
import { expect, it } from 'vitest';
import { asNodeId } from '../../src/base/brand.ts';
import { hasRetry, RaftKvClient } from '../../src/cli/client-library.ts';
import { SIM_TOKENS } from '../../src/lab/sim/machine/host.ts';
import { searchSize } from '../support/search-size.ts';
import { clientMachine, runTest, simCluster } from '../support/sim-cluster.ts';
import { readPage } from './pages.ts';

/** The counts are exact, so a few repetitions show a leak. */
const REPETITIONS = Number(process.env['RECIPE_REPETITIONS'] ?? searchSize(500, 10));
const TIMEOUT_MS = 60_000 + 200 * REPETITIONS;
const SET_UP =
  /^(?:import .*|const client = await .*|await client\.end\(\);|client\.close\(\);)$/gm;
const RECIPES = [...readPage('docs/guides/client.md').matchAll(/^```js.*?\n(.*?)^```/gms)]
  .map(([, code = '']) => code.replace(SET_UP, '').trim())
  .filter((code) => !code.includes('new RaftKvClient'))
  // The text below this recipe says how to end it.
  .map((code) => (code.includes('client.lease(') ? `${code}\nawait lease.revoke();` : code));

/** Ends a recipe that would run forever. */
const STOP = new Error('The recipe was stopped.');
const stop = (): never => {
  throw STOP;
};
const ignore = (): void => {};

it.each(RECIPES.map((code) => [code.split('\n')[0], code]))(
  'stays bounded: %s',
  { timeout: TIMEOUT_MS },
  async (_, code = '') => {
    const cluster = simCluster({ nodes: 1, valuesRepeat: true });
    const { dial, endpoints, runtime } = clientMachine(cluster);
    const client = new RaftKvClient({ dial, endpoints, runtime, token: SIM_TOKENS.client });
    const isWatch = code.includes('client.watch(');
    const scope = {
      client,
      hasRetry,
      process: { once: ignore },
      setTimeout: stop,
      console: { log: isWatch ? stop : ignore, error: ignore },
    };

    const recipe = compileFunction(`return (async () => {${code}\n})();`, Object.keys(scope));
    const repeat = async (): Promise<void> => {
      await client.put('user:ann', '');
      for (let done = 0; done < REPETITIONS; done += 1) {
        let hasEnded = false;
        const ended = recipe(...Object.values(scope)).catch((error: unknown) => {
          hasEnded = true;
          expect(error).toBe(STOP);
        });
        while (isWatch && !hasEnded) await client.put('config/colour', 'red');
        await ended;
      }

      await client.put('last', '');
      expect(await client.status(asNodeId('n1'))).toMatchObject({
        leases: code.includes('grantLease') ? 1 : 0,
        sessions: 1,
        watches: { used: 0 },
      });
    };

    await runTest(cluster, repeat, 3_600_000);
  },
);
