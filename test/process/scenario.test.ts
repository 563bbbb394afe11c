/** Some of the shipped scenarios on real processes: they must print what they print in virtual time. */
import { readFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { describe, expect, it } from 'vitest';
import { startScenarioCluster } from '../../src/lab/scenario/live-cluster.ts';
import { runScenarioScript } from '../../src/lab/scenario/run.ts';
import { parseScenarioScript } from '../../src/lab/scenario/script.ts';
import { searchCases } from '../support/search-size.ts';

const FOLDER = resolve(import.meta.dirname, '../../scenarios');
const NAMES = ['leader-killed', 'stale-read', 'exactly-once', 'figure-8', 'failing-sync', 'power-loss', 'snapshot-install'];

describe('a shipped scenario on real nodes', () => {
  it.each(searchCases(NAMES, ['snapshot-install']))('%s prints the same as in virtual time', async (name) => {
    const script = parseScenarioScript(`scenarios/${name}.txt`, readFileSync(join(FOLDER, `${name}.txt`), 'utf8'));
    const signal = new AbortController().signal;
    const { failure } = await runScenarioScript(script, (shape) => startScenarioCluster(shape, signal));
    expect(failure?.message).toBeUndefined();
  });

  it('leaves nothing behind when it is interrupted', async () => {
    const interrupt = new AbortController();
    const script = parseScenarioScript('a.txt', 'cluster 1\nwait 60s');
    let pids: readonly (number | null)[] = [];
    const running = runScenarioScript(script, (shape) => startScenarioCluster(shape, interrupt.signal), {
      audience: {
        onEnv: ({ driver }) => {
          pids = driver.status().nodes.map(({ pid }) => pid);
          setImmediate(() => interrupt.abort());
        },
      },
    });
    await expect(running).rejects.toThrow(expect.objectContaining({ name: 'AbortError' }));
    expect(pids).toEqual([expect.any(Number)]);
    for (const pid of pids) expect(() => process.kill(pid ?? 0, 0)).toThrow();
  });
});
