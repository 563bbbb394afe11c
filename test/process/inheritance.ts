/**
 * The tests of what a user's program inherits from this one. They run for both the package and the
 * executable.
 */
import { execFile } from 'node:child_process';
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { expect, it, onTestFinished } from 'vitest';
import { quoteForPosixShell as quote } from '../../src/base/text/quote.ts';
import { PtyScreen } from '../support/pty-screen.ts';
import { embeddedCluster } from './embedded-cluster.ts';

const RECORD = '{ env | sort; pwd; umask; } >"$1.new" && mv "$1.new" "$1"';
/** The variables that the manual lists for each command. */
const OF_LOCK = /^RAFTKV_(LOCK_(NAME|KEY|TOKEN)|JOB_\w+)=/;
const OF_EXPLORE = /^(RAFTKV_(HOME|EXIT_CODE|JOB_\w+)|ETCDCTL_(ENDPOINTS|API))=/;
const OF_SHELL = /^(_|SHLVL)=/;

/** The program changes HOME and DEV for itself if they have these values. */
const VARIABLES = [
  'HOME=',
  'DEV=true',
  'DEBUG=',
  'TERM=xterm-256color',
  'LANG=C.UTF-8',
  'VISUAL=sh record.sh editor',
];

async function openCaller(program: readonly string[], variables: readonly string[] = []) {
  const { home } = await embeddedCluster({ nodes: 1 });
  const folder = join(home, '.project');
  mkdirSync(folder);
  writeFileSync(join(folder, 'record.sh'), RECORD);
  const folders = ['RAFTKV_HOME', 'XDG_CONFIG_HOME', 'XDG_STATE_HOME', 'XDG_CACHE_HOME'].map(
    (name) => `${name}=${home}`,
  );

  const kept = ['PATH', 'RAFTKV_FROM_SOURCE', 'TEST_FILE_MARK'].map(
    (name) => `${name}=${process.env[name] ?? ''}`,
  );

  const envArguments = (words: string): string[] => {
    const line = `cd ${quote(folder)} && umask 027 && sh record.sh caller && exec ${program.map(quote).join(' ')} ${words}`;
    return ['-i', ...kept, ...folders, ...VARIABLES, ...variables, 'sh', '-c', line];
  };

  const read = (name: string, listed?: RegExp): readonly string[] =>
    readFileSync(join(folder, name), 'utf8')
      .split('\n')
      .filter((line) => !OF_SHELL.test(line) && !listed?.test(line));

  return {
    run: (words: string) => promisify(execFile)('env', envArguments(words)),
    open: (words: string): PtyScreen => {
      // The shell ignores the Node and the script that follow its line.
      const screen = new PtyScreen([], home, 80, 24, ['env', ...envArguments(words)]);
      onTestFinished(() => screen.close());
      return screen;
    },
    expectInherited: async (name: string, listed?: RegExp): Promise<void> => {
      await expect.poll(() => existsSync(join(folder, name)), { timeout: 30_000 }).toBe(true);
      expect(read(name, listed), name).toEqual(read('caller', listed));
    },
  };
}

export function testInheritance(program: readonly string[]): void {
  it.each([
    ['lock build', []],
    ['claim server me', []],
    ['lock release', ['NODE_ENV=staging', 'NODE_OPTIONS=--no-deprecation']],
  ])(
    "gives the job of %s the caller's environment, folder and umask",
    async (command, variables) => {
      const caller = await openCaller(program, variables);
      await caller.run(`${command} -- sh record.sh job`);
      await caller.expectInherited('job', OF_LOCK);
    },
  );

  it("gives each step of explore the caller's environment, folder and umask", async () => {
    const caller = await openCaller(program);
    const driver = 'until [ -e service ]; do sleep 0.1; done; sh record.sh driver';
    const steps = `--setup 'sh record.sh setup' --driver '${driver}' --check 'sh record.sh check'`;

    // The service makes no request, so explore ends with an error after its first run.
    await expect(
      caller.run(`explore ${steps} -- sh -c 'sh record.sh service; exec sleep 600'`),
    ).rejects.toMatchObject({
      stdout: expect.stringContaining('request'),
    });

    for (const step of ['setup', 'service', 'driver', 'check']) {
      await caller.expectInherited(step, OF_EXPLORE);
    }
  });

  it("gives the shell's editor the caller's environment, folder and umask", async () => {
    const caller = await openCaller(program);
    await caller.run('put color red');
    const screen = caller.open('sh');
    await screen.until((text) => text.includes('>'), 60_000);
    screen.keys('edit color\r');
    await caller.expectInherited('editor');
  });

  it("gives the console's editor the caller's environment, folder and umask, through a key of the user's", async () => {
    const caller = await openCaller(program);
    await caller.run('put color red');
    await caller.run('config keys.edit-in-editor Ctrl-X');
    const screen = caller.open('attach --write');
    await screen.until((text) => text.includes('n1'), 60_000);
    await screen.press('4', (text) => text.includes('VALUE text'));
    screen.keys('\x18');
    await caller.expectInherited('editor');
  });
}
