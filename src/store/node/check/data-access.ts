/** Checks that a node may read and write the files of its data folder. */
import { constants, type Stats } from 'node:fs';
import { access, readdir, stat } from 'node:fs/promises';
import { join, resolve } from 'node:path';
import { systemErrorCodeOf } from '../../../base/cluster-error.ts';
import { quoteForPosixShell } from '../../../base/text/quote.ts';
import type { StartProblem } from '../../../protocol/status/status.ts';
import { SMALL_FILES } from '../../storage/directory.ts';
import { FORMAT_FILE } from '../../storage/format-mark.ts';
import { filterSnapshotFileNames } from '../../storage/snapshots/snapshot-file-store.ts';
import { parseLogSegmentNumber } from '../../storage/wal/segment.ts';
import type { LoadedNodeConfig } from '../config/load-config.ts';

const { R_OK, W_OK, X_OK } = constants;

/** The rights that a node needs on a path, if that exists, and how bad it is to lack them. */
interface Need {
  readonly path: string;
  readonly kind: 'file' | 'folder';
  readonly mode: number;
  readonly level: StartProblem['level'];
}

interface DataFolder {
  readonly dataDir: string;
  readonly exists: boolean;
  /** The user as which the node runs, if that is not the user of this process. */
  readonly otherUser: number | null;
}

type Obstacle = Omit<StartProblem, 'topic'>;

const statOf = (path: string): Promise<Stats | null> => stat(path).catch(() => null);
const listNames = (dir: string): Promise<string[]> => readdir(dir).catch(() => []);

/**
 * `existing` is the data folder, or its nearest parent that exists. Reports only the first path of
 * the worst kind, since one command fixes them all.
 */
export async function checkAccess(
  loaded: LoadedNodeConfig,
  existing: string,
): Promise<readonly StartProblem[]> {
  if ((await statOf(existing)) === null) {
    const text = `${existing} is a link that leads nowhere`;
    return [
      { topic: 'data', level: 'fatal', text, remedy: 'mount the volume, or correct the link' },
    ];
  }

  const { dataDir } = loaded;
  const folder = { dataDir, exists: existing === dataDir, otherUser: await findOtherUser(loaded) };
  for (const need of await listNeeds(dataDir, existing)) {
    const found = await statOf(need.path);
    const obstacle =
      found && (findWrongKind(need, found) ?? (await findMissingRight(need, found, folder)));
    if (obstacle !== null) return [{ topic: 'data', ...obstacle }];
  }

  return [];
}

/** The needs without which a start fails come first. */
async function listNeeds(dataDir: string, existing: string): Promise<readonly Need[]> {
  const wal = join(dataDir, 'wal');
  const snap = join(dataDir, 'snap');
  const segments = (await listNames(wal))
    .filter((name) => parseLogSegmentNumber(name) !== null)
    .sort()
    .map((name) => join(wal, name));

  const inSnap = await listNames(snap);
  const newestSnapshot = filterSnapshotFileNames(inSnap)
    .slice(-1)
    .map((name) => join(snap, name));

  const folders = [existing, wal, snap];
  const need = (
    level: Need['level'],
    mode: number,
    kind: Need['kind'],
    paths: readonly string[],
  ): readonly Need[] => paths.map((path) => ({ path, kind, mode, level }));

  return [
    ...need('fatal', existing === dataDir ? R_OK | X_OK : W_OK | X_OK, 'folder', folders),
    ...need('fatal', R_OK | W_OK, 'file', [
      ...SMALL_FILES.map((name) => join(dataDir, name)),
      ...segments.slice(-1),
    ]),
    ...need('fatal', R_OK, 'file', [join(dataDir, FORMAT_FILE), ...segments, ...newestSnapshot]),
    ...need(segments.length === 0 ? 'fatal' : 'error', W_OK, 'folder', folders),
    ...need(
      'error',
      R_OK,
      'file',
      inSnap.map((name) => join(snap, name)),
    ),
  ];
}

function findWrongKind({ kind, level, path }: Need, found: Stats): Obstacle | null {
  if (kind === 'folder' && !found.isDirectory()) {
    return { level: 'fatal', text: `${path} is not a folder`, remedy: 'replace it with a folder' };
  }
  // A folder among the files that a start does not need, such as lost+found, does no harm.
  if (kind === 'file' && level === 'fatal' && found.isDirectory()) {
    return { level, text: `${path} is a folder, not a file`, remedy: 'remove that folder' };
  }
  return null;
}

async function findMissingRight(
  { level, mode, path }: Need,
  found: Stats,
  folder: DataFolder,
): Promise<Obstacle | null> {
  const { dataDir, exists, otherUser } = folder;
  const user = otherUser ?? process.getuid?.();
  const denial = `may not use ${path}: it belongs to user ${found.uid} and has mode ${(found.mode & 0o777).toString(8)}`;
  const give = exists
    ? `give ${quoteForPosixShell(dataDir)} and its files to user ${user} (chown -R, chmod -R u+rwX)`
    : `create the data folder as root (install -d -m 700 -o ${user} ${quoteForPosixShell(dataDir)}), or, in a container, give the host's folder that is mounted at ${quoteForPosixShell(path)} to user ${user} (chown)`;

  const code = await access(path, mode).then(() => null, systemErrorCodeOf);
  if (code === 'EROFS') {
    return {
      level,
      text: `${path} is on a read-only file system`,
      remedy: 'make that file system writable',
    };
  }
  if (code === 'EACCES') return { level, text: `user ${user} ${denial}`, remedy: give };

  // A running node deletes old files.
  if (code != null && code !== 'ENOENT') {
    return {
      level,
      text: `${path} cannot be used (${code})`,
      remedy: "check its attributes (lsattr) and the kernel's log",
    };
  }
  if (otherUser !== null && exists && !mayAllow(found, otherUser, mode)) {
    return {
      level: 'error',
      text: `user ${user}, who owns the node's tokens, ${denial}`,
      remedy: give,
    };
  }

  return null;
}

/**
 * The superuser passes every test of access. If the node's tokens belong to another user, the node
 * runs as that one.
 */
async function findOtherUser({ config, folder }: LoadedNodeConfig): Promise<number | null> {
  if (process.getuid?.() !== 0 || folder === undefined) return null;
  const token = resolve(folder, config.tokens.peer);
  // On a read-only mount, the platform has chosen the owner.
  return access(token, W_OK).then(
    async () => (await statOf(token))?.uid || null,
    () => null,
  );
}

/** The groups of that user are unknown, so the rights of the file's group count as granted. */
const mayAllow = ({ mode, uid }: Stats, user: number, wanted: number): boolean =>
  ((uid === user ? mode >> 6 : (mode >> 3) | mode) & wanted) === wanted;
