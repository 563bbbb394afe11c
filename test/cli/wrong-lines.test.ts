/**
 * Walks the registry with wrong lines: none writes by mistake, and each refusal names a line that
 * parses.
 */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, describe, expect, it } from 'vitest';
import { splitCommandLine } from '../../src/base/text/command-line-words.ts';
import { flagsOf } from '../../src/cli/argv-position.ts';
import { argvExamples } from '../../src/cli/help.ts';
import { parseArgv } from '../../src/cli/program.ts';
import { formatCommand } from '../../src/commands/advised-command.ts';
import { argvName, type CommandSpec } from '../../src/commands/command.ts';
import { listFlags } from '../../src/commands/flag.ts';
import {
  bindArguments,
  findMissingArgument,
  parseCommandArguments,
} from '../../src/commands/parse-arguments.ts';
import {
  COMMAND_REGISTRY,
  findCommand,
  listAvailableCommands,
} from '../../src/commands/registry.ts';
import { ARGUMENT_GUESSES, COMMAND_GUESSES } from '../../src/shell/guesses.ts';
import { parseShellLineToCommand, runShellLine } from '../../src/shell/run-line.ts';
import {
  clusterStatusOf,
  contextOf,
  type FakeCluster,
  fakeCluster,
} from '../commands/fake-cluster.ts';
import { searchSample } from '../support/search-size.ts';
import { cli } from './fake-io.ts';

const dir = mkdtempSync(join(tmpdir(), 'raftkv-lines-'));
afterAll(() => rmSync(dir, { recursive: true }));

const wordsOf = (line: string): string[] =>
  splitCommandLine(line.replace(/ (?:[|<>]|&&).*/, '')).map(({ text }) => text);

function permutations(words: readonly string[]): readonly (readonly string[])[] {
  if (words.length < 2) return [words];
  return words.flatMap((word, at) =>
    permutations(words.toSpliced(at, 1)).map((rest) => [word, ...rest]),
  );
}

/** Has the keys that the examples name, each changed after revision 1. */
async function seeded(): Promise<FakeCluster> {
  const cluster = fakeCluster();
  for (const key of ['user:42', 'user:42', 'session:', 'session:7', 'staging/a', 'log:2024']) {
    await cluster.kv.put(key, `${cluster.store.size}`);
  }
  return cluster;
}

const revisionOf = async ({ kv }: FakeCluster): Promise<number> =>
  (await kv.range({ countOnly: true })).revision;

/** The words after the command's name, with files that exist and a revision that does. */
function argumentsOf(example: string): readonly string[] {
  const files = {
    ndjson: '{"key":"a","value":"1"}\n',
    env: 'A=1\n',
    csv: 'id,name\na,1\n',
    tsv: 'a\t1\n',
  };

  return wordsOf(example)
    .slice(1)
    .filter((word) => word !== '--dry-run')
    .map((word) => {
      const content = Object.entries(files).find(([extension]) =>
        word.endsWith(`.${extension}`),
      )?.[1];
      if (content === undefined) return word === '1200' ? '1' : word;
      writeFileSync(join(dir, word), content);
      return join(dir, word);
    });
}

describe.each(
  COMMAND_REGISTRY.filter(({ flags }) => 'dryRun' in flags).map(
    (spec) => [spec.name, spec] as const,
  ),
)('%s', (name, spec) => {
  const examples = spec.examples.map(argumentsOf);
  const surfaces = [
    (words: readonly string[], cluster: FakeCluster) =>
      cli([name, ...words], { cluster, env: { XDG_STATE_HOME: dir } }),
    (words: readonly string[], cluster: FakeCluster) =>
      runShellLine([name, ...words].join(' '), contextOf(cluster)),
  ].slice(0, spec.surfaces.length);

  async function listWriting(lines: readonly (readonly string[])[]): Promise<readonly string[]> {
    const writing: string[] = [];
    let cluster = await seeded();
    const revision = await revisionOf(cluster);
    for (const words of lines) {
      for (const run of surfaces) {
        await run(words, cluster);
        if ((await revisionOf(cluster)) === revision) continue;
        writing.push(words.join(' '));
        cluster = await seeded();
      }
    }

    return writing;
  }

  it('writes with its examples', async () => {
    expect(await listWriting(examples)).not.toEqual([]);
  });

  it.each(spec.examples)('writes with --dry-run in no order of the words of %s', async (line) => {
    const words = argumentsOf(line);
    const orders = searchSample(permutations([...words, '--dry-run']), words.length > 4 ? 7 : 1);
    expect(await listWriting(orders)).toEqual([]);
  });

  it('takes --dry-run for the value of no flag, even if it is misspelt', async () => {
    const flags = flagsOf(spec).flatMap((flag) => (flag.kind === null ? [] : `--${flag.name}`));
    const lines = examples.flatMap((words) =>
      flags.flatMap((flag) => ['--dry-run', '--dryrun'].map((dry) => [...words, flag, dry])),
    );
    expect(await listWriting(lines)).toEqual([]);
  });
});

/** Throws if the command line refuses the words before it runs anything. */
function assertParses(argv: readonly string[]): void {
  const parsed = parseArgv(argv, { out: { write: () => true } });
  if (parsed === null) return;
  expect(findMissingArgument(parsed.spec, parsed.positional, parsed.given)).toBeNull();
  bindArguments(parsed.spec, parsed.positional, parsed.given);
}

function argvProblem(argv: readonly string[]): string | null {
  try {
    assertParses(argv);
    return null;
  } catch (error) {
    // Commander ends `--help` and `--version` with an exception too.
    return Object(error).exitCode === 0 ? null : `${argv.join(' ')}: ${error}`;
  }
}

function expectParses(line: string): void {
  const [name, ...rest] = splitCommandLine(line);
  if (name?.text === 'raftkv-tui') {
    expect(argvProblem(wordsOf(line).slice(1))).toBeNull();
  } else {
    const spec = findCommand(name?.text ?? '', listAvailableCommands('console', null));
    if (spec === null) throw new Error(`the shell has no command for: ${line}`);
    parseCommandArguments(spec, rest);
  }
}

const advisedLines = (text: string): readonly string[] =>
  [...text.matchAll(/raftkv-tui [^:\n][^\n]*?(?=; |, then |$)/gm)]
    .map(([line]) => line)
    .filter((line) => !line.includes('<('));

/** Too few and too many arguments, unknown flags, and each flag without its value. */
function wrongArguments(spec: CommandSpec): readonly (readonly string[])[] {
  const names = spec.params.map(({ choices }) => choices?.[0] ?? 'n1');
  const bare = listFlags(spec.flags).flatMap((flag) =>
    flag.kind === null ? [] : [[`--${flag.name}`]],
  );

  return [
    [],
    names.slice(0, -1),
    [...names, 'extra'],
    [...names, 'n2'],
    [...names, '--unheard-of'],
    [...names, '-d'],
    ...bare,
  ];
}

const isEtcdRange = ([name, ...rest]: readonly string[]): boolean =>
  name === 'get' && rest.length === 2 && !rest[1]?.startsWith('-');

describe('a refusal', () => {
  const visible = (surface: 'argv' | 'console'): (readonly [string, CommandSpec])[] =>
    listAvailableCommands(surface, null).flatMap((spec) =>
      spec.isHidden ? [] : [[argvName(spec), spec] as const],
    );

  it.each(visible('argv'))(
    'of %s on the command line advises lines that parse',
    async (path, spec) => {
      const lines = wrongArguments(spec).map((words) => [...path.split(' '), ...words]);
      const refused = lines.filter((argv) => argvProblem(argv) !== null && !isEtcdRange(argv));
      expect(refused).not.toEqual([]);
      for (const argv of refused) {
        const { exit, err } = await cli(argv);
        const last = err.trimEnd().split('\n').at(-1);
        expect([exit, last], argv.join(' ')).toEqual([
          2,
          expect.stringMatching(/^ {2}.*(raftkv-tui |write )/),
        ]);
        for (const line of advisedLines(err)) expectParses(line);
        if (/too many arguments|missing required|needs [A-Z]+:/.test(err)) {
          for (const text of [spec.summary, ...argvExamples(spec)]) expect(err).toContain(text);
        }
      }
    },
  );

  it.each(visible('console'))('of %s at a prompt names a next step', (_, spec) => {
    for (const words of wrongArguments(spec)) {
      const line = [spec.name, ...words].join(' ');
      const parsed = parseShellLineToCommand(
        line,
        contextOf(fakeCluster(), { surface: 'console' }),
      );
      if (parsed.ok || parsed.problem.exit !== 2) continue;
      expect(parsed.problem.json, line).toMatchObject({ error: { next: expect.any(String) } });
      const text = parsed.problem.lines.join('\n');
      if (/unexpected argument|needs [A-Z]+:/.test(text)) {
        for (const part of [spec.summary, ...spec.examples]) expect(text).toContain(part);
      }
    }

    for (const example of spec.examples) expectParses(example);
  });

  it.each(visible('argv').filter(([, { name }]) => findCommand(name) === null))(
    'of %s in the shell advises a line that parses',
    async (_, spec) => {
      const context = contextOf(fakeCluster({ ...clusterStatusOf(1), dir: '/homes/other/demo' }));
      for (const words of [...wrongArguments(spec), ['--cluster', 'prod']]) {
        const { exit, lines } = await runShellLine([spec.name, ...words].join(' '), context);
        expect(exit).toBe(2);
        for (const line of advisedLines(lines.join('\n'))) {
          expect(line).not.toMatch(/--cluster .* --cluster /);
          if (line.includes('--cluster')) expect(line).toContain('--home /homes/other');
          expectParses(line);
        }
      }
    },
  );

  it('of a guess advises lines that parse, on the command line and in the shell', () => {
    const answers = [
      ...COMMAND_GUESSES.flatMap(([, ...own]) => own),
      ...ARGUMENT_GUESSES.map(([, , answer]) => answer),
    ];

    for (const line of answers.map(([, template]) => template.replace('$1', 'n1'))) {
      expectParses(
        formatCommand(
          { commands: COMMAND_REGISTRY, surface: 'argv', clusterFlags: { cluster: 'demo' } },
          line,
        ),
      );
      expectParses(formatCommand({ commands: COMMAND_REGISTRY }, line));
    }
  });

  it.each([
    ['shell', 'raftkv-tui sh\n'],
    ['up -d', 'raftkv-tui start\n'],
    ['down --cluster demo --home /h', 'raftkv-tui stop --cluster demo --home /h\n'],
    ['start -d', 'did you mean --detach?'],
    ['-v', 'did you mean --version?'],
    ['destroy --yes', 'raftkv-tui rm --cluster NAME;'],
    ['scale 5', 'raftkv-tui member add;'],
    ['rm default --yes', 'raftkv-tui rm --cluster default;'],
    ['rm user:42 --cluster demo', 'raftkv-tui del user:42 --cluster demo\n'],
    ['rm -rf config/', 'raftkv-tui del config/\n'],
    ['stop n1', 'raftkv-tui fault kill n1\n'],
    ['start n1', 'raftkv-tui fault restart n1\n'],
    ['put k', 'raftkv-tui put k -\n'],
    ['export', 'raftkv-tui export -\n'],
    ['import --dry-run', 'add the argument -\n'],
    ['count', 'raftkv-tui range --count\n'],
    ['--scan --pattern user:*', 'raftkv-tui keys PREFIX\n'],
    ['system prune -f', 'raftkv-tui compact\n'],
    ['--dry-run del --prefix f/', '--dry-run must follow the command\n  write del first'],
    ['--prefix f/ revert --to 1', '--prefix must follow the command\n  write revert first'],
    ['snapshot restore b.db', 'raftkv-tui restore b.db\n'],
    ['undo', 'raftkv-tui revert KEY\n'],
    ['restore no-such-folder/', 'raftkv-tui revert --prefix no-such-folder/\n'],
    ['import a.csv --prefix --help', '--prefix needs a value'],
    ['edit', 'then type: help edit\n'],
    ['keys --prefix user:', 'leave out --prefix'],
    ['del -r config/', 'did you mean --prefix?'],
    ['count --user ann:secret', 'range --count --user ann\n'],
  ])('answers %s, and opens no cluster', async (line, text) => {
    const opened: Parameters<typeof cli>[2] = [];
    const { exit, err } = await cli(line.split(' '), {}, opened);
    expect([exit, err, opened]).toEqual([2, expect.stringContaining(text), []]);
    for (const advised of advisedLines(err)) expectParses(advised);
  });

  it.each([
    ['count', 'range --count'],
    ['drop n1 n2', 'to lose messages: link n1 n2 --drop 30%; to delete a key: del KEY'],
    ['latency n1 n2 100ms', 'link n1 n2 --delay 100ms'],
    ['slow n1', 'disk n1 --slow 50ms'],
    ['crash n1', 'kill n1'],
    ['rm user:42', 'to delete a key: del user:42'],
    ['stop n1', 'to stop one node: kill n1'],
    ['down', 'keep their data: stop'],
    ['help up', 'raftkv-tui start'],
    ['get k --json', '-w json'],
    ['etcdctl get k', 'leave out the name of the program, as in: get KEY'],
    ['CONFIG GET *', 'raftkv-tui config --help'],
    ['set k v XX', 'cas KEY OLD NEW'],
    ['set k v ex 60 xx', 'cas KEY OLD NEW'],
  ])('answers %s in the shell', async (line, text) => {
    const cluster = fakeCluster();
    const { exit, lines } = await runShellLine(line, contextOf(cluster));
    expect([exit, lines.at(-1), cluster.actions]).toEqual([2, expect.stringContaining(text), []]);
  });

  it.each(['scalp', 'hostile', 'xp'])(
    'suggests no spelling for %s, since none is close',
    async (word) => {
      expect((await cli([word])).err).toBe(
        `raftkv-tui: unknown command '${word}'\n  see raftkv-tui --help\n`,
      );
    },
  );
});

it('says where the folder of a node is when inspect is given its name', async () => {
  expect((await cli(['inspect', 'n1'])).err).toMatch(/There is no folder .*raftkv-tui ls\n/);
});

it('says what inspect reads when it is given a file', async () => {
  const file = join(dir, 'nightly.backup');
  writeFileSync(file, '');
  const { err } = await cli(['inspect', file]);
  expect(err).toContain(`${file} is a file, not the data folder of a node.`);
  expect(err).toContain('raftkv-tui backup --verify');
});

it('names sh and rm in the help', async () => {
  expect((await cli(['--help'])).out).toMatch(/^ {2}rm {2}.*\n {2}sh {2}/m);
  expect((await cli(['help', 'shell'])).out).toContain('raftkv-tui sh\n');
});

describe.each([
  [
    'the command line',
    async (line: string, cluster: FakeCluster) => (await cli(line.split(' '), { cluster })).exit,
  ],
  [
    'the shell',
    async (line: string, cluster: FakeCluster) =>
      (await runShellLine(line, contextOf(cluster))).exit,
  ],
])('%s', (_, run) => {
  it.each([
    ['del app --prefix', 0, '--all b'],
    ['delete --prefix --deadline 3s app', 0, '--all b'],
    ['del --prefix=--all', 0, 'app app/port b'],
    ['del app', 0, '--all app/port b'],
    ['del app* --prefix', 3, '--all app app/port b'],
    ['del --prefix --all', 2, '--all app app/port b'],
    ['del app b --prefix', 2, '--all app app/port b'],
    ['revert app --prefix --to 1', 0, '--all b'],
    ['revert app b --prefix --to 1', 2, '--all app app/port b'],
    ['revert b --prefix app/ --to 1', 0, '--all app'],
    ['mv app --prefix c', 0, '--all b c c/port'],
  ])('reads %s', async (line, exit, left) => {
    const cluster = fakeCluster();
    for (const key of ['--all', 'app', 'app/port', 'b']) await cluster.kv.put(key, 'v');
    expect([await run(line, cluster), [...cluster.store.keys()].sort().join(' ')]).toEqual([
      exit,
      left,
    ]);
  });
});

it('does not take the file of an export or import for its prefix', async () => {
  for (const name of ['export', 'import']) {
    expect((await cli([name, 'a.ndjson', '--prefix'])).err).toContain('--prefix needs a value');
  }
});
