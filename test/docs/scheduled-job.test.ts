/**
 * Runs the scheduled job of the client's guide and of the examples in two programs, through an
 * outage in virtual time.
 */
import { compileFunction } from 'node:vm';
import { expect, it, vi } from 'vitest';
import { createSeededRandom } from '../../src/base/random.ts';
import { RaftKvClient } from '../../src/cli/client-library.ts';
import { ClientMachine } from '../../src/lab/sim/clients/client-machine.ts';
import { SIM_TOKENS } from '../../src/lab/sim/machine/host.ts';
import { runTest, simCluster } from '../support/sim-cluster.ts';
import { readPage } from './pages.ts';

const SET_UP = /^(?:import |const (?:client|job|periodMs) = |await client\.end).*\n/gm;
const GUIDE =
  /^## Run a scheduled job.*?^```js\n(.*?)^```/ms.exec(readPage('docs/guides/client.md'))?.[1] ??
  '';
const OUTAGE_MS = 15_000;
const SETTLE_MS = 20_000;

/** The cluster loses its quorum just before the first run ends. */
async function countRuns(code: string): Promise<number> {
  const cluster = simCluster({ valuesRepeat: true });
  const links = [...cluster.nodes.keys()].flatMap((from, _, ids) =>
    ids.filter((to) => to !== from).map((to) => ({ from, to })),
  );
  // This monitor learns only of the renewals of the simulator's own clients.
  vi.spyOn(cluster.referee.leases, 'observe').mockReturnValue();
  vi.spyOn(cluster.referee.leases, 'ended').mockReturnValue();
  let runs = 0;

  const runProgram = async (name: string): Promise<void> => {
    const { dial, endpoints, runtime } = new ClientMachine(
      cluster,
      name,
      createSeededRandom(1).fork(name),
    );
    const client = new RaftKvClient({ dial, endpoints, runtime, token: SIM_TOKENS.client });
    const sleep = (
      ms: number,
      _?: null,
      options?: { readonly signal: AbortSignal },
    ): Promise<void> =>
      new Promise((resolve) => {
        runtime.clock.after(options?.signal.aborted === true ? 0 : ms, resolve);
        options?.signal.addEventListener('abort', () => resolve());
      });
    const job = async (): Promise<void> => {
      runs += 1;
      if (runs > 1) return;
      const heals = links.map(({ from, to }) => cluster.network.sever(from, to));
      for (const heal of heals) runtime.clock.after(OUTAGE_MS, heal);
      await sleep(2_000);
    };
    const once = (_: string, stop: () => void): object => {
      runtime.clock.after(OUTAGE_MS + SETTLE_MS, stop);
      return { once };
    };

    const scope = {
      client,
      job,
      periodMs: 2 * Date.now(),
      process: { once },
      setTimeout: sleep,
      sleep,
    };
    await compileFunction(
      `return (async () => {${code.replace(SET_UP, '')}})();`,
      Object.keys(scope),
    )(...Object.values(scope));
    client.close();
  };

  await runTest(cluster, async () => void (await Promise.all(['first', 'second'].map(runProgram))));
  return runs;
}

it.each([
  ['guide', GUIDE],
  ['example', readPage('examples/scheduled-job.mjs')],
])('runs the job of the %s once, through an outage that outlasts its lease', async (_, code) => {
  expect(await countRuns(code)).toBe(1);
});
