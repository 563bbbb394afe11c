import {
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import type { CliDriverOptions, ClusterTarget } from '../../src/commands/terminal/io.ts';
import { readUserSettings } from '../../src/commands/terminal/settings-file.ts';
import { LessonProgressStore } from '../../src/lab/commands/lesson-progress-store.ts';
import { findLesson } from '../../src/lab/lesson/lessons.ts';
import { INITIAL_LESSON_PROGRESS } from '../../src/lab/lesson/progress.ts';
import { cli } from './fake-io.ts';

let folder = '';
const file = (name = 'config'): string => join(folder, 'raftkv-tui', `${name}.json`);
const env = () => ({ XDG_CONFIG_HOME: folder });

beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'raftkv-config-'));
  mkdirSync(join(folder, 'raftkv-tui'));
});
afterEach(() => rmSync(folder, { recursive: true, force: true }));

it('requires the colon only while the preference says so', async () => {
  const set = async (value: string): Promise<unknown> => [
    (await cli(['config', 'set', 'colon', value], { env: env() })).exit,
    readUserSettings(env()).isColonRequired,
  ];
  expect(await set('always')).toEqual([2, undefined]);
  expect(await set('required')).toEqual([0, true]);
  expect(await set('optional')).toEqual([0, undefined]);
});

describe('a damaged preferences file', () => {
  const COMMA = '{\n  "theme": "mono",\n  "cluster": "demo",\n}\n';

  it.each([
    ['trailing comma', COMMA, 3, /extra comma/],
    [
      'a value that cannot be',
      '{\n  "ascii": true,\n  "theme": "neon"\n}\n',
      3,
      /theme must be equal to one of/,
    ],
    [
      'keys that are no text',
      '{\n  "keys": {\n    "undo": 5\n  }\n}\n',
      3,
      /keys\/undo must be string/,
    ],
    ['a list', '["theme"]\n', 1, /must be a JSON object/],
  ])('with %s stays as it is, and its line is named', async (_what, text, line, problem) => {
    for (const argv of [
      ['config'],
      ['config', 'get', 'theme'],
      ['config', 'theme', 'dark'],
      ['config', 'unset', 'theme'],
      ['config', 'keys'],
    ]) {
      writeFileSync(file(), text);
      const run = await cli(argv, { env: env() });
      expect([run.exit, run.out]).toEqual([2, '']);
      expect(run.err).toContain(`${file()}:${line}: `);
      expect(run.err).toMatch(problem);
      expect(readFileSync(file(), 'utf8')).toBe(text);
    }
  });

  it('keeps commands from guessing which cluster is meant, unless it is said', async () => {
    for (const text of [COMMA, '{\n\n"cluster": ["demo"]}']) {
      writeFileSync(file(), text);
      const opened: (ClusterTarget & CliDriverOptions)[] = [];
      for (const argv of [
        ['put', 'k', 'v'],
        ['rm', '--yes'],
        ['stop', '--home', folder],
        ['get', 'k', '--cluster', 'a'],
      ]) {
        const run = await cli(argv, { env: env() }, opened);
        expect(run.exit).toBe(2);
        expect(run.err).toContain(`${file()}:3: `);
      }
      expect(opened).toEqual([]);
      await cli(['put', 'k', 'v', '--home', folder, '--cluster', 'a'], { env: env() }, opened);
      expect(opened).toMatchObject([{ home: folder, cluster: 'a' }]);
      expect((await cli(['completion', 'bash'], { env: env() })).exit).toBe(0);
    }
  });

  it('that names no cluster locks nobody out', async () => {
    for (const text of ['{ "theme": "mono", }', '']) {
      writeFileSync(file(), text);
      expect((await cli(['put', 'k', 'v'], { env: env() })).exit).toBe(0);
    }
  });

  it('that a power failure has emptied is begun anew', async () => {
    writeFileSync(file(), '');
    expect((await cli(['config', 'theme', 'mono'], { env: env() })).exit).toBe(0);
    expect(JSON.parse(readFileSync(file(), 'utf8'))).toEqual({ theme: 'mono' });
  });
});

it('a damaged file of lessons stays as it is, and its line is named', async () => {
  const text = '{\n  "split-vote": {},\n}\n';
  writeFileSync(file('lessons'), text);
  const lesson = findLesson('split-vote');
  const progress = new LessonProgressStore(env());
  expect(progress.of(lesson)).toEqual(INITIAL_LESSON_PROGRESS);
  progress.save(lesson.name, INITIAL_LESSON_PROGRESS);
  const run = await cli(['learn', 'ls'], { env: env() });
  expect(run.exit).toBe(0);
  expect(run.err).toContain(`${file('lessons')}:2: extra comma`);
  expect(readFileSync(file('lessons'), 'utf8')).toBe(text);
});

it.each([null, '', '{}'])(
  'writes nothing while it reads preferences with the content %j',
  async (text) => {
    if (text === null) rmSync(join(folder, 'raftkv-tui'), { recursive: true });
    else for (const name of ['config', 'lessons']) writeFileSync(file(name), text, { mode: 0o444 });
    const listFiles = (): unknown =>
      readdirSync(folder, { recursive: true, encoding: 'utf8' }).map((name) => [
        name,
        statSync(join(folder, name)).ctimeMs,
      ]);

    const before = listFiles();
    for (const argv of [['config'], ['config', 'keys'], ['learn', 'ls']]) {
      expect(await cli(argv, { env: env() })).toMatchObject({ exit: 0, err: '' });
    }

    expect(listFiles()).toEqual(before);
  },
);

it('makes the file private when it writes it', async () => {
  writeFileSync(file(), '{}', { mode: 0o644 });
  await cli(['config', 'theme', 'dark'], { env: env() });
  expect(statSync(file()).mode & 0o777).toBe(0o600);
});

it.each(['set theme dark', 'set keys.undo Z', 'unset theme'])(
  'blames the file if config %s cannot write it',
  async (line) => {
    writeFileSync(file(), '');
    const run = await cli(['config', ...line.split(' ')], { env: { XDG_CONFIG_HOME: file() } });
    expect(run).toMatchObject({
      exit: 1,
      err: expect.stringContaining('config.json cannot be written'),
    });
  },
);

it.each(['set theme dark', 'set keys.undo Z', 'unset theme'])(
  'ends config %s with code 2 if its folder cannot be made',
  async (line) => {
    const link = join(folder, 'link');
    symlinkSync(join(folder, 'missing'), link);
    const run = await cli(['config', ...line.split(' ')], { env: { XDG_CONFIG_HOME: link } });
    expect(run).toMatchObject({
      exit: 2,
      err: expect.stringContaining('config.json cannot be written'),
    });
  },
);

it.each([
  ['config', 1],
  ['put k v', 2],
  ['learn ls', 0],
])('tells the user of %s that a file cannot be read', async (line, exit) => {
  for (const name of ['config', 'lessons']) mkdirSync(file(name));
  expect(await cli(line.split(' '), { env: env() })).toMatchObject({
    exit,
    err: expect.stringContaining('.json cannot be read'),
  });
});

async function setPreference(line: string) {
  for (const name of ['default', 'staging']) {
    mkdirSync(join(folder, 'home', name), { recursive: true });
  }
  writeFileSync(file(), '{"read-only": "remote"}');
  return cli(['config', ...line.split(' ')], {
    env: { ...env(), RAFTKV_HOME: join(folder, 'home') },
  });
}

it.each([
  ['read-only true', /config set read-only remote,default\n$/],
  ['read-only on --cluster staging', /config set read-only remote,staging\n$/],
  ['read-only all', /config set read-only remote,default,staging\n$/],
  ['read-only false', /config unset read-only\n$/],
  ['home ~/clusters', /config set home '?\/.*clusters/],
])('refuses config %s, and names the line that was probably meant', async (line, advice) => {
  expect(await setPreference(line)).toEqual({
    exit: 2,
    out: '',
    err: expect.stringMatching(advice),
  });
  expect(readFileSync(file(), 'utf8')).toBe('{"read-only": "remote"}');
});

it.each([
  ['read-only remote,stagign', /config set read-only remote,staging\n$/],
  ['read-only staging,etcd-b2bd2b84', /^$/],
  ['cluster stagign', /config set cluster staging\n$/],
  ['home /clusters', /unset RAFTKV_HOME\n$/],
])('accepts config %s, and warns if another line was probably meant', async (line, warning) => {
  const run = await setPreference(line);
  expect(run).toEqual({ exit: 0, out: '', err: expect.stringMatching(warning) });
});

it.each(['true', '"true"'])('protects every cluster if a file has %s as read-only', (value) => {
  writeFileSync(file(), `{"read-only": ${value}}`);
  expect(readUserSettings(env()).readOnly?.('prod')).toBe(true);
});
