/**
 * The temporary files and folders of this process, which may hold keys, values and tokens. Each is
 * removed when its user disposes of it, or else when the process ends. A process that is killed
 * cannot do that, so the next one that works on the same target removes what it has left.
 *
 * The programs of users run this code too, so it handles no signals. The command line does that
 * (cli/run-process.ts).
 */
import { randomBytes } from 'node:crypto';
import {
  existsSync,
  lstatSync,
  lutimesSync,
  mkdirSync,
  readdirSync,
  rmSync,
  type Stats,
} from 'node:fs';
import { basename, dirname, join } from 'node:path';

/** A leftover that is unchanged for this long belongs to no running process. */
const STALE_MS = 3_600_000;
/** An editor or a lesson may write nothing for hours, so its path is touched at this interval. */
const TOUCH_MS = 600_000;
/** Leaves room for the suffix in a name of 255 bytes. */
const MAX_STEM_CHARACTERS = 56;
const SUFFIX = /\.raftkv-[0-9a-f]{12}\.tmp$/;

export interface TemporaryPath extends Disposable {
  readonly path: string;
}

export interface DraftFolder extends TemporaryPath {
  /** Throws if the draft has vanished, even if later writes have created parts of it again. */
  assertIntact(): void;
}

const inUse = new Set<TemporaryPath>();
let onUse = (): void => {};

/** Calls `listener` before each temporary path is handed out. */
export function onTemporaryPath(listener: () => void): void {
  onUse = listener;
}

/**
 * Reserves a random name that begins with `stem`, the path of the target. The caller creates a
 * private file there, or moves something there. To keep it, the caller renames it.
 */
export function reserveTemporaryPath(stem: string): TemporaryPath {
  removeLeftovers(stem);

  const path = join(
    dirname(stem),
    `${shortNameOf(stem)}.raftkv-${randomBytes(6).toString('hex')}.tmp`,
  );
  const touching = setInterval(() => touch(path), TOUCH_MS).unref();
  const temporary: TemporaryPath = {
    path,
    [Symbol.dispose]: () => {
      clearInterval(touching);
      remove(path);
      inUse.delete(temporary);
      if (inUse.size === 0) process.off('exit', removeTemporaryPaths);
    },
  };

  onUse();
  if (inUse.size === 0) process.on('exit', removeTemporaryPaths);
  inUse.add(temporary);
  return temporary;
}

/** Creates a folder that only its owner can access. */
export function createTemporaryFolder(stem: string): TemporaryPath {
  const folder = reserveTemporaryPath(stem);
  try {
    mkdirSync(folder.path, { mode: 0o700 });
    return folder;
  } catch (error) {
    folder[Symbol.dispose]();
    throw error;
  }
}

/**
 * A private place in which to build the folder `target`. The caller creates `path` with the mode
 * that the target needs, fills it and renames it.
 */
export function reserveDraftFolder(target: string): DraftFolder {
  const folder = createTemporaryFolder(hiddenStemOf(target));
  const mark = join(folder.path, 'intact');
  mkdirSync(mark);

  return {
    ...folder,
    path: join(folder.path, 'draft'),
    assertIntact: () => {
      if (!existsSync(mark)) throw vanishedDraftError(target, folder.path);
    },
  };
}

export const vanishedDraftError = (target: string, draft: string): Error =>
  new Error(`${target} was not written: another program has removed its draft ${draft}`);

/** The stem of a draft that listings and patterns of the shell must not find beside its target. */
export const hiddenStemOf = (target: string): string =>
  join(dirname(target), `.${basename(target)}`);

/** A process that ends by a signal has no `exit` event, and must call this first. */
export function removeTemporaryPaths(): void {
  for (const temporary of inUse) temporary[Symbol.dispose]();
}

export interface Leftover {
  readonly path: string;
  readonly stats: Stats;
}

/** The temporary paths of other processes for `stem`. Those processes may still be running. */
export function listLeftovers(stem: string): readonly Leftover[] {
  const folder = dirname(stem);
  const name = shortNameOf(stem);
  const own = new Set(inUse.values().map(({ path }) => path));
  try {
    return readdirSync(folder)
      .filter((each) => SUFFIX.test(each) && each.replace(SUFFIX, '') === name)
      .map((each) => join(folder, each))
      .flatMap((path) => {
        const stats = lstatSync(path, { throwIfNoEntry: false });
        return stats === undefined || own.has(path) ? [] : [{ path, stats }];
      });
  } catch {
    // A folder may be writable without being readable. The caller reports one that is missing.
    return [];
  }
}

const shortNameOf = (stem: string): string =>
  [...basename(stem)].slice(0, MAX_STEM_CHARACTERS).join('');

function removeLeftovers(stem: string): void {
  for (const { path } of listLeftovers(stem).filter(isStaleAndOurs)) remove(path);
}

function isStaleAndOurs({ stats }: Leftover): boolean {
  return stats.uid === (process.getuid?.() ?? stats.uid) && Date.now() - stats.mtimeMs > STALE_MS;
}

function touch(path: string): void {
  try {
    lutimesSync(path, new Date(), new Date());
  } catch {
    // The user of a path that has vanished fails at its next step.
  }
}

function remove(path: string): void {
  try {
    // At an exit, other threads and processes may still be creating files in a folder.
    rmSync(path, { recursive: true, force: true, maxRetries: 3 });
  } catch {
    // A later run removes it as a leftover.
  }
}
