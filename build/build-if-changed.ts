/** Builds, unless `dist/` was made from the present files. Arguments go to build.mjs. */
import { globSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { findChangedSinceBuild } from './changed-files.ts';

const ROOT = join(import.meta.dirname, '..');

// The tests of a run share a tarball, which also holds the manual and the examples.
for (const tarball of globSync('dist/*.tgz', { cwd: ROOT })) rmSync(join(ROOT, tarball));
if (findChangedSinceBuild(ROOT).length > 0) await import(new URL('build.mjs', import.meta.url).href);
