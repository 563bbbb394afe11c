import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { PassThrough } from 'node:stream';
import { setImmediate as nextTurn } from 'node:timers/promises';
import * as fc from 'fast-check';
import { afterAll, describe, expect, it } from 'vitest';
import type { CliIo, GlobalCliOptions } from '../../src/commands/terminal/io.ts';
import { readScript } from '../../src/shell/script.ts';
import { ShellSession } from '../../src/shell/shell-session.ts';
import { cli } from '../cli/fake-io.ts';
import { type FakeCluster, fakeCluster } from '../commands/fake-cluster.ts';
import { FakeInput } from '../support/screen.ts';

const dir = mkdtempSync(join(tmpdir(), 'raftkv-script-'));
afterAll(() => rmSync(dir, { recursive: true }));

type Store = Record<string, string>;

const storeOf = ({ store }: FakeCluster): Store =>
  Object.fromEntries([...store].map(([key, { value }]) => [key, value]));

async function pipe(input: string | Buffer, ...flags: readonly string[]) {
  const cluster = fakeCluster();
  return { ...(await cli(['sh', ...flags], { cluster, input })), store: storeOf(cluster) };
}

describe('a value of several lines', () => {
  it.each([
    ['a letter after its quote', "put k 'Note\nIf it's full"],
    ['a letter after its quote in the first line', "put k 'If it's full"],
    ['a quote before a space', "put k 'Note\nthe users' caches"],
    ['an invalid escape', 'put k "C:\\dir\nput inside 1\n"'],
    ['the start of a here-document', 'put k <<EOF'],
    ['a quoted marker of a here-document', "put k <<-'END' --ttl 5s"],
    ['a marker after a space', 'put k << EOF'],
    ['a backslash at the end of its line', 'put k \\'],
    ['no end', 'put k "Note'],
    ['too many bytes', `put k "${`${'x'.repeat(1_000_000)}\n`.repeat(7)}"`],
    ['a line that is too long', `put k "\n${'x'.repeat(7_000_000)}\n"`],
    ['a line that is not UTF-8', 'put k "\n\xfc\n"'],
  ])('ends the script if it has %s', async (_, command) => {
    const script = Buffer.from(`get none\nput a 1\n${command}\nput ran 1\n`, 'latin1');
    const run = await pipe(script, '--keep-going');
    expect([run.exit, run.store]).toEqual([2, { a: '1' }]);
    expect(run.err).toMatch(/^raftkv-tui: line 3: .*stopped at line 3, because the end/ms);
  });

  it.each(['"#!/bin/sh', '"/etc/x', '"', '" x', `"'x'`])(
    'with a forgotten quote does not end at the %s of a later value',
    async (start) => {
      const run = await pipe(`put a 1\nput motd "hello\nput port 80\nput rb ${start}\ndel a\n"\n`);
      expect([run.exit, run.store]).toEqual([2, { a: '1' }]);
      expect(run.err).toMatch(/^raftkv-tui: line 2: .*\(line 4, column 8\)/);
    },
  );

  it.each(["Restart 'web' now", "Save the users' data"])('may begin with %s', async (first) => {
    const run = await pipe(`put k '${first.replaceAll("'", "\\'")}\ndel k\nend'\n`);
    expect([run.exit, run.store]).toEqual([0, { k: `${first}\ndel k\nend` }]);
  });

  it('does not begin on a line that is a valid command', async () => {
    const run = await pipe("put a 'Restart \\'web\\'\nput 'C:\\' x\nset b 'C:\\' nx\nput c 1\n");
    expect(run.store).toEqual({ a: "Restart 'web\\", 'C:\\': 'x', b: 'C:\\', c: '1' });
  });

  it('keeps characters that only look like the start or the end of a line', async () => {
    const value = 'a\u2028b\n\ufeffc';
    expect((await pipe(`\ufeffput k "${value}"`)).store).toEqual({ k: value });
  });

  it('is passed on as soon as it is complete, also if a chunk ends within CRLF', async () => {
    const input = new PassThrough();
    const commands = readScript(input, new AbortController().signal);
    const first = commands.next();
    input.write('put k "a\r');
    await nextTurn();
    input.write('\nb"\r');
    expect((await first).value).toMatchObject({ text: 'put k "a\nb"', line: 1 });
    input.write('\nget k\n');
    expect((await commands.next()).value).toMatchObject({ text: 'get k', line: 3 });
    await commands.return(undefined);
  });

  it('does not continue from one -c to the next', async () => {
    const run = await pipe('', '-c', 'put a "1', '-c', 'put b "2\n"!', '--keep-going');
    expect([run.exit, run.store]).toEqual([2, { b: '2\n!' }]);
  });
});

describe('a mistake', () => {
  const script = `# Ann's\nget none\nput a "1\n2"\nput name O'Brien\nput b 1\n`;

  it('names its line, and fails a script that keeps going', async () => {
    const run = await pipe(script, '--keep-going');
    expect(run).toMatchObject({ exit: 2, out: 'OK\nOK\n', store: { a: '1\n2', b: '1' } });
    expect(run.err).toContain('raftkv-tui: line 5: this quote is never closed (column 11)\n');
    expect(run.err).toContain('write the whole word in double quotes');
  });

  it.each([[], ['-e'], ['--stop-on-error']])(
    'stops the script, with the flags %j',
    async (...flags) => {
      const run = await pipe(script, ...flags);
      expect([run.exit, run.store]).toEqual([2, { a: '1\n2' }]);
      expect(run.err).toMatch(/stopped at line 5\n$/);
      expect((await pipe('', ...flags, '-c', 'bogus', '-c', 'put a 1')).store).toEqual({});
    },
  );

  it.each(["O'Brien,D'Arcy", '5"x7"', '他说"你好"'])(
    'such as %s is refused with a word that works',
    async (value) => {
      const cluster = fakeCluster();
      const refused = await cli(['sh', '-c', `put k ${value}`], { cluster, tty: true });
      expect([refused.exit, storeOf(cluster)]).toEqual([2, {}]);

      const advised = /to keep the quotes, write (.*)/.exec(refused.err)?.[1];
      expect((await pipe(`put k ${advised}\n`)).store).toEqual({ k: value });
    },
  );

  it.each([
    ['"<<EOF"', '<<EOF'],
    ['<<name>>', '<<name>>'],
    ['user:"Ann Lee"', 'user:Ann Lee'],
    [`'it'"'"'s'`, "it's"],
  ])('is not seen in %s', async (word, value) => {
    expect((await pipe(`put k ${word}\n`)).store).toEqual({ k: value });
  });

  it('has the same JSON in a script as after -c', async () => {
    const { out } = await pipe('', '--json', '-c', 'bogus');
    expect((await pipe('\nbogus\n', '--json')).out).toBe(out);
  });

  it.each(['txn', 'txn -i', 'MULTI'])('such as %s runs none of the later lines', async (line) => {
    expect(await pipe(`${line}\nput a 1\n`)).toMatchObject({ exit: 2, out: '' });
  });
});

it.each(['put note a\u2028del keep', '# a\u2029del keep'])(
  'ends no command within %j',
  async (line) => {
    expect((await pipe(`put keep 1\n${line}\n`, '--keep-going')).store).toEqual({ keep: '1' });
  },
);

/** Sends keys to an interactive shell, and returns the store after its last command. */
async function enter(keys: string): Promise<Store> {
  const cluster = fakeCluster();
  const input = new FakeInput();
  const out = { write: () => true, columns: 80, rows: 24 };
  const io = { out, err: out, input, env: {} } as unknown as CliIo;
  const globals = { clusterFlags: {}, json: false, color: false } as GlobalCliOptions;
  const ended = new ShellSession(io, globals, cluster, join(dir, 'history')).run();
  input.write(`${keys}\x04`);
  await ended;
  return storeOf(cluster);
}

it('gives the same store whether a script is typed, pasted or piped', async () => {
  const pieces = [
    'del a',
    'quit',
    '# c',
    "O'Brien",
    "it's",
    '"',
    '5" ',
    '{',
    ']',
    '漢',
    ' ',
    '\n',
    '\t',
  ];
  const texts = fc.string({ unit: fc.constantFrom(...pieces, '\n', '\n'), maxLength: 6 });
  const values = texts.chain((text) => {
    const json = JSON.stringify({ text }, null, 1);
    const doubleQuoted = `"${text.replaceAll('"', '\\"')}"`;
    return fc.constantFrom(
      { value: text, word: doubleQuoted },
      { value: text, word: `'${text.replaceAll("'", "\\'")}'` },
      { value: `x=${text}`, word: `x=${doubleQuoted}` },
      { value: json, word: json },
    );
  });
  const commands = fc.record({
    key: fc.constantFrom('a', 'b', 'c'),
    put: values,
    other: fc.constantFrom('', "# Ann's {", 'get none', 'del b'),
  });

  const scripts = fc.array(commands, { minLength: 1, maxLength: 4 });
  await fc.assert(
    fc.property(scripts, fc.constantFrom('\n', '\r\n'), async (steps, lineEnd) => {
      const expected: Store = {};
      for (const { key, put, other } of steps) {
        if (other === 'del b') delete expected['b'];
        expected[key] = put.value;
      }
      const lines = steps.map(({ key, put, other }) => `${other}\nput ${key} ${put.word}\n`);
      const script = lines.join('').replaceAll('\n', lineEnd);
      const withLineEnds = Object.fromEntries(
        Object.entries(expected).map(([key, value]) => [key, value.replaceAll('\n', lineEnd)]),
      );

      expect((await pipe(script)).store).toEqual(expected);
      expect(await enter(script)).toEqual(expected);
      expect(await enter(`\x1b[200~${script}\x1b[201~\r`)).toEqual(withLineEnds);
    }),
    { numRuns: 40 },
  );
});
