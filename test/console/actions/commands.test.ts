import { describe, expect, it } from 'vitest';
import { asNodeId, asRevision } from '../../../src/base/brand.ts';
import type { ClusterAction } from '../../../src/cluster/actions.ts';
import type { ClusterStatus } from '../../../src/cluster/driver.ts';
import { failedResult } from '../../../src/commands/failure.ts';
import { act } from '../../../src/console/actions/commands.ts';
import { ConsoleSession } from '../../support/console-session.ts';
import { consoleState, press, send } from '../../support/console-state.ts';
import {
  databaseOfMiB,
  statusesOfDatabases,
  statusOfFullDatabase,
} from '../../support/fake-databases.ts';
import { fakeClusterStatus, fakeEvent, withNode } from '../../support/fake-picture.ts';

const defragment: ClusterAction = { type: 'defragment', nodes: ['n1', 'n2', 'n3'].map(asNodeId) };

/** The effects of a yes that is given after the cluster has changed to `status`. */
function confirmAfterChange(action: ClusterAction, status: ClusterStatus) {
  const state = act(consoleState(undefined, statusesOfDatabases()), action.type, action);
  if (state.overlay?.type !== 'confirm') throw new Error('the console did not ask');
  return press({ ...state, status }, ['y']).effects;
}

describe('a confirmed action', () => {
  // The bug: the question named a revision or a size. Under load these change, so each yes only
  // brought the question back.
  it.each([defragment, { type: 'compact', revision: null } as const])(
    'runs although clients have written since: $type',
    (action) => {
      const written = withNode(
        statusesOfDatabases(),
        'n1',
        { database: databaseOfMiB(30, 60, 100) },
        { revision: asRevision(99_000) },
      );
      expect(confirmAfterChange(action, written)).toMatchObject([{ type: 'act', action }]);
    },
  );

  it('does not run when it would stop writes by now', () => {
    expect(confirmAfterChange(defragment, statusOfFullDatabase())).toEqual([]);
  });
});

it('lists a command before its effects, although it ends after them', () => {
  const { state, effects } = press(consoleState(undefined, fakeClusterStatus(5)), ['j', 'f', 'k']);
  const id = effects.find((effect) => effect.type === 'act')?.id ?? 0;
  const killed = fakeEvent(1, 'killed', { time: state.wall + 10 });
  const ended = send(
    state,
    {
      type: 'data',
      status: state.status,
      ownsNodes: true,
      events: [killed],
      dropped: 0,
      now: state.now + 50,
      wall: state.wall + 50,
    },
    {
      type: 'finished',
      id,
      line: 'kill n2',
      where: 'key',
      result: { lines: [], json: null, exit: 0 },
      change: 'kill n2',
    },
  );

  expect(ended.state.events.items.map(({ text }) => text)).toEqual(['kill n2', 'killed']);
});

it.each([
  ['unknown', 'warn'],
  ['definite', 'error'],
] as const)(
  'lists a failed write whose outcome is %s with the severity %s',
  (outcome, severity) => {
    const result = failedResult('NO_QUORUM', outcome, 'There is no leader.', null, 4);
    const { state } = send(consoleState(), {
      type: 'finished',
      id: 1,
      line: 'put a 1',
      where: 'shell',
      result,
      change: 'put a 1',
    });
    expect(state.events.items).toMatchObject([{ severity }]);
  },
);

it('shows a fault that is slow to begin, and heals after it', async () => {
  const session = new ConsoleSession();
  const { promise, resolve } = Promise.withResolvers<void>();
  session.cluster.onAct = ({ type }) =>
    (type === 'heal' ? Promise.resolve() : promise).then(() => ({ text: type, fault: null }));
  expect(await session.press('j', 'f', 'i')).toContain('Running: isolate n2');
  await session.press('H');
  expect(session.cluster.acted).toHaveLength(1);
  resolve();
  expect(await session.press('k')).not.toContain('Running');
  expect(session.cluster.acted.map(({ type }) => type)).toEqual(['isolate', 'heal']);
});

it('closes the fault menu at a letter that it does not offer', async () => {
  const session = new ConsoleSession();
  expect(await session.press('f', 'Q')).toContain('has no Q');
  await session.press('k');
  expect(session.cluster.acted).toEqual([]);
});
