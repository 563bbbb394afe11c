import { expect, it } from 'vitest';
import { keyList } from '../../../../src/console/panes/keys/pages.ts';
import { rowUnderCursor } from '../../../../src/console/panes/keys/tree.ts';
import { ConsoleSession } from '../../../support/console-session.ts';

async function inKeys(keys: readonly string[]): Promise<ConsoleSession> {
  const session = new ConsoleSession();
  for (const key of keys) session.store.put({ key, value: 'v' });
  await session.press('4');
  return session;
}

const numbered = (prefix: string, count: number): string[] =>
  Array.from({ length: count }, (_, i) => `${prefix}${1_000 + i}`);
const cursorOf = ({ state }: ConsoleSession): string | undefined => rowUnderCursor(state)?.key;

it('counts closed folders, and opens and closes them in place', async () => {
  const session = await inKeys([
    'config/mail',
    'config/tls/key',
    ...numbered('users/', 700),
    'zone',
  ]);

  expect(session.text).toMatch(
    /KEYS 703 (.|\n)*\+ config\/ \(2\)(.|\n)*\+ users\/ \(700\)(.|\n)*zone/,
  );

  expect(await session.press('enter')).toMatch(
    /▸ - config\/(.|\n)* {3}mail(.|\n)* {3}tls\/key +2 .* v (.|\n)*\+ users/,
  );

  await session.press('j', 'j', 'j', 'l', 'G');
  expect(cursorOf(session)).toBe('zone');
  expect(await session.press('k', 'h')).toMatch(/mail(.|\n)*▸ \+ users\/ \(700\)(.|\n)*zone/);
});

it('pages through many folders in both directions without skipping one', async () => {
  const folders = numbered('f', 500).map((name) => `${name}/`);
  const session = await inKeys(folders.flatMap((folder) => [`${folder}a`, `${folder}b`]));
  await session.press('G');
  expect(cursorOf(session)).toBe('f1499/');
  await session.press('page-up');
  const page = 499 - folders.indexOf(cursorOf(session) ?? '');
  await session.press(...Array.from({ length: 11 }, () => 'page-up'));
  expect(cursorOf(session)).toBe(folders[499 - 12 * page]);
  await session.press('g', ...Array.from({ length: 12 }, () => 'page-down'));
  expect(cursorOf(session)).toBe(folders[12 * page]);
  expect(
    keyList.get(session.state).rows.every((row) => 'keyCount' in row && row.keyCount === 2),
  ).toBe(true);
});

it('folds no single key, so that its value is visible', async () => {
  const session = await inKeys(numbered('user:', 300).map((user) => `${user}:name`));
  expect(await session.press('enter')).toMatch(
    /- user:.*\n│ +1000:name .* v .*\n│ +1001:name .* v /,
  );
  await session.press('G');
  expect(cursorOf(session)).toBe('user:1299:name');
});
