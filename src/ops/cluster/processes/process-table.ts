/**
 * Reads the state of a process from the operating system. A process is identified by its pid and start time, since pids
 * are reused.
 */
import { execFile } from 'node:child_process';
import { readdir, readFile, stat } from 'node:fs/promises';
import { promisify } from 'node:util';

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
    // proc(5): "pid (comm) state ppid ...". The program name may contain blanks and parentheses, so fields are counted
    // from the last closing parenthesis.
    const fields = stat.slice(stat.lastIndexOf(')') + 2).split(' ');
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
    // On BSD systems, the text after the first "=" up to the end of the argument is a column header. So each column
    // needs its own argument.
    const columns = ['stat', 'lstart'].flatMap((name) => ['-o', `${name}=`]);
    const { stdout } = await run('ps', [...columns, '-p', String(pid)], {
      env: { ...process.env, LC_ALL: 'C' },
    });
    const [state = '', ...date] = stdout.trim().split(/\s+/);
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
  if (process.platform !== 'linux') return isNodeProgram(pid);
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

async function isNodeProgram(pid: number): Promise<boolean> {
  try {
    const { stdout } = await run('ps', ['-o', 'command=', '-p', String(pid)]);
    return / node .*--config/.test(stdout);
  } catch {
    return false;
  }
}

function stateOf(letter: string): OsProcessInfo['state'] {
  if (letter.startsWith('Z') || letter.startsWith('X')) return 'ended';
  return letter.startsWith('T') || letter.startsWith('t') ? 'stopped' : 'running';
}
