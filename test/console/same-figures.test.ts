/** Panels of one frame agree on the figures that they share. */
import { expect, it } from 'vitest';
import { consoleState, press, screenText } from '../support/console-state.ts';
import { statusesOfDatabases } from '../support/fake-databases.ts';
import {
  fakeClusterStatus,
  fakeFault,
  fakeLog,
  fakePeer,
  withNode,
} from '../support/fake-picture.ts';

const SIZE = { columns: 120, rows: 40 };
const terms = (count: number): readonly number[] => Array.from({ length: count }, () => 1);

it('gives a killed node one lag, although it acknowledged entries after its last status', () => {
  const led = withNode(
    fakeClusterStatus(3, terms(200)),
    'n1',
    {},
    { peers: [fakePeer('n2', 71), fakePeer('n3', 200)] },
  );
  const state = consoleState(SIZE, withNode(led, 'n2', { state: 'down' }, fakeLog(terms(62), 62)));
  expect(screenText(state)).toMatch(/n2 .* 129 behind/);
  expect(screenText(press(state, ['!']).state)).toContain('It lacks 129 entries');
});

it('counts the same problems in the status line and in their list', () => {
  const status = {
    ...withNode(fakeClusterStatus(5), 'n4', { state: 'down' }),
    faults: [fakeFault(1, 'kill n4')],
  };
  const state = consoleState(SIZE, status);
  expect(screenText(press(state, ['!']).state)).toContain('PROBLEMS 1');
  expect(screenText(state)).toContain('! 1 problem');
});

it("says in Links and on a member's page that etcd's round trips are means", () => {
  const state = {
    ...consoleState(SIZE, statusesOfDatabases()),
    roundTrips: new Map([['n1>n2', 40]]),
  };
  const links = screenText(press(state, ['3']).state);
  expect(links).toContain('mean round trip since the start');
  for (const text of [links, screenText(press(state, ['enter']).state)]) {
    expect(text).toContain('round trip 40ms (long-term mean)');
  }
});
