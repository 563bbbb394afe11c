/**
 * An advised line is typed as it is printed, into bash or our shell, and must reach the same key
 * and the same cluster.
 */

import { execFileSync } from 'node:child_process';
import { describe, expect, it } from 'vitest';
import { quoteConsoleShellWord } from '../../src/base/text/quote.ts';
import { parseArgv } from '../../src/cli/program.ts';
import { describeMachineFolders } from '../../src/commands/manage/init.ts';
import { parseMachineAddresses } from '../../src/hosting/system/machine-address.ts';
import { clusterStatusOf, type FakeCluster, fakeCluster } from '../commands/fake-cluster.ts';
import { cli } from './fake-io.ts';

const NAMES = ['-n', '--all', `R&D's "$HOME" !`, 'a\u200bb', "-\t1\n\\'", '{二'];
const HOME = "/homes/R&D's";
const LOCAL = ['--cluster', 'prod', '--home', HOME];
const REMOTE = ['--url', 'ws://[::1]:7000', '--token-file=-my token'];

/** The arguments that the line's program gets from bash. */
function readInBash(line: string): readonly string[] {
  const script = `raftkv-tui() { printf '%s\\0' "$@"; }; scp() { raftkv-tui "$@"; }; ${line}`;
  return execFileSync('bash', ['-c', script], { encoding: 'utf8' }).split('\0').slice(0, -1);
}

async function advised(
  argv: readonly string[],
  pattern: RegExp,
  cluster: FakeCluster,
): Promise<readonly string[]> {
  const { out, err } = await cli(argv, { cluster });
  expect(out + err).toMatch(pattern);
  return pattern.exec(out + err)?.slice(1) ?? [];
}

describe.each([
  ['a local cluster', LOCAL, `${HOME}/prod`, { cluster: 'prod', home: HOME }],
  ['a URL', REMOTE, null, { urls: ['ws://[::1]:7000'], tokenFile: '-my token' }],
])('advice for %s', (_, flags, dir, target) => {
  async function clusterWith(key: string): Promise<FakeCluster> {
    const cluster = fakeCluster({ ...clusterStatusOf(1), dir });
    for (const each of [key, 'other']) await cluster.kv.put(each, 'value');
    return cluster;
  }

  async function runInBash(line: string, cluster: FakeCluster, input = ''): Promise<void> {
    const opened: Parameters<typeof cli>[2] = [];
    expect(await cli(readInBash(line), { cluster, input }, opened), line).toMatchObject({
      exit: 0,
    });
    expect(opened, line).toMatchObject([target]);
  }

  it.each(NAMES)('deletes the key or folder %j', async (name) => {
    for (const [typed, key, pattern] of [
      [['rm'], name, /to delete a key: (.*)/],
      [['del', '--in-batches'], name, /write (.*)/],
      [['del'], `${name}/1`, /: ((?:raftkv-tui )?del --prefix.*)/],
    ] as const) {
      const outside = await clusterWith(key);
      const inside = await clusterWith(key);
      const [forBash = ''] = await advised([...typed, ...flags, '--', name], pattern, outside);
      await runInBash(forBash, outside);
      const [forShell = ''] = await advised(
        ['sh', ...flags, '-c', [...typed, quoteConsoleShellWord(name)].join(' ')],
        pattern,
        inside,
      );
      await cli(['sh', '-c', forShell], { cluster: inside });
      expect([...outside.store.keys(), ...inside.store.keys()], `${forBash}; ${forShell}`).toEqual([
        'other',
        'other',
      ]);
    }
  });

  it.each(NAMES)('leads from the command line to %j in the shell', async (name) => {
    const cluster = await clusterWith(name);
    const [open = '', line = ''] = await advised(
      [...flags, 'edit', '--', name],
      /open (.*), then type: (.*)/,
      cluster,
    );
    // An editor needs a terminal, and `del` reads its key in the same way.
    await runInBash(open, cluster, line.replace(/^edit/, 'del'));
    expect([...cluster.store.keys()]).toEqual(['other']);
  });

  it.each(NAMES)(
    'leads from the shell to the lock or election %j on the command line',
    async (name) => {
      const parse = (argv: readonly string[]): unknown =>
        parseArgv(argv, { out: { write: () => true } });
      for (const [command, ...args] of [
        ['lock', name],
        ['claim', name, 'my value'],
      ] as const) {
        const typed = `${command} ${args.map(quoteConsoleShellWord).join(' ')} -- true`;
        const [line = ''] = await advised(
          ['sh', ...flags, '-c', typed],
          /then run: (.*)/,
          await clusterWith(name),
        );
        expect(parse(readInBash(line))).toEqual(
          parse([command, ...flags, '--', ...args, 'COMMAND']),
        );
      }
    },
  );

  it('leads from the shell to an export of the same cluster', async () => {
    const cluster = await clusterWith('a');
    const [line = ''] = await advised(['sh', ...flags, '-c', 'export -- -'], /\n {2}(.*)/, cluster);
    await runInBash(line, cluster);
  });
});

it('does not advise a line without its --dry-run', async () => {
  expect((await cli(['at', 'n1', 'del', 'a', '--dry-run'])).err).toContain('then type: help at\n');
});

it.each(['R&D', '$HOME x', '-p', 'a:b'])('copies the folder %j of init with scp', (name) => {
  const dir = `${process.cwd()}/${name}`;
  const lines = describeMachineFolders(
    { dir, clusterName: 'prod' },
    parseMachineAddresses(['n1=[::1]:7000']),
    null,
  );

  const path = /^-|:/.test(name) ? dir : name;
  expect(readInBash(lines.find((line) => line.includes('scp ')) ?? '')).toEqual([
    '-r',
    `${path}/n1`,
    '[::1]:',
  ]);
});
