/** Waits until restarted nodes of a local cluster answer. */
import type { NodeId } from '../../../base/brand.ts';
import { ClusterError } from '../../../base/cluster-error.ts';
import { pause } from '../../../base/wait.ts';
import type { ClusterClient } from '../../../client/cluster-client.ts';
import { readActiveFaults } from '../folder/ledger-file.ts';
import { readNodeExitReason, readNodeStartupProgress } from '../processes/node-log-file.ts';
import { findNodeProcess } from '../processes/processes.ts';
import { adviseStart, findProgramProblem } from '../processes/restart-check.ts';
import { NODE_PROGRESS_TIMEOUT_MS, ProgressDeadline } from './wait-for-leader.ts';

const POLL_MS = 50;
const STATUS_TIMEOUT_MS = 1_000;

/**
 * Rejects with a ClusterError that has the reason of each node that has ended or makes no progress.
 */
export async function waitForStart(
  dir: string,
  client: ClusterClient,
  nodes: readonly NodeId[],
): Promise<void> {
  const problems = (
    await Promise.all(nodes.map((node) => findStartProblem(dir, client, node)))
  ).filter((problem) => problem !== null);
  if (problems.length > 0) throw new ClusterError(problems.join('\n'));
}

async function findStartProblem(
  dir: string,
  client: ClusterClient,
  node: NodeId,
): Promise<string | null> {
  const deadline = new ProgressDeadline(NODE_PROGRESS_TIMEOUT_MS);
  while (!deadline.hasPassed) {
    const status = await client
      .status(node, { deadlineMs: STATUS_TIMEOUT_MS, retry: false })
      .catch(() => null);
    if (status !== null) return null;
    const { isStopped, state } = await findNodeProcess(dir, node);
    if (state !== 'up') {
      // Another command may have stopped, killed or paused the node meanwhile.
      const isKilled = (await readActiveFaults(dir)).some(
        ({ kind, nodes }) => ['kill', 'power-loss'].includes(kind) && nodes.includes(node),
      );
      if (state === 'paused' || isStopped || isKilled) return null;
      const reason = (await findProgramProblem(dir, node)) ?? (await readNodeExitReason(dir, node));
      return `${node} cannot start: ${reason}\n${adviseStart(dir, node)}`;
    }
    deadline.update((await readNodeStartupProgress(dir, node)) ?? '');
    await pause(POLL_MS);
  }

  return `${node} was started, but does not answer, and has made no progress for ${NODE_PROGRESS_TIMEOUT_MS / 1_000} s.`;
}
