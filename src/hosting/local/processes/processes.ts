/**
 * Finds, starts and signals the node processes of a local cluster. A signal is sent only if the
 * process id still belongs to the node.
 */
import { constants, existsSync } from 'node:fs';
import { writeFile } from 'node:fs/promises';
import { join, resolve } from 'node:path';
import { ClusterError, systemErrorCodeOf } from '../../../base/cluster-error.ts';
import { removeFile } from '../../../base/file-system.ts';
import { HAS_SIGNALS } from '../../../base/platform.ts';
import { poll } from '../../../base/wait.ts';
import type { NodeProcessState } from '../../../cluster/driver.ts';
import { CLUSTER_FILE_ENV_VARIABLE } from '../../../protocol/process/environment.ts';
import { RUNS_FILE } from '../../../protocol/process/file-names.ts';
import { findNodeDataLockHolder } from '../../system/data-holder.ts';
import { readPrivateFile, replacePrivateFile } from '../../system/private-files.ts';
import {
  hasVariable,
  isProcessWorkingDirectory,
  listProcessesInDeletedFolder,
  recordWorkingDirectory,
} from '../../system/process-table.ts';
import { nodeProgramFile, spawnDetachedProgram } from '../../system/program.ts';
import { clusterFilePaths } from '../folder/directory.ts';
import type { NodeProcessRecord } from '../folder/file-schemas.ts';
import { hasMemoryList } from '../folder/memory-list.ts';
import { FILE_CONTROL } from './file-control.ts';
import type { ProcessControl, ProcessRequest } from './process-control.ts';
import { SIGNAL_CONTROL } from './signal-control.ts';
import { assertPortFree } from './taken-port.ts';

export interface ClusterNodeProcess {
  readonly state: NodeProcessState;
  /**
   * Id of the node's process; null if the node is down, or if this program cannot see the process.
   */
  readonly pid: number | null;
  /** True if a command stopped the node; false or absent if it runs, has crashed or was killed. */
  readonly isStopped?: boolean;
}

const CONTROL: ProcessControl = HAS_SIGNALS ? SIGNAL_CONTROL : FILE_CONTROL;
const DOWN: ClusterNodeProcess = { state: 'down', pid: null };
const STOPPED: ClusterNodeProcess = { ...DOWN, isStopped: true };
/** Milliseconds that a node has to end after it was asked to stop. Then it is killed. */
const STOP_TIMEOUT_MS = 3_000;
const POLL_MS = 10;

/**
 * Finds the process that serves the data of node `id`.
 *
 * The lock of the data folder decides. `pid.json` only gives the first guess: it may be lost, or it
 * may be a copy that names the process of the original cluster.
 */
export async function findNodeProcess(dir: string, id: string): Promise<ClusterNodeProcess> {
  const record = await readRecord(dir, id);
  const folder = clusterFilePaths.node(dir, id);
  const recorded = record === null ? DOWN : await inspect(folder, record);
  if (
    record !== null &&
    recorded.pid !== null &&
    isProcessWorkingDirectory(record, folder) !== false
  ) {
    return recorded;
  }

  const data = clusterFilePaths.data(dir, id);
  const holder = existsSync(data)
    ? await findNodeDataLockHolder(data, (pid) => CONTROL.isNode(folder, pid))
    : await findNodeWithoutFolder(dir, id);
  if (holder === null) return record === null && (await isForgotten(dir, id)) ? STOPPED : DOWN;
  if (holder.pid === null) return recorded.pid === null ? { state: 'up', pid: null } : recorded;

  return inspect(folder, { pid: holder.pid });
}

/**
 * A node outlives its folder, which held its record and its lock. The variable tells it from a
 * shell that was in that folder.
 */
async function findNodeWithoutFolder(
  dir: string,
  id: string,
): Promise<{ readonly pid: number } | null> {
  const pid = (await listProcessesInDeletedFolder(dir, id)).find((each) =>
    hasVariable(each, CLUSTER_FILE_ENV_VARIABLE),
  );
  return pid === undefined ? null : { pid };
}

/**
 * For a node that is down: whether the process in its `pid.json` runs, and so serves another copy
 * of this folder.
 */
export async function isNodeRunningFromFolderCopy(dir: string, id: string): Promise<boolean> {
  const record = await readRecord(dir, id);
  return record !== null && (await inspect(clusterFilePaths.node(dir, id), record)).pid !== null;
}

export interface SpawnNodeOptions {
  /**
   * True if the caller has just created this cluster, so that its nodes may vote although they have
   * no data. Default false.
   */
  readonly isNewCluster?: boolean;
}

/**
 * Starts node `id` in its own session: signals of this terminal do not reach it, and its output
 * goes only to its log file. Resolves as soon as the process exists. Throws if the node is already
 * running.
 */
export async function spawnNodeProcess(
  dir: string,
  id: string,
  options: SpawnNodeOptions = {},
): Promise<NodeProcessRecord> {
  const running = await findNodeProcess(dir, id);
  if (running.state !== 'down') {
    throw new ClusterError(`${id} is already running (pid ${running.pid}).`);
  }

  await assertPortFree(dir, id);
  await forgetOldOperations(dir, id);
  if (hasMemoryList(dir)) {
    const { noteLaunch } = await import('../folder/saved-memory.ts');
    await noteLaunch(dir);
  }

  const settings = {
    logFile: clusterFilePaths.log(dir, id),
    // The node's folder is the working directory of its process, which is recognised by it, even
    // after the folder was moved.
    folder: clusterFilePaths.node(dir, id),
    variables: { [CLUSTER_FILE_ENV_VARIABLE]: resolve(clusterFilePaths.cluster(dir)) },
  };

  const etcdConfig = resolve(clusterFilePaths.etcdConfig(dir, id));
  const nodeArguments = launchArguments(
    resolve(clusterFilePaths.config(dir, id)),
    options.isNewCluster === true,
  );

  const [program, args] = existsSync(etcdConfig)
    ? ['etcd', ['--config-file', etcdConfig]]
    : [process.execPath, [nodeProgramFile(id), ...nodeArguments]];

  const spawn = async (inherited?: number): Promise<number> =>
    (await spawnDetachedProgram(program, args, { ...settings, inherited })).pid;
  const record = {
    ...(await CONTROL.start(settings.folder, spawn)),
    ...recordWorkingDirectory(settings.folder),
  };

  // The process record `pid.json` may be missing: if the disk is full, the node runs without it and
  // is found by the lock of its data.
  await replacePrivateFile(clusterFilePaths.process(dir, id), `${JSON.stringify(record)}\n`, {
    durable: false,
  }).catch(() => undefined);

  return record;
}

/**
 * Deletes the node's log of disk operations if the machine has restarted since. That log is written
 * without syncs, so it may lack operations that the disk has, and simulating a power loss would
 * undo them. The node starts a new log with a copy of its data.
 */
async function forgetOldOperations(dir: string, id: string): Promise<void> {
  const record = await readRecord(dir, id);
  if (record === null || !CONTROL.isFromThisBoot(record.started)) {
    await removeFile(clusterFilePaths.operations(dir, id));
  }
}

/**
 * Flags for the nodes of a new cluster. They let a node without data vote before it has asked all
 * other members.
 */
const NEW_CLUSTER_FLAGS: readonly string[] = ['--new-cluster'];

function launchArguments(config: string, isNewCluster: boolean): readonly string[] {
  return ['node', '--config', config, ...(isNewCluster ? NEW_CLUSTER_FLAGS : [])];
}

/**
 * Kills the node and waits until its process is gone. Returns its pid, or null if the node was
 * already down.
 */
export async function killNode(dir: string, id: string): Promise<number | null> {
  const pid = await signalNode(dir, id, 'kill');
  if (pid === null) return null;
  await waitUntilDown(dir, id, STOP_TIMEOUT_MS);
  await forgetRuns(dir, id);
  return pid;
}

/**
 * Asks the node to stop, and kills it if it still runs 3 s later. Returns false if the node was
 * already down.
 */
export async function stopNode(dir: string, id: string): Promise<boolean> {
  const pid = await signalNode(dir, id, 'stop');
  if (pid === null) return false;
  // A paused process stops only after it was resumed. Any other would read the fault plan again,
  // and so end a hold on its writes.
  if ((await findNodeProcess(dir, id)).state === 'paused') await signalNode(dir, id, 'resume');
  if (await waitUntilDown(dir, id, STOP_TIMEOUT_MS)) await forgetRuns(dir, id);
  else await killNode(dir, id);
  return true;
}

/**
 * An end that a command has caused must not count as a crash. The file stays, since a full disk may
 * have no room for a new one.
 */
async function forgetRuns(dir: string, id: string): Promise<void> {
  const flags = constants.O_WRONLY | constants.O_NOFOLLOW;
  await writeFile(join(clusterFilePaths.data(dir, id), RUNS_FILE), ' ', { flag: flags }).catch(
    () => undefined,
  );
}

/**
 * Marks the node as stopped deliberately. A node that is down but still has its `pid.json` crashed
 * or was killed.
 */
export async function removeNodeProcessRecord(dir: string, id: string): Promise<void> {
  await removeFile(clusterFilePaths.process(dir, id));
}

async function isForgotten(dir: string, id: string): Promise<boolean> {
  return (await readPrivateFile(clusterFilePaths.process(dir, id), 4_096)) === null;
}

/** Pauses the node; its connections stay open. Returns its pid, or null if the node is down. */
export async function pauseNode(dir: string, id: string): Promise<number | null> {
  const pid = await signalNode(dir, id, 'pause');
  if (pid !== null) await waitForState(dir, id, 'paused');
  return pid;
}

/** Resumes a paused node. Returns its pid, or null if the node is down. */
export async function resumeNode(dir: string, id: string): Promise<number | null> {
  const pid = await signalNode(dir, id, 'resume');
  if (pid !== null) await waitForState(dir, id, 'up');
  return pid;
}

async function signalNode(
  dir: string,
  id: string,
  request: ProcessRequest,
): Promise<number | null> {
  const { state, pid } = await findNodeProcess(dir, id);
  if (state === 'down') return null;
  if (pid === null) {
    throw new ClusterError(
      `${id} runs, but its process cannot be seen from here: it is paused or in another container. Stop it there first.`,
    );
  }

  try {
    await CONTROL.send(clusterFilePaths.node(dir, id), pid, request);
  } catch (error) {
    if (systemErrorCodeOf(error) === 'ESRCH') return null;
    throw error;
  }

  return pid;
}

async function waitUntilDown(dir: string, id: string, timeoutMs: number): Promise<boolean> {
  const isDown = async (): Promise<boolean> => (await findNodeProcess(dir, id)).state === 'down';
  return (await poll(isDown, { timeoutMs, intervalMs: POLL_MS })) !== null;
}

/**
 * Waits until a signal has paused, resumed or ended the node's process, so that the next status
 * shows it.
 */
async function waitForState(dir: string, id: string, wanted: NodeProcessState): Promise<void> {
  await poll(async () => [wanted, 'down'].includes((await findNodeProcess(dir, id)).state), {
    timeoutMs: CONTROL.pauseTimeoutMs,
    intervalMs: 2,
  });
}

async function inspect(
  folder: string,
  { pid, started }: { readonly pid: number; readonly started?: string },
): Promise<ClusterNodeProcess> {
  const state = await CONTROL.stateOf(folder, pid, started);
  return state === 'down' ? DOWN : { state, pid };
}

/**
 * Null if `pid.json` is missing, or empty or torn after a power failure: it is written without a
 * sync.
 */
async function readRecord(dir: string, id: string): Promise<NodeProcessRecord | null> {
  const text = await readPrivateFile(clusterFilePaths.process(dir, id), 4_096);
  if (text === null) return null;
  const { parseJsonFileTextOrNull, NodeProcessRecord } = await import('../folder/file-schemas.ts');
  return parseJsonFileTextOrNull(NodeProcessRecord, text);
}
