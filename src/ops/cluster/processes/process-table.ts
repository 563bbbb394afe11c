/**
 * Reads the state of a process from the operating system. A process is identified by its pid and start time, since pids
 * are reused.
 */
import { execFile } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { readdir, readFile, stat } from 'node:fs/promises';
import { promisify } from 'node:util';
import { systemErrorCodeOf } from '../../../base/cluster-error.ts';

export interface OsProcessInfo {
  readonly state: 'running' | 'stopped' | 'ended';
  /** Boot id and start time of the process. Together with the pid they identify it, since pids are reused. */
  readonly started: string;
}

const run = promisify(execFile);
let bootId: Promise<string> | null = null;

/** Reads the state of the process `pid`; null if there is none. A process that has ended but was not reaped yet is `ended`. */
export async function inspectOsProcess(pid: number): Promise<OsProcessInfo | null> {
  return process.platform === 'linux' ? inspectByProc(pid) : inspectOsProcessWithPs(pid);
}

async function inspectByProc(pid: number): Promise<OsProcessInfo | null> {
  try {
    bootId ??= readFile('/proc/sys/kernel/random/boot_id', 'utf8').catch(bootTime);
    const [boot, stat] = await Promise.all([bootId, readFile(`/proc/${pid}/stat`, 'utf8')]);
    const fields = statFields(stat);
    const [state = '', threads = '', ticks = ''] = [fields[0], fields[17], fields[19]];
    // When a process ends, its first thread may be a zombie while other threads still run. Its ports and locks are not
    // released yet, so it counts as running.
    const ending = stateOf(state) === 'ended' && Number(threads) > 1;
    return { state: ending ? 'running' : stateOf(state), started: `${boot.trim()}/${ticks}` };
  } catch {
    return null;
  }
}

/** Identifies the machine's current boot by its time, for systems without a boot id. */
async function bootTime(): Promise<string> {
  const text = await readFile('/proc/stat', 'utf8').catch(() => '');
  return /^btime \d+$/m.exec(text)?.[0] ?? 'unknown boot';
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

/**
 * True if the working directory of a process is `folder`, even if the folder was moved. Null if the system does not
 * tell, for example while the process is ending.
 */
export async function isProcessWorkingDirectory(pid: number, folder: string): Promise<boolean | null> {
  if (process.platform !== 'linux') return false;
  const [found, wanted] = await Promise.all([fileNumber(`/proc/${pid}/cwd`), fileNumber(folder)]);
  return found === null ? null : found === wanted;
}

/**
 * True if a process has `file` open. Systems other than Linux do not tell: there, true if the process is any node of raftkv-tui.
 */
export async function hasProcessFileOpen(pid: number, file: string): Promise<boolean> {
  if (process.platform !== 'linux') return / node .*--config/.test(await commandLineOf(pid));
  const wanted = await fileNumber(file);
  if (wanted === null) return false;
  const folder = `/proc/${pid}/fd`;
  const names = await readdir(folder).catch(() => []);
  return (await Promise.all(names.map((name) => fileNumber(`${folder}/${name}`)))).includes(wanted);
}

/** Returns device and inode number of a file, which are the same for all paths to it. */
async function fileNumber(path: string): Promise<string | null> {
  try {
    const { dev, ino } = await stat(path, { bigint: true });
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
  /** Null where the system does not tell. */
  readonly session: number | null;
  /** Grows with the start time. The unit depends on the system. */
  readonly started: number;
  /** Whether the keys of its terminal, such as Ctrl-C, signal this process. */
  readonly isForeground: boolean;
}

/** Lists the processes that have not ended. */
export async function listProcesses(): Promise<readonly ListedProcess[]> {
  if (process.platform !== 'linux') return listProcessesWithPs();
  const pids = (await readdir('/proc')).map(Number).filter(Number.isInteger);
  return pids.flatMap((pid) => {
    const fields = statFields(readProcFile(pid, 'stat'));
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
    const started = Date.parse(date.join(' '));
    return { pid: Number(pid), parent: Number(parent), session: null, started, isForeground: state.includes('+') };
  });
}

/** The arguments of a process, joined by blanks; empty if it has ended. */
export async function commandLineOf(pid: number): Promise<string> {
  if (process.platform === 'linux') return readProcFile(pid, 'cmdline').replaceAll('\0', ' ');
  return ps(['command'], '-ww', '-p', String(pid)).catch(() => '');
}

/** Whether a process was started with this environment variable. Only Linux tells. */
export function hasVariable(pid: number, name: string): boolean {
  return `\0${readProcFile(pid, 'environ')}`.includes(`\0${name}=`);
}

/** Signals a process, unless it has ended or belongs to another user. */
export function trySignal(pid: number, signal: NodeJS.Signals): void {
  try {
    process.kill(pid, signal);
  } catch (error) {
    if (!['ESRCH', 'EPERM'].includes(systemErrorCodeOf(error) ?? '')) throw error;
  }
}

/** Synchronous, since these files are in memory and a machine may have more processes than this one has descriptors. */
function readProcFile(pid: number, name: string): string {
  try {
    return readFileSync(`/proc/${pid}/${name}`, 'utf8');
  } catch {
    return '';
  }
}

/** The fields from `state` on, of proc(5)'s "pid (comm) state ppid ...". The name may contain blanks and parentheses. */
function statFields(stat: string): readonly string[] {
  return stat.slice(stat.lastIndexOf(')') + 2).split(' ');
}

async function ps(columns: readonly string[], ...selection: readonly string[]): Promise<string> {
  // On BSD systems, all text after the first "=" of an argument is a column header. So each column needs its own argument.
  const args = [...columns.flatMap((name) => ['-o', `${name}=`]), ...selection];
  return (await run('ps', args, { env: { ...process.env, LC_ALL: 'C' } })).stdout.trim();
}
