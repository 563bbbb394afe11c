import { expect, it } from 'vitest';
import { runShellLine } from '../../../src/shell/run-line.ts';
import { FakeDriver } from '../../support/fake-driver.ts';
import { connect } from '../../support/one-node-client.ts';

it('copies and renames, and asks for a flag before it overwrites or takes several transactions', async () => {
  const { kv } = connect((serve) => serve());
  const context = {
    driver: { ...new FakeDriver(), kv },
    marked: [],
    cursor: null,
    signal: new AbortController().signal,
  };

  for (let i = 100; i < 170; i += 1) await kv.put(`a/${i}`, Uint8Array.of(0xff, i));
  for (const [line, exit, text] of [
    ['copy a/100 one', 0, 'Copied "a/100".'],
    ['copy a/101 one --dry-run', 3, 'would be refused: it would replace 1 key'],
    ['copy a/101 one --dry-run --overwrite', 0, '(exists)'],
    ['rename a/ b/ --prefix --dry-run', 2, '--in-batches'],
    ['rename a/ b --prefix --in-batches --dry-run', 2, 'only OLD ends with a slash'],
    ['copy a b/ --prefix --in-batches --dry-run', 2, 'only NEW ends with a slash'],
    ['rename a/101 one', 3, 'would replace 1 key'],
    ['rename a/101 one --overwrite', 0, 'Renamed'],
    ['rename a/101 two', 3, 'no such key'],
    ['mv one folder/ --dry-run', 2, 'write rename one folder/one --dry-run'],
    ['rename one one', 2, 'both an old and a new name'],
    ['rename a/ b/ --prefix', 2, '--in-batches'],
    ['rename a/ b/ --prefix --in-batches', 0, 'Renamed 69 keys.'],
  ] as const) {
    const result = await runShellLine(line, context);
    expect([result.exit, [...result.lines, result.notice].join()], line).toEqual([
      exit,
      expect.stringContaining(text),
    ]);
  }

  expect((await kv.range({ prefix: 'a/' })).count).toBe(0);
  expect([...((await kv.getBytes('one')) ?? []), ...((await kv.getBytes('b/169')) ?? [])]).toEqual([
    0xff, 101, 0xff, 169,
  ]);
});

it('says how to finish a rename that was interrupted', async () => {
  const interrupt = new AbortController();
  const { kv } = connect((serve, params) =>
    serve().finally(() => 'success' in params && interrupt.abort()),
  );

  const context = {
    driver: { ...new FakeDriver(), kv },
    marked: [],
    cursor: null,
    signal: interrupt.signal,
  };

  for (let i = 100; i < 170; i += 1) await kv.put(`a/${i}`, 'v');
  const line = 'rename a/ b/ --prefix --in-batches';
  expect((await runShellLine(line, context)).lines.join()).toContain(
    `To finish: ${line} --resume 70`,
  );

  expect(
    (await runShellLine(line, { ...context, signal: new AbortController().signal })).exit,
  ).toBe(0);

  expect((await kv.range({ prefix: 'b/' })).count).toBe(70);
});

it('copies a key that is not text', async () => {
  const { kv } = connect((serve) => serve());
  const context = {
    driver: { ...new FakeDriver(), kv },
    marked: [],
    cursor: null,
    signal: new AbortController().signal,
  };
  await kv.put('a/\udcff', 'v');
  await runShellLine('cp a/ b/ --prefix', context);
  expect((await kv.get('b/\udcff')).kv?.value).toBe('v');
});

async function openShell(...keys: readonly string[]) {
  const { kv } = connect((serve) => serve());
  const context = {
    driver: { ...new FakeDriver(), kv },
    marked: [],
    cursor: null,
    signal: new AbortController().signal,
  };
  for (const key of keys) await kv.put(key, 'v');
  return (line: string) => runShellLine(line, context);
}

it.each(['/', ':'])(
  'says in a dry run when a prefix without its "%s" also takes keys beside the folder',
  async (separator) => {
    const type = await openShell(`prod${separator}a`, 'production', 'test', `test${separator}a`);
    expect((await type('copy prod live --prefix --dry-run')).notice).toContain(
      `such as "production". For only that folder, write: copy prod${separator} live${separator} --prefix --dry-run`,
    );
    for (const names of [`prod${separator} live${separator}`, 'pro li', 'test live']) {
      expect((await type(`copy ${names} --prefix --dry-run`)).notice, names).toBeUndefined();
    }
  },
);

it.each([
  ['copy user:* u:*', 'Copied 2 keys.'],
  ['rename user:* u: --prefix', 'Renamed 2 keys.'],
  ['rename user:* u:* --dry-run', 'user:1 -> u:1'],
])('answers the pattern in "%s" with a command that works', async (line, expected) => {
  const type = await openShell('user:1', 'user:2');
  const { exit, notice = '' } = await type(line);
  expect(exit).toBe(3);
  expect((await type(notice.replace(/.*write: /, ''))).lines[0]).toBe(expected);
});
