import { expect, it } from 'vitest';
import { asRevision } from '../../../../src/base/brand.ts';
import { keyList } from '../../../../src/console/panes/keys/pages.ts';
import { readPage } from '../../../../src/console/panes/keys/read-page.ts';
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

it.each([
  ['keeps its history', false],
  ['compacts it at once', true],
])('counts folders rightly while a busy store %s', async (_, compacts) => {
  const session = new ConsoleSession();
  for (const key of [...numbered('config/', 150), ...numbered('session/', 150)]) {
    session.store.put({ key, value: 'v' });
  }

  let writes = 0;
  session.onCall = () => {
    writes += 1;
    session.store.put({ key: `session/new${writes}`, value: 'v' });
    const revision = asRevision(300 + writes);
    if (compacts) session.store.apply({ type: 'compact', revision, request: null });
  };
  expect(await session.press('4')).toContain('config/ (150)');
});

it('needs one call for each large folder', async () => {
  const session = await inKeys(numbered('f', 10).flatMap((name) => numbered(`${name}/`, 101)));
  let calls = 0;
  session.onCall = () => {
    calls += 1;
  };

  const page = { prefix: '', startsClosed: true, toggled: new Set<string>(), key: '', at: null };
  const { signal } = new AbortController();
  await readPage(session.driver.kv, { ...page, kind: 'from', limit: 100 }, signal);
  expect(calls).toBe(11);
});

it('previews the folder under the cursor, and hides a Secret in it', async () => {
  const session = new ConsoleSession({ size: { columns: 120, rows: 40 } });
  const secret =
    '{"kind":"Secret","apiVersion":"v1","metadata":{"name":"db"},"data":{"p":"hidden"}}';
  session.store.put({ key: 'app/db', value: secret });
  for (const key of ['app/mode', ...numbered('app/users/', 120), ...numbered('b/', 50)]) {
    session.store.put({ key, value: 'green' });
  }

  expect(await session.press('4')).toMatch(
    /FOLDER app\/ .*122 keys.*\n.* db +.*Secret.*\n.* mode +green.*\n.* users\/ +120 keys/,
  );
  expect(session.text).not.toContain('hidden');
  expect(await session.press('j')).toMatch(/FOLDER b\/ [\s\S]* 1000 +green[\s\S]*\d+ more keys/);
});

it.each(['config/*', 'config'])('does not repeat the folder in the rows of %s', async (search) => {
  const session = await inKeys(['config/mail', 'config/web', 'zone']);
  expect(await session.press('/', search, 'enter')).toMatch(/ mail .*\n.* web /);
});

it('folds no single key, so that its value is visible', async () => {
  const session = await inKeys(numbered('user:', 300).map((user) => `${user}:name`));
  expect(await session.press('enter')).toMatch(
    /- user:.*\n│ +1000:name .* v .*\n│ +1001:name .* v /,
  );
  await session.press('G');
  expect(cursorOf(session)).toBe('user:1299:name');
});
