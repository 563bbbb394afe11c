/** What a command says if no node of its local cluster runs. */
import { RpcError } from '../../base/errors.ts';
import { escapeForTerminal } from '../../base/safe.ts';
import type { ClusterDriver, ClusterStatus } from '../../cluster/driver.ts';
import { adviseOnStopped } from '../../hosting/local/folder/home.ts';
import type { CliCommandInvocation } from './io.ts';

/** Whether the nodes are processes of this machine, and none of them runs. */
export function isStopped(driver: ClusterDriver): boolean {
  return (
    driver.actionGroups?.includes('process-faults') === true &&
    driver.status().nodes.every(({ state }) => state === 'down')
  );
}

/**
 * Fails a command on keys at once when no node of the cluster runs, instead of waiting for its
 * deadline.
 */
export function refuseStopped(driver: ClusterDriver): void {
  if (!isStopped(driver)) return;
  const cluster = driver.status();
  throw new RpcError('NO_QUORUM', {
    detail: `No node of '${cluster.name}' runs; nothing was sent. ${advise(cluster)}`,
    reason: 'cluster-stopped',
  });
}

/** For a long job, which outlasts a restart of the nodes and so does not fail at once. */
export function warnIfStopped(
  { globals, io }: Pick<CliCommandInvocation, 'globals' | 'io'>,
  driver: ClusterDriver,
): void {
  if (globals.quiet || globals.json || !isStopped(driver)) return;
  const cluster = driver.status();
  const text = `No node of '${cluster.name}' runs, so this command waits for a while. ${advise(cluster)}`;
  io.err.write(`${escapeForTerminal(text)}\n`);
}

const advise = ({ dir, mayNeedRecovery }: ClusterStatus): string =>
  dir === null ? 'Start it with: raftkv-tui start' : adviseOnStopped(dir, mayNeedRecovery);
