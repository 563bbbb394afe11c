/** The keys of the README's tour, and those that mean the same in every view. */

import { describe, expect, it } from 'vitest';
import { asNodeId } from '../../src/base/brand.ts';
import { VIEWS } from '../../src/console/panes/all.ts';
import { show } from '../../src/console/state/pane.ts';
import type { State } from '../../src/console/state/state.ts';
import { consoleState, press, screenText } from '../support/console-state.ts';
import { fakeClusterStatus, withNode } from '../support/fake-picture.ts';

const LISTED = VIEWS.filter(({ onKey }) => onKey === undefined);
const keysOf = (state: State): readonly string[] =>
  screenText(state).split('\n').at(-1)?.trim().split(/ {2,}/) ?? [];

describe.each(LISTED)('in the view $title', ({ id }) => {
  const state = { ...consoleState({ columns: 200, rows: 60 }), view: id };

  it('w and f work', () => {
    expect(press(state, ['w']).state.overlay?.type).not.toBe('command');
    expect(press(state, ['f']).state.overlay?.type).toBe('menu');
  });

  it('the footer shows at most eight keys', () => {
    expect(keysOf(state).length).toBeLessThanOrEqual(8);
    expect(keysOf(state).at(-1)).toBe('q quit');
  });
});

it('leaves an open page for the problems, and for an earlier moment', () => {
  const problems = press(consoleState(), ['enter', '!']).state;
  expect(problems.overlay?.type).toBe('findings');
  expect(press(problems, ['!']).state.overlay).toBeNull();
  expect(press(problems, [','])).toMatchObject({
    state: { overlay: null },
    effects: [{ type: 'travel', move: 'event-back' }],
  });
});

it.each(['tab', 'shift-tab'])('reaches every view with %s', (key) => {
  const seen = VIEWS.map((_, i) => press(consoleState(), Array(i + 1).fill(key)).state.view);
  expect(seen.toSorted()).toEqual(VIEWS.map(({ id }) => id).toSorted());
});

it('completes a begun command in the shell with Tab', () => {
  expect(press(consoleState(), ['8', 'get 2', 'tab']).effects.at(-1)).toMatchObject({
    type: 'complete',
    line: 'get 2',
  });
});

it('keeps the line of a prompt that Esc closes in the history', () => {
  expect(press(consoleState(), [':', 'put a 1', 'escape']).effects.at(-1)).toEqual({
    type: 'remember',
    line: 'put a 1',
  });
});
it('wraps a long result between words', () => {
  const lines = [`${'word '.repeat(14)}ends: undo, or heal 5`];
  expect(
    screenText(show(consoleState(), 'output', { title: 'kill', lines, prose: false })),
  ).toContain('undo, or heal 5');
});

it('says that a read-only console cannot heal, also without a fault', () => {
  const state = { ...consoleState(undefined, fakeClusterStatus(3)), writable: false };
  expect(press(state, ['H']).state.flash?.text).toContain('Read-only');
});

it('names the learners on the page of a node', () => {
  const configuration = {
    voters: ['n1', 'n2'].map(asNodeId),
    outgoing: [],
    learners: [asNodeId('n3')],
  };
  const state = consoleState(
    undefined,
    withNode(fakeClusterStatus(3), 'n1', {}, { configuration }),
  );
  expect(screenText(press(state, ['enter']).state)).toContain('members n1, n2 and n3 (learner)');
});
