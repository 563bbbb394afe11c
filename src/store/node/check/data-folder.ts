/** Checks a node's data folder without writing to it: its owner, whose data it holds, its file system and its room. */

import { constants, type Stats } from 'node:fs';
import { access, lstat, readdir, readFile, stat, statfs } from 'node:fs/promises';
import { dirname, join, resolve } from 'node:path';
import { asNodeId } from '../../../base/brand.ts';
import { errorMessageOf, systemErrorCodeOf } from '../../../base/cluster-error.ts';
import { formatByteSize } from '../../../base/text/byte-size.ts';
import { quoteForPosixShell } from '../../../base/text/quote.ts';
import { MIN_INODES } from '../../replica/health.ts';
import type { StartProblem } from '../../replica/status.ts';
import { SMALL_FILES } from '../../storage/directory.ts';
import { checkFormatMark, FORMAT_FILE } from '../../storage/format-mark.ts';
import { decodeHardStateCopy, HARD_STATE_FILE_NAMES } from '../../storage/hard-state.ts';
import { StorageError } from '../../storage/storage-error.ts';
import { parseLogSegmentNumber } from '../../storage/wal/segment.ts';
import { findJsonDamage, IS_CUT_SHORT, IS_EMPTY } from '../config/file-damage.ts';
import type { LoadedNodeConfig } from '../config/load-config.ts';
import { realFiles } from '../data/file-reader.ts';
import { RECOVERY_JOURNAL } from '../data/open-disk.ts';
import { measureSpace } from '../health/disk-space.ts';
import { type RecoveryRecord, readRecoveryRecord, withRecoveredId } from '../recovery/record.ts';
import { checkIgnoredFiles } from './ignored-files.ts';

/** Small files can still fail with a few blocks left. */
const MIN_FREE_BYTES = 2 ** 20;
const IN_MEMORY = 'which loses its files when the machine restarts';
const ON_NETWORK = 'where the lock of the folder does not keep other machines out';
/** By the numbers of Linux's statfs(2). */
const FILE_SYSTEMS: ReadonlyMap<number, readonly [StartProblem['level'], string]> = new Map([
  [0x0102_1994, ['warning', `tmpfs, ${IN_MEMORY}`]],
  [0x8584_58f6, ['warning', `ramfs, ${IN_MEMORY}`]],
  [0x6969, ['warning', `NFS, ${ON_NETWORK}`]],
  [0xfe53_4d42, ['warning', `SMB, ${ON_NETWORK}`]],
  [0x794c_7630, ['note', 'an overlay file system, which a container loses when it is replaced']],
]);

const problem = (level: StartProblem['level'], text: string, remedy: string): StartProblem => ({
  topic: 'data',
  level,
  text,
  remedy,
});
const statOf = (path: string): Promise<Stats | null> => stat(path).catch(() => null);

/** The calls run one at a time, because the node's log needs the same few threads. */
export async function checkDataFolder(loaded: LoadedNodeConfig): Promise<readonly StartProblem[]> {
  const { dataDir, folder } = loaded;
  // The node creates a missing folder.
  let existing = dataDir;
  while (existing !== dirname(existing) && (await lstat(existing).catch(() => null)) === null) existing = dirname(existing);
  return [
    ...(await checkAccess(loaded, existing)),
    ...(await checkContents(loaded)),
    ...(await checkIgnoredFiles(loaded)),
    ...(await checkRoom(existing)),
    // A local cluster is often temporary on purpose.
    ...(folder === undefined ? [] : await checkFileSystem(existing)),
  ];
}

/** Reports only the first path of the worst kind, since one command fixes them all. */
async function checkAccess(loaded: LoadedNodeConfig, existing: string): Promise<readonly StartProblem[]> {
  const { dataDir } = loaded;
  const [wal, snap] = [join(dataDir, 'wal'), join(dataDir, 'snap')];
  const list = (dir: string): Promise<string[]> => readdir(dir).catch(() => []);
  const segments = (await list(wal))
    .filter((name) => parseLogSegmentNumber(name) !== null)
    .sort()
    .map((name) => join(wal, name));
  const snapshots = (await list(snap)).map((name) => join(snap, name));
  const { R_OK, W_OK, X_OK } = constants;
  const folders = [existing, wal, snap];
  const needs = [
    ['fatal', existing === dataDir ? R_OK | X_OK : W_OK | X_OK, folders],
    ['fatal', R_OK | W_OK, [...SMALL_FILES.map((name) => join(dataDir, name)), ...segments.slice(-1)]],
    ['fatal', R_OK, [join(dataDir, FORMAT_FILE)]],
    [segments.length === 0 ? 'fatal' : 'error', W_OK, folders],
    ['error', R_OK, [...segments, ...snapshots]],
  ] as const;
  if ((await statOf(existing)) === null)
    return [problem('fatal', `${existing} is a link that leads nowhere`, 'mount the volume, or correct the link')];
  const otherUser = await findOtherUser(loaded);
  for (const [level, mode, paths] of needs) {
    for (const path of paths) {
      const found = await statOf(path);
      if (found === null) continue;
      if (folders.includes(path) && !found.isDirectory())
        return [problem('fatal', `${path} is not a folder`, 'replace it with a folder')];
      const code = await access(path, mode).then(() => null, systemErrorCodeOf);
      const owner = `it belongs to user ${found.uid} and has mode ${(found.mode & 0o777).toString(8)}`;
      const user = otherUser ?? process.getuid?.();
      const give = `give ${quoteForPosixShell(dataDir)} and its files to user ${user} (chown -R, chmod -R u+rwX)`;
      if (code === 'EROFS') return [problem(level, `${path} is on a read-only file system`, 'make that file system writable')];
      if (code === 'EACCES') return [problem(level, `user ${user} may not use ${path}: ${owner}`, give)];
      // A running node deletes old files.
      if (code != null && code !== 'ENOENT')
        return [problem(level, `${path} cannot be used (${code})`, "check its attributes (lsattr) and the kernel's log")];
      if (otherUser !== null && existing === dataDir && !mayAllow(found, otherUser, mode))
        return [problem('error', `user ${user}, who owns the node's tokens, may not use ${path}: ${owner}`, give)];
    }
  }
  return [];
}

/** The superuser passes every test of access. If the node's tokens belong to another user, the node runs as that one. */
async function findOtherUser({ config, folder }: LoadedNodeConfig): Promise<number | null> {
  if (process.getuid?.() !== 0 || folder === undefined) return null;
  const token = resolve(folder, config.tokens.peer);
  // On a read-only mount, the platform has chosen the owner.
  return access(token, constants.W_OK).then(
    async () => (await statOf(token))?.uid || null,
    () => null,
  );
}

/** The groups of that user are unknown, so the rights of the file's group count as granted. */
const mayAllow = ({ mode, uid }: Stats, user: number, wanted: number): boolean =>
  ((uid === user ? mode >> 6 : (mode >> 3) | mode) & wanted) === wanted;

async function checkContents(loaded: LoadedNodeConfig): Promise<readonly StartProblem[]> {
  const { dataDir } = loaded;
  if ((await statOf(join(dataDir, RECOVERY_JOURNAL))) !== null)
    return [problem('fatal', `raftkv-tui recover has not finished in ${dataDir}`, 'run the same command again')];
  let record: RecoveryRecord;
  try {
    record = readRecoveryRecord(realFiles, loaded);
  } catch (error) {
    return [problem('fatal', errorMessageOf(error), 'give the node its own data folder, or an empty one')];
  }
  // The next start replaces the files that are here now.
  if (record.steps !== undefined) return [];
  const { config } = withRecoveredId(loaded, record);
  const owner = { clusterId: config.dataClusterId ?? config.clusterId, nodeId: asNodeId(config.id) };
  for (const name of [FORMAT_FILE, ...HARD_STATE_FILE_NAMES]) {
    const path = join(dataDir, name);
    const bytes = await readFile(path).catch(systemErrorCodeOf);
    if (bytes === 'EISDIR') return [problem('fatal', `${path} is a folder, not a file`, 'remove that folder')];
    if (!Buffer.isBuffer(bytes)) continue;
    const found = name === FORMAT_FILE ? checkFormatMark(bytes, path) : decodeHardStateCopy(bytes, path, owner);
    if (!(found instanceof StorageError)) continue;
    const damage = name === FORMAT_FILE ? findJsonDamage(bytes.toString()) : null;
    if (damage === IS_EMPTY || damage === IS_CUT_SHORT)
      return [problem('fatal', `${path} ${damage}`, 'copy that file from another member, or give the node an empty data folder')];
    const remedy =
      found.kind === 'foreign' ? 'give the node its own data folder and node.json' : 'use the release that wrote these data';
    return [problem('fatal', `${path}: ${found.detail}`, remedy)];
  }
  return [];
}

/** A node that has data can start on a full disk, but the lock of its folder needs an inode. */
async function checkRoom(dir: string): Promise<readonly StartProblem[]> {
  const { freeBytes = MIN_FREE_BYTES, freeInodes = MIN_INODES } = (await measureSpace(dir)) ?? {};
  const lack = (text: string, remedy: string): readonly StartProblem[] => [
    { topic: 'room', level: freeInodes === 0 ? 'error' : 'warning', text: `the disk of ${dir} ${text}`, remedy },
  ];
  if (freeBytes < MIN_FREE_BYTES && freeInodes > 0)
    return lack(`is full: ${formatByteSize(freeBytes)} are free`, 'free space on that disk, or enlarge it');
  if (freeInodes >= MIN_INODES) return [];
  return lack(
    `has ${freeInodes === 0 ? 'no' : 'almost no'} free inodes`,
    'delete files of other programs from that disk; df -i shows its inodes',
  );
}

async function checkFileSystem(dir: string): Promise<readonly StartProblem[]> {
  const known = FILE_SYSTEMS.get((await statfs(dir).catch(() => null))?.type ?? 0);
  return known === undefined
    ? []
    : [problem(known[0], `${dir} is on ${known[1]}`, 'keep the data on a local disk or a block volume')];
}
