/**
 * Opens the cluster for a command whose `--deadline` also covers the time in which no node runs,
 * such as during a reboot.
 */

import { NoAnswerError } from '../base/cluster-error.ts';
import type { ConnectFailureCause } from '../base/errors.ts';
import { pause } from '../base/wait.ts';
import type { ClusterDriver } from '../cluster/driver.ts';
import { isStopped } from '../commands/terminal/stopped-cluster.ts';

const RETRY_MS = 250;
/** Waiting does not help with a wrong token or certificate. */
const LASTING_CAUSES: readonly ConnectFailureCause[] = [
  'expired',
  'not-yet-valid',
  'misnamed',
  'untrusted',
  'token',
];

/**
 * Repeats `open` until a node runs. After the deadline, the last attempt decides. `leftMs` is what
 * remains for the command.
 */
export async function awaitCluster(
  open: () => Promise<ClusterDriver>,
  deadlineMs: number,
  onWait: (cause: string) => void,
): Promise<{ readonly driver: ClusterDriver; readonly leftMs: number }> {
  const until = performance.now() + deadlineMs;
  for (let isFirst = true; ; isFirst = false) {
    const leftMs = isFirst ? deadlineMs : Math.max(1, Math.round(until - performance.now()));
    let cause: string;
    try {
      const driver = await open();
      if (performance.now() >= until || !isStopped(driver)) return { driver, leftMs };
      cause = `No node of '${driver.status().name}' runs.`;
      await driver.close();
    } catch (error) {
      if (performance.now() >= until || !(error instanceof NoAnswerError)) throw error;
      if (LASTING_CAUSES.includes(error.failureCause)) throw error;
      cause = error.message;
    }
    if (isFirst) onWait(cause);
    await pause(Math.min(RETRY_MS, until - performance.now()));
  }
}
