/**
 * A node whose files were removed, replaced or damaged has its data only in memory. Unless a majority serves from intact files, that
 * may be the last copy, so commands save it before they stop the node.
 */

import { asNodeId, type NodeId } from '../../../base/brand.ts';
import { errorMessageOf } from '../../../base/cluster-error.ts';
import { formatCountWithNoun } from '../../../base/text/wording.ts';
import { poll } from '../../../base/wait.ts';
import type { ClusterClient } from '../../../client/cluster-client.ts';
import { tallyVotes } from '../../../store/raft/quorum.ts';
import { hasLostFiles } from '../../../store/replica/halt.ts';
import { hasDamagedFiles, type MemberStatus, whyNotServing } from '../../../store/replica/status.ts';
import type { LastCopies, SavedCopy } from '../driver.ts';
import { mayHoldLog } from '../files/data-files.ts';
import { clusterFilePaths, readUncheckedClusterConfig } from '../files/directory.ts';
import type { ClusterConfig } from '../files/file-schemas.ts';
import { findMemberProcesses, type MemberWithProcess } from '../files/find-cluster.ts';
import { findUnusedClusterDir } from '../files/home.ts';
import { createLocalClusterClient } from '../local-client.ts';
import { resumeNode } from '../processes/processes.ts';
import { listRestoreSteps } from './saved-files.ts';

const STATUS_TIMEOUT_MS = 1_000;
const HALT_TIMEOUT_MS = 2_000;
const NONE: LastCopies = { saved: [], notes: [], failures: [] };

interface RunningMember {
  readonly id: NodeId;
  /** Null if the node is silent. */
  readonly status: MemberStatus | null;
  readonly isPaused: boolean;
  /** Also true for damaged files, with which a node continues to serve. */
  readonly hasLostFiles: boolean;
}

/** `stopping` is null for all nodes. A cluster whose own files cannot be read must still stop, so nothing is saved then. */
export async function saveLastCopies(dir: string, stopping: readonly string[] | null): Promise<LastCopies> {
  const config = await readUncheckedClusterConfig(dir).catch(() => null);
  if (config === null || config.engine !== undefined) return NONE;
  const client = await createLocalClusterClient(dir, config, 'admin').catch(() => null);
  if (client === null) return NONE;
  try {
    const endangered = await findEndangered(client, dir, config, stopping);
    return endangered.length === 0 ? NONE : await saveEach(client, dir, config, endangered);
  } finally {
    client.close();
  }
}

/** All nodes are asked at once, but the others' answers are awaited only if a stopping node has lost its files. */
async function findEndangered(
  client: ClusterClient,
  dir: string,
  config: ClusterConfig,
  stopping: readonly string[] | null,
): Promise<readonly RunningMember[]> {
  const processes = await findMemberProcesses(dir, config).catch(() => []);
  const running = processes.filter(({ state }) => state !== 'down');
  const answers = new Map(running.map((node) => [node.id, askMember(client, dir, node)]));
  const targets = await Promise.all((stopping ?? [...answers.keys()]).flatMap((id) => answers.get(id) ?? []));
  // While other nodes continue to run, a resumed node could change what they do.
  const isSuspect = (member: RunningMember): boolean => member.hasLostFiles || (member.isPaused && stopping === null);
  const suspects = targets.filter(isSuspect);
  if (suspects.length === 0 || hasServingMajority(await Promise.all(answers.values()))) return [];
  const checked = await Promise.all(suspects.map((member) => (member.hasLostFiles ? member : checkPaused(client, dir, member))));
  return checked.filter((member) => member.hasLostFiles);
}

/** A paused node notices that its files were replaced only once it runs. The stop would resume it too. */
async function checkPaused(client: ClusterClient, dir: string, member: RunningMember): Promise<RunningMember> {
  const pid = await resumeNode(dir, member.id).catch(() => null);
  if (pid === null) return member;
  const signal = AbortSignal.timeout(STATUS_TIMEOUT_MS);
  const reportsLoss = async (): Promise<boolean> => {
    const status = await client.status(member.id, { retry: false, signal }).catch(() => null);
    return hasLostFiles(status?.halted ?? null);
  };
  const hasHalted = (await poll(reportsLoss, { timeoutMs: STATUS_TIMEOUT_MS, signal })) !== null;
  return { ...member, isPaused: false, hasLostFiles: hasHalted };
}

const askStatus = (client: ClusterClient, id: NodeId): Promise<MemberStatus | null> =>
  client.status(id, { deadlineMs: STATUS_TIMEOUT_MS, retry: false }).catch(() => null);

async function askMember(client: ClusterClient, dir: string, node: MemberWithProcess): Promise<RunningMember> {
  const id = asNodeId(node.id);
  const status = node.state === 'up' ? await askStatus(client, id) : null;
  // A node needs up to a second to notice a deletion, and a script may stop it sooner.
  const lacksLog = !mayHoldLog(clusterFilePaths.data(dir, id));
  const reportsLoss = hasLostFiles(status?.halted ?? null) || hasDamagedFiles(status);
  return { id, status, isPaused: node.state === 'paused', hasLostFiles: lacksLog || reportsLoss };
}

function hasServingMajority(members: readonly RunningMember[]): boolean {
  const serving = members
    .flatMap((member) => (member.hasLostFiles ? [] : (member.status ?? [])))
    .filter((status) => whyNotServing(status) === null);
  const ids = new Set(serving.map(({ id }) => id));
  return serving.some(({ configuration, role }) => role === 'leader' && tallyVotes(configuration, ids, new Set()) === 'won');
}

async function saveEach(
  client: ClusterClient,
  dir: string,
  config: ClusterConfig,
  members: readonly RunningMember[],
): Promise<LastCopies> {
  const { saveNodeAnywhere } = await import('./node-backup.ts');
  await Promise.all(members.map((member) => awaitHalt(client, member)));
  const saved: SavedCopy[] = [];
  const failures: string[] = [];
  for (const { id, isPaused } of members) {
    try {
      // A stop would resume it too.
      if (isPaused) await resumeNode(dir, id);
      saved.push(await saveNodeAnywhere(client, dir, id));
    } catch (error) {
      failures.push(`${id} has lost data on its disk, and its memory could not be saved: ${errorMessageOf(error)}`);
    }
  }
  return { saved, failures, notes: [...saved.map(describeSaved), ...adviseRestore(dir, config, saved)] };
}

/** Until a node has noticed its loss, it acknowledges writes that the backup would lack. */
async function awaitHalt(client: ClusterClient, { id, status }: RunningMember): Promise<void> {
  if (status === null || status.halted !== undefined || hasDamagedFiles(status)) return;
  await poll(async () => (await askStatus(client, id))?.halted !== undefined, { timeoutMs: HALT_TIMEOUT_MS });
}

function describeSaved({ file, keys, node, revision }: SavedCopy): string {
  return `${node} has lost data on its disk, so its memory was saved: ${formatCountWithNoun(keys, 'key')} at revision ${revision} in ${file}`;
}

/** A restore in place is advised only if every node was saved, since the disk of any other may have newer data. */
function adviseRestore(dir: string, config: ClusterConfig, saved: readonly SavedCopy[]): readonly string[] {
  const [newest] = saved.toSorted((a, b) => b.revision - a.revision);
  if (newest === undefined) return [];
  const isInPlace = saved.length === config.nodes.length;
  const steps = listRestoreSteps(newest.file, config, isInPlace ? dir : findUnusedClusterDir(dir), { replace: isInPlace });
  const purpose = isInPlace
    ? 'To continue with those keys, run this while the cluster is stopped:'
    : 'The other nodes may have newer data on their disks. To open the saved keys as a second cluster, run:';
  const note = 'If you are following the steps of doctor, skip the advice below and continue with them.';
  return [note, purpose, ...steps.map((step) => `  ${step}`)];
}
