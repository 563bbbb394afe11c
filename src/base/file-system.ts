/**
 * The operations on files whose rules depend on the operating system: syncs, renames, deletions,
 * locks and access rights.
 */
import * as fs from 'node:fs';
import { homedir } from 'node:os';
import { join, sep, win32 } from 'node:path';
import { systemErrorCodeOf } from './cluster-error.ts';
import { IS_WINDOWS } from './platform.ts';
import { escapeForTerminal } from './safe.ts';
import { blockThread, pause } from './wait.ts';

const { O_DIRECTORY, O_NOFOLLOW, O_RDONLY, O_RDWR } = fs.constants;

/**
 * Whether a folder can be renamed or deleted while something in it is open, watched, or the working
 * directory of a process.
 */
export const CAN_MOVE_OPEN_FOLDERS = !IS_WINDOWS;

const hasCode = (error: unknown, ...codes: readonly string[]): boolean =>
  codes.includes(systemErrorCodeOf(error) ?? '');

/**
 * Windows refuses to rename or delete what a reader has open, such as a console or a virus scanner.
 */
const BUSY_CODES = ['EPERM', 'EBUSY', 'EACCES'];
export const isBusyError = (error: unknown): boolean => IS_WINDOWS && hasCode(error, ...BUSY_CODES);

const RETRY_MS = 20;
const MAX_TRIES = 250;
const MAX_BLOCKING_TRIES = 25;

async function retryWhileBusy(
  attempt: () => Promise<void>,
  codes: readonly string[] = BUSY_CODES,
): Promise<void> {
  for (let tries = 1; ; tries += 1) {
    try {
      return await attempt();
    } catch (error) {
      if (!IS_WINDOWS || tries === MAX_TRIES || !hasCode(error, ...codes)) throw error;
    }
    await pause(RETRY_MS);
  }
}

function blockWhileBusy<T>(attempt: () => T): T {
  for (let tries = 1; ; tries += 1) {
    try {
      return attempt();
    } catch (error) {
      if (tries === MAX_BLOCKING_TRIES || !isBusyError(error)) throw error;
    }
    blockThread(RETRY_MS);
  }
}

const isFolder = (path: string): boolean =>
  fs.lstatSync(path, { throwIfNoEntry: false })?.isDirectory() === true;

/** A folder replaces only an empty folder. Otherwise this rejects with ENOTEMPTY or EEXIST. */
export function rename(from: string, to: string): Promise<void> {
  return retryWhileBusy(async () => {
    // Windows replaces no folder, and its error would look like that of a busy one.
    if (IS_WINDOWS && isFolder(to) && isFolder(from)) await fs.promises.rmdir(to);
    await fs.promises.rename(from, to);
  });
}

export const renameSync = (from: string, to: string): void =>
  blockWhileBusy(() => fs.renameSync(from, to));

/** Opens a file that another process may be replacing or deleting at this moment. */
export const openSharedFile = (path: string, flags: number): number =>
  blockWhileBusy(() => fs.openSync(path, flags));

export const removeFile = (path: string): Promise<void> =>
  retryWhileBusy(() => fs.promises.rm(path, { force: true }));

/**
 * Deletes a folder with its contents, if it exists. On Windows, a deleted file may keep its name
 * until it is closed.
 */
export const removeFolder = (path: string): Promise<void> =>
  retryWhileBusy(
    () => fs.promises.rm(path, { recursive: true, force: true }),
    [...BUSY_CODES, 'ENOTEMPTY'],
  );

const WATCH_POLL_MS = 500;

/**
 * Calls `onChange` whenever the file may have changed, and leaves its folder free to be moved.
 * Returns the function that stops.
 */
export function watchFileIn(
  folder: string,
  name: string,
  onChange: () => void,
  onError: () => void,
): () => void {
  if (!CAN_MOVE_OPEN_FOLDERS) {
    const timer = setInterval(onChange, WATCH_POLL_MS);
    return () => clearInterval(timer);
  }
  const watcher = fs.watch(folder, (_event, changed) => {
    if (changed === name || changed === null) onChange();
  });
  watcher.on('error', onError);
  return () => watcher.close();
}

export async function fsyncFile(path: string): Promise<void> {
  // Windows syncs only through a handle that may write.
  const file = await fs.promises.open(path, IS_WINDOWS ? O_RDWR : O_RDONLY);
  try {
    await file.sync();
  } finally {
    await file.close();
  }
}

/** Syncs a folder, which makes new file names in it durable. */
export async function fsyncDir(path: string): Promise<void> {
  try {
    await fsyncFile(path);
  } catch (error) {
    // Windows cannot sync the folders of some file systems, nor those that the user may not write,
    // such as the root of a drive.
    if (!IS_WINDOWS || !hasCode(error, 'EISDIR', 'EINVAL', 'ENOTSUP', 'EPERM')) throw error;
  }
}

type Done = (error: Error | null) => void;

interface NameOperations {
  rename(from: string, to: string, done: Done): void;
  unlink(path: string, done: Done): void;
  syncDir(path: string, done: Done): void;
}

const UNIX_OPERATIONS: NameOperations = {
  rename: (from, to, done) => fs.rename(from, to, done),
  unlink: (path, done) => fs.unlink(path, done),
  syncDir: (path, done) =>
    fs.open(path, O_RDONLY | O_DIRECTORY, (openError, descriptor) => {
      if (openError !== null) return done(openError);
      fs.fsync(descriptor, (error) => fs.close(descriptor, () => done(error)));
    }),
};

const settle = (work: Promise<void>, done: Done): void => void work.then(() => done(null), done);

const WINDOWS_OPERATIONS: NameOperations = {
  rename: (from, to, done) => settle(rename(from, to), done),
  unlink: (path, done) =>
    settle(
      retryWhileBusy(() => fs.promises.unlink(path)),
      done,
    ),
  syncDir: (path, done) => settle(fsyncDir(path), done),
};

/** The forms with callbacks, for the disk of a node. */
export const NAME_OPERATIONS = IS_WINDOWS ? WINDOWS_OPERATIONS : UNIX_OPERATIONS;

/**
 * libuv's UV_FS_O_EXLOCK, or O_NONBLOCK and O_EXLOCK of open(2). Node passes them on, but has no
 * constant for either lock.
 */
const LOCK_FLAGS = IS_WINDOWS ? 0x1000_0000 : 0x04 | 0x20;

/**
 * Opens a file and locks it until it is closed; null if it is already locked. Linux has no such
 * locks.
 */
export function openLockedFile(path: string, flags: number): number | null {
  try {
    return fs.openSync(path, flags | O_NOFOLLOW | LOCK_FLAGS, 0o600);
  } catch (error) {
    if (hasCode(error, 'EAGAIN', 'EWOULDBLOCK', 'EBUSY')) return null;
    throw error;
  }
}

/**
 * Only on Windows does a lock keep readers out. Two processes that ask at once do not disturb each
 * other.
 */
export function isLockedAgainstReaders(path: string): boolean {
  try {
    if (IS_WINDOWS) fs.closeSync(fs.openSync(path, O_RDONLY));
    return false;
  } catch (error) {
    return hasCode(error, 'EBUSY');
  }
}

/** The file from which others can read which process has locked `path`. */
export const lockHolderFile = (path: string): string => (IS_WINDOWS ? `${path}.pid` : path);

/**
 * The bits of a file's mode that say which users may access it. Windows repeats the owner's bits
 * for everyone.
 */
export const accessBitsOf = ({ mode }: Pick<fs.Stats, 'mode'>): number =>
  mode & (IS_WINDOWS ? 0o700 : 0o777);

/**
 * On Windows, a file inherits the access list of its folder. Node cannot read that list, but the
 * user's profile is private.
 */
export function warnOfExposedTokens(path: string, out: { write(text: string): unknown }): void {
  const resolved = (each: string): string =>
    join(fs.existsSync(each) ? fs.realpathSync.native(each) : each, sep);
  if (!IS_WINDOWS || resolved(path).startsWith(resolved(homedir()))) return;
  const warning = `${path} is outside your profile ${homedir()}, so other users may be able to read the tokens in it`;
  out.write(`warning: ${escapeForTerminal(warning)}\n`);
}

/** Whether the system takes this file name for a device. */
export const isDeviceName = (name: string): boolean =>
  IS_WINDOWS && /^(?:con|prn|aux|nul|com\d|lpt\d)$/i.test(name);

/**
 * Refuses a file name that Windows does not allow. Node bypasses some of those rules, and would
 * create a file that other programs cannot open or delete. On NTFS, a colon selects a hidden stream
 * of another file.
 */
export function assertValidFileName(path: string): void {
  if (!IS_WINDOWS) return;
  const name = win32.basename(path);
  const [stem = ''] = name.split('.');
  if (isDeviceName(stem)) throw new Error(`Windows reserves the name '${stem}' for a device`);
  const reserved = /[<>:"|?*]/.exec(name)?.[0];
  if (reserved !== undefined) {
    throw new Error(`a file name cannot contain '${reserved}' on Windows`);
  }
  if (/[. ]$/.test(name)) {
    throw new Error('a file name cannot end with a dot or a space on Windows');
  }
}

export const fileStamp = (time: number = Date.now()): string =>
  new Date(time).toISOString().replace(/[:.]/g, '-');
