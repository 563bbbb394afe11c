/** Keeps the tests of the build from passing on old code. */
import { globSync, statSync } from 'node:fs';
import { join } from 'node:path';

/** Everything from which `dist/` is made. */
const BUILD_INPUTS = ['src/**', 'build/**', 'package.json', 'package-lock.json', 'tsconfig.json'];
/** build.mjs creates this file first, and gives it this name when it has succeeded. */
const BUILD_STAMP = 'dist/built';

/**
 * Lists the inputs of the build in `root` that have changed since it began, or all if there is no
 * build. It compares the time of the last status change, which a copy or a move cannot set back. A
 * folder changes when it loses a file.
 */
export function findChangedSinceBuild(root: string): readonly string[] {
  const stampedAt = statSync(join(root, BUILD_STAMP), { throwIfNoEntry: false })?.mtimeMs ?? 0;
  const changedAt = (path: string): number =>
    statSync(join(root, path), { throwIfNoEntry: false })?.ctimeMs ?? stampedAt;
  return globSync(BUILD_INPUTS, { cwd: root }).filter((path) => changedAt(path) >= stampedAt);
}
