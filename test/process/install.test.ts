/** The README's ways to install, each into an empty prefix. A git URL installs the last commit. */
import { execFile } from 'node:child_process';
import { existsSync } from 'node:fs';
import { mkdir, readdir } from 'node:fs/promises';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { promisify } from 'node:util';
import { describe, expect, it } from 'vitest';
import { readProgramVersion } from '../../src/base/text/program-version.ts';
import { RUNS_FULL_SEARCHES } from '../support/search-size.ts';
import { freshHome } from './in-home.ts';
import { expectReadmeSession, ROOT, readmeCommands } from './readme-commands.ts';

const home = freshHome();
const prefix = (): string => join(home.path, '.prefix');
const run = promisify(execFile);

/** Runs a line as in a new terminal: `npm test` has put its own settings into the environment. */
async function shell(line: string): Promise<{ readonly stdout: string; readonly stderr: string }> {
  await mkdir(join(prefix(), 'lib'), { recursive: true });
  const own = Object.entries(process.env).filter(([name]) => !/^npm_(?!config_(registry|cache|userconfig)$)/.test(name));
  const env = { ...Object.fromEntries(own), npm_config_prefix: prefix(), npm_config_prefer_offline: 'true' };
  return run('sh', ['-c', line], { cwd: home.path, env });
}

async function installLine(word: string): Promise<string> {
  const line = (await readmeCommands('Install')).find((each) => each.includes(word)) ?? expect.fail(`no line with ${word}`);
  return line.replace(/^.*&& | +#.*$/g, '');
}

it('installs from the tarball, with the manual and without a warning', async () => {
  await run(process.execPath, [join(ROOT, 'build/package.mjs'), home.path]);
  const { stderr } = await shell(await installLine('.tgz'));
  expect(stderr).not.toContain('install-scripts');
  const [, manual = ''] = /^Manual: (.*)$/m.exec((await shell(`'${prefix()}/bin/raftkv-tui' --help`)).stdout) ?? [];
  expect(manual).toContain(prefix());
  const internals = ['architecture.md', 'decisions', 'internals'];
  expect(await readdir(manual)).toEqual((await readdir(join(ROOT, 'docs'))).filter((name) => !internals.includes(name)));
  await expectReadmeSession(join(prefix(), 'bin'), home.path);
});

// npm installs the tools from its registry and builds the program, which takes minutes.
describe.runIf(RUNS_FULL_SEARCHES && existsSync(join(ROOT, '.git')))('a git URL', () => {
  const gitLine = async (): Promise<string> => (await installLine('git+')).replace(/git\+\S+/, `'git+${pathToFileURL(ROOT)}'`);

  it('installs', { timeout: 600_000 }, async () => {
    await shell(await gitLine());
    expect((await shell(`'${prefix()}/bin/raftkv-tui' --version`)).stdout).toBe(`${readProgramVersion()}\n`);
    await expectReadmeSession(join(prefix(), 'bin'), home.path);
  });

  it('without --install-links fails, names that flag and leaves no link', async () => {
    const failure = shell((await gitLine()).replace(' --install-links', ''));
    await expect(failure).rejects.toMatchObject({ stderr: expect.stringContaining('npm install --global --install-links git+') });
    expect(await readdir(join(prefix(), 'lib/node_modules')).catch(() => [])).toEqual([]);
  });
});
