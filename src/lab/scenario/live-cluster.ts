/**
 * Provides clusters of real processes for scenarios: a new temporary cluster, or an existing one.
 */

import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { assert } from '../../base/assert.ts';
import type { ClusterDriver } from '../../cluster/driver.ts';
import { openLocalCluster } from '../../drivers/native/open-driver.ts';
import { listVoters } from '../../explain/connectivity.ts';
import { readAccessToken } from '../../hosting/local/folder/directory.ts';
import { startCluster } from '../../hosting/local/launch/lifecycle.ts';
import { createTemporaryFolder } from '../../hosting/system/temporary.ts';
import type { ScenarioClusterSpec } from './environment.ts';
import { LiveEnvironment } from './live-environment.ts';
import { explainUnsuitableCluster } from './suitable-cluster.ts';

const NAME = 'scenario';
const REFRESH_MS = 1_000;

/**
 * Starts node processes with data in a temporary folder. Closing the environment stops them and
 * deletes their data.
 */
export async function startScenarioCluster(
  { nodes, snapshotEntries }: ScenarioClusterSpec,
  signal: AbortSignal,
): Promise<LiveEnvironment> {
  const folder = createTemporaryFolder(join(tmpdir(), 'raftkv-scenario'));
  const home = folder.path;
  try {
    const snapshots = snapshotEntries === null ? {} : { snapshotEntries };
    const { dir, hold } = await startCluster({
      home,
      name: NAME,
      count: nodes,
      operationLog: true,
      detach: false,
      ...snapshots,
    });
    const driver = await openLocalCluster(NAME, { home, ...hold });
    const token = await readAccessToken(dir, 'client');
    const close = async (): Promise<void> => {
      await driver.close();
      folder[Symbol.dispose]();
    };
    return new LiveEnvironment({ driver, token, signal, close });
  } catch (error) {
    folder[Symbol.dispose]();
    throw error;
  }
}

/**
 * At the end the faults are healed, and the nodes keep running with their data. `nodes` null
 * accepts any number.
 */
export async function adoptClusterForScenario(
  driver: ClusterDriver,
  {
    nodes,
    snapshotEntries,
  }: Omit<ScenarioClusterSpec, 'nodes'> & { readonly nodes: number | null },
  signal: AbortSignal,
): Promise<LiveEnvironment> {
  try {
    const reason = explainUnsuitableCluster(driver, 'lesson or scenario');
    if (reason !== null) throw new Error(`${reason}: leave out --cluster`);
    const { dir, name } = driver.status();
    assert(dir !== null, 'a suitable cluster is on this machine');
    await driver.refresh(REFRESH_MS);
    const voters = listVoters(driver.status()).length;
    if (nodes !== null && voters !== nodes) {
      throw new Error(`the scenario has ${nodes} nodes, but ${name} has ${voters}`);
    }
    if (snapshotEntries !== null) {
      throw new Error(
        'the scenario needs a cluster that takes snapshots after few entries: play it on a fresh one',
      );
    }
    return new LiveEnvironment({
      driver,
      token: await readAccessToken(dir, 'client'),
      signal,
      close: () => driver.close(),
    });
  } catch (error) {
    await driver.close();
    throw error;
  }
}
