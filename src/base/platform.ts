/**
 * The differences between operating systems. No other file asks which one it runs on.
 * `test/support/as-macos.mjs` runs the branches for macOS on Linux.
 */
import { readFileSync } from 'node:fs';
import { homedir } from 'node:os';
import { isAbsolute, join } from 'node:path';

export const PLATFORM = process.platform;

/** Whether Linux's /proc describes processes. Elsewhere `ps` does, with less detail. */
export const HAS_PROC = PLATFORM === 'linux';

const WITH_FILE_LOCKS: readonly string[] = ['darwin', 'freebsd', 'openbsd', 'netbsd'];

/** How store/storage/lock.ts locks a directory; null if no safe way is known. */
export const LOCK_KIND: 'sockets' | 'file' | null = chooseLockKind();

function chooseLockKind(): 'sockets' | 'file' | null {
  if (PLATFORM === 'linux') return 'sockets';
  return WITH_FILE_LOCKS.includes(PLATFORM) ? 'file' : null;
}

/** A path below /proc, such as `self/status`; null on systems without it. */
export const procPath = (name: string): string | null => (HAS_PROC ? `/proc/${name}` : null);

/**
 * Reads a file below /proc; empty if there is none. Synchronous, since these files are in memory and a machine may have more
 * processes than this one has descriptors.
 */
export function readProcFile(name: string): Buffer {
  const path = procPath(name);
  try {
    return path === null ? Buffer.alloc(0) : readFileSync(path);
  } catch {
    return Buffer.alloc(0);
  }
}

/** Whether an open file is on a read-only mount. Always false without /proc. */
export function isOnReadOnlyMount(descriptor: number): boolean {
  // A test for write access does not tell: Linux reports the file's mode before it looks at the mount.
  const mountId = /^mnt_id:\s*(\d+)$/m.exec(readProcFile(`self/fdinfo/${descriptor}`).toString())?.[1];
  return (
    mountId !== undefined && new RegExp(`^${mountId} (?:\\S+ ){4}ro\\b`, 'm').test(readProcFile('self/mountinfo').toString())
  );
}

/** How many files this process may have open. Node has raised the soft limit to the hard one at its start. */
export function openFileLimit(): number {
  // The diagnostic report has the limit on every system, but takes milliseconds.
  const report = () =>
    process.report.getReport() as { readonly userLimits?: { readonly open_files?: { readonly soft: unknown } } };
  const limit =
    /^Max open files +(\S+)/m.exec(readProcFile('self/limits').toString())?.[1] ?? report().userLimits?.open_files?.soft;
  return Number(limit) || Number.POSITIVE_INFINITY;
}

/** The folder in which applications keep the user's data. */
export function userDataDir(): string {
  if (PLATFORM === 'darwin') return join(homedir(), 'Library', 'Application Support');
  // The XDG base directory specification ignores a relative path.
  const { XDG_DATA_HOME } = process.env;
  return XDG_DATA_HOME && isAbsolute(XDG_DATA_HOME) ? XDG_DATA_HOME : join(homedir(), '.local', 'share');
}

export function isUtf8Locale(env: NodeJS.ProcessEnv): boolean {
  return /utf-?8/i.test(env['LC_ALL'] || env['LC_CTYPE'] || env['LANG'] || '');
}
