/**
 * `npm run prove:windows` packs the build, and runs the tour on that package in a new installation
 * of Wine. It fails if a process is left. `--times N` repeats the tour, and `--check` only tests
 * whether Wine and a source of node.exe are there.
 */
import assert from 'node:assert/strict';
import { execFileSync, spawnSync } from 'node:child_process';
import { existsSync, mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { delimiter, join, resolve } from 'node:path';
import { parseArgs } from 'node:util';

const ROOT = resolve(import.meta.dirname, '../..');
/** Node 26 crashes in Wine 8. */
const OLDEST_WINE = 9;
const NODE_PACKAGE = 'nodejs=26';
const NODE_CACHE = join(ROOT, 'node_modules/.cache/windows-node');
const TOUR_TIMEOUT_MS = 900_000;
const SHUTDOWN_TIMEOUT_MS = 60_000;

function findProgram(...names: readonly string[]): string | undefined {
  const folders = [...(process.env['PATH'] ?? '').split(delimiter), '/usr/lib/wine'];
  return names.flatMap((name) => folders.map((folder) => join(folder, name))).find(existsSync);
}

const { values } = parseArgs({
  options: { check: { type: 'boolean' }, times: { type: 'string', default: '1' } },
});
assert.match(values.times, /^[1-9]\d*$/, '--times needs a positive number.');
const wine = findProgram('wine64', 'wine');
const server = findProgram('wineserver');
const givenNode = process.env['WINDOWS_NODE'];
const node = resolve(givenNode ?? join(NODE_CACHE, 'node.exe'));
const canGetNode =
  existsSync(node) || (givenNode === undefined && findProgram('micromamba') !== undefined);
const versionOf = (program: string): number =>
  Number(/\d+/.exec(execFileSync(program, ['--version'], { encoding: 'utf8' }))?.[0]);
if (wine === undefined || server === undefined || versionOf(wine) < OLDEST_WINE || !canGetNode) {
  console.error(
    `This needs Wine ${OLDEST_WINE} or newer, and either micromamba or the node.exe of Node 26 in WINDOWS_NODE.`,
  );
  process.exit(1);
}
if (values.check) process.exit(0);
if (!existsSync(node)) {
  execFileSync('micromamba', [
    'create',
    '-qy',
    '-p',
    NODE_CACHE,
    '--platform=win-64',
    '-c',
    'conda-forge',
    '--no-deps',
    NODE_PACKAGE,
  ]);
}

const folder = mkdtempSync(join(tmpdir(), 'raftkv-wine-'));
const env = {
  PATH: process.env['PATH'],
  HOME: folder,
  LANG: 'C.UTF-8',
  WINEPREFIX: join(folder, 'prefix'),
  WINEDEBUG: '-all',
  WINEDLLOVERRIDES: 'mscoree,mshtml,winemenubuilder.exe=',
};
const succeeds = (
  program: string,
  args: readonly string[],
  timeout: number = TOUR_TIMEOUT_MS,
): boolean => spawnSync(program, args, { env, stdio: 'ignore', timeout }).status === 0;

try {
  execFileSync(process.execPath, [join(ROOT, 'build/package.mjs'), folder]);
  execFileSync('tar', ['xzf', ...readdirSync(folder)], { cwd: folder });
  assert(
    succeeds(wine, ['wineboot', '-i']) && succeeds(wine, ['winecfg', '-v', 'win10']),
    'Wine did not start.',
  );
  const out = join(folder, 'out');
  const paths = [
    join(import.meta.dirname, 'wine-capture.mjs'),
    out,
    join(import.meta.dirname, 'tour.ts'),
    join(folder, 'package'),
  ];
  for (let round = 0; round < Number(values.times); round += 1) {
    const hasPassed = succeeds(wine, [node, ...paths.map((path) => `Z:${path}`)]);
    process.stdout.write(readFileSync(out));
    assert(hasPassed, `The tour has failed. Drive C: is in ${env.WINEPREFIX}.`);
    // The server of this installation ends by itself after its last process.
    assert(succeeds(server, ['--wait'], SHUTDOWN_TIMEOUT_MS), 'The tour has left a process.');
  }
  rmSync(folder, { recursive: true });
} catch (error) {
  succeeds(server, ['--kill']);
  throw error;
}
