/**
 * Replaces the contents of data folders. All work happens inside each folder, which may be a mount
 * point or behind a link.
 *
 * 1. The new data of every node are written to `.recover/new`.
 * 2. Every folder gets the journal. From then on its node refuses to start, and a repeated command
 *    continues.
 * 3. The old files move to `old-STAMP`, `new` is renamed to `moving`, and its files move up.
 * 4. The caller writes the configuration, and the journals are deleted.
 */
import { existsSync } from 'node:fs';
import { lchown, mkdir, readdir, realpath, stat } from 'node:fs/promises';
import { dirname, join, sep } from 'node:path';
import { fileStamp, fsyncDir, removeFolder, rename } from '../../base/file-system.ts';
import { realFiles } from '../node/data/file-reader.ts';
import { moveData } from '../node/data/set-aside.ts';
import { nodeFsDisk } from '../storage/node-disk.ts';

const WORK = '.recover';
const LOCK = /^\.node\.lock(\.|$)/;
const NOT_DATA = /^(lost\+found$|old-\d{4}-|\.recover)/;

/** Returns an empty folder for the new data. */
export async function createDraft(dataDir: string): Promise<string> {
  await discardDraft(dataDir);
  const draft = join(dataDir, WORK, 'new');
  await mkdir(draft, { recursive: true, mode: 0o700 });
  for (const dir of [dirname(draft), dataDir, dirname(dataDir)]) await fsyncDir(dir);
  return draft;
}

export const discardDraft = (dataDir: string): Promise<void> => removeFolder(join(dataDir, WORK));

/**
 * Puts the draft in place. The paths in `spared` stay. Returns the folder of the old data, or null
 * if there were none.
 */
export async function replaceData(
  dataDir: string,
  stamp: string,
  spared: readonly string[],
): Promise<string | null> {
  const draft = join(dataDir, WORK, 'new');
  const moving = join(dataDir, WORK, 'moving');
  const old = join(dataDir, `old-${stamp}`);
  if (existsSync(draft)) {
    await copyOwner(existsSync(join(old, 'wal')) ? old : dataDir, [
      draft,
      ...(await listAll(draft)),
    ]);
    await moveContents(dataDir, old, spared);
    await rename(draft, moving);
    await fsyncDir(dirname(moving));
  }

  if (existsSync(moving)) await moveContents(moving, dataDir, []);
  return moveOut(old, `${await realpath(dataDir)}-${stamp}`);
}

/**
 * Empties the data folder of a node that does not run. Returns the folder of the old data, or null
 * if there were none.
 */
export async function moveDataAside(
  dataDir: string,
  prefix: string = dataDir,
): Promise<string | null> {
  const stamp = fileStamp();
  const old = join(dataDir, `old-${stamp}`);
  await moveContents(dataDir, old, []);
  return moveOut(old, `${prefix}-${stamp}`);
}

async function moveOut(old: string, beside: string): Promise<string | null> {
  // Fails on a mount point, and below a folder of another user. The old data then stay inside.
  await rename(old, beside).then(
    () => fsyncDir(dirname(beside)),
    () => {},
  );
  return [old, beside].find(existsSync) ?? null;
}

/** A lock file that root has left looks like a held lock to the node's user. */
export async function returnLockFiles(dataDir: string): Promise<void> {
  const locks = (await readdir(dataDir))
    .filter((name) => LOCK.test(name))
    .map((name) => join(dataDir, name));
  await copyOwner(dataDir, locks);
}

async function moveContents(from: string, to: string, spared: readonly string[]): Promise<void> {
  const isSpared = (name: string): boolean =>
    spared.some((path) => (path + sep).startsWith(join(from, name) + sep));
  const names = (await readdir(from)).filter(
    (name) => !LOCK.test(name) && !NOT_DATA.test(name) && !isSpared(name),
  );
  if (names.length === 0) return;
  if ((await mkdir(to, { recursive: true, mode: 0o700 })) !== undefined) {
    await copyOwner(from, [to]);
  }
  await moveData(realFiles, nodeFsDisk, from, to, names);
}

const listAll = async (dir: string): Promise<string[]> =>
  (await readdir(dir, { recursive: true })).map((name) => join(dir, name));

/**
 * Gives `paths` to the owner of the log in `dataDir`. The folder itself may belong to root, as
 * volumes do.
 */
async function copyOwner(dataDir: string, paths: readonly string[]): Promise<void> {
  if (process.getuid?.() !== 0) return;
  const { uid, gid } = await stat(join(dataDir, 'wal')).catch(() => stat(dataDir));
  for (const path of paths) await lchown(path, uid, gid);
}
