/**
 * A lock on a directory for one purpose, such as running a node, which only one process can hold. The kernel releases it when the
 * process ends for any reason, so there are no stale locks.
 * - Linux: a listening socket in the directory (folder-lock.ts), and another one in the abstract namespace, named after the
 *   directory's device and inode. Some older releases use only the second, which is visible only within one network namespace.
 * - macOS and the BSDs: a file opened with O_EXLOCK.
 * - Windows: a named pipe.
 */
import { createHash } from 'node:crypto';
import { closeSync, constants, ftruncateSync, openSync, readFileSync, statSync, writeSync } from 'node:fs';
import { lazyValue } from '../../base/once.ts';
import { acquireDirectorySocketLock, findDirectorySocketLockHolder } from './folder-lock.ts';
import {
  closeServer,
  type DirectoryLockHolder,
  listenOnSocketPath,
  lockHolderPidResponse,
  queryDirectoryLockHolder,
  UNRESPONSIVE_DIRECTORY_LOCK_HOLDER,
} from './holder-socket.ts';
import { StorageError } from './storage-error.ts';

export interface DirectoryLock {
  /** Releases the directory lock. Further calls do nothing. */
  release(): Promise<void>;
  /**
   * False if the directory's file system supports no sockets. The lock then does not exclude processes in containers with another
   * network namespace.
   */
  readonly coversContainers: boolean;
}

/** An error: a process, possibly this one, already holds the lock of the directory. */
export class DirectoryLockHeldError extends StorageError {
  override readonly name = 'DirectoryLockHeldError';
  readonly directory: string;
  /**
   * Process id of the lock's holder; null when the holder does not answer, for instance because it is paused, or runs in another
   * container.
   */
  readonly pid: number | null;

  constructor(directory: string, purpose: string, pid: number | null, holder: string = describe(pid)) {
    super({ kind: 'locked', file: directory, offset: null, detail: `its ${purpose} lock is held by ${holder}` });
    this.directory = directory;
    this.pid = pid;
  }
}

const describe = (pid: number | null): string =>
  pid === null ? UNRESPONSIVE_DIRECTORY_LOCK_HOLDER.description : `process ${pid}`;

/** Maximum number of attempts to take the directory lock while its holders end. After them, the lock counts as held. */
const MAX_TRIES = 5;
/** Flags of open(2) on macOS and the BSDs. Node passes them to the system but has no constants for them. */
const O_NONBLOCK = 0x04;
const O_EXLOCK = 0x20;
const WITH_FILE_LOCKS: readonly string[] = ['darwin', 'freebsd', 'openbsd', 'netbsd'];

/**
 * Takes the directory lock for a purpose. Rejects with DirectoryLockHeldError if a process holds it, or with the system's error
 * if `dir` cannot be accessed.
 */
export async function acquireDirectoryLock(dir: string, purpose: string): Promise<DirectoryLock> {
  const hash = hashOf(dir, purpose);
  if (process.platform === 'linux') return lockTwice(abstractName(hash), dir, purpose);
  if (process.platform === 'win32') return lockName(`\\\\.\\pipe\\raftkv-tui-${hash}`, dir, purpose);
  if (WITH_FILE_LOCKS.includes(process.platform)) return lockFile(dir, purpose);
  throw new StorageError({ kind: 'io', file: dir, offset: null, detail: `no safe lock is known for ${process.platform}` });
}

/**
 * Rejects with DirectoryLockHeldError when a process holds the directory lock. On Linux the check changes nothing in `dir`,
 * elsewhere it takes the lock for an instant.
 */
export async function assertDirectoryUnlocked(dir: string, purpose: string): Promise<void> {
  if (process.platform !== 'linux') return (await acquireDirectoryLock(dir, purpose)).release();
  const state =
    (await findDirectorySocketLockHolder(dir, purpose)) ?? (await queryDirectoryLockHolder(abstractName(hashOf(dir, purpose))));
  if (typeof state === 'object') throw heldBy(state, dir, purpose);
}

function hashOf(dir: string, purpose: string): string {
  const { dev, ino } = statSync(dir, { bigint: true });
  return createHash('sha256').update(`${dev}:${ino}:${purpose}`).digest('hex');
}

const abstractName = (hash: string): string => `\0raftkv-tui/${hash}`;

async function lockTwice(name: string, dir: string, purpose: string): Promise<DirectoryLock> {
  const folder = await acquireDirectorySocketLock(dir, purpose);
  if (folder !== null && 'description' in folder) throw heldBy(folder, dir, purpose);
  try {
    const named = await lockName(name, dir, purpose);
    // Releases both sockets of the directory lock. The one in the directory is last: the next process takes it first, and must
    // then find the abstract name free.
    const release = lazyValue(async () => {
      await named.release();
      await folder?.release();
    });
    return { release, coversContainers: folder !== null };
  } catch (error) {
    await folder?.release();
    throw error;
  }
}

async function lockName(name: string, dir: string, purpose: string): Promise<DirectoryLock> {
  for (let tries = 1; ; tries += 1) {
    const server = await listenOnSocketPath(name, lockHolderPidResponse());
    if (server !== null) return { release: lazyValue(() => closeServer(server)), coversContainers: true };
    const state = await queryDirectoryLockHolder(name);
    if (typeof state === 'object') throw heldBy(state, dir, purpose);
    // The lock's holder ended during the query, so the lock is free and the next attempt may take it. Only after too many
    // attempts does it count as held.
    if (tries >= MAX_TRIES) throw heldBy(UNRESPONSIVE_DIRECTORY_LOCK_HOLDER, dir, purpose);
  }
}

const heldBy = ({ pid, description }: DirectoryLockHolder, dir: string, purpose: string): DirectoryLockHeldError =>
  new DirectoryLockHeldError(dir, purpose, pid, description);

function lockFile(dir: string, purpose: string): DirectoryLock {
  const path = `${dir}/.${purpose}.lock`;
  const flags = constants.O_RDWR | constants.O_CREAT | constants.O_NOFOLLOW | O_NONBLOCK | O_EXLOCK;
  try {
    const descriptor = openSync(path, flags, 0o600);
    ftruncateSync(descriptor);
    writeSync(descriptor, `${process.pid}\n`);
    return { release: lazyValue(async () => closeSync(descriptor)), coversContainers: true };
  } catch (error) {
    if (!(error instanceof Error && 'code' in error && (error.code === 'EAGAIN' || error.code === 'EWOULDBLOCK'))) throw error;
    throw new DirectoryLockHeldError(dir, purpose, holderIn(path));
  }
}

function holderIn(path: string): number | null {
  try {
    const text = readFileSync(path, 'latin1');
    return /^\d{1,10}\n$/.test(text) ? Number(text) : null;
  } catch {
    return null;
  }
}
