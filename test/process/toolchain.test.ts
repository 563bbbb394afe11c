/**
 * The packed package works with the tools of its users. test/toolchain is their project, copied out
 * of the checkout. Only full searches install its tools from the registry; `npm test` uses the
 * vitest of the checkout.
 */
import { execFile } from 'node:child_process';
import { cp, mkdtemp, realpath, rm, symlink, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { parseExamples } from '../docs/examples.ts';
import { readPage } from '../docs/pages.ts';
import { needsBuild } from '../support/needs-build.ts';
import { RUNS_FULL_SEARCHES, searchCases } from '../support/search-size.ts';
import { sharedCluster } from './in-home.ts';
import { packInto, unpackInto } from './packed-tarball.ts';

needsBuild();

const ROOT = join(import.meta.dirname, '../..');
const INSTALL_MS = 300_000;
const JEST = 'node_modules/.bin/jest';
const VITEST = 'node_modules/vitest/vitest.mjs';

let project = '';
let tarball = '';

/** Resolves with all output. A failure has it in its message. */
async function run(
  file: string,
  args: readonly string[],
  env: NodeJS.ProcessEnv = {},
  cwd = project,
): Promise<string> {
  const own = Object.entries(process.env).filter(
    ([name]) => !/^(VITEST|npm_config_(local_prefix|allow_scripts))/.test(name),
  );

  const options = {
    cwd,
    env: { ...Object.fromEntries(own), NO_COLOR: '1', ...env },
    timeout: INSTALL_MS,
  };

  const { stdout, stderr } = await promisify(execFile)(file, args, options).catch((error) =>
    expect.fail(`${error.message}\n${error.stdout}`),
  );

  return stdout + stderr;
}

async function temporaryFolder(): Promise<string> {
  return realpath(await mkdtemp(join(tmpdir(), 'raftkv-toolchain-')));
}

beforeAll(async () => {
  project = await temporaryFolder();
  await cp(join(ROOT, 'test/toolchain'), project, { recursive: true });
  tarball = await packInto(project);
  const flags = ['--prefer-offline', '--no-audit', '--no-fund', '--include=dev'];
  if (RUNS_FULL_SEARCHES) {
    await run('npm', ['ci', ...flags]);
    await run('npm', ['install', '--no-save', ...flags, tarball]);
  } else {
    await unpackInto(project, tarball);
    await symlink(join(ROOT, 'node_modules/vitest'), join(project, 'node_modules/vitest'));
  }
}, INSTALL_MS);
afterAll(() => rm(project, { recursive: true, force: true }));

const cluster = sharedCluster({ nodes: 1 });

const withTools = it.runIf(RUNS_FULL_SEARCHES);

withTools('passes publint', async () => {
  expect(await run(process.execPath, ['node_modules/.bin/publint', '--strict', tarball])).toContain(
    'All good',
  );
});

withTools('has the right types for every kind of module resolution', async () => {
  expect(await run(process.execPath, ['node_modules/.bin/attw', tarball])).toContain(
    'No problems found',
  );
});

withTools('passes the jest test of the manual', async () => {
  const [example] = parseExamples(readPage('docs/guides/failover-tests.md')).filter(
    (each) => 'name' in each,
  );
  const { name, text } = example ?? expect.fail('The page has no file.');
  await writeFile(join(project, name), text);
  expect(await run(process.execPath, [JEST, '--runTestsByPath', name])).toMatch(
    /Tests: +1 passed, 1 total/,
  );
});

withTools('tells a test that was bundled to leave the package external', async () => {
  await writeFile(
    join(project, 'start.mjs'),
    "(await import('raftkv-tui/testing')).startCluster().catch(({ message }) => console.log(message));",
  );

  await run('node_modules/.bin/esbuild', [
    'start.mjs',
    '--bundle',
    '--platform=node',
    '--format=esm',
    '--outfile=bundled.mjs',
  ]);

  expect(await run(process.execPath, ['bundled.mjs'])).toContain('leave raftkv-tui external');
});

type Runner = readonly [name: string, args: readonly string[]];
const vitestWith = (pool: string): Runner => [
  `vitest with ${pool}`,
  [VITEST, 'run', '--pool', pool, 'vitest.test.mjs'],
];
const RUNNERS: readonly Runner[] = [
  ['jest', [JEST, '--runTestsByPath', 'jest.test.js']],
  ['ts-jest', [JEST, '--preset', 'ts-jest', '--runTestsByPath', 'ts-jest.test.ts']],
  [
    'jest with ES modules',
    ['--experimental-vm-modules', JEST, '--runTestsByPath', 'jest.test.mjs'],
  ],
  ...['forks', 'threads', 'vmForks', 'vmThreads'].map(vitestWith),
  ['vitest with fake timers from the start', [VITEST, 'run', 'vitest-setup.test.mjs']],
  ['mocha', ['node_modules/.bin/mocha', 'mocha.test.js']],
  ['node:test', ['--test', '--test-reporter', 'tap', 'node.test.mjs']],
];

describe('a program of the project', () => {
  it.each(searchCases(RUNNERS, [vitestWith('vmThreads')]))('fails over in %s', async (_, args) => {
    const output = await run(process.execPath, args, { NODE_OPTIONS: '--require ./loader.cjs' });
    expect(output).toMatch(/Tests:? +1 passed|1 passing|# pass 1/);
  });

  withTools.each([
    ['esm', 'app.mjs'],
    ['cjs', 'app.cjs'],
  ])('runs a client that esbuild has bundled as %s', async (format, name) => {
    const elsewhere = await temporaryFolder();
    onTestFinished(() => rm(elsewhere, { recursive: true }));
    const flags = [
      '--bundle',
      '--minify',
      '--platform=node',
      `--format=${format}`,
      '--log-level=warning',
    ];

    expect(
      await run('node_modules/.bin/esbuild', [
        'app.mjs',
        ...flags,
        `--outfile=${join(elsewhere, name)}`,
      ]),
    ).toBe('');

    expect(
      await run(
        process.execPath,
        [name, format],
        { RAFTKV_HOME: (await cluster()).home },
        elsewhere,
      ),
    ).toBe(`${format}\n`);
  });
});
