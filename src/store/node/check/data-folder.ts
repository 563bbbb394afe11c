/**
 * Checks a node's data folder without writing to it: its owner, whose data it holds, its file
 * system and its room.
 */

import { lstat, readFile, stat, statfs } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { asNodeId } from '../../../base/brand.ts';
import { errorMessageOf } from '../../../base/cluster-error.ts';
import { formatByteSize } from '../../../base/text/byte-size.ts';
import { HARD_STATE_FILE_NAMES, RECOVERY_JOURNAL } from '../../../protocol/process/file-names.ts';
import { MIN_INODES } from '../../../protocol/status/health.ts';
import type { StartProblem } from '../../../protocol/status/status.ts';
import {
  checkFormatMark,
  FORMAT_FILE,
  REWRITE_MARK,
  UnreadableMarkError,
} from '../../storage/format-mark.ts';
import { decodeHardStateCopy } from '../../storage/hard-state.ts';
import { StorageError } from '../../storage/storage-error.ts';
import { findJsonDamage, IS_CUT_SHORT, IS_EMPTY } from '../config/file-damage.ts';
import type { LoadedNodeConfig } from '../config/load-config.ts';
import { realFiles } from '../data/file-reader.ts';
import { measureSpace } from '../health/disk-space.ts';
import { type RecoveryRecord, readRecoveryRecord, withRecoveredId } from '../recovery/record.ts';
import { checkAccess } from './data-access.ts';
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

/** The calls run one at a time, because the node's log needs the same few threads. */
export async function checkDataFolder(loaded: LoadedNodeConfig): Promise<readonly StartProblem[]> {
  const { dataDir, folder } = loaded;
  // The node creates a missing folder.
  let existing = dataDir;
  while (existing !== dirname(existing) && (await lstat(existing).catch(() => null)) === null) {
    existing = dirname(existing);
  }

  return [
    ...(await checkAccess(loaded, existing)),
    ...(await checkContents(loaded)),
    ...(await checkIgnoredFiles(loaded)),
    ...(await checkRoom(existing)),
    // A local cluster is often temporary on purpose.
    ...(folder === undefined ? [] : await checkFileSystem(existing)),
  ];
}

async function checkContents(loaded: LoadedNodeConfig): Promise<readonly StartProblem[]> {
  const { dataDir } = loaded;
  if ((await stat(join(dataDir, RECOVERY_JOURNAL)).catch(() => null)) !== null) {
    return [
      problem(
        'fatal',
        `raftkv-tui recover has not finished in ${dataDir}`,
        'run the same command again',
      ),
    ];
  }

  let record: RecoveryRecord;
  try {
    record = readRecoveryRecord(realFiles, loaded);
  } catch (error) {
    return [
      problem('fatal', errorMessageOf(error), 'give the node its own data folder, or an empty one'),
    ];
  }

  // The next start replaces the files that are here now.
  if (record.steps !== undefined) return [];
  const { config } = withRecoveredId(loaded, record);
  const owner = {
    clusterId: config.dataClusterId ?? config.clusterId,
    nodeId: asNodeId(config.id),
  };

  for (const name of [FORMAT_FILE, ...HARD_STATE_FILE_NAMES]) {
    const path = join(dataDir, name);
    const bytes = await readFile(path).catch(() => null);
    if (bytes === null) continue;
    const found =
      name === FORMAT_FILE ? checkFormatMark(bytes, path) : decodeHardStateCopy(bytes, path, owner);
    if (found instanceof StorageError) return [describeRefusedFile(found, bytes)];
  }

  return [];
}

function describeRefusedFile(refusal: StorageError, bytes: Buffer): StartProblem {
  const { detail, file, kind } = refusal;
  const text = `${file}: ${detail}`;
  if (kind === 'foreign') {
    return problem('fatal', text, 'give the node its own data folder and node.json');
  }
  if (!(refusal instanceof UnreadableMarkError)) {
    return problem('fatal', text, 'use the release that wrote these data');
  }

  const damage = findJsonDamage(bytes.toString());
  return problem(
    'fatal',
    damage === IS_EMPTY || damage === IS_CUT_SHORT ? `${file} ${damage}` : text,
    REWRITE_MARK,
  );
}

/** A node that has data can start on a full disk, but the lock of its folder needs an inode. */
async function checkRoom(dir: string): Promise<readonly StartProblem[]> {
  const { freeBytes = MIN_FREE_BYTES, freeInodes = MIN_INODES } = (await measureSpace(dir)) ?? {};
  const lack = (text: string, remedy: string): readonly StartProblem[] => [
    {
      topic: 'room',
      level: freeInodes === 0 ? 'error' : 'warning',
      text: `the disk of ${dir} ${text}`,
      remedy,
    },
  ];
  if (freeBytes < MIN_FREE_BYTES && freeInodes > 0) {
    return lack(
      `is full: ${formatByteSize(freeBytes)} are free`,
      'free space on that disk, or enlarge it',
    );
  }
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
    : [
        problem(
          known[0],
          `${dir} is on ${known[1]}`,
          'keep the data on a local disk or a block volume',
        ),
      ];
}
