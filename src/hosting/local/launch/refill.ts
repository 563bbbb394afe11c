/** Replaces a node's data: moves the data folder aside and lets the leader fill an empty one. */
import { mkdir, rm } from 'node:fs/promises';
import { setTimeout as sleep } from 'node:timers/promises';
import type { NodeId } from '../../../base/brand.ts';
import { ClusterError } from '../../../base/cluster-error.ts';
import { fsyncDir } from '../../../base/file-system.ts';
import { majority } from '../../../base/majority.ts';
import { clamp } from '../../../base/numbers.ts';
import { formatCountWithNoun } from '../../../base/text/wording.ts';
import type { ClusterClient } from '../../../client/cluster-client.ts';
import { throwIfInterrupted } from '../../../cluster/action-handlers.ts';
import type { ClusterActionResult } from '../../../cluster/actions.ts';
import { createBriefFault } from '../../../cluster/faults/ended-faults.ts';
import { removeNodesFromLedger } from '../../../cluster/faults/ledger.ts';
import { type MemberStatus, whyNotServing } from '../../../protocol/status/status.ts';
import { moveDataAside } from '../../../store/offline/replace-data.ts';
import { withClusterFolderLock } from '../folder/control-lock.ts';
import { clusterFilePaths } from '../folder/directory.ts';
import type { ClusterConfig } from '../folder/file-schemas.ts';
import { readLedger, recordEndedFaults, writeLedger } from '../folder/ledger-file.ts';
import { findMemberProcesses } from '../processes/find-cluster.ts';
import { restoreNodeConfig } from '../processes/lost-files.ts';
import { readNodeExitReason, readNodeStartupProgress } from '../processes/node-log-file.ts';
import { assertNoRunningClusterCopy } from '../processes/other-copy.ts';
import { findNodeProcess, spawnNodeProcess, stopNode } from '../processes/processes.ts';
import { adviseStart, assertCanStartAgain } from '../processes/restart-check.ts';
import {
  NODE_PROGRESS_TIMEOUT_MS,
  ProgressDeadline,
  progressFingerprint,
  readNodeStatuses,
} from './wait-for-leader.ts';

/**
 * Time for the other nodes to store all committed entries, before a node's data are moved aside.
 */
const OTHERS_READY_TIMEOUT_MS = 5_000;
const POLL_MS = 50;
const STATUS_TIMEOUT_MS = 1_000;

export interface RefillOptions {
  readonly dir: string;
  readonly file: ClusterConfig;
  readonly client: ClusterClient;
  readonly voters: readonly NodeId[];
  readonly signal?: AbortSignal | undefined;
}

/**
 * Replaces a node's data with the leader's. Resolves when the node has the leader's state.
 *
 * Rejects with a ClusterError. If the other nodes still need this node's data, nothing is changed.
 * After a later failure, the error names the folder with the old data.
 */
export async function refillNodeFromLeader(
  options: RefillOptions,
  node: NodeId,
): Promise<ClusterActionResult> {
  const { dir, file } = options;
  await waitForOtherNodes(options, node);
  const movedTo = await withClusterFolderLock(dir, async () => {
    throwIfInterrupted(options.signal);
    // The answers of another process on the node's port would pass for those of the refilled node.
    await assertNoRunningClusterCopy(dir, file, await findMemberProcesses(dir, file));
    await assertCanStartAgain(dir, [node]);
    await recordEndedFaults(dir, [createBriefFault('restart', [node], Date.now())]);
    await writeLedger(
      dir,
      removeNodesFromLedger(await readLedger(dir), [node], ['kill', 'power-loss', 'pause']),
    );

    await stopNode(dir, node);
    // The folder may have been deleted under the running node.
    await mkdir(clusterFilePaths.data(dir, node), { recursive: true, mode: 0o700 });
    const kept = await moveDataAside(clusterFilePaths.data(dir, node));

    // The node's log of disk operations describes the old data folder, which was moved aside, so
    // the log is deleted.
    await rm(clusterFilePaths.operations(dir, node), { force: true });
    await restoreNodeConfig(dir, node);
    await fsyncDir(dir);
    await fsyncDir(clusterFilePaths.node(dir, node));
    await spawnNodeProcess(dir, node);
    return kept;
  });

  const oldData = movedTo === null ? 'was already gone' : `is in ${movedTo}`;
  const leader = await waitUntilEqual(options, node, oldData);
  return { text: `refilled ${node} from ${leader}; its old data ${oldData}`, fault: null };
}

/**
 * Waits until a majority of the voters, without this node, has all committed entries; of two
 * voters, the other one.
 */
async function waitForOtherNodes(
  { file, client, signal, voters }: RefillOptions,
  node: NodeId,
): Promise<void> {
  const others = voters.filter((id) => id !== node);
  const needed = clamp(others.length, 1, majority(voters.length));
  const giveUpAt = performance.now() + OTHERS_READY_TIMEOUT_MS;
  for (;;) {
    const statuses = await readNodeStatuses(client, file, STATUS_TIMEOUT_MS);
    const leader = leaderOf(statuses);
    const level =
      leader === null
        ? []
        : statuses.filter((status) => others.includes(status.id) && isCaughtUp(status, leader));
    if (level.length >= needed) return;
    throwIfInterrupted(signal);
    if (performance.now() > giveUpAt) {
      const have =
        level.length === 0
          ? 'none has'
          : `only ${level.map(({ id }) => id).join(', ')} ${level.length === 1 ? 'has' : 'have'}`;
      throw new ClusterError(
        `Nothing was changed: ${formatCountWithNoun(needed, 'voter')} other than ${node} must be running and have all committed entries, and ${have}. See status, and start the others or wait until they have caught up.`,
      );
    }
    await sleep(POLL_MS);
  }
}

function isCaughtUp(status: MemberStatus, leader: MemberStatus): boolean {
  if (whyNotServing(status) !== null) return false;
  const { id } = status;
  const match =
    id === leader.id
      ? leader.durableIndex
      : (leader.peers.find((peer) => peer.id === id)?.matchIndex ?? 0);
  return match >= leader.commitIndex;
}

/**
 * Waits until the emptied node has the leader's state, and returns the leader. `oldData` says where
 * the old data is.
 */
async function waitUntilEqual(
  { dir, file, client, signal }: RefillOptions,
  node: NodeId,
  oldData: string,
): Promise<NodeId> {
  const deadline = new ProgressDeadline(NODE_PROGRESS_TIMEOUT_MS);
  while (!deadline.hasPassed && !signal?.aborted) {
    const statuses = await readNodeStatuses(client, file, STATUS_TIMEOUT_MS);
    const own = statuses.find(({ id }) => id === node);
    const leader = leaderOf(statuses);
    if (own !== undefined && leader !== null && leader.id !== node && hasSameState(own, leader)) {
      return leader.id;
    }
    if (
      own !== undefined &&
      leader !== null &&
      !own.repairing &&
      own.divergence?.from.includes(leader.id) === true
    ) {
      // The refilled node has applied the leader's whole log from the beginning, so its state is
      // correct. If it differs from the leader's state, the leader's must be damaged.
      throw new ClusterError(
        `${node} was refilled from the log of ${leader.id} and still differs, so the data of ${leader.id} is damaged. Make ${node} the leader (transfer ${node}), then refill ${leader.id}. The old data of ${node} ${oldData}`,
      );
    }
    if (own === undefined && (await findNodeProcess(dir, node)).state === 'down') {
      const reason = await readNodeExitReason(dir, node);
      throw new ClusterError(
        `${node} exited during the refill: ${reason}. Its old data ${oldData}\n${adviseStart(dir, node)}`,
      );
    }
    deadline.update(
      own === undefined
        ? ((await readNodeStartupProgress(dir, node)) ?? '')
        : progressFingerprint(own),
    );
    await sleep(POLL_MS);
  }

  throw new ClusterError(
    `${node} was restarted with an empty folder and is still catching up; status shows its progress. Its old data ${oldData}`,
  );
}

function hasSameState(own: MemberStatus, leader: MemberStatus): boolean {
  // Until the node has taken the leader's life, it refuses the clients that have used the cluster.
  if (own.repairing || (leader.life !== undefined && own.life !== leader.life)) return false;
  return own.checkpoints.some(({ index, hash }) =>
    leader.checkpoints.some((other) => other.index === index && other.hash === hash),
  );
}

function leaderOf(statuses: readonly MemberStatus[]): MemberStatus | null {
  const leaders = statuses.filter(({ role }) => role === 'leader');
  return leaders.toSorted((one, other) => other.term - one.term)[0] ?? null;
}
