/**
 * `raftkv-tui etcd-proxy`: one process with the peer proxies of a local etcd cluster. It follows
 * the cluster's folder, and ends when no member runs.
 *
 * It keeps a second process on standby, which takes over when the pipe between them closes. Each
 * replaces the other, so the cluster survives the death of either, and the faults hold because they
 * are read from the ledger.
 */
import { realpath, rm } from 'node:fs/promises';
import { text } from 'node:stream/consumers';
import type { NodeId } from '../../../base/brand.ts';
import { errorMessageOf } from '../../../base/cluster-error.ts';
import { pause, poll } from '../../../base/wait.ts';
import {
  acquireDirectoryLock,
  type DirectoryLock,
  DirectoryLockHeldError,
} from '../../../store/storage/lock.ts';
import { replacePrivateFile } from '../../system/private-files.ts';
import { trySignal } from '../../system/process-table.ts';
import { type DetachedCliProcess, spawnDetachedCli } from '../../system/program.ts';
import { clusterFilePaths } from '../folder/directory.ts';
import {
  needsProxy,
  PROXY_LOCK,
  type ProxyReport,
  type ProxySettings,
  readProxySettings,
} from '../processes/proxy-settings.ts';
import { KnownMembers } from './known-members.ts';
import { PeerProxy } from './peer-proxy.ts';

/**
 * Commands announce their changes with SIGHUP. This interval is for members that end by themselves.
 */
const CHECK_MS = 500;
const LOCK_MS = 5_000;
/** The working directory, which stays the cluster's folder even if that is moved. */
const DIR = '.';

/** Resolves with the exit code. */
export async function runProxyProcess(dir: string, isStandby: boolean): Promise<number> {
  const supervisor = new ProxySupervisor();
  process.on('SIGHUP', () => supervisor.wake());
  process.chdir(dir);
  if (isStandby) await waitForTakeover();
  // The lock is kept until the process ends, so that a free lock means that no proxy is left.
  if ((await acquireLock(isStandby)) === null) return 0;
  if (isStandby) log('the proxy has ended, so its standby takes over');
  await supervisor.run();
  return 0;
}

async function waitForTakeover(): Promise<void> {
  const { ppid } = process;
  // A paused proxy would cut every link.
  const timer = setInterval(() => ppid > 1 && trySignal(ppid, 'SIGCONT'), CHECK_MS);
  await text(process.stdin).catch(() => '');
  clearInterval(timer);
}

/**
 * Null if another proxy runs. A standby waits for the lock, which its dying predecessor may still
 * hold.
 */
async function acquireLock(isStandby: boolean): Promise<DirectoryLock | null> {
  const deadline = performance.now() + LOCK_MS;
  for (;;) {
    try {
      return await acquireDirectoryLock(DIR, PROXY_LOCK);
    } catch (error) {
      if (!(error instanceof DirectoryLockHeldError)) throw error;
      if (!isStandby || performance.now() > deadline || (await readProxySettings(DIR)) === null) {
        return null;
      }
      await pause(20);
    }
  }
}

class ProxySupervisor {
  /** By member and port, since each start gives a member a new port to listen on. */
  readonly #proxies = new Map<string, PeerProxy>();
  readonly #members = new KnownMembers();
  #standby: DetachedCliProcess | null = null;
  #wake = new AbortController();
  #report = '';
  #problem = '';

  wake(): void {
    this.#wake.abort();
  }

  /** Resolves when no member needs a proxy, and the standby has ended. */
  async run(): Promise<void> {
    for (;;) {
      this.#wake = new AbortController();
      try {
        const settings = await readProxySettings(DIR);
        if (settings === null) break;
        await this.#members.remember(settings.members);
        await this.#apply(settings);
      } catch (error) {
        // The proxies keep their settings until the files can be read or written again.
        if (this.#problem !== errorMessageOf(error)) log(errorMessageOf(error));
        this.#problem = errorMessageOf(error);
      }
      await pause(CHECK_MS, this.#wake.signal);
    }

    await this.#members.killIfDeleted(DIR);
    if (this.#standby?.isRunning() === true) trySignal(this.#standby.pid, 'SIGKILL');
    await Promise.all([...this.#proxies.values()].map((proxy) => proxy.close()));
    await poll(() => this.#standby?.isRunning() !== true, { timeoutMs: LOCK_MS, intervalMs: 2 });
    await rm(clusterFilePaths.proxy(DIR), { force: true });
  }

  async #apply(settings: ProxySettings): Promise<void> {
    const wanted = new Map(
      settings.members
        .filter(needsProxy)
        .map((member) => [`${member.id} ${member.listenPort}`, member]),
    );

    for (const [key, proxy] of this.#proxies) {
      proxy.update(settings);
      if (wanted.has(key)) continue;
      this.#proxies.delete(key);
      await proxy.close();
    }

    const blocked: NodeId[] = [];
    for (const [key, member] of wanted) {
      if (this.#proxies.has(key)) continue;
      const proxy = new PeerProxy(member, settings);
      if (await proxy.listen()) this.#proxies.set(key, proxy);
      else blocked.push(member.id);
    }

    if (this.#standby?.isRunning() !== true) {
      const args = ['etcd-proxy', '--dir', await realpath(DIR), '--standby'];
      this.#standby = await spawnDetachedCli(args, {
        logFile: clusterFilePaths.proxyLog(DIR),
        piped: true,
      });
    }

    const report = JSON.stringify({ pid: process.pid, settings, blocked } satisfies ProxyReport);
    if (report !== this.#report) {
      await replacePrivateFile(clusterFilePaths.proxy(DIR), `${report}\n`, { durable: false });
    }

    this.#report = report;
  }
}

function log(message: string): void {
  process.stderr.write(`${new Date().toISOString()} ${message}\n`);
}
