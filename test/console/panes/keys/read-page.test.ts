import { expect, it } from 'vitest';
import { ConsoleSession } from '../../../support/console-session.ts';

async function inKeys(): Promise<ConsoleSession> {
  const session = new ConsoleSession();
  for (let i = 0; i < 2_500; i += 1) session.store.put({ key: `user:${1_000 + i}:name`, value: `value ${i}` });
  session.store.put({ key: 'zone:Oslo:name', value: 'found' });
  await session.press('4');
  return session;
}

it('finds words within names beyond the first page, with their values, and Esc ends the search', async () => {
  const session = await inKeys();
  expect(await session.press('s', 'oslo', 'enter')).toMatch(/KEYS 1 of 1 (.|\n)*zone:Oslo:name.*found/);
  expect(await session.press('escape')).toContain('KEYS 1 of 2,501');
});

it('says when there are more matches than it shows, and searches below the prefix only', async () => {
  const session = await inKeys();
  expect(await session.press('s', 'name', 'enter')).toMatch(/KEYS 1 of 200 .*there may be more/);
  expect(await session.press('/', 'zone', 'enter')).toMatch(/KEYS 1 of 1 (?!.*more)/);
});
