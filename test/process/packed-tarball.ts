/** The tarball of `npm run package`, for the tests that install it. */
import { execFile } from 'node:child_process';
import { existsSync } from 'node:fs';
import { copyFile, mkdir, rename } from 'node:fs/promises';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { readProgramVersion } from '../../src/base/text/program-version.ts';
import { ROOT } from '../docs/pages.ts';

const run = promisify(execFile);

/**
 * A whole run begins with a build, which empties dist/. In any other run, the tarball there may be
 * older than the manual.
 */
const IS_SHARED = process.env['TEST_BUNDLES'] === '1';

/**
 * Writes the tarball into `folder`, and resolves with its path. The files of a whole run pack it
 * only once.
 */
export async function packInto(folder: string): Promise<string> {
  const name = `raftkv-tui-${readProgramVersion()}.tgz`;
  const tarball = join(folder, name);
  const shared = join(ROOT, 'dist', name);
  if (IS_SHARED && existsSync(shared)) {
    await copyFile(shared, tarball);
    return tarball;
  }

  const { stdout } = await run(process.execPath, [join(ROOT, 'build/package.mjs'), folder]);
  if (IS_SHARED) {
    // Another worker must not see a part of the file.
    await copyFile(tarball, `${shared}.${process.pid}`);
    await rename(`${shared}.${process.pid}`, shared);
  }

  return join(folder, stdout.trim());
}

/** Puts the package where npm would, for a fraction of npm's time. */
export async function unpackInto(project: string, tarball: string): Promise<void> {
  const installed = join(project, 'node_modules/raftkv-tui');
  await mkdir(installed, { recursive: true });
  await run('tar', ['-xf', tarball, '--strip-components=1', '-C', installed]);
}
