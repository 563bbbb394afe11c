/** What the previews, `history` and `watch` show at a terminal, and what they keep from a pipe. */

import { expect, it } from 'vitest';
import type { PartialCommandResult } from '../../../../src/commands/command.ts';
import { parseShellLineToCommand, runShellLine } from '../../../../src/shell/run-line.ts';
import { cli } from '../../../cli/fake-io.ts';
import { driverWithHistory } from '../../../support/driver-with-history.ts';
import { connect } from '../../../support/one-node-client.ts';
import { fakeCluster } from '../../fake-cluster.ts';

async function openStore() {
  const { kv } = connect((serve) => serve());
  const keys = { 'p/a': 'same', 'p/b': 'first', 's/a': 'same', 's/b': 'newer', 's/c': 'added' };
  for (const [key, value] of Object.entries(keys)) await kv.put(key, value);
  await kv.put('p/b', 'older');

  const driver = driverWithHistory(kv, 1_000);
  const cluster = { ...fakeCluster(), kv, status: driver.status };
  const run = (line: string, tty: boolean) =>
    cli(line.split(' '), { cluster, tty, input: 'a=same\nb=newer\nc=added\n' });
  const signal = new AbortController().signal;
  return { kv, run, context: { driver, marked: [], cursor: null, signal, isInteractive: true } };
}

it.each([
  ['copy s/ p/ --prefix --overwrite --dry-run', '~ p/b  "older" -> "newer"'],
  ['rename s/ p/ --prefix --overwrite --dry-run', '~ p/b  "older" -> "newer"  from s/b'],
  ['revert --prefix p/ --to 2 --dry-run', '~ p/b  "older" -> "first"'],
  ['import - --format env --prefix p/ --dry-run', '~ p/b  "older" -> "newer"'],
  ['import - --format env --prefix p/ --prune --dry-run', '~ p/b  "older" -> "newer"'],
])('%s shows the stored value in colour, but not to a pipe', async (line, row) => {
  const { run } = await openStore();
  expect((await run(line, true)).out).toContain(`\x1b[33m${row}\x1b[39m\n`);

  const { exit, out, err } = await run(line, false);
  expect([exit, out]).toEqual([0, expect.stringContaining('p/b')]);
  expect(out + err).not.toContain('older');
});

it.each([
  ['copy s/ p/ --prefix --overwrite', ['~ p/b  "older" -> "newer"', '+ p/c  "added"']],
  ['revert p/b', ['~ p/b  "older" -> "first"']],
])('shows the values in the question of %s', async (line, changes) => {
  const { context } = await openStore();
  const driver = { ...context.driver, confirmsChanges: true };
  const parsed = parseShellLineToCommand(line, { ...context, driver });
  expect(parsed.ok && (await parsed.command.question('prompt'))).toMatchObject({ changes });
});

it('shows no value to a script that lacks consent', async () => {
  const { kv, run } = await openStore();
  await kv.put('stray', 'value');
  const { exit, err } = await run('copy s p --prefix --overwrite', false);
  expect([exit, err]).toEqual([2, expect.stringContaining('--yes')]);
  expect(err).not.toMatch(/"older"|"newer"/);
});

it('leaves out the copies that have the same value and lease, and counts them', async () => {
  const { kv, run } = await openStore();
  const line = 'copy s/ p/ --prefix --overwrite';
  expect(await run(line, false)).toMatchObject({
    out: 'Copied 2 keys.\n',
    err: expect.stringContaining('1 key is already equal.'),
  });
  expect((await kv.get('p/a')).kv?.modRevision).toBe(1);

  const again = await run(`${line} --json`, false);
  expect([again.exit, JSON.parse(again.out)]).toMatchObject([0, { done: 0, unchanged: 3 }]);

  await run('put p/a same --ttl 60s', false);
  expect((await run(`${line} --dry-run`, true)).out).toContain('= p/a  "same"  its lease changes');
  await run(line, false);
  expect((await kv.get('p/a')).kv?.lease).toBeUndefined();
});

it('shows what each version has changed, also where the list or the history ends', async () => {
  const { kv, context } = await openStore();
  await kv.delete('p/b');
  const rows = async (line: string) =>
    (await runShellLine(line, context)).lines.map((row) => row.split('  ').slice(0, 2).join('  '));
  const all = ['rev 7  - "older"', 'rev 6  ~ "first" -> "older"', 'rev 2  + "first"'];
  expect(await rows('history p/b')).toEqual(all);
  expect(await rows('history p/b --limit 2')).toEqual(all.slice(0, 2));

  await kv.compact(6);
  expect(await rows('history p/b')).toEqual([all[0], 'rev 6  ~ (not known) -> "older"']);

  await kv.compact(7);
  expect(await rows('history p/b')).toEqual([expect.not.stringContaining('older')]);
});

it('shows what a watched write has changed, and keeps the old value out of its JSON', async () => {
  const { kv, context } = await openStore();
  const { kv: stored } = await kv.get('p/b');
  const { kv: previous } = await kv.get('p/b', { revision: 2 });
  const event = { type: 'put', key: 'p/b', revision: 6, kv: stored };
  const watching = Object.assign(Object.create(kv), {
    async *watch(query: { readonly previous?: boolean }) {
      yield query.previous ? { ...event, previous } : event;
    },
  });

  const parts: PartialCommandResult[] = [];
  await runShellLine('watch p/b', {
    ...context,
    driver: { ...context.driver, kv: watching },
    emit: (part) => void parts.push(part),
  });
  expect(parts.map(({ lines, json }) => [lines, json])).toEqual([
    [['rev 6  ~ p/b  "first" -> "older"'], event],
  ]);
});
