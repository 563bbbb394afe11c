/**
 * npm replaces the package while a process from it is running. That process never mixes the files
 * of two builds.
 */
import { execFile, spawn } from 'node:child_process';
import { once } from 'node:events';
import { cp, mkdir, readdir, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { setTimeout as sleep } from 'node:timers/promises';
import { promisify } from 'node:util';
import { expect, it, onTestFinished } from 'vitest';
import { startCluster } from '../../src/hosting/local/launch/lifecycle.ts';
import { needsBuild } from '../support/needs-build.ts';
import { freshHome } from './in-home.ts';

needsBuild();

const ROOT = join(import.meta.dirname, '../..');
const SHELL_FILES = ['package.json', 'bin', 'dist/build-id', 'dist/cli/main.js', 'dist/program'];
/** A command keeps its files after this time, and reports no event when it does. */
const KEEP_AFTER_MS = 1_000;

const home = freshHome();
const inPackage = (path: string): string => join(home.path, '.package', path);

it('lets an open shell run a command whose code it has not yet loaded', async () => {
  for (const path of SHELL_FILES) await cp(join(ROOT, path), inPackage(path), { recursive: true });
  await startCluster({ home: home.path, name: 'default', count: 1, detach: true });
  const env = { ...process.env, NODE_DISABLE_COMPILE_CACHE: '1' };
  const shell = spawn(
    process.execPath,
    [inPackage('bin/raftkv-tui.js'), 'sh', '--home', home.path],
    { env },
  );
  onTestFinished(() => void shell.kill('SIGKILL'));
  const lines = createInterface(shell.stdout)[Symbol.asyncIterator]();
  const put = async (): Promise<void> => {
    shell.stdin.write('put a 1\n');
    expect((await lines.next()).value).toBe('OK');
  };
  await put();
  await sleep(KEEP_AFTER_MS);
  await put();

  await writeFile(inPackage('dist/build-id'), 'another');
  for (const name of await readdir(inPackage('dist/program'))) {
    await rm(inPackage(`dist/program/${name}`));
  }

  let errors = '';
  shell.stderr.on('data', (chunk) => (errors += chunk));
  shell.stdin.end('doctor\n');
  const [exitCode] = await once(shell, 'close');
  expect({ errors, exitCode }).toEqual({ errors: '', exitCode: 0 });
});

/**
 * Runs `code` in a small package, with the module under test as `files`. `replace()` puts another
 * build in its place.
 */
async function runInPackage(code: string): Promise<string> {
  await mkdir(inPackage('dist'), { recursive: true });
  await cp(join(ROOT, 'dist/base/package-files.js'), inPackage('dist/base/package-files.js'));
  await writeFile(inPackage('package.json'), '{ "type": "module" }');
  const script = `
    import { writeFileSync } from 'node:fs';
    import { Worker } from 'node:worker_threads';
    import * as files from './dist/base/package-files.js';
    function install(build) {
      writeFileSync('dist/build-id', build);
      writeFileSync('dist/thread.js', 'console.log("thread of ' + build + '")');
    }
    const replace = () => install('new');
    process.on('uncaughtException', (error) => console.log(error.message));
    install('old');
    files.rememberBuild();
    ${code}
  `;

  await writeFile(inPackage('main.js'), script);
  return (await promisify(execFile)(process.execPath, ['main.js'], { cwd: inPackage('') })).stdout;
}

const KEEP = "files.keepPackageFiles(() => ['dist/thread.js']);";
const START_THREAD = "new Worker(files.threadModuleUrl('thread'));";
const READ = "console.log(files.readPackageFile('dist/thread.js'));";
const REPLACED = 'This program was replaced';

it.each([
  ['starts the thread that it has kept', `${KEEP} replace(); ${START_THREAD}`, 'thread of old'],
  ['reads the file that it has kept', `${KEEP} replace(); ${READ}`, 'thread of old'],
  ['refuses a thread of the other build', `replace(); ${START_THREAD}`, REPLACED],
  ['refuses a file of the other build', `replace(); ${READ}`, REPLACED],
  ['keeps no file of the other build', `replace(); ${KEEP} ${READ}`, REPLACED],
  [
    'explains a file that the other build lacks',
    "replace(); files.readPackageFile('dist/gone.js');",
    REPLACED,
  ],
  [
    'continues if the same build is installed again',
    `install('old'); ${START_THREAD}`,
    'thread of old',
  ],
])('%s', async (_, code, expected) => {
  expect(await runInPackage(code)).toContain(expected);
});
