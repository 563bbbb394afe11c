/**
 * Chooses the folder for compiled code. That code runs with this user's rights, so no other user
 * may be able to change it.
 */
const { existsSync, mkdirSync, realpathSync, statSync } = process.getBuiltinModule('node:fs');
const { homedir } = process.getBuiltinModule('node:os');
const { basename, dirname, join, resolve, sep } = process.getBuiltinModule('node:path');

const GROUP_OR_OTHERS = 0o077;
const WRITABLE_BY_OTHERS = 0o022;
/** In a folder with this bit, such as /tmp, only the owner of an entry can rename or remove it. */
const STICKY = 0o1000;
const ROOT_UID = 0;
/**
 * Windows reports neither owners nor modes, but the user's profile is private. Importing base/ here
 * would slow every start.
 */
const HAS_OWNERS = process.getuid !== undefined;

/**
 * Creates the folder `names` below `base`, and returns its real path. A missing `base` is created
 * too, as the XDG specification asks. Null if the folder is not private, or would be in a home that
 * is missing.
 */
export function openCodeCache(base: string, names: readonly string[]): string | null {
  try {
    if (!existsSync(base)) {
      const isLast = resolve(base) === resolve(homedir()) || dirname(base) === base;
      return isLast ? null : openCodeCache(dirname(base), [basename(base), ...names]);
    }

    let dir = realpathSync.native(base);
    for (const name of names) {
      if (!isProtected(dir)) return null;
      mkdirSync(join(dir, name), { recursive: true, mode: 0o700 });
      dir = realpathSync.native(join(dir, name));
    }
    // No other user can enter the folder, so the modes of its files do not matter.
    return isProtected(dir) && (!HAS_OWNERS || (statSync(dir).mode & GROUP_OR_OTHERS) === 0)
      ? dir
      : null;
  } catch {
    // Without a cache, the program only starts more slowly.
    return null;
  }
}

/** Whether only this user and root can replace entries of `dir` and of the folders above it. */
function isProtected(dir: string): boolean {
  if (!HAS_OWNERS) return join(dir, sep).startsWith(join(realpathSync.native(homedir()), sep));
  const { mode, uid } = statSync(dir);
  const hasTrustedOwner = uid === process.getuid?.() || uid === ROOT_UID;
  const isClosed = (mode & WRITABLE_BY_OTHERS) === 0 || (mode & STICKY) !== 0;
  return hasTrustedOwner && isClosed && (dirname(dir) === dir || isProtected(dirname(dir)));
}
