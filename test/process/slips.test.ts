/** Takes every command through the slips of slip-table.ts, as a script would run it. */
import { mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { splitCommandLine } from '../../src/base/text/command-line-words.ts';
import { argvName, type CommandSpec } from '../../src/commands/command.ts';
import { listFlags } from '../../src/commands/flag.ts';
import { listAvailableCommands } from '../../src/commands/registry.ts';
import { findCluster } from '../../src/hosting/local/processes/find-cluster.ts';
import { sharedCluster } from './in-home.ts';
import { runCommand } from './run-command.ts';
import { SLIPS, type Slips, WITHOUT_NAMES } from './slip-table.ts';

const SPECS = listAvailableCommands('argv', null);
const cluster = sharedCluster({ nodes: 1 });

async function setUp() {
  const { home } = await cluster();
  const dir = join(home, '.files');
  const { url = '', port = 0 } = (await findCluster({ home })).file.nodes[0] ?? {};
  const env = { RAFTKV_HOME: home, XDG_CONFIG_HOME: home, XDG_STATE_HOME: home };
  const variables: Record<string, string> = { DIR: dir, URL: url, PORT: String(port) };
  const run = (line: string) => {
    const filled = line.replace(/\$([A-Z]+)/g, (_, name: string) => variables[name] ?? '');
    return runCommand(
      splitCommandLine(filled).map(({ text }) => text),
      env,
    );
  };

  rmSync(dir, { recursive: true, force: true });
  mkdirSync(dir);
  writeFileSync(join(dir, 'notes.txt'), 'Buy milk.\n');
  await run('del --all');
  const written = await run("txn 'put prod/db old' 'put production/db old' --json");
  variables['REV'] = String(JSON.parse(written.out).revision);
  await run("txn 'put prod/db new' 'put production/db new'");
  await run('export $DIR/saved.json --prefix prod/');

  const readState = async () => ({
    keys: (await run('range --json')).out,
    tokens: (await run('token ls --json')).out,
    files: readdirSync(dir).map((name) => [name, readFileSync(join(dir, name), 'utf8')]),
  });
  return { run, readState, home };
}

function listNeededCells({ params, flags }: CommandSpec): readonly (keyof Slips)[] {
  const kinds = [...params, ...listFlags(flags)].flatMap((each) => [
    each.kind,
    each.name,
    'placeholder' in each ? each.placeholder : null,
  ]);
  return [
    ...(kinds.includes('key') || kinds.includes('prefix')
      ? (['neighbour', 'nothing'] as const)
      : []),
    ...(kinds.includes('file') ? (['file'] as const) : []),
  ];
}

it('lists every command once', () => {
  expect([...Object.keys(SLIPS), ...WITHOUT_NAMES].sort()).toEqual(SPECS.map(argvName).sort());
});

it('has a cell for every key, prefix and file that a command takes', () => {
  const lacking = SPECS.flatMap((spec) =>
    listNeededCells(spec)
      .filter((slip) => SLIPS[argvName(spec)]?.[slip] === undefined)
      .map((slip) => `${argvName(spec)}: ${slip}`),
  );
  expect(lacking).toEqual([]);
});

const CELLS = Object.values(SLIPS).flatMap((row) =>
  (['neighbour', 'nothing', 'file'] as const).flatMap((slip) => {
    const cell = row[slip];
    return cell !== undefined && 'line' in cell ? { slip, exit: 2, ...cell } : [];
  }),
);

it.each(CELLS)('refuses $line before any write', async ({ slip, line, exit }) => {
  const { run, readState } = await setUp();
  const before = await readState();
  const refused = await run(line);
  expect(refused.exit, refused.err).toBe(exit);
  expect(await readState()).toEqual(before);
  if (slip !== 'neighbour') return;

  const advised = /write:? (?:raftkv-tui )?(.*prod\/.*)/.exec(refused.err)?.[1] ?? '';
  expect(await run(advised), refused.err).toMatchObject({ exit: 0 });
  expect((await run('get production/db')).out).toBe('new');
});

describe('a second cluster', () => {
  it.each([
    '--cluster default --cluster other',
    '--cluster other --url $URL',
    '--endpoints 127.0.0.1:$PORT --cluster other',
    '--home $DIR/a --home $DIR/b',
  ])('is refused by every command with %s', async (flags) => {
    const { run } = await setUp();
    const addsAddress = /--url|--endpoints/.test(flags);
    for (const spec of SPECS.filter(({ acceptsUrl }) => !(addsAddress && acceptsUrl))) {
      const args = spec.params.flatMap(({ required }) => (required ? 'x' : []));
      const line = [argvName(spec), flags, ...args].join(' ');
      expect(await run(line), line).toMatchObject({
        exit: 2,
        err: expect.stringContaining('names two clusters'),
      });
    }
  });

  it.each(['attach default --cluster other', 'recover $DIR --cluster other'])(
    'is refused as the argument of %s',
    async (line) => {
      const { run } = await setUp();
      expect((await run(line)).err).toContain('names two clusters');
    },
  );

  it('is left out of the advised line, with its token', async () => {
    const { run } = await setUp();
    const { err } = await run('del prod/db --cluster default --url $URL --token-file $DIR/token');
    expect(await run(/: raftkv-tui (.*)/.exec(err)?.[1] ?? '')).toMatchObject({ exit: 0 });
    expect((await run('get prod/db')).exit).toBe(3);
  });

  it('cannot be the other side of diff', async () => {
    const { run } = await setUp();
    expect((await run('diff prod/ prod/ --prefix')).exit).toBe(2);
  });
});

it.each([
  'get prod/db --cluster default --cluster default',
  'del --prefix pro',
  'del --prefix production',
  'del --prefix prod --yes',
  'del --prefix prod --dry-run',
  'range --prefix prod',
  'export $DIR/saved.json --prefix production/',
  'export $DIR/first.json --prefix prd/',
  'export $DIR/notes.txt --yes',
  'token add other --read APP_ --write user:',
])('does not ask about %s', async (line) => {
  const { run } = await setUp();
  expect(await run(line)).toMatchObject({ exit: 0 });
});

it.each([
  'backup $DIR/night.backup',
  'backup $DIR/night.backup.gz',
  'export $DIR/night.ndjson.gz',
  'export $DIR/night --format spreadsheet',
  ...['ndjson', 'json', 'csv', 'tsv'].flatMap((format) => [
    `export $DIR/night.${format}`,
    `export $DIR/night.${format} --prefix prd/`,
  ]),
  'bench --seconds 1 --warm-up 0 --clients 1 --rate 20 --out $DIR/night.json',
  'simulate --seed 1 --seconds 1 --trace $DIR/night',
])('replaces its own file when %s is repeated', async (line) => {
  const { run } = await setUp();
  for (const night of ['first', 'second']) {
    expect(await run(line), night).toMatchObject({ exit: 0 });
  }
});

it('asks before a revert brings back the neighbour of a deleted folder', async () => {
  const { run } = await setUp();
  await run('del --all');
  expect((await run('revert --prefix prod --to $REV')).err).toContain('such as "production/db"');
});

it.each([
  "put key it's-hush",
  "put key a'hush'b",
  'put key very hush',
  'put key hush | cat',
  'txn "pt key hush"',
])('repeats no value of %s in the log of a script', async (line) => {
  const { home } = await cluster();
  for (const [flags, first] of [
    [[], ''],
    [['--json'], ''],
    [[], 'output json\n'],
  ] as const) {
    const { exit, out, err } = await runCommand(
      ['sh', ...flags],
      { RAFTKV_HOME: home },
      `${first}${line}\n`,
    );
    expect([exit, out + err]).toEqual([2, expect.not.stringContaining('hush')]);
  }
});

it.each(['put key very hush', 'put key hush --cluster a --cluster b'])(
  'repeats no value of the command line %s in a log',
  async (line) => {
    const { run } = await setUp();
    expect(await run(line)).toMatchObject({ exit: 2, err: expect.not.stringContaining('hush') });
  },
);

it('removes a running cluster with rm --force, and succeeds if there is none', async () => {
  const { run, home } = await setUp();
  await run('start 1 --detach --cluster job');
  expect((await run('rm --cluster job --yes')).exit).toBe(1);
  for (const deleted of [join(home, 'job'), null]) {
    const { exit, out } = await run('rm --cluster job --force --json');
    expect([exit, JSON.parse(out)]).toEqual([0, { cluster: 'job', deleted }]);
  }
  expect((await run('rm --cluster job --yes')).exit).toBe(1);
});
