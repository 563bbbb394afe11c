/** Starts, updates and ends the proxy process of a local etcd cluster. */
import { resolve } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import { ClusterError } from '../../../base/cluster-error.ts';
import { poll } from '../../../base/wait.ts';
import { assertDirectoryUnlocked, DirectoryLockHeldError } from '../../../store/storage/lock.ts';
import { readPrivateFile } from '../../system/private-files.ts';
import { inspectOsProcess, trySignal } from '../../system/process-table.ts';
import { type DetachedCliProcess, spawnDetachedCli } from '../../system/program.ts';
import { clusterFilePaths } from '../folder/directory.ts';
import { stopNode } from './processes.ts';
import {
  PROXY_LOCK,
  type ProxiedMember,
  type ProxyReport,
  readProxySettings,
} from './proxy-settings.ts';
import type { UnavailableNode } from './unavailable-nodes.ts';

const SYNC_MS = 20_000;
const POLL_MS = 10;
const MAX_SPAWNS = 3;

/**
 * Waits until the proxy agrees with the running members and the fault ledger. This starts the proxy
 * if members need it, and ends it if none does. Resolves with the members whose peer port is in use
 * by another program.
 */
export async function syncProxy(dir: string): Promise<readonly ProxiedMember[]> {
  const logFile = clusterFilePaths.proxyLog(dir);
  const spawned: DetachedCliProcess[] = [];
  let lastPid: number | null = null;
  const step = async (): Promise<readonly ProxiedMember[] | null> => {
    const [settings, proxy] = await Promise.all([readProxySettings(dir), findProxy(dir)]);
    const isStarting = spawned.at(-1)?.isRunning() === true;
    if (proxy === null && settings === null) {
      return isStarting || (await isRunning(lastPid)) ? null : [];
    }
    if (proxy === null) {
      if (isStarting) return null;
      if (spawned.length === MAX_SPAWNS) {
        throw new ClusterError(`The proxy between the members cannot start: see ${logFile}`);
      }
      spawned.push(await spawnDetachedCli(['etcd-proxy', '--dir', resolve(dir)], { logFile }));
      return null;
    }
    if (proxy.pid === null) return null;

    lastPid = proxy.pid;
    const report = await readReport(dir);
    if (report?.pid === proxy.pid && isDeepStrictEqual(report.settings, settings)) {
      return report.settings.members.filter(({ id }) => report.blocked.includes(id));
    }

    trySignal(proxy.pid, 'SIGHUP');
    return null;
  };

  const blocked = await poll(step, { timeoutMs: SYNC_MS, intervalMs: POLL_MS });
  if (blocked === null) {
    throw new ClusterError(`The proxy between the members does not respond: see ${logFile}`);
  }

  return blocked;
}

/** Call it after starting members. It stops and returns those that their peers could not reach. */
export async function connectMembers(dir: string): Promise<readonly UnavailableNode[]> {
  const blocked = await syncProxy(dir);
  if (blocked.length === 0) return [];
  await Promise.all(blocked.map(({ id }) => stopNode(dir, id)));
  await syncProxy(dir);
  return blocked.map(({ id, peerPort }) => ({
    node: id,
    reason: `cannot start: its peer port ${peerPort} is in use by another program. End that program, and start it again.`,
  }));
}

/**
 * Starts the proxy again if it was killed together with its standby. Resolves with whether it was
 * missing.
 */
export async function reviveProxy(dir: string): Promise<boolean> {
  if ((await findProxy(dir)) !== null) return false;
  // A proxy that ends with its members removes its report.
  if ((await readReport(dir)) === null || (await readProxySettings(dir)) === null) return false;
  await syncProxy(dir);
  return true;
}

/** `pid` is null while the process does not answer. */
async function findProxy(dir: string): Promise<{ readonly pid: number | null } | null> {
  try {
    await assertDirectoryUnlocked(dir, PROXY_LOCK);
    return null;
  } catch (error) {
    return error instanceof DirectoryLockHeldError ? { pid: error.pid } : null;
  }
}

async function readReport(dir: string): Promise<ProxyReport | null> {
  try {
    return JSON.parse((await readPrivateFile(clusterFilePaths.proxy(dir), 1_048_576)) ?? 'null');
  } catch {
    return null;
  }
}

async function isRunning(pid: number | null): Promise<boolean> {
  return pid !== null && ((await inspectOsProcess(pid))?.state ?? 'ended') !== 'ended';
}
