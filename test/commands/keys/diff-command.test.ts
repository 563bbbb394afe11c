import * as fc from 'fast-check';
import { expect, it, vi } from 'vitest';
import type { CommandContext } from '../../../src/commands/command.ts';
import { stopsScript } from '../../../src/commands/failure.ts';
import { runShellLine } from '../../../src/shell/run-line.ts';
import { FakeDriver } from '../../support/fake-driver.ts';
import { connect } from '../../support/one-node-client.ts';

async function openShell(keys: Record<string, string>) {
  const { kv } = connect((serve) => serve());
  for (const [key, value] of Object.entries(keys)) await kv.put(key, value);
  const context = {
    driver: { ...new FakeDriver(), kv },
    marked: [],
    cursor: null,
    signal: new AbortController().signal,
  };
  const type = (line: string, more: Partial<CommandContext> = {}) =>
    runShellLine(line, { ...context, ...more });
  return { kv, type };
}

const FOLDERS = { 'p/a': '1', 'p/b': '2', 'p/c': '3', 's/a': '1', 's/b': '20', 's/d': '4' };

it('compares two folders or keys, and a difference does not stop a script', async () => {
  const { type } = await openShell(FOLDERS);
  const result = await type('diff p/ s/ --prefix');
  expect(result).toMatchObject({
    exit: 3,
    lines: ['~ b  "2" -> "20"', '- c  "3"', '+ d  "4"'],
    trailer: '3 of 4 keys differ  rev 6',
  });
  expect(stopsScript(result)).toBe(false);

  expect(await type('diff p/a s/a')).toMatchObject({ exit: 0, raw: '' });
  expect((await type('diff p/c s/c')).lines).toEqual(['- p/c  "3"']);
  expect(await type('diff p/ s/ --prefix --limit 1')).toMatchObject({
    json: { differing: 3, more: true, changes: [{ name: 'b' }] },
    notice: expect.stringContaining('raise --limit'),
  });
});

it('shows the last change of a key, and everything since a revision', async () => {
  const { kv, type } = await openShell(FOLDERS);
  expect((await type('diff p/a')).lines).toEqual(['+ p/a  "1"']);
  await kv.put('p/a', 'new');
  await kv.delete('p/b');
  await kv.put('other', 'x');

  expect((await type('diff p/a')).lines).toEqual(['~ p/a  "1" -> "new"']);
  expect((await type('diff p/b')).lines).toEqual(['- p/b  "2"']);
  expect((await type('diff p/ --prefix --rev 2')).lines).toEqual([
    '~ p/a  "1" -> "new"',
    '- p/b  "2"',
    '+ p/c  "3"',
  ]);

  await kv.compact(9);
  expect((await type('diff s/d')).lines).toEqual(['+ s/d  "4"']);
  expect((await type('diff p/a')).exit).toBe(1);
});

it.each([
  ['diff p/a s/a --rev 1', '--rev takes one name'],
  ['diff p/a --rev 99', 'does not exist yet'],
  ['diff "" s/ --prefix', 'OLD is empty'],
  ['diff p/ "" --prefix', 'NEW is empty'],
  ['diff x y', 'there is no key "x" or "y"'],
  ['diff x', 'there is no key "x"'],
  ['diff x/ y/ --prefix', 'no key begins with'],
  ['diff p s', 'write diff p/ s/ --prefix'],
  ['diff p/ s --prefix', 'write diff p/ s/ --prefix'],
])('refuses %s', async (line, text) => {
  const { type } = await openShell(FOLDERS);
  const { exit, lines } = await type(line);
  expect([exit, lines.join()]).toEqual([2, expect.stringContaining(text)]);
});

it('reads all pages of both folders at one revision', async () => {
  const { kv, type } = await openShell({});
  const names = Array.from({ length: 2_500 }, (_, i) => String(10_000 + i));
  await Promise.all(names.flatMap((name) => [kv.put(`p/${name}`, 'v'), kv.put(`s/${name}`, 'v')]));
  await kv.delete('p/10000');

  const range = kv.range.bind(kv);
  vi.spyOn(kv, 'range').mockImplementationOnce((...args) =>
    range(...args).finally(() => kv.put('s/12499', 'late')),
  );
  expect((await type('diff p/ s/ --prefix')).json).toMatchObject({ keys: 2_500, differing: 1 });
  expect((await type('diff p/ s/ --prefix')).json).toMatchObject({ keys: 2_500, differing: 2 });
});

interface JsonChange {
  readonly name: string;
  readonly new: { readonly value: string; readonly base64?: string } | null;
}

it('gives the second folder if the changes of its JSON are applied to the first', async () => {
  const name = fc.string({ unit: fc.constantFrom(...'ab/\uffff😀'), maxLength: 2 });
  const value = fc.oneof(fc.constantFrom('', 'v', 'a\nb'.repeat(200)), fc.uint8Array());
  const folder = fc.array(fc.tuple(name, value), { maxLength: 12 });
  await fc.assert(
    fc.asyncProperty(folder, folder, async (first, second) => {
      const { kv, type } = await openShell({ 'a/same': 'v', 'bb/same': 'v' });
      for (const [key, bytes] of first) await kv.put(`a/${key}`, bytes);
      for (const [key, bytes] of second) await kv.put(`bb/${key}`, bytes);

      const { lines, exit } = await type('diff a/ bb/ --prefix -w json');
      const changes: readonly JsonChange[] = JSON.parse(lines.join('')).changes;
      expect(exit).toBe(changes.length === 0 ? 0 : 3);
      for (const { name, new: next } of changes) {
        const bytes = next?.base64 ? Buffer.from(next.base64, 'base64') : next?.value;
        await (bytes === undefined ? kv.delete(`a/${name}`) : kv.put(`a/${name}`, bytes));
      }

      const read = async (prefix: string) =>
        (await kv.range({ prefix })).kvs.map(({ key, value }) => [key.slice(prefix.length), value]);
      expect(await read('a/')).toEqual(await read('bb/'));
      expect((await type('diff a/ bb/ --prefix')).exit).toBe(0);
    }),
    { numRuns: 50 },
  );
});

it('stops describing the changes when it is interrupted', async () => {
  const keys = Array.from({ length: 200 }, (_, at) => [`a/${at}`, 'x']);
  const { kv, type } = await openShell(Object.fromEntries(keys));
  await type('diff a/ b/ --prefix');

  const interrupt = new AbortController();
  const abortAfter = (turns: number): void => {
    if (turns === 0) interrupt.abort();
    else setImmediate(abortAfter, turns - 1);
  };
  const interrupting = kv.wrap((call) => async (method, params, options) => {
    const result = await call(method, params, options);
    if (!('countOnly' in params)) abortAfter(10);
    return result;
  });
  // Each change seems to take 20 ms.
  let now = performance.now();
  using _clock = vi.spyOn(performance, 'now').mockImplementation(() => (now += 20));

  const driver = { ...new FakeDriver(), kv: interrupting } as CommandContext['driver'];
  const result = await type('diff a/ b/ --prefix', { driver, signal: interrupt.signal });
  expect(result.exit).toBe(1);
});
