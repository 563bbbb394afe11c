import { expect, it, onTestFinished } from 'vitest';
import type { State } from '../../../src/console/state/state.ts';
import { ConsoleSession } from '../../support/console-session.ts';
import { fakeClusterStatus } from '../../support/fake-picture.ts';

function openWith(key: string, changes: Partial<State> = {}): ConsoleSession {
  const session = new ConsoleSession(changes);
  session.store.put({ key, value: '1' });
  onTestFinished(async () => void (await session.press(':traffic off', 'enter')));
  return session;
}

it('asks before the key t writes into a store that holds other data', async () => {
  const session = openWith('user:42');
  expect(await session.press('t')).toMatch(/demo: traffic on: writes 50 times a second .* y\/N/s);
  await session.press('n');
  expect(session.state.traffic.isRunning).toBe(false);
  await session.press('t', 'y');
  expect(session.state.traffic.isRunning).toBe(true);
});

it('starts at once if the store holds only keys of earlier traffic', async () => {
  const session = openWith('traffic/1fce/k1');
  await session.press('t');
  expect(session.state.traffic.isRunning).toBe(true);
});

it('asks if the store cannot be read', async () => {
  const session = openWith('traffic/1fce/k1');
  session.onCall = () => {
    throw new Error('no answer');
  };
  expect(await session.press('t')).toContain('y/N');
});

it.each([
  ['starts at once in the cluster that this console has created', '/demo', true],
  ['asks in a cluster that another console has created', '/other', false],
])('%s, although it holds a key', async (_, createdDir, isRunning) => {
  const session = openWith('color', {
    createdDir,
    status: { ...fakeClusterStatus(3), dir: '/demo' },
  });
  await session.press('t');
  expect(session.state.traffic.isRunning).toBe(isRunning);
});
