/**
 * Removes the compiled code that no installation has used for a long time. Each installation has
 * its own files in the cache, and nothing runs when one is removed. A process reads such a file
 * only once, and compiles the code again if it is missing.
 */
const { lstatSync, readdirSync, readFileSync, unlinkSync } = process.getBuiltinModule('node:fs');
const { basename, join } = process.getBuiltinModule('node:path');

export const CACHE_FOLDER = 'compiled';
const MAX_UNUSED_MS = 30 * 24 * 3_600_000;

/** The name that script-bundle.ts gives a file. An interrupted write leaves a process id on it. */
const SCRIPT_FILE = /^(?:one-shot|program|node|proxy)[\w-]+-js(?:\.\d+)?$/;
/** The first line of such a file has Node's version, and later the hash of the code. */
const SCRIPT_STAMP = /^v\d+\.\d+\.\d+[^\n]*,[0-9a-f]{64}[ \n]/;
const MAX_STAMP_BYTES = 512;
/** What `enableCompileCache` writes. If a later Node chooses other names, its files stay. */
const MODULE_FOLDER = /^v\d+\.\d+\.\d+-\w+-[0-9a-f]{8}(?:-\d+)?$/;
const MODULE_FILE = /^[0-9a-f]{8}$/;

/** `cacheDir` is a real path. Follows no link, removes no folder, and never throws. */
export function removeUnusedCode(cacheDir: string): void {
  // The user has replaced the folder with a link, whose target may hold the caches of others.
  if (basename(cacheDir) !== CACHE_FOLDER) return;

  for (const path of listEntries(cacheDir, SCRIPT_FILE)) removeIfUnused(path, hasScriptStamp);
  for (const folder of listEntries(cacheDir, MODULE_FOLDER)) {
    for (const path of listEntries(folder, MODULE_FILE)) removeIfUnused(path);
  }
}

function listEntries(dir: string, pattern: RegExp): readonly string[] {
  try {
    return readdirSync(dir, { withFileTypes: true })
      .filter((entry) => pattern.test(entry.name) && !entry.isSymbolicLink())
      .map(({ name }) => join(dir, name));
  } catch {
    return [];
  }
}

function hasScriptStamp(path: string): boolean {
  return SCRIPT_STAMP.test(readFileSync(path).toString('latin1', 0, MAX_STAMP_BYTES));
}

function removeIfUnused(path: string, isOwn: (path: string) => boolean = () => true): void {
  try {
    const stats = lstatSync(path);
    const unusedMs = Date.now() - Math.max(stats.atimeMs, stats.mtimeMs);
    if (stats.isFile() && unusedMs > MAX_UNUSED_MS && isOwn(path)) unlinkSync(path);
  } catch {
    // Another process has removed the file first, or the disk is read-only.
  }
}
