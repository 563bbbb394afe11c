/** Some of the shipped scenarios on real nodes: they must print what they print in virtual time. */
import { readFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { describe, expect, it } from 'vitest';
import { openLocalCluster } from '../../src/drivers/native/open-driver.ts';
import { clusterFilePaths } from '../../src/hosting/local/folder/directory.ts';
import type { ScenarioClusterSpec } from '../../src/lab/scenario/environment.ts';
import { startScenarioCluster } from '../../src/lab/scenario/live-cluster.ts';
import { LiveEnvironment } from '../../src/lab/scenario/live-environment.ts';
import { runScenarioScript } from '../../src/lab/scenario/run.ts';
import { parseScenarioScript } from '../../src/lab/scenario/script.ts';
import { searchCases } from '../support/search-size.ts';
import { ELECTION_MS, embeddedCluster } from './embedded-cluster.ts';
import { moveToProcess } from './embedded-nodes.ts';

const FOLDER = resolve(import.meta.dirname, '../../scenarios');
const NAMES = [
  'leader-killed',
  'stale-read',
  'exactly-once',
  'figure-8',
  'failing-sync',
  'power-loss',
  'snapshot-install',
];

/** Only n3 is a process, for a scenario that signals no other node. */
async function startMixed(
  { nodes, snapshotEntries }: ScenarioClusterSpec,
  signal: AbortSignal,
): Promise<LiveEnvironment> {
  const cluster = await embeddedCluster({
    nodes,
    ...(snapshotEntries !== null && { snapshotEntries }),
  });
  await moveToProcess(cluster, 'n3');
  const driver = await openLocalCluster('default', { home: cluster.home });
  return new LiveEnvironment({ driver, token: cluster.token, signal, close: () => driver.close() });
}

/**
 * The leader keeps its log for a silent follower during two election timeouts, which are longer on
 * embedded nodes.
 */
function lengthenWait(text: string): string {
  expect(text).toContain('\nwait 1s\n');
  return text.replace('\nwait 1s\n', `\nwait ${(2 * ELECTION_MS) / 1_000}s\n`);
}

describe('a shipped scenario on real nodes', () => {
  it.each(searchCases(NAMES, ['snapshot-install']))(
    '%s prints the same as in virtual time',
    async (name) => {
      const isMixed = name === 'snapshot-install';
      const text = readFileSync(join(FOLDER, `${name}.txt`), 'utf8');
      const script = parseScenarioScript(
        `scenarios/${name}.txt`,
        isMixed ? lengthenWait(text) : text,
      );
      const signal = new AbortController().signal;
      const start = isMixed ? startMixed : startScenarioCluster;
      const { failure } = await runScenarioScript(script, (shape) => start(shape, signal));
      expect(failure?.message).toBeUndefined();
    },
  );

  it('starts the cluster that it describes, and leaves no process when it is interrupted', async () => {
    const interrupt = new AbortController();
    const script = parseScenarioScript('a.txt', 'cluster 1 with snapshots every 40\nwait 60s');
    let pids: readonly (number | null)[] = [];
    let config = '';
    const running = runScenarioScript(
      script,
      (shape) => startScenarioCluster(shape, interrupt.signal),
      {
        audience: {
          onEnv: ({ driver }) => {
            pids = driver.status().nodes.map(({ pid }) => pid);
            config = readFileSync(clusterFilePaths.cluster(driver.status().dir ?? ''), 'utf8');
            setImmediate(() => interrupt.abort());
          },
        },
      },
    );

    await expect(running).rejects.toThrow(expect.objectContaining({ name: 'AbortError' }));
    expect(JSON.parse(config).options).toMatchObject({ snapshotEntries: 40, operationLog: true });
    expect(pids).toEqual([expect.any(Number)]);
    for (const pid of pids) expect(() => process.kill(pid ?? 0, 0)).toThrow();
  });
});
