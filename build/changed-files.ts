/** Lets the build and the linter skip work that they have done already. */
import { globSync, statSync } from 'node:fs';
import { join } from 'node:path';

/** Everything from which `dist/` is made. */
const BUILD_INPUTS = ['src/**', 'build/**', 'package.json', 'package-lock.json', 'tsconfig.json'];
/** build.mjs creates this file first, and gives it this name when it has succeeded. */
const BUILD_STAMP = 'dist/built';

/**
 * Lists the files and folders in `root` that have changed since the file `stamp` was written, or all if it is missing. It
 * compares the time of the last status change, which a copy or a move cannot set back. A folder changes when it loses a file.
 */
export function findChangedSince(root: string, stamp: string, patterns: readonly string[]): readonly string[] {
  const stampedAt = statSync(join(root, stamp), { throwIfNoEntry: false })?.mtimeMs ?? 0;
  const changedAt = (path: string): number => statSync(join(root, path), { throwIfNoEntry: false })?.ctimeMs ?? stampedAt;
  return globSync(patterns, { cwd: root }).filter((path) => changedAt(path) >= stampedAt);
}

export function findChangedSinceBuild(root: string): readonly string[] {
  return findChangedSince(root, BUILD_STAMP, BUILD_INPUTS);
}
