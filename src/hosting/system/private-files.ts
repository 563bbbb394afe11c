/**
 * Reads and writes files and folders that only their owner may access, since some contain tokens.
 *
 * A symbolic link, a foreign owner or a looser mode is refused and not repaired: another user may
 * have read the tokens already.
 */

import { closeSync, constants, fstatSync, type Stats } from 'node:fs';
import { lstat, mkdir, open, readdir, stat } from 'node:fs/promises';
import { dirname, join, resolve } from 'node:path';
import { readBoundedFile } from '../../base/bounded-read.ts';
import { ClusterError, systemErrorCodeOf } from '../../base/cluster-error.ts';
import { accessBitsOf, fsyncDir, openSharedFile, rename } from '../../base/file-system.ts';
import { credentialText } from '../../base/text/edited-text.ts';
import { quoteForPosixShell } from '../../base/text/quote.ts';
import { hiddenStemOf, reserveTemporaryPath } from './temporary.ts';

const { O_CREAT, O_EXCL, O_NOFOLLOW, O_NONBLOCK, O_RDONLY, O_WRONLY } = constants;
const GROUP_OR_OTHERS = 0o077;
const WRITABLE_BY_OTHERS = 0o022;
/**
 * These files mark the folder of a cluster or node. The advice on access rights then covers the
 * whole folder.
 */
const OUR_FILES: readonly string[] = ['cluster.json', 'node.json'];

/** Creates the folder that holds all clusters, or checks that only its owner can write to it. */
export async function ensureClustersHome(path: string): Promise<void> {
  const first = await mkdir(path, { recursive: true, mode: 0o700 });
  if (first !== undefined) await syncParents(resolve(path), resolve(first));
  const found = await stat(path);
  if (!found.isDirectory()) throw new ClusterError(`${path} is not a folder.`);
  refuseForeignOwner(path, found.uid);
  if ((accessBitsOf(found) & WRITABLE_BY_OTHERS) !== 0) {
    throw new ClusterError(
      `${path} can be written by other users. Fix it with: chmod go-w ${quoteForPosixShell(path)}`,
    );
  }
}

/**
 * Syncs the parents of newly created folders to disk, from `path` up to `first`, the highest new
 * one.
 */
async function syncParents(path: string, first: string): Promise<void> {
  for (let at = path; at.startsWith(first); at = dirname(at)) await fsyncDir(dirname(at));
}

/**
 * Creates a folder that only its owner can access (mode 0700). Rejects with EEXIST if something is
 * there already.
 */
export async function createPrivateDir(path: string): Promise<void> {
  await mkdir(path, { mode: 0o700 });
}

/**
 * Throws unless a folder that may contain tokens belongs to this user, is not a symbolic link, and
 * has mode 0700 or stricter.
 */
export async function assertPrivateDir(path: string): Promise<void> {
  const found = await lstat(path);
  if (found.isSymbolicLink()) {
    throw new ClusterError(
      `${path} is a symbolic link, not a folder. Move the folder back, or link its home: --home DIR`,
    );
  }
  if (!found.isDirectory()) throw new ClusterError(`${path} is not a folder.`);
  refuseForeignOwner(path, found.uid);
  if ((accessBitsOf(found) & GROUP_OR_OTHERS) !== 0) {
    throw await openToOthers(path, path, '700');
  }
}

/**
 * Null if the file does not exist. Throws if other users can access it, since it may contain
 * tokens. These small files are polled, so it reads them without the thread pool, whose round trips
 * cost more than the reading.
 */
export async function readPrivateFile(
  path: string,
  maxBytes: number,
  decode: (bytes: Uint8Array, path: string) => string = credentialText,
): Promise<string | null> {
  let file: number;
  try {
    // Without O_NONBLOCK, opening a named pipe would wait for a writer.
    file = openSharedFile(path, O_RDONLY | O_NOFOLLOW | O_NONBLOCK);
  } catch (error) {
    if (systemErrorCodeOf(error) === 'ENOENT') return null;
    if (systemErrorCodeOf(error) === 'ELOOP') {
      throw new ClusterError(`${path} is a symbolic link, which is not followed.`);
    }
    throw error;
  }

  try {
    const found = fstatSync(file);
    if (!found.isFile()) throw new ClusterError(`${path} is not a plain file.`);
    refuseForeignOwner(path, found.uid);
    if ((accessBitsOf(found) & GROUP_OR_OTHERS) !== 0) {
      throw await openToOthers(path, dirname(path), '600');
    }
    const bytes = readBoundedFile(file, maxBytes);
    if (bytes === null) {
      throw new ClusterError(`${path} has ${found.size} bytes, over the limit of ${maxBytes}.`);
    }
    return decode(bytes, path);
  } finally {
    closeSync(file);
  }
}

/**
 * Creates a file that only its owner can access (mode 0600) and syncs it. It survives a power
 * failure once its folder is synced too. Rejects with EEXIST if the path exists, even as a dangling
 * link.
 */
export async function createPrivateFile(path: string, text: string): Promise<void> {
  const file = await open(path, O_CREAT | O_EXCL | O_NOFOLLOW | O_WRONLY, 0o600);
  try {
    await file.writeFile(text);
    await file.sync();
  } finally {
    await file.close();
  }
}

/**
 * Replaces a file atomically: readers see the old or the new text. With `durable`, the new text
 * survives a power failure; data that a restart of the machine invalidates do not need that. `like`
 * gives the file another one's mode and owner.
 */
export async function replacePrivateFile(
  path: string,
  text: string,
  options: { readonly durable: boolean; readonly like?: Stats },
): Promise<void> {
  using draft = reserveTemporaryPath(hiddenStemOf(path));
  const file = await open(draft.path, O_CREAT | O_EXCL | O_NOFOLLOW | O_WRONLY, 0o600);
  try {
    await file.writeFile(text);
    const { like } = options;
    if (like !== undefined) await file.chmod(like.mode & 0o777);
    if (like !== undefined && process.getuid?.() === 0) await file.chown(like.uid, like.gid);
    if (options.durable) await file.sync();
  } finally {
    await file.close();
  }

  await rename(draft.path, path);
  if (options.durable) await fsyncDir(dirname(path));
}

/**
 * In a cluster's folder, the error suggests one command that fixes all files; elsewhere only this
 * path.
 */
async function openToOthers(path: string, folder: string, mode: string): Promise<ClusterError> {
  const isOurs = (await readdir(folder).catch(() => [])).some((name) => OUR_FILES.includes(name));
  const names = isOurs ? await readdir(folder, { recursive: true }).catch(() => []) : [];
  const others = names.map((name) => join(folder, name)).filter((each) => each !== path);
  const modes = await Promise.all(others.map((each) => lstat(each).catch(() => null)));
  const open = modes.filter(
    (found) => found?.isFile() === true && (accessBitsOf(found) & GROUP_OR_OTHERS) !== 0,
  ).length;
  if (open === 0) {
    return new ClusterError(
      `${path} is open to other users. Fix it with: chmod ${mode} ${quoteForPosixShell(path)}`,
    );
  }

  const what = `${path} and ${open} ${open === 1 ? 'file' : 'files'} ${folder === path ? 'in' : 'beside'} it are open to other users`;
  return new ClusterError(`${what}. Fix all with: chmod -R go= ${quoteForPosixShell(folder)}`);
}

function refuseForeignOwner(path: string, uid: number): void {
  const self = process.getuid?.();
  if (self !== undefined && uid !== self) {
    throw new ClusterError(`${path} belongs to another user (uid ${uid}).`);
  }
}
