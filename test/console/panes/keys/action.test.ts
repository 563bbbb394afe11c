/** Actions on keys and their undo, against the real state machine with its history. */

import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished, vi } from 'vitest';
import { asRevision } from '../../../../src/base/brand.ts';
import { type Journal, updateJournal } from '../../../../src/commands/keys/change/journal.ts';
import { plainText } from '../../../../src/console/drawing/rows.ts';
import { UTF8_GLYPHS } from '../../../../src/console/drawing/theme.ts';
import { listRows } from '../../../../src/console/panes/keys/list-view.ts';
import type { State } from '../../../../src/console/state/state.ts';
import { runShellLine } from '../../../../src/shell/run-line.ts';
import { ConsoleSession } from '../../../support/console-session.ts';
import { driverWithHistory } from '../../../support/driver-with-history.ts';
import { FakeDriver } from '../../../support/fake-driver.ts';
import { connect, type Network } from '../../../support/one-node-client.ts';

const START = { 'a/1': 'one', 'a/2': 'two', b: 'three' };

async function inKeys(
  start: Record<string, string> = START,
  changes: Partial<State> = {},
  network: Network = (serve) => serve(),
) {
  const { kv } = connect(network);
  for (const [key, value] of Object.entries(start)) await kv.put(key, value);
  const session = new ConsoleSession(changes, { ...new FakeDriver(), kv });
  await session.press('4');
  const stored = async () =>
    Object.fromEntries((await kv.range({})).kvs.map(({ key, value }) => [key, value]));
  return { kv, session, stored };
}

it('shows a rename of a folder, applies it in one revision, and undoes it', async () => {
  const { kv, session, stored } = await inKeys();
  expect(await session.press('k', 'R', 'ctrl-u', 'c', 'enter')).toMatch(
    /RENAME 2 keys(.|\n)*\+ c\/2 {2}"two" {2}from a\/2/,
  );
  expect(await stored()).toEqual(START);
  expect(await session.press('enter')).toContain('Renamed 2 keys. U undoes it.');
  expect((await kv.get('c/2')).revision).toBe(4);
  expect(await stored()).toEqual({ b: 'three', 'c/1': 'one', 'c/2': 'two' });
  await session.press('U', 'enter');
  expect(await stored()).toEqual(START);
});

it('undoes a deletion of marked keys, a command and an edit, one after another', async () => {
  const { session, stored } = await inKeys();
  await session.press(
    'e',
    '!',
    'ctrl-s',
    ':',
    'put a/1 typed',
    'enter',
    'space',
    'j',
    'space',
    'x',
    'enter',
  );

  expect(await stored()).toEqual({ 'a/2': 'two' });
  for (const value of ['typed', 'one!', 'one']) {
    await session.press('U', 'enter');
    expect(await stored()).toEqual({ ...START, 'a/1': value });
  }

  expect(await session.press('U')).toContain('no change');
});

it('touches no key that was changed after the preview, or after the change to undo', async () => {
  const { kv, session, stored } = await inKeys();
  await session.press('k', 'x');
  await kv.put('a/2', 'newer');
  expect(await session.press('enter')).toContain('Nothing was changed. Reason: "a/2" was changed');
  expect(await stored()).toHaveProperty('a/1');
  await session.press('O');
  await kv.put('a/1', 'theirs');
  expect(await session.press('U')).toContain('because it was written since: a/1');
  expect(await session.press('enter')).toContain('revert a/1 --to 4 --until 7');
  expect(await stored()).toEqual({ 'a/1': 'theirs', 'a/2': 'newer', b: 'three' });
});

it.each([
  ['deletes a search result', ['/', 'one', 'enter'], ['x']],
  ['renames a marked key', ['space'], ['R', 'ctrl-u', 'c', 'enter']],
  ['copies a marked folder', ['k', 'space'], ['c', 'ctrl-u', 'c', 'enter']],
])('names a key that has changed since it was listed, before it %s', async (_, select, act) => {
  const { kv, session, stored } = await inKeys();
  await session.press(...select);
  await kv.put('a/1', 'theirs');
  expect(await session.press(...act, 'enter')).toMatch(
    /1 key changed after(.|\n)*a\/1.* changed at rev 4/,
  );
  expect(await stored()).toEqual({ ...START, 'a/1': 'theirs' });
  expect(await session.press('O')).toContain('U undoes it');
});

it('says that the results of a search are older than the store', async () => {
  const { session } = await inKeys();
  expect(await session.press('/', 'one', 'enter')).not.toContain('as of rev');
  const { status } = session.state;
  const nodes = status.nodes.map((node) => ({
    ...node,
    status: node.status && { ...node.status, revision: asRevision(4) },
  }));
  const rows = listRows({ ...session.state, status: { ...status, nodes } }, 80, 10, UTF8_GLYPHS);
  expect(rows.map(plainText).join()).toContain('as of rev 3; the store is newer');
});

const MANY = Object.fromEntries(Array.from({ length: 130 }, (_, i) => [`a/${100 + i}`, 'v']));

it('starts no rename of several transactions if a key was changed during the preview', async () => {
  const { kv, session, stored } = await inKeys(MANY);
  await session.press('R', 'ctrl-u', 'b', 'enter');
  await kv.put('b/229', 'theirs');
  const before = await stored();
  expect(await session.press('enter')).toContain('Nothing was changed. Reason: "b/229"');
  expect(await stored()).toEqual(before);
});

it.each([
  ['b/229', {}],
  ['a/229', { 'b/229': 'v' }],
])('continues an undo past a write to %s, and loses no value', async (key, kept) => {
  let interfere: (() => Promise<unknown>) | null = null;
  const { kv, session, stored } = await inKeys(MANY, {}, async (serve, params) => {
    const write = JSON.stringify(params['success'] ?? '').includes('a/100') ? interfere : null;
    await write?.();
    return serve();
  });
  await session.press('R', 'ctrl-u', 'b', 'enter', 'enter', 'U');
  interfere = () => kv.put(key, 'theirs');
  expect(await session.press('enter')).toContain(`written since: ${key}`);
  expect(await stored()).toEqual({ ...MANY, [key]: 'theirs', ...kept });
  expect(await session.press('U')).toContain('no change');
});

it('overwrites only at its own key', async () => {
  const { session, stored } = await inKeys();
  expect(await session.press('c', 'ctrl-u', 'b', 'enter', 'enter')).toContain(
    'would overwrite 1 existing key',
  );
  expect(await stored()).toEqual(START);
  await session.press('O');
  expect(await stored()).toEqual({ ...START, b: 'one' });
});

it.each([
  ['undoes that part', ['U', 'enter'], MANY],
  [
    'finishes it',
    ['enter', 'O'],
    Object.fromEntries(Object.keys(MANY).map((key) => [key.replace('/', '/x/'), 'v'])),
  ],
])('announces several transactions, says how far it got, and %s', async (_, keys, expected) => {
  let interferences = 1;
  const { kv, session, stored } = await inKeys(MANY, {}, async (serve, params) => {
    if ('success' in params && interferences-- > 0) await kv.put('a/229', 'v');
    return serve();
  });
  expect(await session.press('R', 'x', 'enter')).toContain('takes 3 transactions');
  expect(await session.press('enter')).toContain('Renamed 128 of 130 keys, up to "a/227".');
  await session.press(...keys);
  expect(await stored()).toEqual(expected);
});

it('mentions a key that was created during the preview of a rename', async () => {
  const { kv, session } = await inKeys();
  await session.press('k', 'R', 'ctrl-u', 'c', 'enter');
  await kv.put('a/3', 'late');
  expect(await session.press('enter')).toContain('created meanwhile, and is not included: a/3');
});

it('takes all matches of a search, except for one that is unmarked', async () => {
  const { session, stored } = await inKeys({ ...START, c: 'ten' });
  expect(await session.press('/', 't', 'enter', 'x')).toContain('This takes 1 of 3 matches');
  await session.press('escape', 'a', 'j', 'space', 'x', 'enter');
  expect(await stored()).toEqual({ 'a/1': 'one', b: 'three' });
});

it('does not carry the mark on all matches over to the next search', async () => {
  const { session, stored } = await inKeys();
  await session.press('/', 't', 'enter', 'a', '/', 'ctrl-u', 'one', 'enter', 'x', 'enter');
  expect(await stored()).toEqual({ 'a/2': 'two', b: 'three' });
});

it('names the lease of a copy, and can leave it out', async () => {
  const { kv, session } = await inKeys();
  const { id } = await kv.grantLease(600_000);
  await kv.put('a/1', 'v', { lease: id });
  expect(await session.press('c', 'x', 'enter')).toContain(`1 copy will expire with lease ${id}`);
  await session.press('L', 'O');
  await kv.revokeLease(id);
  expect((await kv.get('a/1x')).kv?.value).toBe('v');
});

it('applies the revert that the prompt has shown, and not a newer plan', async () => {
  const { kv, session, stored } = await inKeys();
  await kv.delete('a/1');
  expect(await session.press(':', 'revert --all --to 3', 'enter')).toMatch(
    /UNDO back to revision 3(.|\n)*\+ a\/1 {2}"one"/,
  );
  await kv.put('b', 'theirs');
  await session.press('enter');
  expect(await stored()).toEqual({ ...START, b: 'theirs' });
});

it('shows and confirms :revert exactly like U', async () => {
  const screens = [];
  for (const keys of [['U'], [':', 'revert', 'enter']]) {
    const { session, stored } = await inKeys();
    await session.press('k', 'x', 'enter');
    const screen = await session.press(...keys);
    screens.push(screen.slice(screen.indexOf('UNDO')));
    expect(await stored()).toEqual({ b: 'three' });
    await session.press('enter');
    expect(await stored()).toEqual(START);
  }

  expect(screens[0]).toContain('2 keys come back');
  expect(screens[1]).toBe(screens[0]);
});

it('cancels a typed revert with Esc, and undoes one that was applied', async () => {
  const { session, stored } = await inKeys();
  await session.press(':', 'revert a/ --prefix --to 1', 'enter', 'escape');
  expect(await stored()).toEqual(START);
  expect(await session.press(':', 'revert a/ --prefix --to 1', 'enter', 'enter')).toContain(
    'U undoes it',
  );
  expect(await stored()).toEqual({ 'a/1': 'one', b: 'three' });
  await session.press('U', 'enter');
  expect(await stored()).toEqual(START);
});

it('warns of a delete that the history cannot hold, and exports its keys first', async () => {
  const dir = mkdtempSync(join(tmpdir(), 'raftkv-keys-'));
  onTestFinished(() => rmSync(dir, { recursive: true }));
  const { kv, stored } = await inKeys(MANY);
  const session = new ConsoleSession({}, driverWithHistory(kv, 100));
  expect(await session.press('4', 'x', 'enter')).toContain(
    'cannot be undone: it makes 130 changes',
  );

  await session.press('X', 'ctrl-u', join(dir, 'a.json'), 'enter');
  await expect.poll(() => session.text, { timeout: 20_000 }).toContain('Exported 130 keys');
  expect(await session.press('O')).not.toContain('undoes it');
  expect([await stored(), JSON.parse(readFileSync(join(dir, 'a.json'), 'utf8'))]).toEqual([
    {},
    MANY,
  ]);
});

it('only exports in a read-only console, and replaces no file', async () => {
  const dir = mkdtempSync(join(tmpdir(), 'raftkv-keys-'));
  onTestFinished(() => rmSync(dir, { recursive: true }));
  const { session } = await inKeys(START, { writable: false });
  vi.useRealTimers();
  for (const key of ['x', 'c', 'R', 'U']) {
    expect(await session.press(key, 'escape', key)).toContain('Read-only');
  }

  await session.press('k');
  vi.stubEnv('HOME', dir);
  onTestFinished(() => void vi.unstubAllEnvs());
  await session.press('X', 'ctrl-u', '~/missing/a.json', 'enter');
  await expect.poll(() => session.text, { timeout: 20_000 }).toContain('its folder does not exist');
  await session.press('escape');
  for (const outcome of ['Exported 2 keys', 'exists']) {
    await session.press('X', 'ctrl-u', '~/a.json', 'enter');
    await expect.poll(() => session.text, { timeout: 20_000 }).toContain(outcome);
  }

  expect(JSON.parse(readFileSync(join(dir, 'a.json'), 'utf8'))).toEqual({
    'a/1': 'one',
    'a/2': 'two',
  });
});

it.each([
  'del --prefix a/',
  'del --prefix a/ --in-batches',
  "txn 'del a/ --prefix' 'put b new' 'put c new' 'del missing'",
])('undoes the command %s', async (line) => {
  const { session, stored } = await inKeys();
  await session.press(':', line, 'enter', 'y', 'escape', '4');
  expect(await stored()).not.toHaveProperty('a/1');
  await session.press('U', 'enter');
  expect(await stored()).toEqual(START);
  expect(await session.press('U')).toContain('no change');
});

it('goes past a change whose lease has expired', async () => {
  const { kv, session, stored } = await inKeys();
  const { id } = await kv.grantLease(600_000);
  await kv.put('leased', 'v', { lease: id });
  await session.press('e', '!', 'ctrl-s', ':', 'del leased', 'enter');
  await kv.revokeLease(id);
  expect(await session.press('U')).toContain('its TTL or lease has expired');
  await session.press('escape', 'U', 'enter');
  expect(await stored()).toEqual(START);
});

it('keeps the folders inside of a folder that was found by a search', async () => {
  const { session, stored } = await inKeys({
    'a/x/1': 'wanted',
    'a/y/1': 'wanted',
    'a/z': 'other',
  });
  await session.press('/', 'wanted', 'enter', 'k', 'k', 'R', 'ctrl-u', 'b', 'enter', 'enter');
  expect(await stored()).toEqual({ 'b/x/1': 'wanted', 'b/y/1': 'wanted', 'a/z': 'other' });
});

it('lets no key or value control the terminal', async () => {
  const hostile = '\x1b[2J\x9b\u202e\r\x07';
  const { session } = await inKeys({ [`${hostile}/${hostile}found`]: `${hostile}found${hostile}` });
  for (const key of [
    '/',
    'found',
    'enter',
    'k',
    'space',
    'c',
    'new',
    'enter',
    'enter',
    'x',
    'enter',
    'U',
    'enter',
    'o',
    'e',
  ]) {
    expect(await session.press(key), key).not.toMatch(/[^\P{Cc}\n]|\u202e/u);
  }
});

it('shows the difference before it undoes an edit', async () => {
  const { session } = await inKeys({ config: 'host a\nport 1\nuser ann' });
  await session.press('e', 'down', '#', 'ctrl-s');
  expect(await session.press('U')).toMatch(
    /after the undo.*\n.* host a .*\n│- #port 1 .*\n│\+ port 1 /,
  );
});

const promotionOf = (count: number): Record<string, string> =>
  Object.fromEntries([
    ['p/equal', 'v'],
    ['s/equal', 'v'],
    ...Array.from({ length: count }, (_, i) => [
      [`p/${100 + i}`, 'old'],
      [`s/${100 + i}`, 'new'],
    ]).flat(),
  ]);
const COPY_TO_P = ['G', 'h', 'c', 'ctrl-u', 'p/', 'enter'];

it('shows the values that a copy replaces, and takes n for no in a short plan', async () => {
  const { session } = await inKeys(promotionOf(2));
  const plan = await session.press(...COPY_TO_P);
  expect(plan).toContain('~ p/101  "old" -> "new"');
  expect(plan).toContain('1 key is already equal.');
  expect(await session.press('n')).toContain('Nothing was changed.');
});

it('steps through the changes of a long plan with n', async () => {
  const { session, stored } = await inKeys(promotionOf(60));
  expect(await session.press(...COPY_TO_P)).toContain('change 1 of 60');
  expect(await session.press('n', 'n')).toMatch(/change 3 of 60(.|\n)*▸\[x\] ~ p\/102/);
  expect(await session.press('O')).toContain('Copied 60 keys.');
  expect((await stored())['p/159']).toBe('new');

  await session.press('U');
  expect(await session.press('n', 'enter')).toContain('Did you mean to undo?');
  expect((await stored())['p/159']).toBe('new');
});

it.each([
  [['x', 'enter'], ['del a/1']],
  [
    ['k', 'x', 'enter', 'U', 'enter'],
    ['del --prefix a/', 'revert'],
  ],
  [
    ['/', 't', 'enter', 'ctrl-a', 'x', 'enter'],
    ['del a/2', 'del b'],
  ],
  [['k', 'R', 'ctrl-u', 'c', 'enter', 'enter'], ['rename a/ c/ --prefix']],
  [['k', 'c', 'ctrl-u', 'c', 'enter', 'space', 'enter'], ['copy a/ c/ --prefix --except c/1']],
  [['c', 'ctrl-u', 'b', 'enter', 'O'], ['copy a/1 b --overwrite']],
])('adds the commands of %j to the Shell view, which do the same', async (keys, lines) => {
  const pressed = await inKeys();
  await pressed.session.press(...keys);
  expect(pressed.session.state.transcript.map(({ line }) => line)).toEqual(lines);

  const { kv, stored } = await inKeys();
  const { signal } = new AbortController();
  const context = { driver: { ...new FakeDriver(), kv }, marked: [], cursor: null, signal };
  let journal: Journal = [];
  for (const line of lines) {
    journal = updateJournal(journal, line, await runShellLine(line, { ...context, journal }));
  }
  expect(await stored()).toEqual(await pressed.stored());
});
