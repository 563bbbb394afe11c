import { expect, it } from 'vitest';
import { runShellLine } from '../../../src/shell/run-line.ts';
import { contextOf, fakeCluster } from '../fake-cluster.ts';

it('keeps the draft after a conflict, and overwrites only when the user agrees', async () => {
  const cluster = fakeCluster();
  await cluster.kv.put('k', '{"n":1}');
  const opened: string[] = [];
  const open = async (text: string) => {
    opened.push(text);
    await cluster.kv.put('k', 'theirs');
    return { text: text.replace('1', '2') };
  };

  const context = { ...contextOf(cluster), editor: { open, drafts: new Map() } };
  expect((await runShellLine('edit k', { ...context, confirm: async () => false })).exit).toBe(3);
  expect((await cluster.kv.get('k')).kv?.value).toBe('theirs');
  await runShellLine('edit k', { ...context, confirm: async () => true });
  expect(opened).toEqual(['{\n  "n": 1\n}', '{\n  "n": 2\n}']);
  expect((await cluster.kv.get('k')).kv?.value).toBe('{"n":2}');
});

it('keeps a text that the editor has damaged as a draft, and does not save it', async () => {
  const cluster = fakeCluster();
  await cluster.kv.put('k', 'old');
  const opened: string[] = [];
  const open = async (text: string) => {
    opened.push(text);
    return { problem: 'It is not UTF-8.', draft: 'caf\ufffd' };
  };

  const context = { ...contextOf(cluster), editor: { open, drafts: new Map() } };
  const { exit, lines } = await runShellLine('edit k', context);
  expect([exit, lines.join('\n')]).toEqual([2, expect.stringContaining('keeps your draft')]);
  await runShellLine('edit k', context);
  expect(opened).toEqual(['old', 'caf\ufffd']);
  expect((await cluster.kv.get('k')).kv?.value).toBe('old');
});

it.each([
  ['get k', '{\n  "n": 1\n}', '"{\\"n\\":1}"'],
  [
    'del k*',
    '(integer) 0\ndel takes no pattern; to delete these keys, write: del --prefix k',
    '(integer) 0',
  ],
])('answers %s for a person, and as a script expects it', async (line, forPerson, forScript) => {
  const cluster = fakeCluster();
  await cluster.kv.put('k', '{"n":1}');
  const answer = async (isInteractive: boolean) =>
    (await runShellLine(line, { ...contextOf(cluster), isInteractive })).lines.join('\n');
  expect([await answer(true), await answer(false)]).toEqual([forPerson, forScript]);
});
