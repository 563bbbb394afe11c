import { expect, it } from 'vitest';
import { ConsoleSession } from '../../support/console-session.ts';

it.each([
  ['link n1 n2 --drop 1', 'cut n1 n2'],
  ['link n1 n2 --drop 100% --both --for 5s', 'cut n1 n2 --both --for 5s'],
  ['link n1 n2 --drop 30%', 'link n1 n2 --drop 30%'],
])('lists %s among the events as %s', async (line, text) => {
  const session = new ConsoleSession();
  await session.press(':', line, 'enter');
  expect(session.state.events.items.filter(({ kind }) => kind === 'command')).toMatchObject([{ text }]);
});
