/**
 * A directory lock that works across all containers that share the directory: a listening Unix
 * socket with a name in it. The kernel finds the socket by its file, whatever the network and
 * process namespaces are. The alternatives are worse: with a lock based on file times, a paused
 * process loses its lock; SQLite's lock is lost when its process closes any other descriptor of the
 * file.
 *
 * A socket's name outlives its process, so the names are numbered: `.node.lock.7` replaces
 * `.node.lock.6`. Processes that start at the same moment need not wait for each other:
 * - A socket listens before it gets its number, so a number that refuses connections belongs to a
 *   dead process.
 * - link(2) gives a number to only one process, and a process claims a number only after it found
 *   the holder of the previous one dead.
 * - The highest number is never removed. A slow process that claims a lower number, free again
 *   after its removal, therefore sees the higher one and tries again.
 *
 * A new name usually needs no free disk block, so a directory on a full disk can be locked.
 *
 * lock.ts uses this lock on Linux, always together with an abstract socket. In a directory that
 * cannot contain a socket, only the abstract one remains, which covers one network namespace.
 */

import { randomBytes } from 'node:crypto';
import { closeSync, constants, existsSync, linkSync, openSync, readdirSync, rmSync } from 'node:fs';
import type { Server } from 'node:net';
import { systemErrorCodeOf, toError } from '../../base/cluster-error.ts';
import { procPath } from '../../base/platform.ts';
import {
  closeServer,
  type DirectoryLockHolder,
  listenOnSocketPath,
  lockHolderIdentityResponse,
  queryDirectoryLockHolder,
  UNRESPONSIVE_HOLDER,
} from './holder-socket.ts';
import { toStorageError } from './storage-error.ts';

export interface SocketLock {
  /** Releases the directory lock. Call it only once. */
  release(): Promise<void>;
}

/** Other processes may start and end meanwhile. After these attempts, the lock counts as held. */
const MAX_TRIES = 100;
/** The directory's file system supports no sockets or links, or it is not writable. */
const UNSUPPORTED: readonly string[] = [
  'EACCES',
  'EINVAL',
  'ENOSYS',
  'ENOTSUP',
  'EOPNOTSUPP',
  'EPERM',
  'EROFS',
];

/**
 * Resolves to the holder if another process has the lock, and to null if the directory cannot
 * contain a socket.
 */
export async function acquireSocketLock(
  dir: string,
  purpose: string,
): Promise<SocketLock | DirectoryLockHolder | null> {
  const names = new LockNames(dir, purpose);
  let server: Server | null = null;
  const letGo = async (): Promise<void> => {
    if (server !== null) await closeServer(server);
    names.close();
  };

  try {
    const draft = names.path(`new-${randomBytes(8).toString('hex')}`);
    server = await listenOnSocketPath(draft, lockHolderIdentityResponse());
    const taken = await takeNumber(names, draft).finally(() => rmSync(draft, { force: true }));
    if (typeof taken !== 'number') {
      await letGo();
      return taken;
    }
    const release = (): Promise<void> => {
      names.leave(taken);
      return letGo();
    };
    return { release };
  } catch (error) {
    await letGo();
    if (UNSUPPORTED.includes(systemErrorCodeOf(error) ?? '')) return null;
    throw toStorageError(toError(error), dir);
  }
}

/**
 * Finds the process that holds a directory lock; null when none does. Changes nothing in the
 * directory.
 */
export async function findSocketLockHolder(
  dir: string,
  purpose: string,
): Promise<DirectoryLockHolder | null> {
  const names = new LockNames(dir, purpose);
  try {
    const newest = names.highest();
    const state = newest === 0 ? 'dead' : await queryDirectoryLockHolder(names.path(newest));
    return typeof state === 'object' ? state : null;
  } finally {
    names.close();
  }
}

async function takeNumber(names: LockNames, draft: string): Promise<number | DirectoryLockHolder> {
  for (let tries = 0; tries < MAX_TRIES; tries += 1) {
    const newest = names.highest();
    const state = newest === 0 ? 'dead' : await queryDirectoryLockHolder(names.path(newest));
    if (typeof state === 'object') return state;
    const mine = newest + 1;
    // In any other state, the socket was closed or removed meanwhile, so the names are read again.
    if (state !== 'dead' || !names.claim(draft, mine)) continue;
    const highest = names.highest();
    names.removeBelow(highest);
    if (highest === mine) return mine;
  }

  return UNRESPONSIVE_HOLDER;
}

class LockNames {
  readonly #folder: number;
  /**
   * Path of the locked directory through its open descriptor: a socket's path has at most 107
   * bytes, and the directory may be renamed while it is locked.
   */
  readonly #base: string;
  readonly #prefix: string;

  constructor(dir: string, purpose: string) {
    this.#folder = openSync(dir, constants.O_RDONLY | constants.O_DIRECTORY);
    const short = procPath(`self/fd/${this.#folder}`);
    this.#base = short !== null && existsSync(short) ? short : dir;
    this.#prefix = `.${purpose}.lock.`;
  }

  path(name: number | string): string {
    return `${this.#base}/${this.#prefix}${name}`;
  }

  /** Returns the highest number among the lock's socket names; 0 if there are none. */
  highest(): number {
    return Math.max(0, ...this.#numbers());
  }

  /**
   * Gives the socket at `draft` the name with this number. Returns false if another process has the
   * number.
   */
  claim(draft: string, number: number): boolean {
    try {
      linkSync(draft, this.path(number));
      return true;
    } catch (error) {
      if (systemErrorCodeOf(error) === 'EEXIST') return false;
      throw error;
    }
  }

  removeBelow(number: number): void {
    for (const each of this.#numbers()) if (each < number) rmSync(this.path(each), { force: true });
  }

  /**
   * An empty file with the next number replaces the socket, so that copies and archives contain no
   * socket.
   */
  leave(number: number): void {
    try {
      closeSync(openSync(this.path(number + 1), 'wx', 0o600));
      rmSync(this.path(number), { force: true });
    } catch {
      // The file could not be created: the directory was removed, or the disk is full. The closed
      // socket then stays, and also shows that the lock is free.
    }
  }

  close(): void {
    closeSync(this.#folder);
  }

  #numbers(): readonly number[] {
    return readdirSync(this.#base)
      .filter((name) => name.startsWith(this.#prefix))
      .map((name) => Number(name.slice(this.#prefix.length)))
      .filter((number) => Number.isSafeInteger(number));
  }
}
