/**
 * The executable on one computer, with no Node on the PATH. A wrong read of a package file fails
 * only here.
 */
import { execFileSync } from 'node:child_process';
import {
  copyFileSync,
  mkdirSync,
  readFileSync,
  renameSync,
  rmSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { join } from 'node:path';
import { beforeEach, expect, it, onTestFinished } from 'vitest';
import { findFreePorts } from '../../src/hosting/system/ports.ts';
import { readPage } from '../docs/pages.ts';
import { README_TOURS } from '../docs/readme-tours.ts';
import { freshHome } from '../process/in-home.ts';
import { packInto } from '../process/packed-tarball.ts';
import { openShell, type Shell } from '../process/run-examples.ts';
import { followTour } from '../screens/follow-tour.ts';
import { needs } from '../support/programs.ts';
import { PtyScreen } from '../support/pty-screen.ts';
import { EXECUTABLE } from './built-file.ts';

const TOOLS = ['env', 'bash', 'diff', 'sh', 'sha256sum'];

const home = freshHome();
const at = (path: string): string => join(home.path, path);
let shell: Shell;

beforeEach(() => {
  mkdirSync(at('.bin'));
  symlinkSync(EXECUTABLE, at('.bin/raftkv-tui'));
  for (const tool of TOOLS) {
    symlinkSync(
      execFileSync('sh', ['-c', `command -v ${tool}`], { encoding: 'utf8' }).trim(),
      at(`.bin/${tool}`),
    );
  }
  const env = { PATH: at('.bin'), HOME: home.path, RAFTKV_HOME: home.path };
  shell = openShell({ enter: [], env, cwd: home.path, outputFile: '.output' });
});

async function run(line: string, exitCode = 0): Promise<string> {
  const result = await shell.run(line);
  expect(result, line).toEqual({ exitCode, printed: result.printed });
  return result.printed;
}

function openConsole(command: string): PtyScreen {
  // The shell ignores the Node and the script that follow its line.
  const screen = new PtyScreen([], home.path, 80, 24, [
    'sh',
    '-c',
    `PATH='${at('.bin')}'; exec raftkv-tui ${command}`,
  ]);
  onTestFinished(() => screen.close());
  return screen;
}

it.each(README_TOURS.map((steps) => ({ start: steps[0]?.inputs[0], steps })))(
  "follows the README's tour that begins with $start",
  ({ steps }) => followTour(steps, openConsole),
);

it('starts a lesson', async () => {
  const screen = openConsole('learn first-election');
  expect(await screen.until((text) => text.includes('five real processes'), 60_000)).toContain(
    'LESSON First election',
  );
});

it('is the package, file for file, with the licences and a checksum', async () => {
  expect(statSync(EXECUTABLE).size - statSync(process.execPath).size).toBeLessThan(24e6);
  expect(await run(`(cd '${join(EXECUTABLE, '..')}'; sha256sum --check raftkv-tui.sha256)`)).toBe(
    'raftkv-tui: OK\n',
  );
  execFileSync('tar', ['-xf', await packInto(home.path), '-C', home.path]);
  expect(await run('raftkv-tui unpack files')).toContain(
    'LICENSE, LICENSE-node.txt, dist/NOTICES.txt',
  );
  expect(await run('diff -r package files', 1)).toBe('Only in files: LICENSE-node.txt\n');
  expect(readFileSync(at('files/LICENSE-node.txt'), 'utf8')).toContain('Node.js is licensed');
});

it("takes none of Node's arguments, but its NODE_OPTIONS", async () => {
  writeFileSync(at('a b.mjs'), 'console.log("imported");');
  writeFileSync(at('a.cjs'), 'console.log("required");');
  for (const words of [
    '-e "process.exit(0)"',
    '-p 1',
    '--require ./a.cjs',
    './a.cjs',
    '/raftkv-tui.executable/dist/client.js',
  ]) {
    expect(await run(`raftkv-tui ${words}`, 2)).toMatch(/^raftkv-tui: (?!.*required)/);
  }

  const options = `--import "${at('a b.mjs')}" --require ./a.cjs`;
  expect(await run(`NODE_OPTIONS='${options}' raftkv-tui start 1 --detach`)).toMatch(
    /^required\nimported\n/,
  );

  expect(readFileSync(at('default/n1/node.log'), 'utf8')).toMatch(/^imported\n/);
});

it('prints pages of the manual, and steps that need only the file', async () => {
  expect(await run('raftkv-tui --help')).toContain('Manual: "help manual"');
  expect(await run('raftkv-tui help manual')).toBe(readPage('docs/README.md'));
  expect(await run('raftkv-tui help tutorial')).toMatch(/^# (?!.*<!--).*raftkv-tui start 5/s);
  const [cited = ''] =
    /raftkv-tui help \S+\.md/.exec((await run('raftkv-tui check --help')).replace(/\s+/g, ' ')) ??
    [];
  expect(await run(cited)).toBe(readPage('docs/reference/history-format.md'));
  expect(await run('raftkv-tui scenario figure-8 --update', 2)).toContain('raftkv-tui unpack');

  // From here on, the file is not on the PATH.
  renameSync(at('.bin/raftkv-tui'), at('kv'));
  const complete = `eval "$(./kv completion bash)"; COMP_LINE='./kv help tuto' COMP_POINT=14 _raftkv_tui ./kv tuto; echo $COMPREPLY`;
  expect(await run(complete)).toBe('tutorial\n');
  expect(await run('./kv --help')).toContain(`sudo install `);
  expect(await run('./kv init --for systemd --node n1=host1:7000 --out prod')).toContain(
    'help executable',
  );
  const [imageSteps = ''] =
    /(?<=Build the image.*\n).*\n.*/.exec(await run('./kv init --for compose --out dev')) ?? [];
  await run(`docker() { [ -f "$4/Dockerfile" ]; }\n${imageSteps}`);
});

it('runs a scenario, and simulations in threads', async () => {
  await run('raftkv-tui scenario figure-8');
  await run('raftkv-tui simulate --seed 1 --seeds 2 --jobs 2 --seconds 1 --nodes 1');
});

it('explores a command, and prints a line that repeats the failure', needs('curl'), async () => {
  const curl = execFileSync('sh', ['-c', 'command -v curl'], { encoding: 'utf8' }).trim();
  writeFileSync(
    at('put.sh'),
    `${curl} -s --noproxy '*' -m 2 "$ETCDCTL_ENDPOINTS/v3/kv/put" -d '{"key": "YQ=="}'`,
  );

  // A script of npm must not make the line begin with npx.
  const printed = await run(
    'npm_execpath=npm raftkv-tui explore --check false --only 1 -- sh put.sh',
    5,
  );

  expect(printed).toContain(
    'Repeat only this run:  raftkv-tui explore --check false --only 1 -- sh put.sh',
  );
});

it('runs a node from the folder of init, also after its file was replaced', async () => {
  const [port] = await findFreePorts(1);
  await run(`raftkv-tui init --node n1=127.0.0.1:${port} --out prod`);
  copyFileSync(EXECUTABLE, at('server'));
  await run(': >node.log; ./server node --config prod/n1/node.json >node.log 2>&1 & server=$!');

  // A test that fails must not leave the node behind.
  onTestFinished(async () => void (await shell.run('kill -9 $server')));
  await expect
    .poll(() => readFileSync(at('node.log'), 'utf8'), { timeout: 60_000 })
    .toContain('"serving"');

  writeFileSync(at('next'), 'another release');
  renameSync(at('next'), at('server'));
  await run(
    'raftkv-tui put color red --cluster ./prod && raftkv-tui backup a.backup --cluster ./prod',
  );

  expect(await run('raftkv-tui get color --cluster ./prod')).toBe('red');
  await run('kill $server && wait $server && server=');
});

it('advises lines that work while the file is not on the PATH', async () => {
  rmSync(at('.bin/raftkv-tui'));
  copyFileSync(EXECUTABLE, at('raftkv-tui (1)'));
  const printed = await run("'./raftkv-tui (1)' start 1 --detach");
  expect(printed).toContain('sudo install ');
  expect(await run(/put: +(.*)/.exec(printed)?.[1] ?? 'false')).toBe('OK\n');
  expect(await run(/stop: +(.*)/.exec(printed)?.[1] ?? 'false')).toContain('stopped');
});

it.each([
  ['moved', (file: string) => renameSync(file, at('moved'))],
  ['deleted', (file: string) => rmSync(file)],
])('starts nodes again after its file was %s', async (_, takeAway) => {
  rmSync(at('.bin/raftkv-tui'));
  copyFileSync(EXECUTABLE, at('.bin/raftkv-tui'));
  await run('raftkv-tui start 1 --detach');
  const screen = openConsole('sh');
  await screen.until((text) => text.includes('>'));
  takeAway(at('.bin/raftkv-tui'));
  await screen.press('restart n1\r', (text) => text.includes('y/N'));
  await screen.press('y\r', (text) => text.includes('restarted n1'));
  await run(`'${EXECUTABLE}' fault kill n1 --yes`);
  await screen.press('undo\r', (text) => text.includes('healed'));
  expect(await run(`'${EXECUTABLE}' put color red`)).toBe('OK\n');
});
