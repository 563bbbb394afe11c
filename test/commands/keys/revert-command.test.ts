import { expect, it } from 'vitest';
import { RpcError } from '../../../src/base/errors.ts';
import type { CommandContext } from '../../../src/commands/command.ts';
import { type Journal, updateJournal } from '../../../src/commands/keys/change/journal.ts';
import { runShellLine } from '../../../src/shell/run-line.ts';
import { driverWithHistory } from '../../support/driver-with-history.ts';
import { connect } from '../../support/one-node-client.ts';

async function openShell() {
  const { kv } = connect((serve) => serve());
  const context = {
    driver: driverWithHistory(kv, 1_000),
    marked: [],
    cursor: null,
    signal: new AbortController().signal,
  };

  let journal: Journal = [];
  const type = async (line: string, more: Partial<CommandContext> = {}) => {
    const result = await runShellLine(line, { ...context, journal, ...more });
    journal = updateJournal(journal, line, result);
    return { ...result, text: result.lines.join('\n') };
  };

  const stored = async () =>
    (await kv.range({})).kvs.map(({ key, value }) => `${key}=${value}`).join(' ');
  await kv.put('a/1', 'one');
  await kv.put('a/2', 'two');
  return { kv, type, stored };
}

it('brings a prefix back to a revision, and only lists the changes when it is read-only', async () => {
  const { type, stored } = await openShell();
  await type("txn 'put a/1 new' 'del a/2' 'put a/3 new' 'put b new'");
  const line = 'revert --prefix a/ --to 2';
  const readOnly = { readOnlyReason: 'Read-only.' };
  expect((await type(line, readOnly)).text).toContain('Read-only');
  expect((await type(`${line} --dry-run`, readOnly)).json).toMatchObject({
    done: 0,
    changes: [
      { key: 'a/1', action: 'replace' },
      { key: 'a/3', action: 'delete' },
      { key: 'a/2', action: 'restore' },
    ],
  });

  expect((await type(line)).json).toEqual({
    keys: 3,
    done: 3,
    transactions: 1,
    revision: 4,
    kept: [],
    complete: true,
  });

  expect(await stored()).toBe('a/1=one a/2=two b=new');
  expect(await type(line)).toMatchObject({ exit: 0, json: { done: 0 } });
});

it.each(['nope', 'a/1 nope', 'nope --dry-run'])(
  'refuses revert %s, which the history does not know',
  async (names) => {
    const { kv, type, stored } = await openShell();
    await kv.put('a/1', 'new');
    expect(await type(`revert ${names} --to 2`)).toMatchObject({
      exit: 2,
      text: expect.stringContaining('no key matches nope'),
    });
    expect(await stored()).toBe('a/1=new a/2=two');
  },
);

it('takes back the last change of one key, whichever client made it', async () => {
  const { kv, type, stored } = await openShell();
  await kv.delete('a/1');
  await type('revert a/1');
  expect(await stored()).toBe('a/1=one a/2=two');
});

it('remembers a refused change while it takes back earlier ones', async () => {
  const { kv, type, stored } = await openShell();
  await type('put a/2 new');
  await type('del a/1');
  await kv.put('a/1', 'theirs');
  expect(await type('revert')).toMatchObject({
    exit: 3,
    json: { kept: [{ key: 'a/1', reason: 'written' }] },
  });

  await type('revert');
  expect(await stored()).toBe('a/1=theirs a/2=two');
  await kv.delete('a/1');
  await type('revert');
  expect(await stored()).toBe('a/1=one a/2=two');
});

it('finds a range delete of unknown outcome in the history, although the range has new keys', async () => {
  const { kv, type, stored } = await openShell();
  let isDown = false;
  const failing = kv.wrap((call) => async (method, params, options) => {
    const result = await call(method, params, options);
    isDown ||= method === 'kv.txn';
    if (isDown) throw new RpcError('UNKNOWN_OUTCOME');
    return result;
  });

  expect((await type('del --prefix a/', { driver: driverWithHistory(failing, 1_000) })).exit).toBe(
    4,
  );

  await kv.put('a/3', 'theirs');
  await type('revert');
  expect(await stored()).toBe('a/1=one a/2=two a/3=theirs');
});

it('writes its advice for the command line', async () => {
  const { type } = await openShell();
  const { text } = await type('rename a/1 "-b c"', {
    isInteractive: true,
    surface: 'argv',
    clusterFlags: { cluster: 'demo' },
  });
  expect(text).toContain(
    "To take it back: raftkv-tui revert --to 2 --until 3 --cluster demo -- a/1 '-b c'",
  );
});

it('warns of a few values that are larger than the history, and promises nothing', async () => {
  const { kv, type } = await openShell();
  for (let i = 0; i < 17; i += 1) await kv.put(`large/${i}`, 'x'.repeat(1_000_000));
  expect((await type('del --prefix large/ --dry-run')).text).toMatch(
    /cannot be undone: it makes 17 changes.*\n.*export/,
  );
  expect((await type('del --prefix large/', { isInteractive: true })).text).toMatch(
    /^Deleted 17 keys.\nThe history is too short/,
  );
});

it.each([
  ['revert', 'no change'],
  ['revert --to 1', 'needs a key'],
  ['revert --prefix "" --to 1', '--all'],
  ['revert --prefix a/ --to yesterday', 'such as 10m'],
  ['revert a/1 --to 9', 'the newest is 2'],
  ['revert a/1 --to 2 --until 1', 'earlier revision'],
])('refuses %s', async (line, text) => {
  expect(await (await openShell()).type(line)).toMatchObject({
    exit: 2,
    text: expect.stringContaining(text),
  });
});

it('names the keys that it has deleted', async () => {
  const { type } = await openShell();
  expect((await type('revert a/2')).text).toContain(
    '1 key is deleted, because it did not exist then: a/2',
  );
  expect((await type('revert a/2')).text).toBe('Reverted "a/2".');
});

it.each(['revert --prefix a/ --to 2 --until 3', 'revert'])(
  'names the line for the keys that %s leaves alone',
  async (line) => {
    const { kv, type, stored } = await openShell();
    await type("txn 'put a/1 new' 'put a/2 new' 'put a/3 new'");
    await kv.put('a/1', 'later');
    await kv.delete('a/2');
    await kv.put('a/other', 'theirs');
    const overwrite = 'revert a/1 a/2 --to 2 --until 7';
    const text = expect.stringContaining(`overwrites those later writes: ${overwrite}`);
    expect(await type(line)).toMatchObject({ exit: 3, text, json: { overwrite } });
    expect((await type(overwrite)).exit).toBe(0);
    expect(await stored()).toBe('a/1=one a/2=two a/other=theirs');
  },
);

it.each([
  ['too many', Array.from({ length: 51 }, (_, i) => `b/${i}`)],
  ['not valid as arguments', ['b/\0']],
])('advises only a dry run if the keys that it leaves alone are %s', async (_, keys) => {
  const { kv, type } = await openShell();
  for (const key of [...keys, ...keys]) await kv.put(key, 'v');
  const { json } = await type(`revert --prefix b/ --to 2 --until ${2 + keys.length}`, {
    surface: 'argv',
  });
  expect(json).toMatchObject({
    overwrite: `raftkv-tui revert --prefix b/ --to 2 --until ${2 + 2 * keys.length} --dry-run --cluster demo --home /home/user/.raftkv`,
  });
});
