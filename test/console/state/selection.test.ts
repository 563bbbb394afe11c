/** In every list, the cursor stays on its item while data arrives. */

import { expect, it } from 'vitest';
import type { ClusterStatus } from '../../../src/cluster/driver.ts';
import { keyDetail } from '../../../src/console/state/key-detail.ts';
import { createSelection } from '../../../src/console/state/selection.ts';
import type { State } from '../../../src/console/state/state.ts';
import { ConsoleSession } from '../../support/console-session.ts';
import { consoleState } from '../../support/console-state.ts';
import { fakeClusterStatus, fakeFault, withNode } from '../../support/fake-picture.ts';

const selectedRow = ({ text }: ConsoleSession): string | undefined => /▸.*/.exec(text)?.[0];

/** Reports a status a few seconds later, when the lists load again. */
async function report(session: ConsoleSession, status: ClusterStatus): Promise<void> {
  const { now, wall } = session.state;
  session.report(status, { now: now + 5_000, wall: wall + 5_000 });
  await session.expireTimers();
}

async function write(session: ConsoleSession, key: string, value: string): Promise<void> {
  session.store.put({ key, value });
  await report(session, withNode(fakeClusterStatus(3), 'n1', {}, { revision: 1_000 as never }));
}

it('follows an item from the moment it is shown, and keeps its row once it is gone', () => {
  const selection = createSelection(({ history }) => history, String);
  const arrive = (state: State, history: readonly string[]): State =>
    selection.hold({ ...state, history });

  const moved = arrive(arrive(consoleState(), ['b', 'c']), ['a', 'b', 'c']);
  expect(selection.item(moved)).toBe('b');
  expect(selection.item(arrive(arrive(moved, []), ['b', 'a']))).toBe('b');
  expect(selection.item(arrive(moved, ['a', 'c']))).toBe('c');
});

async function withOpenKey(): Promise<ConsoleSession> {
  const session = new ConsoleSession();
  for (const value of ['good', 'broken']) session.store.put({ key: 'mode', value });
  await session.press('4', 'enter', 'v');
  return session;
}

it('restores the selected version after another client has written the key', async () => {
  const session = await withOpenKey();
  await session.press('j');
  await write(session, 'mode', 'newest');
  expect(session.text).toContain('VERSION 1 of 3');

  await session.press('r', 'enter');
  expect(session.store.rows.get('mode')?.value).toBe('good');
});

it('keeps the selected version after it has left the history', async () => {
  const session = await withOpenKey();
  await session.press('j');
  session.store.put({ key: 'mode', value: 'newest' });
  await session.driver.kv.compact(3);
  await write(session, 'other', '1');

  expect(keyDetail.get(session.state).history?.versions.at(-1)?.revision).toBeGreaterThan(1);
  expect(selectedRow(session)).toContain('good');
});

it('follows the newest version, except while the user reads one', async () => {
  const session = await withOpenKey();
  await write(session, 'mode', 'third');
  await session.press('page-down');
  await write(session, 'mode', 'fourth');
  expect(selectedRow(session)).toContain('third');

  await session.press('k', 'k');
  await write(session, 'mode', 'fifth');
  expect(selectedRow(session)).toContain('fifth');
});

it('stays on the first match of a search when an earlier key begins to match', async () => {
  const session = new ConsoleSession();
  session.store.put({ key: 'b', value: 'tea' });
  await session.press('4', '/', 'tea', 'enter');
  await write(session, 'a', 'tea');
  expect(session.text).toContain('KEYS 2 of 2');
});

it('stays on a fault when an earlier one ends', async () => {
  const faults = [1, 2, 3].map((id) => fakeFault(id, `isolate n${id}`));
  const session = new ConsoleSession();
  await report(session, { ...fakeClusterStatus(3), faults });
  await session.press('7', 'j');
  await report(session, { ...fakeClusterStatus(3), faults: faults.slice(1) });
  expect(selectedRow(session)).toContain('isolate n2');
});

it('stays on a problem when a more serious one appears', async () => {
  const oneDown = withNode(fakeClusterStatus(5), 'n5', { state: 'paused' });
  const session = new ConsoleSession();
  await report(session, oneDown);
  await session.press('!');
  expect(selectedRow(session)).toContain('n5');

  await report(session, withNode(oneDown, 'n2', { state: 'down' }));
  expect(session.text).toMatch(/n2[\s\S]*▸.*n5/);
});
