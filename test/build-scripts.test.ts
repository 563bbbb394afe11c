/** The scripts that npm runs, in a copy that has no dependencies and whose build only says that it ran. */
import { spawnSync } from 'node:child_process';
import { cpSync, mkdirSync, mkdtempSync, readFileSync, realpathSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';

const ROOT = join(import.meta.dirname, '..');
const AS_WINDOWS = "data:text/javascript,Object.defineProperty(process, 'platform', { value: 'win32' })";

let clone = '';
beforeAll(() => {
  clone = realpathSync(mkdtempSync(join(tmpdir(), 'raftkv-scripts-')));
  for (const path of ['build', 'bin', 'package.json']) cpSync(join(ROOT, path), join(clone, path), { recursive: true });
  mkdirSync(join(clone, 'node_modules/typescript'), { recursive: true });
  writeFileSync(join(clone, 'npm-cli.js'), 'console.log("npm", ...process.argv.slice(2));');
});
afterAll(() => rmSync(clone, { recursive: true }));

/** Runs the first command of a script. As on Windows, the PATH has no program that is named `npm`. */
function runScript(name: string, variables: NodeJS.ProcessEnv = {}, nodeFlags: readonly string[] = []) {
  const [, file = ''] = JSON.parse(readFileSync(join(clone, 'package.json'), 'utf8')).scripts[name].split(' ');
  return spawnSync(process.execPath, [...nodeFlags, file], { cwd: clone, env: { PATH: clone, ...variables }, encoding: 'utf8' });
}

describe('on Windows', () => {
  it('npm ci builds through the npm that has started it', () => {
    const variables = { npm_command: 'ci', npm_execpath: join(clone, 'npm-cli.js'), npm_config_local_prefix: clone };
    expect(runScript('prepare', variables)).toMatchObject({ status: 0, stdout: 'npm run build -- --noCheck\n' });
  });

  it('an installation that cannot start npm says so', () => {
    expect(runScript('prepare')).toMatchObject({ status: 1, stderr: expect.stringContaining('cannot start npm') });
  });

  it('npm test advises WSL', () => {
    const run = runScript('pretest', {}, ['--import', AS_WINDOWS]);
    expect(run).toMatchObject({ status: 1, stderr: expect.stringContaining('wsl --install') });
  });
});

it('npm publish refuses the clone, and names the tarball to publish', () => {
  expect(runScript('prepublishOnly')).toMatchObject({ status: 1, stderr: expect.stringContaining('npm run package') });
});
