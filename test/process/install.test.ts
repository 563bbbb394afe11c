/** The manual's ways to install, each into an empty prefix. A git URL installs the last commit. */
import { execFile } from 'node:child_process';
import { existsSync } from 'node:fs';
import { mkdir, readdir, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { promisify } from 'node:util';
import { describe, expect, it } from 'vitest';
import { readProgramVersion } from '../../src/base/text/program-version.ts';
import { ROOT, readPage } from '../docs/pages.ts';
import { needsBuild } from '../support/needs-build.ts';
import { RUNS_FULL_SEARCHES } from '../support/search-size.ts';
import { freshHome } from './in-home.ts';
import { packInto } from './packed-tarball.ts';
import { expectExamples } from './run-examples.ts';

needsBuild();

/** The installation in npm's temporary clone inherits these, and must override them. */
const UNUSUAL_SETTINGS = {
  npm_config_allow_scripts: 'some-tool',
  npm_config_install_strategy: 'linked',
  npm_config_omit: 'optional',
};

const SLOW = { timeout: 900_000 };

const home = freshHome();
const prefix = (): string => join(home.path, '.prefix');
const run = promisify(execFile);

/** Runs a line as in a new terminal: `npm test` has put its own settings into the environment. */
async function shell(
  line: string,
  settings: NodeJS.ProcessEnv = {},
): Promise<{ readonly stdout: string; readonly stderr: string }> {
  await mkdir(join(prefix(), 'lib'), { recursive: true });
  const own = Object.entries(process.env).filter(
    ([name]) => !/^npm_(?!config_(registry|cache|userconfig)$)/.test(name),
  );
  const env = {
    ...Object.fromEntries(own),
    npm_config_prefix: prefix(),
    npm_config_prefer_offline: 'true',
    ...settings,
  };
  return run('sh', ['-c', line], { cwd: home.path, env });
}

function installLine(word: string): string {
  const line =
    readPage('docs/start/install.md')
      .split('\n')
      .find((each) => each.includes('npm install --global') && each.includes(word)) ??
    expect.fail(`no line with ${word}`);
  return line.replace(/^.*&& | +#.*$/g, '');
}

it('installs from the tarball without a network, with the manual and without a warning', async () => {
  await packInto(home.path);
  // An empty cache and no network: the package needs no other.
  const offline = { npm_config_offline: 'true', npm_config_cache: join(home.path, '.npm') };
  const { stdout, stderr } = await shell(installLine('.tgz'), offline);
  expect(stdout + stderr).not.toContain('install-scripts');
  const [, manual = ''] =
    /^Manual: (.*)$/m.exec((await shell(`'${prefix()}/bin/raftkv-tui' --help`)).stdout) ?? [];
  expect(manual).toContain(prefix());
  expect(await readdir(manual)).toEqual(await readdir(join(ROOT, 'docs')));

  // readme.test.ts runs them on the program of the checkout.
  if (RUNS_FULL_SEARCHES) {
    await expectExamples('README.md', home.path, join(prefix(), 'bin/raftkv-tui'));
  }
});

// npm installs the tools from its registry and builds the program, which takes minutes.
describe.runIf(RUNS_FULL_SEARCHES && existsSync(join(ROOT, '.git')))('a git URL', () => {
  const gitLine = (): string =>
    installLine('git+').replace(/git\+\S+/, `'git+${pathToFileURL(ROOT)}'`);

  // build/prepare.mjs explains why the order matters.
  it('installs, and unpacks no dependency before the program is built', SLOW, async () => {
    const scriptShell = join(home.path, '.script-shell');
    const unpacked = join(home.path, '.unpacked');
    const listAtBuild = `case "$2" in *build/build.mjs*) find '${prefix()}' -name package.json >>'${unpacked}' ;; esac`;
    await writeFile(scriptShell, `#!/bin/sh\n${listAtBuild}\nexec sh "$@"\n`, { mode: 0o755 });
    await shell(gitLine(), { ...UNUSUAL_SETTINGS, npm_config_script_shell: scriptShell });
    expect(await readFile(unpacked, 'utf8')).toBe('');
    expect((await shell(`'${prefix()}/bin/raftkv-tui' --version`)).stdout).toBe(
      `${readProgramVersion()}\n`,
    );
    await expectExamples('README.md', home.path, join(prefix(), 'bin/raftkv-tui'));
  });

  it('without --install-links fails, names that flag and leaves no link', SLOW, async () => {
    const failure = shell(gitLine().replace(' --install-links', ''));
    await expect(failure).rejects.toMatchObject({
      stderr: expect.stringContaining('npm install --global --install-links git+'),
    });
    expect(await readdir(join(prefix(), 'lib/node_modules')).catch(() => [])).toEqual([]);
  });
});
