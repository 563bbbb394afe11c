/** The operations on files whose rules depend on the operating system: syncs, renames, deletions, locks and access rights. */
import * as fs from 'node:fs';
import { systemErrorCodeOf } from './cluster-error.ts';

const { O_DIRECTORY, O_NOFOLLOW, O_RDONLY } = fs.constants;

export const rename = (from: string, to: string): Promise<void> => fs.promises.rename(from, to);

export const renameSync = (from: string, to: string): void => fs.renameSync(from, to);

/** Deletes a folder with its contents, if it exists. */
export const removeFolder = (path: string): Promise<void> => fs.promises.rm(path, { recursive: true, force: true });

export async function fsyncFile(path: string): Promise<void> {
  const file = await fs.promises.open(path, O_RDONLY);
  try {
    await file.sync();
  } finally {
    await file.close();
  }
}

/** Syncs a folder, which makes new file names in it durable. */
export const fsyncDir = (path: string): Promise<void> => fsyncFile(path);

type Done = (error: Error | null) => void;

interface NameOperations {
  rename(from: string, to: string, done: Done): void;
  unlink(path: string, done: Done): void;
  syncDir(path: string, done: Done): void;
}

/** The forms with callbacks, for the disk of a node. */
export const NAME_OPERATIONS: NameOperations = {
  rename: (from, to, done) => fs.rename(from, to, done),
  unlink: (path, done) => fs.unlink(path, done),
  syncDir: (path, done) =>
    fs.open(path, O_RDONLY | O_DIRECTORY, (openError, descriptor) => {
      if (openError !== null) return done(openError);
      fs.fsync(descriptor, (error) => fs.close(descriptor, () => done(error)));
    }),
};

/** O_NONBLOCK and O_EXLOCK of open(2). Node passes them on, but has no constant for O_EXLOCK. */
const LOCK_FLAGS = 0x04 | 0x20;

/** Opens a file and locks it until it is closed; null if it is already locked. Linux has no such locks. */
export function openLockedFile(path: string, flags: number): number | null {
  try {
    return fs.openSync(path, flags | O_NOFOLLOW | LOCK_FLAGS, 0o600);
  } catch (error) {
    if (['EAGAIN', 'EWOULDBLOCK'].includes(systemErrorCodeOf(error) ?? '')) return null;
    throw error;
  }
}

/** The bits of a file's mode that say which users may access it. */
export const accessBitsOf = ({ mode }: Pick<fs.Stats, 'mode'>): number => mode & 0o777;
