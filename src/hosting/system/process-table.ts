/**
 * Reads the state of a process from the operating system. A process is identified by its pid and
 * start time, since pids are reused.
 */

import { execFile } from 'node:child_process';
import { statSync } from 'node:fs';
import { readdir, readlink } from 'node:fs/promises';
import { uptime } from 'node:os';
import { promisify } from 'node:util';
import { systemErrorCodeOf } from '../../base/cluster-error.ts';
import { lazyValue } from '../../base/once.ts';
import { HAS_PROC, procPath, readProcFile } from '../../base/platform.ts';

export interface OsProcessInfo {
  readonly state: 'running' | 'stopped' | 'ended';
  /**
   * Boot id and start time of the process. Together with the pid they identify it, since pids are
   * reused.
   */
  readonly started: string;
}

const procText = (name: string): string => readProcFile(name).toString();
/** Without a boot id, the time of the boot serves as one. */
const bootId = lazyValue(
  () =>
    procText('sys/kernel/random/boot_id').trim() ||
    (/^btime \d+$/m.exec(procText('stat'))?.[0] ?? 'unknown boot'),
);

/**
 * Reads the state of the process `pid`; null if there is none. A process that has ended but was not
 * reaped yet is `ended`.
 */
export async function inspectOsProcess(pid: number): Promise<OsProcessInfo | null> {
  return HAS_PROC ? inspectByProc(pid) : inspectOsProcessWithPs(pid);
}

function inspectByProc(pid: number): OsProcessInfo | null {
  const fields = statFields(procText(`${pid}/stat`));
  const state = fields[0] ?? '';
  const threads = fields[17] ?? '';
  const ticks = fields[19] ?? '';
  if (state === '') return null;
  // When a process ends, its first thread may be a zombie while other threads still run. Its ports
  // and locks are not released yet, so it counts as running.
  const ending = stateOf(state) === 'ended' && Number(threads) > 1;
  return { state: ending ? 'running' : stateOf(state), started: `${bootId()}/${ticks}` };
}

/** Whether the machine has run without a restart since a process with this `started` began. */
export function isFromThisBoot(started: string): boolean {
  return HAS_PROC
    ? started.startsWith(`${bootId()}/`)
    : parsePsTime(started) >= Date.now() - uptime() * 1_000;
}

/** Inspects a process with `ps`, on systems without Linux's /proc. */
export async function inspectOsProcessWithPs(pid: number): Promise<OsProcessInfo | null> {
  try {
    const [state = '', ...date] = (await ps(['stat', 'lstart'], '-p', String(pid))).split(/\s+/);
    return state === '' ? null : { state: stateOf(state), started: date.join(' ') };
  } catch {
    return null;
  }
}

/** What a process record needs so that `isProcessWorkingDirectory` can answer without /proc. */
export function recordWorkingDirectory(folder: string): { readonly folder?: string } {
  const number = HAS_PROC ? null : fileNumber(folder);
  return number === null ? {} : { folder: number };
}

/** Null if the system does not say. */
export async function readWorkingDirectory(pid: number): Promise<string | null> {
  const link = procPath(`${pid}/cwd`);
  return link === null ? null : readlink(link).catch(() => null);
}

/**
 * Also true if the folder was moved. Null if the system does not say, as while the process is
 * ending.
 */
export function isProcessWorkingDirectory(
  record: { readonly pid: number; readonly folder?: string | undefined },
  folder: string,
): boolean | null {
  const link = procPath(`${record.pid}/cwd`);
  const found = link === null ? record.folder : fileNumber(link);
  return found === null ? null : found === fileNumber(folder);
}

/**
 * The processes whose working directory was `name` in the folder `parent` until it was deleted.
 * Empty without /proc. The parent is compared by inode, so neither a copy of it nor a new folder at
 * its path matches.
 */
export async function listProcessesInDeletedFolder(
  parent: string,
  name: string,
): Promise<readonly number[]> {
  const proc = procPath('');
  const wanted = fileNumber(parent);
  if (proc === null || wanted === null) return [];
  const pids = (await readdir(proc)).map(Number).filter(Number.isInteger);
  const links = await Promise.all(pids.map((pid) => readlink(`${proc}${pid}/cwd`).catch(() => '')));
  return pids.filter(
    (pid, at) =>
      links[at]?.endsWith(`/${name} (deleted)`) && fileNumber(`${proc}${pid}/cwd/..`) === wanted,
  );
}

/**
 * True if a process has `file` open. Without /proc: true if the process is any node of raftkv-tui.
 */
export async function hasProcessFileOpen(pid: number, file: string): Promise<boolean> {
  const folder = procPath(`${pid}/fd`);
  if (folder === null) return / node .*--config/.test(await commandLineOf(pid));
  const wanted = fileNumber(file);
  if (wanted === null) return false;
  const names = await readdir(folder).catch(() => []);
  return names.some((name) => fileNumber(`${folder}/${name}`) === wanted);
}

/**
 * Which of `pids` has the TCP connection from port `from` to port `to` on this machine; null if
 * none has, or it is not known.
 */
export async function findConnectionOwner(
  pids: readonly number[],
  from: number,
  to: number,
): Promise<number | null> {
  if (!HAS_PROC) {
    const args = ['-a', '-nP', '-t', '-p', pids.join(','), `-iTCP:${from}`];
    const { stdout } = await promisify(execFile)('lsof', args).catch(() => ({ stdout: '' }));
    return pids.find((pid) => stdout.split('\n').includes(String(pid))) ?? null;
  }

  const portOf = (address = ''): number => Number.parseInt(address.split(':')[1] ?? '', 16);
  // The columns are those of proc(5): slot, local address, remote address, and the inode as the
  // tenth.
  const sockets = procText('net/tcp')
    .split('\n')
    .map((line) => line.trim().split(/\s+/))
    .flatMap((row) =>
      portOf(row[1]) === from && portOf(row[2]) === to ? `socket:[${row[9]}]` : [],
    );

  for (const pid of pids) {
    const folder = procPath(`${pid}/fd`) ?? '';
    const names = await readdir(folder).catch(() => []);
    const targets = await Promise.all(
      names.map((name) => readlink(`${folder}/${name}`).catch(() => '')),
    );
    if (targets.some((target) => sockets.includes(target))) return pid;
  }

  return null;
}

/** Returns device and inode number of a file, which are the same for all paths to it. */
function fileNumber(path: string): string | null {
  try {
    const { dev, ino } = statSync(path, { bigint: true });
    return `${dev}:${ino}`;
  } catch {
    return null;
  }
}

function stateOf(letter: string): OsProcessInfo['state'] {
  if (letter.startsWith('Z') || letter.startsWith('X')) return 'ended';
  return letter.startsWith('T') || letter.startsWith('t') ? 'stopped' : 'running';
}

export interface ListedProcess {
  readonly pid: number;
  readonly parent: number;
  /** Null where the system does not report it. */
  readonly session: number | null;
  /** Grows with the start time. The unit depends on the system. */
  readonly started: number;
  /** Whether the keys of its terminal, such as Ctrl-C, signal this process. */
  readonly isForeground: boolean;
}

export async function listProcesses(): Promise<readonly ListedProcess[]> {
  const proc = procPath('');
  if (proc === null) return listProcessesWithPs();

  const pids = (await readdir(proc)).map(Number).filter(Number.isInteger);
  return pids.flatMap((pid) => {
    const fields = statFields(procText(`${pid}/stat`));
    const [state = '', parent, group, session, , foreground] = fields;
    if (state === '' || (stateOf(state) === 'ended' && Number(fields[17]) <= 1)) return [];
    return {
      pid,
      parent: Number(parent),
      session: Number(session),
      started: Number(fields[19]),
      isForeground: group === foreground,
    };
  });
}

export async function listProcessesWithPs(): Promise<readonly ListedProcess[]> {
  return (await ps(['pid', 'ppid', 'stat', 'lstart'], '-A')).split('\n').flatMap((line) => {
    const [pid, parent, state = '', ...date] = line.trim().split(/\s+/);
    if (stateOf(state) === 'ended') return [];
    const started = parsePsTime(date.join(' '));
    return {
      pid: Number(pid),
      parent: Number(parent),
      session: null,
      started,
      isForeground: state.includes('+'),
    };
  });
}

/** The arguments of a process, joined by blanks; empty if it has ended. */
export async function commandLineOf(pid: number): Promise<string> {
  if (HAS_PROC) return procText(`${pid}/cmdline`).replaceAll('\0', ' ');
  return ps(['command'], '-ww', '-p', String(pid)).catch(() => '');
}

/**
 * The command line of each process, by pid. Without /proc, asking for them one by one would start
 * `ps` hundreds of times.
 */
export async function listCommandLines(): Promise<ReadonlyMap<number, string>> {
  const commands = new Map<number, string>();
  if (HAS_PROC) {
    for (const { pid } of await listProcesses()) commands.set(pid, await commandLineOf(pid));
    return commands;
  }
  const table = await ps(['pid', 'command'], '-ww', '-A');
  for (const [, pid, command = ''] of table.matchAll(/^ *(\d+) (.*)$/gm)) {
    commands.set(Number(pid), command);
  }
  return commands;
}

/** Whether a process was started with this environment variable. Works only on Linux. */
export function hasVariable(pid: number, name: string): boolean {
  return `\0${procText(`${pid}/environ`)}`.includes(`\0${name}=`);
}

/** Signals a process, unless it has ended or belongs to another user. */
export function trySignal(pid: number, signal: NodeJS.Signals): void {
  try {
    process.kill(pid, signal);
  } catch (error) {
    if (!['ESRCH', 'EPERM'].includes(systemErrorCodeOf(error) ?? '')) throw error;
  }
}

/**
 * The fields from `state` on, of proc(5)'s "pid (comm) state ppid ...". The name may contain blanks
 * and parentheses.
 */
function statFields(stat: string): readonly string[] {
  return stat.slice(stat.lastIndexOf(')') + 2).split(' ');
}

const parsePsTime = (text: string): number => Date.parse(`${text} UTC`);

async function ps(columns: readonly string[], ...selection: readonly string[]): Promise<string> {
  // On BSD systems, all text after the first "=" of an argument is a column header. So each column
  // needs its own argument.
  const args = [...columns.flatMap((name) => ['-o', `${name}=`]), ...selection];
  // A start time identifies a process, so it must not depend on the user's language or time zone.
  const env = { ...process.env, LC_ALL: 'C', TZ: 'UTC0' };
  return (
    await promisify(execFile)('ps', args, { env, maxBuffer: Number.POSITIVE_INFINITY })
  ).stdout.trim();
}
